#include "reassignment/reassign_partitions_text.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

namespace dohle::app {

namespace {

std::string directory_line(const client::Replica& replica, const std::string& wanted,
                           const client::ReplicaDirectory& found) {
  const std::string partition = name_of(replica.partition);
  if (found.current.empty()) {
    return fmt::format(
        "Partition {} is not found in any live log dir on broker {}. There is likely an offline log directory on the "
        "broker.",
        partition, replica.broker);
  }
  if (found.future == wanted) return fmt::format("Reassignment of replica {} is still in progress.", name_of(replica));
  if (!found.future.empty()) {
    return fmt::format("Partition {} on broker {} is being moved to log dir {} instead of {}.", partition,
                       replica.broker, found.future, wanted);
  }
  if (found.current == wanted)
    return fmt::format("Reassignment of replica {} completed successfully.", name_of(replica));
  return fmt::format("Partition {} on broker {} is not being moved from log dir {} to {}.", partition, replica.broker,
                     found.current, wanted);
}

}  // namespace

std::string name_of(const client::Replica& replica) {
  return fmt::format("{}-{}", name_of(replica.partition), replica.broker);
}

std::string arrivals_text(const std::map<TopicPartition, Arrival>& arrivals) {
  std::vector<std::string> lines{"Status of partition reassignment:"};
  for (const auto& [partition, arrival] : arrivals) {
    const std::string name = name_of(partition);
    if (arrival.is_moving) {
      lines.push_back(fmt::format("Reassignment of partition {} is still in progress.", name));
    } else if (arrival.current == arrival.target) {
      lines.push_back(fmt::format("Reassignment of partition {} is completed.", name));
    } else {
      lines.push_back(
          fmt::format("There is no active reassignment of partition {}, but replica set is {} rather than {}.", name,
                      fmt::join(arrival.current, ","), fmt::join(arrival.target, ",")));
    }
  }
  return join(lines, "\n");
}

std::string reassignments_text(const std::map<TopicPartition, client::Reassignment>& ongoing) {
  if (ongoing.empty()) return "No partition reassignments found.";
  std::string out = "Current partition reassignments:";
  for (const auto& [partition, reassignment] : ongoing) {
    out += fmt::format("\n{}: replicas: {}.", name_of(partition), fmt::join(reassignment.replicas, ","));
    if (!reassignment.adding.empty()) out += fmt::format(" adding: {}.", fmt::join(reassignment.adding, ","));
    if (!reassignment.removing.empty()) out += fmt::format(" removing: {}.", fmt::join(reassignment.removing, ","));
  }
  return out;
}

std::string directories_text(const Directories& wanted,
                             const std::map<client::Replica, client::ReplicaDirectory>& found) {
  std::vector<std::string> lines;
  for (const auto& [replica, directory] : wanted)
    lines.push_back(directory_line(replica, directory, found.at(replica)));
  return join(lines, "\n");
}

bool has_settled(const client::ReplicaDirectory& directory) {
  return !directory.current.empty() && directory.future.empty();
}

}  // namespace dohle::app
