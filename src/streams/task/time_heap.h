// A binary min-heap by time. Equal times leave in the same order as from Java's PriorityQueue, which decides the order
// of records with equal timestamps in different partitions.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

namespace dohle::v1::streams::detail {

template <typename T>
class TimeHeap {
 public:
  [[nodiscard]] bool empty() const { return items_.empty(); }
  [[nodiscard]] std::size_t size() const { return items_.size(); }
  [[nodiscard]] std::int64_t earliest_ms() const { return items_.front().time_ms; }

  void push(std::int64_t time_ms, T value) {
    items_.push_back({time_ms, std::move(value)});
    for (std::size_t at = items_.size() - 1; at > 0 && time_ms < items_[(at - 1) / 2].time_ms; at = (at - 1) / 2) {
      std::swap(items_[at], items_[(at - 1) / 2]);
    }
  }

  T pop() {
    std::swap(items_.front(), items_.back());
    T earliest = std::move(items_.back().value);
    items_.pop_back();
    for (std::size_t at = 0, child = 1; child < items_.size(); at = child, child = 2 * at + 1) {
      if (child + 1 < items_.size() && items_[child + 1].time_ms < items_[child].time_ms) ++child;
      if (items_[at].time_ms <= items_[child].time_ms) break;
      std::swap(items_[at], items_[child]);
    }
    return earliest;
  }

 private:
  struct Item {
    std::int64_t time_ms;
    T value;
  };
  std::vector<Item> items_;
};

}  // namespace dohle::v1::streams::detail
