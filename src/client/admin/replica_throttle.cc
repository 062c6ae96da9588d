#include <client/replica_throttle.h>

#include <fmt/core.h>
#include <fmt/ranges.h>

namespace dohle::client {

Moves moves_of(const std::map<TopicPartition, client::Reassignment>& ongoing, const Assignment& proposed,
               const Assignment& current) {
  Moves out;
  for (const auto& [partition, reassignment] : ongoing) {
    Move& move = out[partition];
    move.from.insert(reassignment.replicas.begin(), reassignment.replicas.end());
    for (const std::int32_t broker : reassignment.adding) move.from.erase(broker);
    move.to.insert(reassignment.adding.begin(), reassignment.adding.end());
  }
  for (const auto& [partition, replicas] : proposed) {
    const auto [entry, is_new] = out.try_emplace(partition);
    Move& move = entry->second;
    if (is_new) {
      const auto& from = current.at(partition);
      move.from.insert(from.begin(), from.end());
    }
    move.to.clear();
    for (const std::int32_t broker : replicas) {
      if (!move.from.contains(broker)) move.to.insert(broker);
    }
  }
  return out;
}

std::map<std::string, ThrottledReplicas> throttled_replicas(const Moves& moves) {
  struct Sorted {
    std::set<std::string> leaders;
    std::set<std::string> followers;
  };
  std::map<std::string, Sorted> topics;
  for (const auto& [partition, move] : moves) {
    Sorted& topic = topics[partition.topic];
    for (const std::int32_t broker : move.from) topic.leaders.insert(fmt::format("{}:{}", partition.partition, broker));
    for (const std::int32_t broker : move.to) topic.followers.insert(fmt::format("{}:{}", partition.partition, broker));
  }
  std::map<std::string, ThrottledReplicas> out;
  for (const auto& [name, topic] : topics) {
    out[name] = {fmt::format("{}", fmt::join(topic.leaders, ",")), fmt::format("{}", fmt::join(topic.followers, ","))};
  }
  return out;
}

std::set<std::int32_t> brokers_of(const Moves& moves) {
  std::set<std::int32_t> out;
  for (const auto& [partition, move] : moves) {
    out.insert(move.from.begin(), move.from.end());
    out.insert(move.to.begin(), move.to.end());
  }
  return out;
}

}  // namespace dohle::client
