// Aggregations in tumbling, hopping, sliding and session windows. Each keeps its own stream time, from the records that
// reach it.
#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <fmt/format.h>

#include "dsl/folding.h"
#include "dsl/operators.h"

namespace dohle::v1::streams::detail {
namespace {

struct WindowSettings {
  Aggregation aggregation;
  Windowing windows;
  CodecPtr input_key;
  CodecPtr input_value;
  TableOutput output;
};

// The windows that a query found, copied so that the store can be written while they are used.
class FoundWindows {
 public:
  struct Entry {
    Window window;
    std::int64_t timestamp_ms;
    std::size_t offset;
    std::size_t size;
  };

  void clear() {
    entries_.clear();
    bytes_.clear();
  }
  void add(const Cursor& cursor) {
    entries_.push_back({cursor.window(), cursor.timestamp_ms(), bytes_.size(), cursor.value().size()});
    bytes_ += cursor.value();
  }
  [[nodiscard]] const std::vector<Entry>& entries() const { return entries_; }
  [[nodiscard]] bool has_start(std::int64_t start_ms) const {
    return std::ranges::any_of(entries_, [&](const Entry& entry) { return entry.window.start_ms == start_ms; });
  }
  [[nodiscard]] Bytes value(const Entry& entry) const {
    return std::string_view(bytes_).substr(entry.offset, entry.size);
  }

 private:
  std::vector<Entry> entries_;
  std::string bytes_;
};

class WindowAggregate : public Operator {
 public:
  // A window is closed once its time in the store is `closing_lag_ms` or more before the close time, which trails
  // stream time by `close_delay_ms`.
  WindowAggregate(WindowSettings settings, std::int64_t close_delay_ms, std::int64_t closing_lag_ms)
      : settings_(std::move(settings)), close_delay_ms_(close_delay_ms), closing_lag_ms_(closing_lag_ms) {}

  void init() override {
    writer_.open(node(), settings_.output, windows().access, !emits_on_close());
    const std::string& name = settings_.output.store;
    const std::int64_t span_ms = windows().kind == Windowing::Kind::kSliding ? windows().size_ms : 0;
    spare_retention_ms_ =
        subtract_ms(store().definition().retention_ms, add_ms(add_ms(windows().size_ms, span_ms), windows().grace_ms));
    std::int64_t known_ms = store().observed_ms();
    close_ms_ = &task().operator_times.claim(name + " closed", kNoTimeMs);
    if (emits_on_close()) {
      // Windows that closed before an upgrade chose this strategy have had their last result.
      const std::int64_t default_ms = find_or(task().processor_times_ms, name, *close_ms_);
      emitted_close_ms_ = &task().operator_times.claim(name + " emitted", default_ms);
      *close_ms_ = std::max(*close_ms_, *emitted_close_ms_);
      if (*emitted_close_ms_ >= 0) known_ms = std::max(known_ms, add_ms(*emitted_close_ms_, close_delay_ms_));
      is_emit_deferred_ = task().config.window_emit_interval_ms > 0;
      store().retain_from(first_unemitted_ms());
    }
    clock_.open(task(), name, known_ms);
    update_close_time();
  }

  void emit_deferred() override {
    if (is_emit_deferred_) emit_closed_windows();
  }

  [[nodiscard]] std::int64_t held_time_ms() const override {
    if (!emits_on_close()) return kEndOfTimeMs;
    Cursor next(store(), {.from_ms = first_unemitted_ms(), .by_time = true});
    return next.next() ? next.window().start_ms : kEndOfTimeMs;
  }

  void advance_time(std::int64_t time_ms) override {
    clock_.advance(time_ms, node().watermark_ms());
    observe(kNoTimeMs);
    emit_closed_windows();
  }

 protected:
  [[nodiscard]] const Aggregation& aggregation() const { return settings_.aggregation; }
  [[nodiscard]] const Windowing& windows() const { return settings_.windows; }
  [[nodiscard]] const TableWriter& writer() const { return writer_; }
  [[nodiscard]] StateStore& store() const { return *writer_.store(); }
  [[nodiscard]] std::int64_t close_ms() const { return *close_ms_; }
  // A window that the store no longer retains is closed too. The store can be ahead if a cogroup shares it.
  void observe(std::int64_t time_ms) {
    clock_.observe(std::max(time_ms, subtract_ms(store().observed_ms(), spare_retention_ms_)), node().watermark_ms());
    update_close_time();
  }

  [[nodiscard]] bool can_aggregate(const RawRecord& record) const {
    return record.key != nullptr && (record.value != nullptr || takes_null_values(aggregation()));
  }

  void report_late(const RawRecord& record) const {
    drop(dropped::kLate);
    ++task().metrics.late_records;
    if (!windows().on_late && windows().late_topic.empty()) task().report_late(dropped::kLate.cause);
    if (windows().on_late) windows().on_late(record);
    if (const std::string& topic = windows().late_topic; !topic.empty()) {
      const Serialized key(*settings_.input_key, topic, record.key);
      const Serialized value(*settings_.input_value, topic, record.value);
      task().send({topic, -1, record.timestamp_ms, key.bytes(), value.bytes(), record.headers, key.bytes()});
    }
  }

  void emit_closed_windows() {
    if (!emits_on_close()) return;
    is_emit_deferred_ = task().now_ms < next_emit_ms_;
    if (is_emit_deferred_) return;
    next_emit_ms_ = add_ms(task().now_ms, task().config.window_emit_interval_ms);
    const std::int64_t last_closed_ms = subtract_ms(close_ms(), closing_lag_ms_);
    if (last_closed_ms < next_unemitted_ms()) return;
    Cursor closed(store(), {.from_ms = first_unemitted_ms(), .to_ms = last_closed_ms, .by_time = true});
    while (closed.next()) {
      task().is_commit_needed = true;
      task().guard(node().name(), [&] {
        writer_.forward_stored({{closed.key(), closed.window()}, closed.value(), {}}, closed.timestamp_ms());
      });
    }
    task().processor_times_ms[settings_.output.store] = *emitted_close_ms_ = close_ms();
    store().retain_from(first_unemitted_ms());
  }

 private:
  void update_close_time() { *close_ms_ = std::max(*close_ms_, subtract_ms(clock_.time_ms(), close_delay_ms_)); }
  [[nodiscard]] bool emits_on_close() const { return windows().emit == EmitStrategy::kOnWindowClose; }
  [[nodiscard]] std::int64_t first_unemitted_ms() const {
    return std::max<std::int64_t>(0, add_ms(subtract_ms(*emitted_close_ms_, closing_lag_ms_), 1));
  }

  // The first time from there that a window can have. Time windows start at multiples of their advance.
  [[nodiscard]] std::int64_t next_unemitted_ms() const {
    const std::int64_t step_ms = windows().kind == Windowing::Kind::kTime ? windows().advance_ms : 1;
    return add_ms(first_unemitted_ms(), (step_ms - first_unemitted_ms() % step_ms) % step_ms);
  }

  WindowSettings settings_;
  TableWriter writer_;
  std::int64_t close_delay_ms_;
  std::int64_t closing_lag_ms_;
  std::int64_t spare_retention_ms_ = 0;  // beyond what open windows need
  OperatorClock clock_;
  std::int64_t* close_ms_ = nullptr;          // never moves back, not even when an upgrade extends the grace period
  std::int64_t* emitted_close_ms_ = nullptr;  // only if it emits on close
  std::int64_t next_emit_ms_ = 0;             // wall clock
  bool is_emit_deferred_ = false;
};

class TimeWindowAggregate final : public WindowAggregate {
 public:
  explicit TimeWindowAggregate(const WindowSettings& settings)
      : WindowAggregate(settings, settings.windows.grace_ms, settings.windows.size_ms) {}

  void process_raw(const RawRecord& record) override {
    if (!can_aggregate(record)) return node().drop_null(record);
    observe(record.timestamp_ms);
    const std::int64_t size_ms = windows().size_ms;
    const std::int64_t advance_ms = windows().advance_ms;
    const Serialized key = store().key_bytes(record.key);
    const std::int64_t first = std::max<std::int64_t>(0, record.timestamp_ms - size_ms + advance_ms) / advance_ms;
    const std::int64_t count = record.timestamp_ms / advance_ms - first + 1;
    bool is_late = true;
    for (std::int64_t i = 0; i < count; ++i) {
      const Window window{(first + i) * advance_ms, add_ms((first + i) * advance_ms, size_ms)};
      if (window.end_ms <= close_ms()) continue;
      is_late = false;
      const Loaded before(store(), key.text(), window);
      add_to_aggregate(aggregation(), writer(), record, key.text(), window, before.get(), before.timestamp_ms());
    }
    if (is_late) report_late(record);
    emit_closed_windows();
  }
};

class CustomWindowAggregate final : public WindowAggregate {
 public:
  explicit CustomWindowAggregate(const WindowSettings& settings)
      : WindowAggregate(settings, settings.windows.grace_ms, settings.windows.size_ms) {}

  void process_raw(const RawRecord& record) override {
    if (!can_aggregate(record)) return node().drop_null(record);
    const std::vector<Window> matches = checked_windows(record.timestamp_ms);
    observe(record.timestamp_ms);
    const Serialized key = store().key_bytes(record.key);
    bool is_late = !matches.empty();
    for (const Window& match : matches) {
      if (match.end_ms <= close_ms()) continue;
      is_late = false;
      const Window stored{match.start_ms, add_ms(match.start_ms, windows().size_ms)};
      const Loaded before(store(), key.text(), stored);
      add_to_aggregate(aggregation(), writer(), record, key.text(), stored, before.get(), before.timestamp_ms());
    }
    if (is_late) report_late(record);
    emit_closed_windows();
  }

 private:
  [[nodiscard]] std::vector<Window> checked_windows(std::int64_t time_ms) const {
    std::vector<Window> matches = windows().custom->windows_for(time_ms);
    std::ranges::sort(matches, {}, &Window::start_ms);
    for (std::int64_t previous_ms = -1; const Window& match : matches) {
      if (match.start_ms <= previous_ms || match.start_ms > time_ms || match.end_ms <= time_ms ||
          match.end_ms - match.start_ms > windows().size_ms) {
        fail_record(fmt::format(
            "Custom window [{}, {}) must contain the timestamp {}, have a distinct start from 0 on, and be at most {} "
            "ms long",
            match.start_ms, match.end_ms, time_ms, windows().size_ms));
      }
      previous_ms = match.start_ms;
    }
    return matches;
  }
};

// A record at t has a window that ends at t, and one that starts at t + 1 as soon as a later record falls into that.
// Since no window starts before 0, the records before the time difference share the window that starts there.
class SlidingWindowAggregate final : public WindowAggregate {
 public:
  explicit SlidingWindowAggregate(const WindowSettings& settings)
      : WindowAggregate(settings, settings.windows.grace_ms, add_ms(settings.windows.size_ms, 1)) {}

  void process_raw(const RawRecord& record) override {
    if (record.key == nullptr || record.value == nullptr) return node().drop_null(record);
    observe(record.timestamp_ms);
    if (window_at(record.timestamp_ms).end_ms < close_ms()) return report_late(record);
    const Serialized key = store().key_bytes(record.key);
    record_ = &record;
    key_ = key.text();
    was_added_ = false;
    const bool is_early = record.timestamp_ms < windows().size_ms;
    find_neighbors(is_early);
    is_early ? add_early() : add();
    if (!was_added_) report_late(record);
    if (!is_early) emit_closed_windows();
  }

 private:
  using Entry = FoundWindows::Entry;

  [[nodiscard]] std::int64_t time_ms() const { return record_->timestamp_ms; }
  [[nodiscard]] Window window_at(std::int64_t start_ms) const {
    return {start_ms, add_ms(start_ms, windows().size_ms)};
  }

  // Latest first, down to the first window that ends before the record; for an early record all, earliest first.
  void find_neighbors(bool is_early) {
    const std::int64_t from_ms = subtract_ms(time_ms() - windows().size_ms, windows().size_ms);
    found_.clear();
    for (Cursor cursor(store(), {key_, key_, !is_early, from_ms, add_ms(time_ms(), 1)}); cursor.next();) {
      found_.add(cursor);
      if (cursor.window().end_ms < time_ms()) break;
    }
  }

  // Adds the record to the aggregate of `base`, or to a new one.
  void update(Window window, const Entry* base, std::int64_t base_ms) {
    if (window.end_ms < close_ms()) return;
    was_added_ = true;
    const Deserialized before = store().value_from(base != nullptr ? found_.value(*base) : Bytes());
    add_to_aggregate(aggregation(), writer(), *record_, key_, window, before.get(), base_ms);
  }
  void update(const Entry& existing) { update(existing.window, &existing, existing.timestamp_ms); }

  // The window after the record holds what `later` held before the record came.
  void create_next_window(const Entry* later) {
    if (later == nullptr || later->timestamp_ms <= time_ms() || found_.has_start(time_ms() + 1)) return;
    const Deserialized value = store().value_from(found_.value(*later));
    writer().write(key_, window_at(time_ms() + 1), {record_->key, value.get(), later->timestamp_ms, record_->headers});
  }

  void create_window_after(std::optional<std::int64_t> previous_ms) {
    if (!previous_ms || found_.has_start(add_ms(*previous_ms, 1))) return;
    const Window window = window_at(add_ms(*previous_ms, 1));
    if (window.end_ms >= time_ms()) update(window, nullptr, kNoTimeMs);
  }

  void add() {
    const Entry* later = nullptr;
    const Entry* earlier = nullptr;
    bool has_own_window = false;
    std::optional<std::int64_t> previous_ms;  // of the key's latest record before this one
    for (const Entry& entry : found_.entries()) {
      if (entry.window.start_ms > time_ms()) continue;
      if (entry.window.end_ms < time_ms()) {
        earlier = &entry;
        previous_ms = entry.timestamp_ms;
        break;
      }
      update(entry);
      if (entry.window.start_ms > time_ms() - windows().size_ms) {
        if (later == nullptr) later = &entry;
        continue;
      }
      if (entry.timestamp_ms >= time_ms()) return;  // an earlier record with this timestamp made all the windows
      has_own_window = true;
      previous_ms = entry.timestamp_ms;
    }
    create_window_after(previous_ms);
    if (!has_own_window) {
      const Window window = window_at(time_ms() - windows().size_ms);
      update(window, previous_ms >= window.start_ms ? earlier : nullptr, kNoTimeMs);
    }
    create_next_window(later);
  }

  void add_early() {
    const Entry* shared = nullptr;
    const Entry* later = nullptr;
    for (const Entry& entry : found_.entries()) {
      if (entry.window.start_ms == 0) {
        shared = &entry;
      } else if (entry.window.start_ms <= time_ms()) {
        later = &entry;
        update(entry);
      }
    }
    create_next_window(later != nullptr ? later : shared);
    if (shared == nullptr) return update(window_at(0), nullptr, kNoTimeMs);
    if (shared->timestamp_ms < time_ms()) create_window_after(shared->timestamp_ms);
    update(*shared);
  }

  // Of the record being processed.
  const RawRecord* record_ = nullptr;
  std::string_view key_;
  FoundWindows found_;
  bool was_added_ = false;
};

class SessionAggregate final : public WindowAggregate {
 public:
  explicit SessionAggregate(const WindowSettings& settings)
      : WindowAggregate(settings, add_ms(settings.windows.grace_ms, settings.windows.size_ms), 1) {}

  void process_raw(const RawRecord& record) override {
    if (!can_aggregate(record)) return node().drop_null(record);
    const std::int64_t time_ms = record.timestamp_ms;
    observe(time_ms);
    const Serialized key = store().key_bytes(record.key);
    Window session{time_ms, time_ms};
    found_.clear();
    Cursor cursor(store(), {key.bytes(), key.bytes(), false, time_ms - windows().size_ms, kEndOfTimeMs,
                            add_ms(time_ms, windows().size_ms)});
    while (cursor.next()) {
      found_.add(cursor);
      session = {std::min(session.start_ms, cursor.window().start_ms),
                 std::max(session.end_ms, cursor.window().end_ms)};
    }
    if (session.end_ms < close_ms()) {
      report_late(record);
    } else {
      Computed initial;
      merge_from(0, initial_aggregate(aggregation(), initial), record, key.text(), session);
    }
    emit_closed_windows();
  }

 private:
  // Recursive, so that each partial aggregate lives as long as the next. There are rarely more than two sessions.
  void merge_from(std::size_t index, const void* aggregate, const RawRecord& record, std::string_view key,
                  Window session) {
    Computed next;
    if (index < found_.entries().size()) {
      const Deserialized part = store().value_from(found_.value(found_.entries()[index]));
      return merge_from(index + 1, merge_aggregates(aggregation(), record.key, aggregate, part.get(), next), record,
                        key, session);
    }
    // Computed first, so that a failing aggregator leaves the old sessions in place.
    aggregate = fold(aggregation(), *aggregation().adder, record.key, record.value, aggregate, next);
    if (session.start_ms != session.end_ms) {
      for (const FoundWindows::Entry& entry : found_.entries()) {
        const Deserialized old = store().value_from(found_.value(entry));
        writer().write(key, entry.window, {record.key, nullptr, record.timestamp_ms, {}, old.get()});
      }
    }
    writer().write(key, session, {record.key, aggregate, record.timestamp_ms});
  }

  FoundWindows found_;
};

}  // namespace

ProcessorFactory window_aggregate(const Aggregation& aggregation, const Windowing& windows, const DataType& key,
                                  const DataType& value, const TableOutput& output) {
  const WindowSettings settings{aggregation, windows, key.codec, value.codec, output};
  if (windows.kind == Windowing::Kind::kSession) return factory_of<SessionAggregate>(settings);
  if (windows.kind == Windowing::Kind::kSliding) return factory_of<SlidingWindowAggregate>(settings);
  if (windows.custom) return factory_of<CustomWindowAggregate>(settings);
  return factory_of<TimeWindowAggregate>(settings);
}

}  // namespace dohle::v1::streams::detail
