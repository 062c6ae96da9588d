#include "group/share/simple_assignor.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>

#include <base/check.h>

namespace dohle::coordinator::share {
namespace {

// Distributes partitions among members that all subscribe to them. Each partition has the same number of slots. Each
// member gets `quota_` slots, and `extra_slots_` members get one more.
class SlotTable {
 public:
  using Partition = std::pair<Uuid, std::int32_t>;

  // `members` are indexes into `subscribers` and `result`. Neither they nor `partitions` are empty.
  SlotTable(const std::vector<Subscriber>& subscribers, const std::vector<std::size_t>& members,
            const std::vector<Partition>& partitions, std::vector<Partitions>& result) {
    const std::size_t sharing = (members.size() + partitions.size() - 1) / partitions.size();
    quota_ = sharing * partitions.size() / members.size();
    extra_slots_ = sharing * partitions.size() % members.size();
    for (const Partition& partition : partitions) open_slots_[partition] = sharing;
    for (const std::size_t member : members) seats_.push_back({subscribers[member].previous, &result[member], 0});
  }

  void assign() {
    for (Seat& seat : seats_) retain(seat, quota_);
    for (Seat& seat : seats_) {
      if (extra_slots_ == 0 || seat.count < quota_) continue;
      retain(seat, quota_ + 1);
      if (seat.count > quota_) --extra_slots_;
    }
    fill_quotas();
    fill_extra_slots();
  }

 private:
  struct Seat {
    const Partitions* previous;
    Partitions* assigned;
    std::size_t count;

    [[nodiscard]] bool has(const Partition& each) const { return holds(*assigned, each.first, each.second); }
  };

  static void take(Seat& seat, const Partition& partition, std::size_t& open) {
    (*seat.assigned)[partition.first].insert(partition.second);
    ++seat.count;
    --open;
  }

  void retain(Seat& seat, std::size_t limit) {
    const Uuid& last_topic = open_slots_.rbegin()->first.first;
    auto topic = seat.previous->lower_bound(open_slots_.begin()->first.first);
    for (; topic != seat.previous->end() && topic->first <= last_topic; ++topic) {
      for (const std::int32_t number : topic->second) {
        if (seat.count == limit) return;
        const auto at = open_slots_.find({topic->first, number});
        if (at != open_slots_.end() && at->second > 0 && !seat.has(at->first)) take(seat, at->first, at->second);
      }
    }
  }

  // Round robin, which spreads each topic. No member gets a partition twice: if partitions have several slots, the
  // quota is one.
  void fill_quotas() {
    std::deque<Seat*> waiting;
    for (Seat& seat : seats_) {
      if (seat.count < quota_) waiting.push_back(&seat);
    }
    for (auto& [partition, open] : open_slots_) {
      while (open > 0 && !waiting.empty()) {
        Seat* seat = waiting.front();
        waiting.pop_front();
        take(*seat, partition, open);
        if (seat->count < quota_) waiting.push_back(seat);
      }
    }
  }

  // A candidate always exists: members without an extra slot outnumber the other holders of any one partition.
  void fill_extra_slots() {
    std::deque<Seat*> candidates;
    for (Seat& seat : seats_) {
      if (seat.count == quota_) candidates.push_back(&seat);
    }
    for (auto& [partition, open] : open_slots_) {
      while (open > 0) {
        const auto at = std::ranges::find_if(candidates, [&](const Seat* seat) { return !seat->has(partition); });
        DOHLE_CHECK(at != candidates.end());
        take(**at, partition, open);
        candidates.erase(at);
      }
    }
  }

  std::map<Partition, std::size_t> open_slots_;
  std::vector<Seat> seats_;
  std::size_t quota_ = 0;
  std::size_t extra_slots_ = 0;
};

}  // namespace

std::vector<Partitions> assign_simply(const std::vector<Subscriber>& subscribers, const Partitions& assignable) {
  std::vector<Partitions> result(subscribers.size());
  const bool is_homogeneous =
      std::ranges::all_of(subscribers, [&](const Subscriber& each) { return each.topics == subscribers[0].topics; });
  std::vector<std::size_t> members;
  std::vector<SlotTable::Partition> partitions;
  const auto distribute = [&] {
    if (!partitions.empty()) SlotTable(subscribers, members, partitions, result).assign();
    partitions.clear();
  };
  for (const auto& [topic, numbers] : assignable) {
    std::vector<std::size_t> of_topic;
    for (std::size_t i = 0; i < subscribers.size(); ++i) {
      if (subscribers[i].topics.contains(topic)) of_topic.push_back(i);
    }
    if (of_topic.empty()) continue;
    members = std::move(of_topic);
    for (const std::int32_t number : numbers) partitions.emplace_back(topic, number);
    if (!is_homogeneous) distribute();
  }
  distribute();
  return result;
}

}  // namespace dohle::coordinator::share
