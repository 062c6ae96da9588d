// The iterator of dohle::Records. Programs do not name anything in this header.
#pragma once

#include <atomic>
#include <compare>
#include <cstddef>
#include <exception>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include <dohle/record.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::detail {

// Which records of a poll the program has accessed. Any of its threads may write it, and the consumer reads it.
struct ReadProgress {
  explicit ReadProgress(std::size_t size) : accessed(size) {}

  std::vector<std::atomic<bool>> accessed;
  std::atomic<std::ptrdiff_t> latest = 0;    // the index of the latest access; the size once it has left the last
  std::atomic<bool> has_left_last = false;   // the program is done with the last record
  std::atomic<bool> is_counted = false;      // the program has called size()
  std::atomic<bool> is_untracked = false;    // all records count as processed
  std::atomic<bool> is_interrupted = false;  // by an exception
  std::atomic<bool> is_released = false;     // the Records are destroyed, so no access can follow

  void access(std::ptrdiff_t index) {
    latest.store(index, std::memory_order_relaxed);
    const auto at = static_cast<std::size_t>(index);
    if (at < accessed.size()) accessed[at].store(true, std::memory_order_relaxed);
  }
  // No later access can show that the program is done with the last record, so that is noted separately.
  void leave(std::ptrdiff_t index) {
    if (index + 1 != std::ssize(accessed)) return;
    latest.store(index + 1, std::memory_order_relaxed);
    has_left_last.store(true, std::memory_order_relaxed);
  }
  // For an access that no step of an iterator has to follow.
  void access_and_leave(std::ptrdiff_t index) {
    access(index);
    leave(index);
  }
};

// A contiguous iterator that reports to a ReadProgress, if it has one. An iterator that was compared with a later one
// since its last step drives a loop, and leaves its record only when it advances. Any other access, such as *begin() or
// that of a reverse iterator, leaves the record at once.
class RecordIterator {
 public:
  using iterator_concept = std::contiguous_iterator_tag;
  using iterator_category = std::random_access_iterator_tag;
  using value_type = ConsumerRecord;
  using difference_type = std::ptrdiff_t;
  using pointer = const ConsumerRecord*;
  using reference = const ConsumerRecord&;

  RecordIterator() = default;
  RecordIterator(pointer first, difference_type index, std::shared_ptr<ReadProgress> progress)
      : first_(first), index_(index), progress_(std::move(progress)) {}
  RecordIterator(const RecordIterator&) = default;
  RecordIterator(RecordIterator&&) noexcept = default;
  RecordIterator& operator=(const RecordIterator&) = default;
  RecordIterator& operator=(RecordIterator&&) noexcept = default;
  // An exception that leaves a loop destroys its iterator, wherever the Records are declared.
  ~RecordIterator() {
    if (progress_ && std::uncaught_exceptions() > 0) progress_->is_interrupted = true;
  }

  reference operator[](difference_type distance) const {
    if (progress_) progress_->access_and_leave(index_ + distance);
    return first_[index_ + distance];
  }
  reference operator*() const {
    if (!is_in_loop_) return (*this)[0];
    if (progress_) progress_->access(index_);
    return first_[index_];
  }
  pointer operator->() const { return &**this; }
  // Accesses through this address cannot be followed, so all records count as read.
  [[nodiscard]] pointer untracked_address() const {
    if (progress_) progress_->is_untracked = true;
    return first_ + index_;
  }

  RecordIterator& operator++() { return *this += 1; }
  RecordIterator operator++(int) { return (*this += 1) - 1; }
  RecordIterator& operator--() { return *this -= 1; }
  RecordIterator operator--(int) { return std::exchange(*this, *this - 1); }
  RecordIterator& operator+=(difference_type distance) {
    if (std::exchange(is_in_loop_, false) && distance > 0 && progress_) progress_->leave(index_);
    index_ += distance;
    return *this;
  }
  RecordIterator& operator-=(difference_type distance) { return *this += -distance; }

  friend RecordIterator operator+(RecordIterator at, difference_type distance) { return std::move(at += distance); }
  friend RecordIterator operator+(difference_type distance, RecordIterator at) { return std::move(at += distance); }
  friend RecordIterator operator-(RecordIterator at, difference_type distance) { return std::move(at -= distance); }
  friend difference_type operator-(const RecordIterator& a, const RecordIterator& b) { return a.index_ - b.index_; }
  friend bool operator==(const RecordIterator& a, const RecordIterator& b) { return std::is_eq(a <=> b); }
  friend std::strong_ordering operator<=>(const RecordIterator& a, const RecordIterator& b) {
    if (a.index_ != b.index_) (a.index_ < b.index_ ? a : b).is_in_loop_ = true;
    return a.index_ <=> b.index_;
  }

 private:
  pointer first_ = nullptr;
  difference_type index_ = 0;
  mutable bool is_in_loop_ = false;
  std::shared_ptr<ReadProgress> progress_;  // an iterator may be destroyed after its Records
};

}  // namespace dohle::DOHLE_V1::detail

// For std::span and std::ranges::data().
template <>
struct std::pointer_traits<dohle::v1::detail::RecordIterator> {
  using pointer = dohle::v1::detail::RecordIterator;
  using element_type = const dohle::v1::ConsumerRecord;
  using difference_type = std::ptrdiff_t;
  static element_type* to_address(const pointer& at) noexcept { return at.untracked_address(); }
};
