#include <client/replica_placement.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace dohle::client {

namespace {

using Replicas = std::vector<std::int32_t>;

bool holds(const Replicas& replicas, std::int32_t broker) {
  return std::ranges::find(replicas, broker) != replicas.end();
}

// How much each broker has: in one topic, and in all.
class Shares {
 public:
  void add(const std::string& topic, std::int32_t broker, int count) {
    of_topic_[{topic, broker}] += count;
    of_all_[broker] += count;
  }
  [[nodiscard]] std::pair<int, int> of(const std::string& topic, std::int32_t broker) const {
    const auto in_topic = of_topic_.find({topic, broker});
    const auto in_all = of_all_.find(broker);
    return {in_topic == of_topic_.end() ? 0 : in_topic->second, in_all == of_all_.end() ? 0 : in_all->second};
  }

 private:
  std::map<std::pair<std::string, std::int32_t>, int> of_topic_;
  std::map<std::int32_t, int> of_all_;
};

class Placement {
 public:
  Placement(const Assignment& all, const Racks& racks) : racks_(racks) {
    for (const auto& [partition, replicas] : all) {
      for (const std::int32_t broker : replicas) held_.add(partition.topic, broker, 1);
      if (!replicas.empty()) led_.add(partition.topic, replicas.front(), 1);
    }
  }

  [[nodiscard]] Replicas resize(const std::string& topic, Replicas replicas, std::size_t factor) {
    while (replicas.size() < factor) {
      replicas.push_back(newcomer(topic, replicas));
      held_.add(topic, replicas.back(), 1);
    }
    while (replicas.size() > factor) {
      const auto leaver = std::ranges::find(replicas, dispensable(topic, replicas));
      held_.add(topic, *leaver, -1);
      replicas.erase(leaver);
    }
    return replicas;
  }

  // The preferred leader comes first: another replica, if its broker leads less than the one that is there by more than
  // one partition, in the topic, or else in the cluster.
  void choose_leader(const std::string& topic, Replicas& replicas) {
    const auto now = led_.of(topic, replicas.front());
    const auto best = std::ranges::min_element(
        replicas, {}, [&](std::int32_t broker) { return std::pair(!racks_.contains(broker), led_.of(topic, broker)); });
    const auto then = led_.of(topic, *best);
    const bool evens_topic = then.first + 1 < now.first;
    const bool evens_cluster = then.first + 1 == now.first && then.second + 1 < now.second;
    if (best == replicas.begin() || !(evens_topic || evens_cluster)) return;
    led_.add(topic, replicas.front(), -1);
    led_.add(topic, *best, 1);
    std::rotate(replicas.begin(), best, best + 1);
  }

 private:
  [[nodiscard]] std::ptrdiff_t in_rack_of(std::int32_t broker, const Replicas& replicas) const {
    const auto rack = racks_.find(broker);
    if (rack == racks_.end() || !rack->second) return 0;
    return std::ranges::count_if(replicas, [&](std::int32_t other) {
      const auto found = racks_.find(other);
      return found != racks_.end() && found->second == rack->second;
    });
  }
  // In the rack with the fewest replicas of the partition, the broker with the least.
  [[nodiscard]] std::int32_t newcomer(const std::string& topic, const Replicas& replicas) const {
    std::optional<std::tuple<std::ptrdiff_t, std::pair<int, int>, std::int32_t>> best;
    for (const auto& [broker, rack] : racks_) {
      if (holds(replicas, broker)) continue;
      const std::tuple candidate(in_rack_of(broker, replicas), held_.of(topic, broker), broker);
      if (!best || candidate < *best) best = candidate;
    }
    return std::get<std::int32_t>(best.value());
  }
  // Not the preferred leader: one that is down, else of the fullest rack, else of the broker with the most.
  [[nodiscard]] std::int32_t dispensable(const std::string& topic, const Replicas& replicas) const {
    return *std::ranges::max_element(replicas.begin() + 1, replicas.end(), {}, [&](std::int32_t broker) {
      return std::tuple(!racks_.contains(broker), in_rack_of(broker, replicas), held_.of(topic, broker), broker);
    });
  }

  const Racks& racks_;
  Shares held_;
  Shares led_;
};

}  // namespace

Assignment with_replication_factor(const Assignment& all, const std::set<std::string>& topics, const Racks& racks,
                                   std::size_t factor) {
  Placement placement(all, racks);
  Assignment out;
  for (const auto& [partition, replicas] : all) {
    if (!topics.contains(partition.topic) || replicas.size() == factor || replicas.empty()) continue;
    out[partition] = placement.resize(partition.topic, replicas, factor);
  }
  for (auto& [partition, replicas] : out) placement.choose_leader(partition.topic, replicas);
  return out;
}

std::expected<Assignment, TopicPartition> without_broker(const Assignment& all, Racks racks, std::int32_t broker) {
  racks.erase(broker);
  Placement placement(all, racks);
  Assignment out;
  for (const auto& [partition, replicas] : all) {
    const auto position = std::ranges::find(replicas, broker) - replicas.begin();
    if (position == std::ssize(replicas)) continue;
    Replicas others = replicas;
    std::erase(others, broker);
    if (std::ranges::all_of(racks, [&others](const auto& entry) { return holds(others, entry.first); })) {
      return std::unexpected(partition);
    }
    Replicas moved = placement.resize(partition.topic, std::move(others), replicas.size());
    std::rotate(moved.begin() + position, moved.end() - 1, moved.end());
    out[partition] = std::move(moved);
  }
  return out;
}

}  // namespace dohle::client
