#include "share/in_flight_records.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace dohle::broker {
namespace {

using protocol::ErrorCode;
using Acquired = std::vector<AcquiredRange>;
using enum AcknowledgeType;

std::vector<LogBatch> even_batches(std::int64_t count, std::int64_t size) {
  std::vector<LogBatch> out;
  out.reserve(static_cast<std::size_t>(count));
  for (std::int64_t i = 0; i < count; ++i) out.push_back({.first = i * size, .last = ((i + 1) * size) - 1});
  return out;
}

void acknowledge_and_store(InFlightRecords& records, const std::vector<AcknowledgedRange>& ranges) {
  ASSERT_EQ(records.acknowledge("a", ranges, {}).error, ErrorCode::kNone);
  static_cast<void>(records.begin_write());
  records.end_write(true, {});
}

TEST(InFlightRecords, RoundsUpToBatchesUnlessTheLimitIsExact) {
  const auto log = even_batches(10, 10);
  InFlightRecords records({});
  EXPECT_EQ(records.acquire("a", {.max_records = 35, .batch_size = 20}, log, {}), (Acquired{{0, 19, 1}, {20, 39, 1}}));
  const AcquireLimits exact{.max_records = 3, .batch_size = 20, .is_record_limit = true};
  EXPECT_EQ(records.acquire("b", exact, log, {}), (Acquired{{40, 42, 1}}));
  EXPECT_EQ(records.acquire("c", exact, log, {}), (Acquired{{43, 45, 1}}));
}

TEST(InFlightRecords, RedeliversInShrinkingPortionsAndArchivesAtTheLimit) {
  const auto log = even_batches(1, 16);
  InFlightRecords records({.has_dead_letter_topic = true});
  for (const AcquiredRange expected : Acquired{{0, 15, 1}, {0, 15, 2}, {0, 15, 3}, {0, 7, 4}, {0, 0, 5}}) {
    EXPECT_EQ(records.acquire("a", {.max_records = 100, .batch_size = 100}, log, {}), Acquired{expected});
    acknowledge_and_store(records, {{expected.first, expected.last, kRelease}});
  }
  const auto letters = records.dead_letters(10);
  ASSERT_EQ(letters.size(), 1);
  EXPECT_EQ(letters[0].delivery_count, 5);
  EXPECT_FALSE(letters[0].is_rejected);
  EXPECT_EQ(records.next_fetch_offset(), 1);
}

TEST(InFlightRecords, BacksOffAtTheLimitWhileOtherRecordsAreDelivered) {
  const auto log = even_batches(100, 1);
  const AcquireLimits one{.max_records = 1, .batch_size = 1};
  InFlightRecords records({.archives_at_limit = false});
  ASSERT_TRUE(records.restore(0, std::vector<StoredRange>{{0, 0, DeliveryState::kAvailable, 5}}, {}));
  runtime::MonotonicTime now;
  std::int16_t count = 5;
  for (const int backoff_s : {1, 2, 4, 8, 16, 32, 60, 60}) {
    const std::int64_t next = records.end_offset();
    EXPECT_EQ(records.acquire("a", one, log, now), (Acquired{{next, next, 1}}));
    acknowledge_and_store(records, {{next, next, kAccept}});
    now = now + runtime::Duration(std::chrono::seconds(backoff_s));
    ASSERT_EQ(records.next_expiry(), now);
    EXPECT_EQ(records.expire_locks(now), 0);
    EXPECT_EQ(records.acquire("a", one, log, now), (Acquired{{0, 0, ++count}}));
    records.release("a");
    EXPECT_EQ(records.begin_write().ranges.at(0).state, DeliveryState::kAvailable);
    records.end_write(true, now);
  }
}

TEST(InFlightRecords, OneHeldRecordStopsDeliveryAtTheLimitOfLocks) {
  const auto log = even_batches(100, 10);
  InFlightRecords records({.record_locks = 100});
  EXPECT_EQ(records.acquire("a", {.max_records = 500, .batch_size = 500}, log, {}), (Acquired{{0, 99, 1}}));
  acknowledge_and_store(records, {{1, 99, kAccept}});
  EXPECT_EQ(records.next_fetch_offset(), std::nullopt);
  acknowledge_and_store(records, {{0, 0, kAccept}});
  EXPECT_EQ(records.start_offset(), 100);
  EXPECT_EQ(records.range_count(), 0);
}

TEST(InFlightRecords, RejectsInvalidStoredState) {
  InFlightRecords records({});
  EXPECT_FALSE(records.restore(5, std::vector<StoredRange>{{4, 6}}, {}));
  EXPECT_FALSE(records.restore(0, std::vector<StoredRange>{{0, 6}, {6, 7}}, {}));
  EXPECT_FALSE(records.restore(0, std::vector<StoredRange>{{0, 6, static_cast<DeliveryState>(9)}}, {}));
  EXPECT_FALSE(records.restore(-7, {}, {}));
}

// Random operations on InFlightRecords, on one state for each offset, and on a share coordinator.
class DeliveryModel {
 public:
  explicit DeliveryModel(std::uint64_t seed)
      : random_(seed),
        limits_{.delivery_count = static_cast<std::int32_t>(2 + below(5)),
                .record_locks = static_cast<std::int32_t>(5 + below(80)),
                .lock_duration = std::chrono::seconds(10),
                .has_dead_letter_topic = below(2) == 0,
                .archives_at_limit = below(2) == 0},
        records_(limits_) {
    for (std::int64_t next = 0; next < 300; next = log_.back().last + 1) {
      if (below(8) == 0) next += 1 + below(30);
      log_.push_back({.first = next, .last = next + below(12), .is_aborted = below(8) == 0});
    }
    offsets_.resize(static_cast<std::size_t>(log_.back().last) + 1);
  }

  void step() {
    const std::string member(1, static_cast<char>('a' + below(3)));
    const std::int64_t choice = below(100);
    if (choice < 30) return fetch(member);
    if (choice < 60) return acknowledge(member);
    if (choice < 85) return advance_write(below(5) > 0);
    if (choice < 89) return pass_time(std::chrono::seconds(below(8)));
    if (choice < 92) return release(member);
    if (choice < 97) return write_dead_letters();
    if (choice < 99) return change_leader();
    log_start_ = std::min(log_start_ + below(20), log_.back().last);
  }

  // Without faults, a member that accepts everything reaches the end.
  void drain() {
    pass_time(limits_.lock_duration);
    for (int i = 0; i < 2000 && records_.start_offset() <= log_.back().last; ++i) {
      pass_time(limits_.lock_duration);
      fetch("a");
      for (std::int64_t offset = records_.start_offset(); offset < records_.end_offset(); ++offset) {
        if (at(offset).is_held_by("a")) apply("a", {{offset, offset, kAccept}});
      }
      write_dead_letters();
      advance_write(true);
      advance_write(true);
    }
    ASSERT_EQ(records_.start_offset(), log_.back().last + 1);
    for (std::int64_t offset = log_start_; offset <= log_.back().last; ++offset) {
      EXPECT_TRUE(!has_record(offset) || is_done(at(offset).state)) << "lost offset " << offset;
    }
  }

 private:
  struct Record {
    DeliveryState state = DeliveryState::kAvailable;
    int count = 0;
    std::string member;
    runtime::MonotonicTime expires_at;
    std::optional<DeliveryState> pending;
    bool is_in_write = false;
    bool rolls_back = false;
    std::optional<runtime::MonotonicTime> backoff_end;

    [[nodiscard]] bool is_available() const { return state == DeliveryState::kAvailable && !backoff_end; }
    [[nodiscard]] bool is_held() const { return state == DeliveryState::kAcquired && !pending; }
    [[nodiscard]] bool is_held_by(const std::string& name) const { return is_held() && member == name; }
  };

  static bool is_done(DeliveryState state) {
    return state == DeliveryState::kAcknowledged || state == DeliveryState::kArchived;
  }
  std::int64_t below(std::int64_t bound) {
    return static_cast<std::int64_t>(random_() % static_cast<std::uint64_t>(bound));
  }
  Record& at(std::int64_t offset) { return offsets_.at(static_cast<std::size_t>(offset)); }
  [[nodiscard]] auto batch_from(std::int64_t offset) const {
    return std::ranges::lower_bound(log_, offset, {}, &LogBatch::last);
  }
  [[nodiscard]] bool has_record(std::int64_t offset) const {
    return batch_from(offset)->first <= offset && !batch_from(offset)->is_aborted;
  }
  [[nodiscard]] DeliveryState target(const Record& record, AcknowledgeType type) const {
    if (type == kAccept) return DeliveryState::kAcknowledged;
    const bool is_last = record.count >= limits_.delivery_count && limits_.archives_at_limit;
    if (type == kRelease && !is_last) return DeliveryState::kAvailable;
    return type != kGap && limits_.has_dead_letter_topic ? DeliveryState::kArchiving : DeliveryState::kArchived;
  }
  void back_off(Record& record, int retries) const {
    if (record.state != DeliveryState::kAvailable || record.count < limits_.delivery_count) return;
    record.backoff_end = now_ + runtime::Duration(std::chrono::seconds(retries < 6 ? 1 << retries : 60));
  }

  void fetch(const std::string& member) {
    if (records_.next_fetch_offset().value_or(log_start_) < log_start_) records_.advance_start(log_start_);
    const auto from = records_.next_fetch_offset();
    if (!from || *from > log_.back().last) return;
    for (std::int64_t offset = std::max(records_.start_offset(), log_start_); offset < *from; ++offset) {
      ASSERT_FALSE(has_record(offset) && at(offset).is_available()) << "skipped " << offset;
    }
    const auto first = batch_from(*from);
    if (first->first > *from) return records_.archive_missing(*from, first->first - 1);
    const AcquireLimits request{1 + below(25), static_cast<std::int32_t>(below(20)), below(2) == 0};
    const auto last = std::min(batch_from(records_.last_wanted(request.max_records)), log_.cend() - 1);
    ASSERT_LE(first, last);
    const std::int64_t end_before = records_.end_offset();
    const bool is_full = end_before - records_.start_offset() >= limits_.record_locks;
    const auto acquired = records_.acquire(member, request, {first, last + 1}, now_);
    ASSERT_TRUE(first->is_aborted || (!acquired.empty() && acquired.front().first == *from));
    ASSERT_TRUE(!is_full || records_.end_offset() <= end_before);
    std::int64_t count = 0;
    for (const AcquiredRange& range : acquired) {
      for (std::int64_t offset = range.first; offset <= range.last; ++offset, ++count) {
        Record& record = at(offset);
        ASSERT_TRUE(record.is_available()) << offset;
        ASSERT_FALSE(batch_from(offset)->first <= offset && batch_from(offset)->is_aborted) << offset;
        ASSERT_EQ(range.delivery_count, ++record.count);
        record.state = DeliveryState::kAcquired;
        record.member = member;
        record.expires_at = now_ + limits_.lock_duration;
      }
      ASSERT_TRUE(range.delivery_count <= limits_.delivery_count || !limits_.archives_at_limit);
      if (range.delivery_count > 2 && range.delivery_count >= limits_.delivery_count) {
        ASSERT_EQ(acquired, (Acquired{{range.first, range.first, range.delivery_count}}));
      }
    }
    ASSERT_TRUE(!request.is_record_limit || count <= request.max_records);
  }

  void acknowledge(const std::string& member) {
    std::vector<AcknowledgedRange> ranges;
    const bool is_careless = below(6) == 0;
    const std::int64_t end = std::min<std::int64_t>(records_.end_offset() + 2, std::ssize(offsets_));
    for (std::int64_t offset = std::max<std::int64_t>(records_.start_offset() - 2, 0); offset < end; ++offset) {
      if (below(3) == 0 || !(at(offset).is_held_by(member) || (is_careless && below(20) == 0))) continue;
      const auto type = below(2) == 0 ? kRelease : static_cast<AcknowledgeType>(below(5));
      ranges.push_back({offset, offset, type});
      while (offset + 1 < end && at(offset + 1).is_held_by(member) && below(5) > 0) ranges.back().last = ++offset;
    }
    apply(member, ranges);
  }

  void apply(const std::string& member, const std::vector<AcknowledgedRange>& ranges) {
    std::map<std::int64_t, AcknowledgeType> types;
    for (const auto& range : ranges) {
      for (auto offset = std::max(range.first, records_.start_offset()); offset <= range.last; ++offset) {
        types[offset] = range.type;
      }
    }
    const bool is_valid = std::ranges::all_of(types, [&](auto each) { return at(each.first).is_held_by(member); });
    ASSERT_EQ(records_.acknowledge(member, ranges, now_).error == ErrorCode::kNone, is_valid);
    if (!is_valid) return;
    for (const auto& [offset, type] : types) {
      Record& record = at(offset);
      record.rolls_back = true;
      if (type == kRenew) record.expires_at = now_ + limits_.lock_duration;
      if (type != kRenew) record.pending = target(record, type);
    }
  }

  void release_if(const auto& predicate) {
    for (Record& record : offsets_) {
      if (!record.is_held() || !predicate(record)) continue;
      record.pending = target(record, kRelease);
      record.rolls_back = false;
    }
  }
  void release(const std::string& member) {
    records_.release(member);
    release_if([&](const Record& record) { return record.member == member; });
  }
  void pass_time(runtime::Duration time) {
    now_ = now_ + time;
    records_.expire_locks(now_);
    release_if([&](const Record& record) { return record.expires_at <= now_; });
    for (Record& record : offsets_) {
      if (record.backoff_end && *record.backoff_end <= now_) record.backoff_end.reset();
    }
    ASSERT_GT(records_.next_expiry().value_or(now_ + limits_.lock_duration), now_);
  }

  void write_dead_letters() {
    const auto letters = records_.dead_letters(static_cast<std::size_t>(1 + below(10)));
    for (const DeadLetter& letter : letters) {
      Record& record = at(letter.offset);
      ASSERT_TRUE(record.state == DeliveryState::kArchiving && !record.pending);
      ASSERT_EQ(letter.delivery_count, record.count);
      record.pending = DeliveryState::kArchived;
      record.rolls_back = false;
    }
    records_.archive_dead_letters(letters);
  }

  // Begins a write, or ends the one in flight.
  void advance_write(bool is_stored) {
    if (!write_) {
      write_ = records_.begin_write();
      for (const StoredRange& range : write_->ranges) {
        for (std::int64_t offset = range.first; offset <= range.last; ++offset) {
          ASSERT_EQ(at(offset).pending, range.state);
          ASSERT_EQ(at(offset).count, range.delivery_count);
          at(offset).is_in_write = true;
        }
      }
      for (std::int64_t offset = records_.start_offset(); offset < records_.end_offset(); ++offset) {
        ASSERT_EQ(at(offset).pending.has_value(), at(offset).is_in_write) << offset;
      }
      return;
    }
    records_.end_write(is_stored, now_);
    if (is_stored) stored_start_ = write_->start_offset;
    for (const StoredRange& range : std::exchange(write_, std::nullopt)->ranges) {
      for (std::int64_t offset = range.first; offset <= range.last; ++offset) {
        Record& record = at(offset);
        record.is_in_write = false;
        if (is_stored) record.state = range.state;
        if (is_stored) back_off(record, record.count - limits_.delivery_count);
        if (is_stored) stored_[offset] = {offset, offset, range.state, range.delivery_count};
        if (is_stored || record.rolls_back) record.pending.reset();
      }
    }
  }

  void change_leader() {
    write_.reset();
    std::ranges::fill(offsets_, Record{});
    std::vector<StoredRange> ranges;
    for (const auto& [offset, range] : stored_) {
      at(offset).state = range.state;
      at(offset).count = range.delivery_count;
      back_off(at(offset), 0);
      if (offset < stored_start_) continue;
      const bool continues = !ranges.empty() && ranges.back().last + 1 == offset &&
                             ranges.back().state == range.state && ranges.back().delivery_count == range.delivery_count;
      (continues ? ranges.back() : ranges.emplace_back(range)).last = offset;
    }
    ASSERT_TRUE(records_.restore(stored_start_, ranges, now_));
  }

  std::mt19937_64 random_;
  DeliveryLimits limits_;
  InFlightRecords records_;
  std::vector<LogBatch> log_;
  std::int64_t log_start_ = 0;
  runtime::MonotonicTime now_;
  std::vector<Record> offsets_;
  std::optional<DeliveryUpdate> write_;
  std::int64_t stored_start_ = 0;
  std::map<std::int64_t, StoredRange> stored_;
};

TEST(InFlightRecords, AgreesWithOneStateForEachOffset) {
  for (std::uint64_t seed = 1; seed <= 300 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    DeliveryModel model(seed);
    for (int step = 0; step < 500 && !HasFailure(); ++step) model.step();
    if (!HasFailure()) model.drain();
  }
}

}  // namespace
}  // namespace dohle::broker
