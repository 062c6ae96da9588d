// The join of two streams. Each side looks for matches in the other's window store, and is then written to its own.
// Records that a left or outer join has not matched wait in a third store, under: time, 1 if left, key.
#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "dsl/internal_formats.h"
#include "dsl/operators.h"

namespace dohle::v1::streams::detail {
namespace {

class JoinWindowWriter final : public Operator {
 public:
  explicit JoinWindowWriter(std::string store) : store_name_(std::move(store)) {}
  void init() override { store_ = &node().store(store_name_); }

  void process_raw(const RawRecord& record) override {
    forward(record);
    if (record.key == nullptr) return;
    store_->write(store_->key_bytes(record.key).text(), {record.timestamp_ms, record.timestamp_ms},
                  store_->value_bytes(record.value).bytes(), record.timestamp_ms);
  }

 private:
  std::string store_name_;
  StateStore* store_ = nullptr;
};

// For a record whose window has closed, and begins `before_ms` earlier. It is still joined with what `other` has.
void report_if_late(const TaskNode& node, const StateStore& other, std::int64_t time_ms, std::int64_t before_ms) {
  if (subtract_ms(time_ms, before_ms) > subtract_ms(other.observed_ms(), other.definition().retention_ms)) return;
  node.drop(dropped::kLateForJoin);
  ++node.task().metrics.late_records;
  node.task().report_late(dropped::kLateForJoin.cause);
}

// Shared by both sides.
struct JoinClock {
  OperatorClock stream_time;
  std::int64_t& check_from_ms;    // the store is checked again when the window of this time closes
  std::int64_t oldest_ms = 0;     // no unmatched record is older
  std::int64_t next_emit_ms = 0;  // wall clock
  std::array<std::int64_t, 2> idle_time_ms = {kNoTimeMs, kNoTimeMs};  // as each side has been told
  std::array<std::int64_t, 2> side_oldest_ms = {0, 0};  // the same as oldest_ms for each side; for emit_closed()
  std::array<const TaskNode*, 2> sides = {};
  bool is_emit_deferred = false;

  [[nodiscard]] std::int64_t watermark_ms() const {
    return std::min(sides[0]->watermark_ms(), sides[1]->watermark_ms());
  }
};

class StreamJoin final : public Operator {
 public:
  explicit StreamJoin(StreamJoinSide side) : side_(std::move(side)) {}

  void init() override {
    other_ = &node().store(side_.is_left ? side_.right_store : side_.left_store);
    if (!side_.unmatched_store.empty()) unmatched_ = &node().store(side_.unmatched_store);
    std::shared_ptr<void>& shared = node().resources().shared[side_.left_store];
    if (!shared) shared = restore_clock();
    clock_ = static_cast<JoinClock*>(shared.get());
    clock_->sides[side_.is_left ? 1 : 0] = &node();
  }

  void process_raw(const RawRecord& record) override {
    const std::int64_t time_ms = record.timestamp_ms;
    clock_->stream_time.observe(time_ms, clock_->watermark_ms());
    if (emits_on_close()) emit_closed();
    if (record.value == nullptr) return drop(dropped::kNullValue);
    if (record.key == nullptr && !is_outer()) return drop(dropped::kNullKey);
    if (record.key == nullptr) return emit(nullptr, side_.is_left, record.value, nullptr, time_ms);
    if (!emits_on_close() && time_ms == stream_time_ms() && is_check_due()) emit_unmatched();
    if (is_closed(time_ms, side_.is_left)) report_if_late(node(), *other_, time_ms, reach_ms(!side_.is_left));

    const Serialized key = other_->key_bytes(record.key);
    const std::int64_t to_ms = std::max<std::int64_t>(0, add_ms(time_ms, reach_ms(side_.is_left)));
    bool has_match = false;
    Cursor match(*other_, {key.bytes(), key.bytes(), false, subtract_ms(time_ms, reach_ms(!side_.is_left)), to_ms});
    while (match.next()) {
      has_match = true;
      const std::int64_t other_ms = match.window().start_ms;
      if (side_.is_left ? side_.join.kind == kOuter : side_.join.kind != kInner) mark_matched(record.key, other_ms);
      const Deserialized other = other_->value_from(match.value());
      emit(record.key, side_.is_left, record.value, other.get(), std::max(time_ms, other_ms));
    }
    if (has_match || !is_outer()) return;
    to_ms < stream_time_ms() ? emit(record.key, side_.is_left, record.value, nullptr, time_ms) : hold(record);
  }

  void advance_time(std::int64_t time_ms) override {
    clock_->idle_time_ms[side_.is_left ? 1 : 0] = time_ms;
    const std::int64_t before_ms = stream_time_ms();
    clock_->stream_time.advance(std::ranges::min(clock_->idle_time_ms), clock_->watermark_ms());
    if (stream_time_ms() == before_ms) return;
    emits_on_close() ? emit_closed() : emit_unmatched();
  }

  void emit_deferred() override {
    if (clock_->is_emit_deferred) emit_unmatched();
  }

  [[nodiscard]] std::int64_t held_time_ms() const override {
    if (unmatched_ == nullptr) return kEndOfTimeMs;
    const Scratch from;
    append_number(*from, clock_->oldest_ms);
    Cursor oldest(*unmatched_, {.from_key = *from});
    return oldest.next() ? FieldReader(oldest.key()).number<std::int64_t>() : kEndOfTimeMs;
  }

 private:
  [[nodiscard]] std::shared_ptr<JoinClock> restore_clock() const {
    const std::int64_t stored_ms =
        std::max(node().store(side_.left_store).observed_ms(), node().store(side_.right_store).observed_ms());
    OperatorClock stream_time;
    stream_time.open(task(), side_.left_store, stored_ms);
    std::int64_t& check_from_ms = task().operator_times.claim(side_.left_store + " check", kNoTimeMs);
    const bool has_unmatched = unmatched_ != nullptr && Cursor(*unmatched_, {}).next();
    if (has_unmatched && check_from_ms == kNoTimeMs) check_from_ms = 0;
    return std::make_shared<JoinClock>(
        JoinClock{.stream_time = stream_time,
                  .check_from_ms = check_from_ms,
                  .is_emit_deferred = has_unmatched && task().config.join_emit_interval_ms > 0});
  }

  [[nodiscard]] std::int64_t stream_time_ms() const { return clock_->stream_time.time_ms(); }
  [[nodiscard]] bool emits_on_close() const { return unmatched_ != nullptr && task().config.emits_unmatched_on_close; }
  [[nodiscard]] bool is_outer() const { return side_.is_left ? side_.join.kind != kInner : side_.join.kind == kOuter; }
  // How much later than a record of that side a match can be.
  [[nodiscard]] std::int64_t reach_ms(bool is_left) const {
    return (is_left ? side_.windows.max_after : side_.windows.max_before).count();
  }
  [[nodiscard]] bool is_closed(std::int64_t time_ms, bool is_left) const {
    return add_ms(add_ms(time_ms, reach_ms(is_left)), side_.windows.grace.count()) < stream_time_ms();
  }
  // The earliest time of that side whose window is open.
  [[nodiscard]] std::int64_t open_from_ms(bool is_left) const {
    return subtract_ms(subtract_ms(stream_time_ms(), side_.windows.grace.count()), reach_ms(is_left));
  }
  // Java also checks an empty store, unless windows close at once. That matters, since checks are rate-limited.
  [[nodiscard]] bool is_check_due() const {
    if (clock_->check_from_ms != kNoTimeMs) return is_closed(clock_->check_from_ms, side_.is_left);
    return task().config.join_emit_interval_ms > 0 && add_ms(reach_ms(side_.is_left), side_.windows.grace.count()) > 0;
  }
  [[nodiscard]] const Codec& value_codec(bool is_left) const {
    return node().store(is_left ? side_.left_store : side_.right_store).value_codec();
  }

  void emit(const void* key, bool is_left, const void* value, const void* other, std::int64_t timestamp_ms) const {
    const Computed joined(*side_.join.joiner, key, is_left ? value : other, is_left ? other : value);
    if (!joined.was_called()) return drop(dropped::kNullArgument);
    forward({key, joined.get(), timestamp_ms, task().record->headers});
  }

  void append_unmatched_key(std::string& out, std::int64_t time_ms, bool is_left, const void* key) const {
    append_number(out, time_ms);
    out.push_back(is_left ? '\1' : '\0');
    unmatched_->key_codec().append(unmatched_->changelog_topic(), key, out);
  }

  void hold(const RawRecord& record) {
    const std::int64_t time_ms = record.timestamp_ms;
    clock_->check_from_ms = clock_->check_from_ms == kNoTimeMs ? time_ms : std::min(clock_->check_from_ms, time_ms);
    clock_->oldest_ms = std::min(clock_->oldest_ms, time_ms);
    std::int64_t& side_oldest_ms = clock_->side_oldest_ms[side_.is_left ? 1 : 0];
    side_oldest_ms = std::min(side_oldest_ms, time_ms);
    const Scratch key;
    append_unmatched_key(*key, time_ms, side_.is_left, record.key);
    StoredValue list;
    if (!unmatched_->read(*key, {}, list)) list.bytes->clear();
    append_unmatched(*list.bytes, side_.is_left,
                     Serialized(value_codec(side_.is_left), unmatched_->changelog_topic(), record.value).text());
    unmatched_->write(*key, {}, *list.bytes, time_ms);
  }

  void mark_matched(const void* record_key, std::int64_t other_ms) {
    const Scratch key;
    append_unmatched_key(*key, other_ms, !side_.is_left, record_key);
    if (StoredValue list; unmatched_->read(*key, {}, list)) unmatched_->write(*key, {}, {}, kNoTimeMs);
  }

  // Emits all records whose windows have closed, in the order of time. It reads only the times that have closed since
  // the last call, so each entry or tombstone is read at most once for each side.
  void emit_closed() {
    const auto take_range = [&](bool is_left) {
      std::int64_t& oldest_ms = clock_->side_oldest_ms[is_left ? 1 : 0];
      const std::int64_t to_ms = std::max(oldest_ms, open_from_ms(is_left));
      return std::pair(std::exchange(oldest_ms, to_ms), to_ms);
    };
    auto first = take_range(true);
    auto second = side_.join.kind == kOuter ? take_range(false) : first;
    clock_->oldest_ms = std::min(first.second, second.second);
    if (second < first) std::swap(first, second);
    emit_closed_between(first.first, first.second);
    emit_closed_between(std::max(first.second, second.first), second.second);
  }

  // `to_ms` is exclusive, since a key is longer than its time.
  void emit_closed_between(std::int64_t from_ms, std::int64_t to_ms) {
    if (from_ms >= to_ms) return;
    const Scratch from;
    const Scratch to;
    append_number(*from, from_ms);
    append_number(*to, to_ms);
    for (Cursor entry(*unmatched_, {.from_key = *from, .to_key = *to}); entry.next();) {
      FieldReader key(entry.key());
      const auto time_ms = key.number<std::int64_t>();
      const bool is_left = key.number<std::int8_t>() == 1;
      if (time_ms < open_from_ms(is_left)) emit_entry(entry, key.rest(), is_left, time_ms);
    }
  }

  // To emit at the same moments as Java, the next check waits for the last record that this one has looked at: the one
  // after both sides have shown an open window, or else the newest.
  void emit_unmatched() {
    if (unmatched_ == nullptr) return;
    clock_->is_emit_deferred = task().now_ms < clock_->next_emit_ms;
    if (clock_->is_emit_deferred) return;
    clock_->next_emit_ms = add_ms(task().now_ms, task().config.join_emit_interval_ms);
    clock_->check_from_ms = kNoTimeMs;
    const Scratch from;
    append_number(*from, std::exchange(clock_->oldest_ms, stream_time_ms()));
    bool is_open[2] = {false, false};
    for (Cursor entry(*unmatched_, {.from_key = *from}); entry.next();) {
      FieldReader key(entry.key());
      const auto time_ms = clock_->check_from_ms = key.number<std::int64_t>();
      const bool is_left = key.number<std::int8_t>() == 1;
      if (is_open[0] && is_open[1]) return;
      if (!is_open[0] && !is_open[1]) clock_->oldest_ms = time_ms;
      if (is_closed(time_ms, is_left)) {
        emit_entry(entry, key.rest(), is_left, time_ms);
      } else if (side_.join.kind == kOuter) {
        is_open[is_left ? 1 : 0] = true;
      } else {
        Cursor newest(*unmatched_, {.from_key = entry.key(), .backward = true});
        if (newest.next()) clock_->check_from_ms = FieldReader(newest.key()).number<std::int64_t>();
        return;
      }
    }
  }

  // Emits the entry's records without a match, and deletes it.
  void emit_entry(const Cursor& entry, std::string_view key_bytes, bool is_left, std::int64_t time_ms) const {
    for (const std::string_view bytes : decode_unmatched(entry.value())) {
      task().guard(node().name(), [&] {
        const Deserialized key = unmatched_->key_from(key_bytes);
        const Deserialized value(value_codec(is_left), unmatched_->changelog_topic(), bytes);
        emit(key.get(), is_left, value.get(), nullptr, time_ms);
      });
    }
    unmatched_->write(entry.key(), {}, {}, kNoTimeMs);
    task().is_commit_needed = true;
  }

  StreamJoinSide side_;
  StateStore* other_ = nullptr;
  StateStore* unmatched_ = nullptr;
  JoinClock* clock_ = nullptr;
};

// A record is joined first as the left side and then as the right one. It is not in the store yet, so its match with
// itself is inserted at its place in time.
class SelfJoin final : public Operator {
 public:
  explicit SelfJoin(StreamJoinSide side) : side_(std::move(side)) {}
  void init() override {
    store_ = &node().store(side_.left_store);
    clock_.open(task(), side_.left_store, store_->observed_ms());
  }

  void process_raw(const RawRecord& record) override {
    if (record.key == nullptr || record.value == nullptr) return node().drop_null(record);
    const std::int64_t time_ms = record.timestamp_ms;
    clock_.observe(time_ms, node().watermark_ms());
    const std::int64_t reach_ms = std::max(side_.windows.max_before, side_.windows.max_after).count();
    if (add_ms(time_ms, side_.windows.grace.count()) < clock_.time_ms()) {
      report_if_late(node(), *store_, time_ms, reach_ms);
    }
    bool owes_own_match = time_ms > add_ms(subtract_ms(clock_.time_ms(), store_->definition().retention_ms), 1);
    const Serialized key = store_->key_bytes(record.key);
    for (const bool is_left : {true, false}) {
      const std::int64_t before_ms = (is_left ? side_.windows.max_before : side_.windows.max_after).count();
      const std::int64_t after_ms = (is_left ? side_.windows.max_after : side_.windows.max_before).count();
      Cursor match(*store_, {key.bytes(), key.bytes(), false, subtract_ms(time_ms, before_ms),
                             std::max<std::int64_t>(0, add_ms(time_ms, after_ms))});
      while (match.next()) {
        const std::int64_t other_ms = match.window().start_ms;
        if (!is_left && other_ms > time_ms && std::exchange(owes_own_match, false)) {
          emit(record, record.value, record.value, time_ms);
        }
        const Deserialized other = store_->value_from(match.value());
        emit(record, is_left ? record.value : other.get(), is_left ? other.get() : record.value,
             std::max(time_ms, other_ms));
      }
    }
    if (owes_own_match) emit(record, record.value, record.value, time_ms);
  }

 private:
  void emit(const RawRecord& record, const void* left, const void* right, std::int64_t timestamp_ms) const {
    const Computed joined(*side_.join.joiner, record.key, left, right);
    forward({record.key, joined.get(), timestamp_ms, record.headers});
  }

  StreamJoinSide side_;
  StateStore* store_ = nullptr;
  OperatorClock clock_;
};

}  // namespace

ProcessorFactory self_join(const StreamJoinSide& side) { return factory_of<SelfJoin>(side); }
ProcessorFactory join_window_writer(const std::string& store) { return factory_of<JoinWindowWriter>(store); }
ProcessorFactory stream_join(const StreamJoinSide& side) { return factory_of<StreamJoin>(side); }

}  // namespace dohle::v1::streams::detail
