#include "doctor/replica_shortage.h"

#include <algorithm>
#include <cstddef>
#include <tuple>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dohle::app {

std::string replica_shortage_text(const protocol::MetadataResponse& metadata) {
  constexpr std::size_t kMaxNames = 10;
  const std::size_t wanted = std::min<std::size_t>(metadata.brokers.size(), 3);
  std::vector<std::string> names;
  for (const auto& topic : metadata.topics) {
    const auto is_short = [wanted](const auto& partition) { return partition.replica_nodes.size() < wanted; };
    if (topic.name && std::ranges::any_of(topic.partitions, is_short)) names.push_back(topic.name->str());
  }
  if (names.empty()) return "";
  std::ranges::sort(names, {}, [](const std::string& name) {
    return std::tuple(!name.starts_with("__"), !name.starts_with('_'), std::string_view(name));
  });
  const std::size_t count = names.size();
  names.resize(std::min(count, kMaxNames));
  return fmt::format(
      "These topics have fewer than the {0} replicas that this cluster could give them: {1}{2}. To add replicas, run "
      "dohle reassign-partitions --bootstrap-server HOST:PORT --set-replication-factor {0} --topics NAME --wait\n",
      wanted, fmt::join(names, ", "), count > kMaxNames ? fmt::format(" and {} more", count - kMaxNames) : "");
}

}  // namespace dohle::app
