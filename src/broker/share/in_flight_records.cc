#include "share/in_flight_records.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include <base/backoff.h>
#include <base/mark.h>

namespace dohle::broker {
namespace {

using protocol::ErrorCode;

// Leaves room to add any count of records.
constexpr std::int64_t kMaxShareOffset = std::numeric_limits<std::int64_t>::max() - (std::int64_t{1} << 33);
constexpr std::chrono::seconds kFirstRedeliveryBackoff{1};
constexpr std::chrono::seconds kMaxRedeliveryBackoff{60};

bool is_terminal(DeliveryState state) {
  return state == DeliveryState::kAcknowledged || state == DeliveryState::kArchived;
}

// The last offset of the batch that holds `offset`; `offset` itself if it lies between two batches.
std::int64_t batch_end(std::span<const LogBatch> batches, std::int64_t offset) {
  const auto batch = std::ranges::lower_bound(batches, offset, {}, &LogBatch::last);
  return batch != batches.end() && batch->first <= offset ? batch->last : offset;
}

}  // namespace

struct InFlightRecords::Acquisition {
  std::shared_ptr<const std::string> member;
  runtime::MonotonicTime expires_at;
  AcquireLimits request;
  std::span<const LogBatch> batches;
  std::int64_t last = 0;  // that may be acquired
  std::int64_t remaining = 0;
  std::vector<AcquiredRange> acquired{};
};

Result<> InFlightRecords::restore(std::int64_t start_offset, std::span<const StoredRange> stored,
                                  runtime::MonotonicTime now) {
  if (start_offset < 0) return fail(Errc::kCorrupt, "the start offset is negative");
  start_ = std::min(start_offset, kMaxShareOffset);
  ranges_.clear();
  for (const StoredRange& each : stored) {
    const bool is_known = each.state >= DeliveryState::kAvailable && each.state <= DeliveryState::kArchived;
    if (each.first < end_offset() || each.last < each.first || each.last >= kMaxShareOffset || !is_known) {
      return fail(Errc::kCorrupt, "a state batch is invalid or out of order");
    }
    extend_to(each.first - 1);
    ranges_.push_back({.first = each.first,
                       .last = each.last,
                       .unit_first = each.first,
                       .unit_size = each.last - each.first + 1,
                       .delivery_count = std::max<std::int16_t>(each.delivery_count, 0),
                       .state = each.state == DeliveryState::kAcquired ? DeliveryState::kAvailable : each.state,
                       .is_rejected = each.delivery_count < limits_.delivery_count});  // the cause is not stored
    // A consumer that this record crashes gets others first, and a short-lived consumer still gets this one.
    back_off_at_limit(ranges_.back(), 0, now);
  }
  drop_completed();
  return {};
}

std::optional<std::int64_t> InFlightRecords::next_fetch_offset() const {
  const auto available = std::ranges::find_if(ranges_, &Range::is_available);
  if (available != ranges_.end()) return available->first;
  if (end_offset() - start_ >= limits_.record_locks) return std::nullopt;
  return end_offset();
}

std::int64_t InFlightRecords::last_wanted(std::int64_t max_records) const {
  const std::int64_t room = limits_.record_locks - (end_offset() - start_);
  std::int64_t remaining = room > 0 ? std::min(max_records, room) : max_records;
  std::int64_t last = end_offset() - 1;
  for (const Range& range : ranges_) {
    if (!range.is_available()) continue;
    last = range.unit_size > 0 ? range.unit_first + range.unit_size - 1
                               : range.first + std::min(remaining, range.size()) - 1;
    remaining -= range.size();
    if (remaining <= 0) return last;
  }
  return room > 0 ? end_offset() + remaining - 1 : last;
}

std::size_t InFlightRecords::index_of(std::int64_t offset) const {
  return static_cast<std::size_t>(std::ranges::lower_bound(ranges_, offset, {}, &Range::last) - ranges_.begin());
}

std::size_t InFlightRecords::split_at(std::int64_t offset) {
  const std::size_t index = index_of(offset);
  if (index == ranges_.size() || ranges_[index].first >= offset) return index;
  Range upper = ranges_[index];
  upper.first = offset;
  ranges_[index].last = offset - 1;
  ranges_.insert(ranges_.begin() + static_cast<std::ptrdiff_t>(index) + 1, std::move(upper));
  return index + 1;
}

std::span<InFlightRecords::Range> InFlightRecords::isolate(std::int64_t first, std::int64_t last) {
  const std::size_t begin = split_at(first);
  const std::size_t end = split_at(last + 1);
  return std::span(ranges_).subspan(begin, end - begin);
}

void InFlightRecords::extend_to(std::int64_t last) {
  if (last >= end_offset()) ranges_.push_back({.first = end_offset(), .last = last});
}

std::vector<AcquiredRange> InFlightRecords::acquire(std::string_view member, const AcquireLimits& request,
                                                    std::span<const LogBatch> batches, runtime::MonotonicTime now) {
  if (batches.empty() || batches.front().first > end_offset()) return {};
  // At the limit of record locks, only records that are already in flight are delivered.
  const std::int64_t room = limits_.record_locks - (end_offset() - start_);
  Acquisition acquisition{.member = std::make_shared<const std::string>(member),
                          .expires_at = now + limits_.lock_duration,
                          .request = request,
                          .batches = batches,
                          .last = std::min(batches.back().last, room > 0 ? kMaxShareOffset : end_offset() - 1),
                          .remaining = room > 0 ? std::min(request.max_records, room) : request.max_records};
  std::int64_t offset = std::max(batches.front().first, start_);
  while (offset <= acquisition.last && acquisition.remaining > 0) {
    const std::size_t index = index_of(offset);
    if (index == ranges_.size()) {
      offset = acquire_new(acquisition, offset, acquisition.last);
    } else if (!ranges_[index].is_available()) {
      offset = ranges_[index].last + 1;
    } else if (ranges_[index].unit_size == 0) {
      offset = acquire_new(acquisition, offset, std::min(ranges_[index].last, acquisition.last));
    } else {
      offset = acquire_again(acquisition, split_at(offset));
    }
  }
  if (std::ranges::any_of(batches, &LogBatch::is_aborted)) archive_aborted(acquisition);
  return std::move(acquisition.acquired);
}

// Takes one unit of [first, last], which nobody has acquired before. Units end with a batch of the log.
std::int64_t InFlightRecords::acquire_new(Acquisition& acquisition, std::int64_t first, std::int64_t last) {
  const AcquireLimits& request = acquisition.request;
  last = std::min(last, batch_end(acquisition.batches, first + acquisition.remaining - 1));
  if (!request.is_record_limit) {
    const std::int64_t next_unit = first + std::max(request.batch_size, 1);
    const auto next = std::ranges::lower_bound(acquisition.batches, next_unit, {}, &LogBatch::first);
    if (next != acquisition.batches.end()) last = std::min(last, next->first - 1);
  }
  extend_to(last);
  for (Range& range : isolate(first, last)) {
    range.unit_first = first;
    range.unit_size = last - first + 1;
  }
  const std::int64_t taken = request.is_record_limit ? std::min(last, first + acquisition.remaining - 1) : last;
  lock(acquisition, first, taken);
  return last + 1;
}

std::int32_t InFlightRecords::throttling_threshold() const { return std::max(2, (limits_.delivery_count + 1) / 2); }

// Takes the available records of the unit that ranges_[index] belongs to. From half the delivery count limit on, they
// are delivered apart from others, in portions that halve with each attempt, and alone in the last attempt: a record
// that crashes its consumer does not take its neighbours with it.
std::int64_t InFlightRecords::acquire_again(Acquisition& acquisition, std::size_t index) {
  const std::int64_t unit_size = ranges_[index].unit_size;
  const std::int64_t last = std::min(ranges_[index].unit_first + unit_size - 1, acquisition.last);
  const std::int32_t threshold = throttling_threshold();
  std::vector<AcquiredRange> candidates;
  for (; index < ranges_.size() && ranges_[index].first <= last; ++index) {
    const Range& range = ranges_[index];
    if (!range.is_available()) continue;
    if (candidates.empty() || candidates.back().last + 1 != range.first ||
        candidates.back().delivery_count != range.delivery_count) {
      candidates.push_back({range.first, range.last, range.delivery_count});
    }
    candidates.back().last = std::min(range.last, last);
  }
  const bool is_throttled =
      std::ranges::max(candidates, {}, &AcquiredRange::delivery_count).delivery_count >= threshold;
  if (is_throttled && (!acquisition.acquired.empty() || acquisition.request.follows_others)) {
    acquisition.remaining = 0;
    return last + 1;
  }
  std::int64_t allowed = acquisition.request.is_record_limit ? acquisition.remaining : unit_size;
  std::int64_t taken = 0;
  for (const AcquiredRange& candidate : candidates) {
    if (candidate.delivery_count >= threshold) {
      DOHLE_MARK("share.redelivery_throttled");
      const bool is_last_attempt = candidate.delivery_count + 1 >= limits_.delivery_count;
      const int halvings = std::min(candidate.delivery_count - threshold + 1, 62);
      allowed = std::min(allowed, is_last_attempt ? 1 : std::max<std::int64_t>(unit_size >> halvings, 1));
    }
    const std::int64_t count = std::min(allowed - taken, candidate.last - candidate.first + 1);
    if (count <= 0) break;
    lock(acquisition, candidate.first, candidate.first + count - 1);
    taken += count;
  }
  if (is_throttled) acquisition.remaining = 0;
  return last + 1;
}

// [first, last] is available, with one delivery count.
void InFlightRecords::lock(Acquisition& acquisition, std::int64_t first, std::int64_t last) {
  const std::span<Range> ranges = isolate(first, last);
  const auto count = static_cast<std::int16_t>(
      std::min<int>(ranges.front().delivery_count + 1, std::numeric_limits<std::int16_t>::max()));
  for (Range& range : ranges) {
    range.state = DeliveryState::kAcquired;
    range.delivery_count = count;
    range.member = acquisition.member;
    range.expires_at = acquisition.expires_at;
  }
  acquisition.remaining -= last - first + 1;
  acquisition.acquired.push_back({first, last, count});
}

// This is not stored: after a restart the log shows again that the records are aborted.
void InFlightRecords::archive_aborted(Acquisition& acquisition) {
  std::vector<AcquiredRange> kept;
  for (AcquiredRange rest : acquisition.acquired) {
    auto batch = std::ranges::lower_bound(acquisition.batches, rest.first, {}, &LogBatch::last);
    for (; batch != acquisition.batches.end() && batch->first <= rest.last; ++batch) {
      if (!batch->is_aborted) continue;
      if (batch->first > rest.first) kept.push_back({rest.first, batch->first - 1, rest.delivery_count});
      for (Range& range : isolate(batch->first, batch->last)) {
        if (range.is_available() || range.member == acquisition.member) range.state = DeliveryState::kArchived;
      }
      rest.first = batch->last + 1;
    }
    if (rest.first <= rest.last) kept.push_back(rest);
  }
  acquisition.acquired = std::move(kept);
  drop_completed();
}

void InFlightRecords::archive_missing(std::int64_t first, std::int64_t last) {
  last = std::min(last, kMaxShareOffset);
  extend_to(last);
  for (Range& range : isolate(first, last)) {
    if (range.is_available()) range.state = DeliveryState::kArchived;
  }
  drop_completed();
}

void InFlightRecords::advance_start(std::int64_t log_start) {
  if (log_start <= start_) return;
  const auto kept = static_cast<std::ptrdiff_t>(split_at(log_start));
  const auto may_need_dead_letter = [this](const Range& range) {
    return range.state == DeliveryState::kArchiving || range.pending == DeliveryState::kArchiving ||
           (range.state == DeliveryState::kAcquired && limits_.has_dead_letter_topic);
  };
  if (std::any_of(ranges_.begin(), ranges_.begin() + kept, may_need_dead_letter)) {
    return archive_missing(start_, log_start - 1);
  }
  ranges_.erase(ranges_.begin(), ranges_.begin() + kept);
  start_ = std::min(log_start, kMaxShareOffset);
  drop_completed();
}

AcknowledgeResult InFlightRecords::check(std::string_view member, const AcknowledgedRange& range) const {
  if (ranges_.empty()) return {ErrorCode::kInvalidRecordState, "No record of the partition is in flight."};
  if (range.last >= end_offset()) return {ErrorCode::kInvalidRequest, "The offsets have not been delivered."};
  for (std::size_t i = index_of(range.first); i < ranges_.size() && ranges_[i].first <= range.last; ++i) {
    if (!ranges_[i].is_held()) return {ErrorCode::kInvalidRecordState, "A record is no longer acquired."};
    if (*ranges_[i].member != member) return {ErrorCode::kInvalidRecordState, "Another member has acquired a record."};
  }
  if (range.type == AcknowledgeType::kRenew && !limits_.may_renew) {
    return {ErrorCode::kInvalidRecordState, "share.renew.acknowledge.enable is false for this group."};
  }
  return {};
}

AcknowledgeResult InFlightRecords::acknowledge(std::string_view member, std::span<const AcknowledgedRange> ranges,
                                               runtime::MonotonicTime now) {
  // Offsets below the start offset are done, or have left the log.
  while (!ranges.empty() && ranges.front().last < start_) ranges = ranges.subspan(1);
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    if (const auto result = check(member, ranges[i]); result.error != ErrorCode::kNone) return result;
    if (i > 0 && ranges[i].first <= ranges[i - 1].last && ranges[i - 1].type != AcknowledgeType::kRenew) {
      return {ErrorCode::kInvalidRecordState, "An offset is acknowledged twice."};
    }
  }
  AcknowledgeResult result;
  for (const AcknowledgedRange& each : ranges) {
    for (Range& range : isolate(each.first, each.last)) {
      if (each.type == AcknowledgeType::kRenew) {
        range.expires_at = now + limits_.lock_duration;
        continue;
      }
      begin_transition(range, each.type);
      range.rolls_back = true;
      result.needs_write = true;
    }
  }
  return result;
}

void InFlightRecords::begin_transition(Range& range, AcknowledgeType type) const {
  range.rolls_back = false;
  range.is_rejected = type == AcknowledgeType::kReject;
  const bool is_redelivered = range.delivery_count < limits_.delivery_count || !limits_.archives_at_limit;
  if (type == AcknowledgeType::kAccept) {
    range.pending = DeliveryState::kAcknowledged;
  } else if (type == AcknowledgeType::kRelease && is_redelivered) {
    range.pending = DeliveryState::kAvailable;
  } else if (type != AcknowledgeType::kGap && limits_.has_dead_letter_topic) {
    range.pending = DeliveryState::kArchiving;
  } else {
    range.pending = DeliveryState::kArchived;
  }
}

void InFlightRecords::back_off_at_limit(Range& range, std::int64_t retries, runtime::MonotonicTime now) const {
  if (limits_.archives_at_limit || !range.is_available() || range.delivery_count < limits_.delivery_count) return;
  range.is_backing_off = true;
  range.expires_at =
      now + runtime::Duration(exponential_backoff(kFirstRedeliveryBackoff, kMaxRedeliveryBackoff, retries));
}

void InFlightRecords::release(std::string_view member) {
  for (Range& range : ranges_) {
    if (!range.is_held()) continue;
    if (*range.member == member) {
      begin_transition(range, AcknowledgeType::kRelease);
    }
  }
}

std::int64_t InFlightRecords::expire_locks(runtime::MonotonicTime now) {
  std::int64_t count = 0;
  for (Range& range : ranges_) {
    if (range.expires_at > now) continue;
    range.is_backing_off = false;
    if (!range.is_held()) continue;
    DOHLE_MARK("share.lock_expired");
    begin_transition(range, AcknowledgeType::kRelease);
    count += range.size();
  }
  return count;
}

std::optional<runtime::MonotonicTime> InFlightRecords::next_expiry() const {
  std::optional<runtime::MonotonicTime> earliest;
  for (const Range& range : ranges_) {
    if (!range.is_held() && !range.is_backing_off) continue;
    if (!earliest || range.expires_at < *earliest) earliest = range.expires_at;
  }
  return earliest;
}

bool InFlightRecords::has_locks() const { return std::ranges::any_of(ranges_, &Range::is_held); }

std::vector<DeadLetter> InFlightRecords::dead_letters(std::size_t max_count) const {
  std::vector<DeadLetter> out;
  for (const Range& range : ranges_) {
    if (range.state != DeliveryState::kArchiving || range.pending) continue;
    for (std::int64_t offset = range.first; offset <= range.last && out.size() < max_count; ++offset) {
      out.push_back({offset, range.delivery_count, range.is_rejected});
    }
  }
  return out;
}

void InFlightRecords::archive_dead_letters(std::span<const DeadLetter> letters) {
  for (std::size_t begin = 0, end = 1; begin < letters.size(); begin = end++) {
    while (end < letters.size() && letters[end].offset == letters[end - 1].offset + 1) ++end;
    for (Range& range : isolate(letters[begin].offset, letters[end - 1].offset)) {
      range.pending = DeliveryState::kArchived;
      range.rolls_back = false;
    }
  }
}

bool InFlightRecords::has_pending() const {
  return std::ranges::any_of(ranges_, [](const Range& range) { return range.pending.has_value(); });
}

DeliveryUpdate InFlightRecords::begin_write() {
  DeliveryUpdate update{.start_offset = start_, .ranges = {}};
  std::int64_t complete = 0;
  for (Range& range : ranges_) {
    if (is_terminal(range.pending.value_or(range.state))) complete += range.size();
    if (!range.pending) continue;
    range.is_in_write = true;
    StoredRange* const previous = update.ranges.empty() ? nullptr : &update.ranges.back();
    if (previous != nullptr && previous->last + 1 == range.first && previous->state == *range.pending &&
        previous->delivery_count == range.delivery_count) {
      previous->last = range.last;
    } else {
      update.ranges.push_back({range.first, range.last, *range.pending, range.delivery_count});
    }
  }
  update.delivery_complete_count =
      static_cast<std::int32_t>(std::min<std::int64_t>(complete, std::numeric_limits<std::int32_t>::max()));
  return update;
}

void InFlightRecords::end_write(bool is_stored, runtime::MonotonicTime now) {
  for (Range& range : ranges_) {
    if (!std::exchange(range.is_in_write, false)) continue;
    if (is_stored) {
      range.state = *range.pending;
      range.member.reset();
      back_off_at_limit(range, range.delivery_count - limits_.delivery_count, now);
    }
    if (is_stored || range.rolls_back) range.pending.reset();
  }
  drop_completed();
}

void InFlightRecords::drop_completed() {
  std::size_t kept = 0;
  for (Range& range : ranges_) {
    if (is_terminal(range.state) && kept == 0) {
      start_ = range.last + 1;
    } else if (is_terminal(range.state) && is_terminal(ranges_[kept - 1].state)) {
      ranges_[kept - 1].last = range.last;
    } else if (Range& place = ranges_[kept++]; &place != &range) {
      place = std::move(range);
    }
  }
  ranges_.resize(kept);
}

}  // namespace dohle::broker
