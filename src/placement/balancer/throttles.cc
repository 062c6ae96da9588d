#include <placement/throttles.h>

#include <algorithm>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace dohle::placement {
namespace {

constexpr std::int32_t kDiskMoveBroker = INT32_MAX;

bool is_own(std::string_view value) {
  return value.size() > 1 && value[0] == '0' && value[1] >= '0' && value[1] <= '9';
}

std::string own_entry(std::int32_t partition, std::int32_t broker) { return fmt::format("0{}:{}", partition, broker); }

std::vector<std::string> entries_of(const ThrottleConfigs& configs, const std::string& topic, std::string_view name) {
  const ConfigValues* values = find_or_null(configs.topics, topic);
  return list_items(values == nullptr ? "" : setting_text(*values, name));
}

}  // namespace

bool ThrottleConfigs::has_own_values() const { return !throttle_edits(*this, {}).empty(); }

bool ThrottleConfigs::is_own_reassignment(const Partition& partition) const {
  if (std::ranges::none_of(partition.replicas, &Replica::is_adding)) return false;
  const auto entries = entries_of(*this, partition.id.topic, kThrottledReplicasSettings[1]);
  return std::ranges::all_of(partition.replicas, [&](const Replica& replica) {
    return !replica.is_adding || std::ranges::count(entries, own_entry(partition.id.partition, replica.broker)) > 0;
  });
}

std::set<TopicPartition> ThrottleConfigs::own_disk_moves() const {
  std::set<TopicPartition> moves;
  for (const auto& [topic, values] : topics) {
    for (const std::string_view name : kThrottledReplicasSettings) {
      for (const std::string& entry : list_items(setting_text(values, name))) {
        const auto partition = parse_number<std::int32_t>(std::string_view(entry).substr(0, entry.find(':')));
        if (partition && entry == own_entry(*partition, kDiskMoveBroker)) moves.insert({topic, *partition});
      }
    }
  }
  return moves;
}

bool ThrottleConfigs::may_be_own_move(const Partition& partition) const {
  if (std::ranges::count(entries_of(*this, partition.id.topic, kThrottledReplicasSettings[1]), "*") == 0) return false;
  const auto sources = entries_of(*this, partition.id.topic, kThrottledReplicasSettings[0]);
  const bool covers_all_sources = std::ranges::count(sources, "*") > 0;
  if (!partition.is_reassigning()) return covers_all_sources && is_own(find_or(cluster, kDiskRateSetting));
  if (std::ranges::none_of(partition.replicas, &Replica::is_adding)) return false;
  if (covers_all_sources) return is_own(find_or(cluster, kFollowerRateSetting));
  return std::ranges::all_of(partition.replicas, [&](const Replica& replica) {
    return replica.is_adding || std::ranges::count(sources, own_entry(partition.id.partition, replica.broker)) > 0;
  });
}

std::optional<std::int64_t> ThrottleConfigs::operator_rate(std::string_view name, std::int32_t broker) const {
  if (const auto values = brokers.find(broker); values != brokers.end() && values->second.contains(name)) {
    return parse_number<std::int64_t>(setting_text(values->second, name));
  }
  const std::string rate = find_or(cluster, name);
  return is_own(rate) ? std::nullopt : parse_number<std::int64_t>(trimmed_setting(rate));
}

void WantedThrottles::add_reassignment(const TopicPartition& partition, const BrokerIds& from, const BrokerIds& to) {
  for (const std::int32_t broker : to) {
    if (std::ranges::count(from, broker) > 0) continue;
    auto& [leaders, followers] = topics[partition.topic];
    followers.insert(own_entry(partition.partition, broker));
    for (const std::int32_t source : from) leaders.insert(own_entry(partition.partition, source));
  }
}

std::vector<ConfigEdit> throttle_edits(const ThrottleConfigs& current, const WantedThrottles& wanted) {
  std::vector<ConfigEdit> edits;
  for (const std::string_view name : kThrottledRateSettings) {
    const bool is_wanted = name == kDiskRateSetting ? !wanted.disk_moves.empty() : !wanted.topics.empty();
    const std::string value = is_wanted ? fmt::format("0{}", wanted.rate) : "";
    const std::string before = find_or(current.cluster, name);
    if (before == value || (current.cluster.contains(name) && !is_own(before))) continue;
    edits.push_back({"", std::string(name), is_wanted ? std::optional(value) : std::nullopt});
  }
  auto topics = wanted.topics;
  for (const TopicPartition& id : wanted.disk_moves) {
    for (std::set<std::string>& entries : topics[id.topic]) entries.insert(own_entry(id.partition, kDiskMoveBroker));
  }
  for (const auto& [topic, values] : current.topics) topics.try_emplace(topic);
  for (const auto& [topic, entries] : topics) {
    for (std::size_t side = 0; side < entries.size(); ++side) {
      const std::string_view name = kThrottledReplicasSettings[side];
      const std::vector<std::string> before = entries_of(current, topic, name);
      if (std::ranges::count(before, "*") > 0) continue;  // it covers all replicas, and allows no other entry
      std::vector<std::string> after = before;
      std::erase_if(after, is_own);
      after.insert(after.end(), entries[side].begin(), entries[side].end());
      if (after == before) continue;
      edits.push_back({topic, std::string(name), std::nullopt});
      if (!after.empty()) edits.back().value = fmt::format("{}", fmt::join(after, ","));
    }
  }
  return edits;
}

}  // namespace dohle::placement
