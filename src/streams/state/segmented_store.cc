// Window and session stores. `time` is a window's start or a session's end, and `tail` a sequence number or a
// session's start; all are 64 bits and not negative.
//
//   row         0, segment, ordered key, time, tail
//   time index  1, time, ordered key, tail      (with a copy of the value)
//   metadata    2                               (newest time, sequence number, longest session since 2.0)
//   changelog   key, start, 32-bit sequence number;  or key, end, start
#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "state/state_store.h"

namespace dohle::v1::streams::detail {
namespace {

constexpr char kRow = 0;
constexpr char kIndex = 1;

class SegmentedStore final : public StateStore {
 public:
  SegmentedStore(const StoreDefinition& definition, std::string topic, ByteStore& rows, TaskContext& task)
      : StateStore(definition, std::move(topic), rows, task),
        segment_ms_(std::max(definition.retention_ms / 2, kMinSegmentMs)) {
    if (std::string metadata; rows.get(kMetadataKey, metadata)) {
      FieldReader fields(metadata);
      set_newest_ms(fields.number<std::int64_t>());
      sequence_ = fields.number<std::int32_t>();
      longest_session_ms_ = fields.rest().empty() ? measure_longest_session() : fields.number<std::int64_t>();
      find_segments();
    }
  }

  bool read(std::string_view key, Window at, StoredValue& out) override {
    count_read();
    if (time_of(at) < live_from_ms() || definition().retain_duplicates) return false;
    check_not_lost(time_of(at));
    const Scratch row;
    append_row(*row, key, time_of(at), is_session() ? at.start_ms : 0);
    return read_row(*row, out);
  }

  PutResult write(std::string_view key, Window at, Bytes value, std::int64_t timestamp_ms) override {
    count_write(value);
    if (definition().retain_duplicates) next_sequence();
    is_restoring_ = false;
    observe(time_of(at), at.start_ms);
    // store_row() discards it; as in Java, it still reaches the changelog.
    if (!value.is_null() && time_of(at) / segment_ms_ < first_segment_) {
      task().drop(dropped::kExpired, definition().name);
      task().report_late(dropped::kExpired.cause);
    }
    const Scratch row;
    append_row(*row, key, time_of(at), is_session() ? at.start_ms : sequence_);
    write_row(*row, value, timestamp_ms);
    return PutResult::kLatest;
  }

  void restore(const ConsumerRecord& record) override {
    FieldReader fields(record.key.text());
    const std::int64_t tail = is_session() ? fields.last_number<std::int64_t>() : fields.last_number<std::int32_t>();
    const auto time_ms = fields.last_number<std::int64_t>();
    if (time_ms < 0 || tail < 0) fail_record("The key has a negative time or sequence number");
    if (definition().retain_duplicates) {
      sequence_ = static_cast<std::int32_t>(tail);
      has_new_metadata_ = true;
    }
    observe(time_ms, tail);
    const Scratch row;
    append_row(*row, fields.rest(), time_ms, is_session() || definition().retain_duplicates ? tail : 0);
    store_row(*row, record.value, record.timestamp_ms);
  }

  void flush() override {
    StateStore::flush();
    if (!std::exchange(has_new_metadata_, false)) return;
    const Scratch metadata;
    append_number(*metadata, newest_ms());
    append_number(*metadata, sequence_);
    append_number(*metadata, longest_session_ms_);
    rows().put(kMetadataKey, *metadata);
  }

  void retain_from(std::int64_t time_ms) override {
    retain_from_ms_ = time_ms;
    is_restoring_ = false;
  }

  void mark_expired(std::int64_t until_ms) override {
    if (newest_ms() < 0) lost_until_ms_ = until_ms;
  }

 private:
  static constexpr std::int64_t kMinSegmentMs = 60'000;
  static constexpr std::string_view kMetadataKey = "\2";

  struct Fields {
    std::string_view ordered_key;
    std::int64_t time_ms;
    std::int64_t tail;
  };

  static Fields parse(std::string_view row) {
    FieldReader fields(row);
    const bool is_index = fields.number<char>() == kIndex;
    const auto segment_or_time = fields.number<std::int64_t>();
    const auto tail = fields.last_number<std::int64_t>();
    const std::int64_t time_ms = is_index ? segment_or_time : fields.last_number<std::int64_t>();
    return {fields.rest(), time_ms, tail};
  }

  // Unsigned, so that one past the latest time still orders last.
  static void append_prefix(std::string& out, char kind, std::uint64_t number) {
    out.push_back(kind);
    append_number(out, number);
  }

  void append_row(std::string& out, std::string_view key, std::int64_t time_ms, std::int64_t tail) const {
    append_prefix(out, kRow, time_ms / segment_ms_);
    append_ordered_key(out, key);
    append_number(out, time_ms);
    append_number(out, tail);
  }

  [[nodiscard]] bool is_session() const { return definition().kind == StoreKind::kSession; }
  [[nodiscard]] std::int64_t time_of(Window window) const { return is_session() ? window.end_ms : window.start_ms; }
  [[nodiscard]] std::int64_t live_from_ms() const {
    // A session is still open when its end is exactly the gap and the grace period behind.
    const bool includes_bound = is_session() && !task().config.repeats_java_faults;
    return std::max<std::int64_t>(0, add_ms(subtract_ms(observed_ms(), definition().retention_ms), !includes_bound));
  }

  // An interactive query returns what is left.
  void check_not_lost(std::int64_t time_ms) const {
    if (time_ms > lost_until_ms_ || !task().is_processing()) return;
    throw TaskFailure{{ErrorCode::kOffsetOutOfRange,
                       fmt::format("Task {0} needs open windows of store {1}, but this instance has no state for it, "
                                   "and topic {2} has expired. Start an instance that has the state, or reset the "
                                   "application. To continue without those windows, list {1} in upgrade.trusted.names",
                                   task().name(), definition().name, changelog_topic()),
                       true}};
  }

  void next_sequence() {
    sequence_ = static_cast<std::int32_t>((static_cast<std::uint32_t>(sequence_) + 1) & 0x7fffffffU);
    has_new_metadata_ = true;
  }

  [[nodiscard]] std::int64_t measure_longest_session() const {
    std::int64_t longest_ms = 0;
    if (!is_session()) return longest_ms;
    rows().scan({std::string_view(&kRow, 1), std::string_view(&kIndex, 1)}, false, [&](auto row, auto /*value*/) {
      const Fields fields = parse(row);
      longest_ms = std::max(longest_ms, fields.time_ms - fields.tail);
      return true;
    });
    return longest_ms;
  }

  void find_segments() {
    for (std::string from(1, kRow);;) {
      const std::vector<std::string> found = rows().first_keys({from, std::string_view(&kIndex, 1)}, 1);
      if (found.empty()) return;
      const std::int64_t segment = parse(found.front()).time_ms / segment_ms_;
      segments_.insert(segment);
      from.clear();
      append_prefix(from, kRow, segment + 1);
    }
  }

  // `start_ms` matters only for a session.
  void observe(std::int64_t time_ms, std::int64_t start_ms) {
    if (const std::int64_t segment = time_ms / segment_ms_; std::exchange(written_segment_, segment) != segment) {
      if (segment >= first_segment_) segments_.insert(segment);
    }
    if (is_session() && time_ms - start_ms > longest_session_ms_) {
      longest_session_ms_ = time_ms - start_ms;
      has_new_metadata_ = true;
    }
    if (time_ms <= newest_ms()) return;
    set_newest_ms(time_ms);
    has_new_metadata_ = true;
    expire();
  }

  void expire() override {
    // During a restore it is not known what has been emitted, so keep about as much as the changelog does.
    constexpr std::int64_t kRestoreMarginMs = 24 * 60 * 60 * 1000;
    std::int64_t needed_ms = live_from_ms();
    if (definition().time_index) {
      needed_ms = is_restoring_ ? needed_ms - kRestoreMarginMs : std::min(needed_ms, retain_from_ms_);
    }
    if (needed_ms / segment_ms_ <= first_segment_) return;
    first_segment_ = needed_ms / segment_ms_;
    segments_.erase(segments_.begin(), segments_.lower_bound(first_segment_));
    drop_before(kRow, first_segment_);
    if (definition().time_index) drop_before(kIndex, first_segment_ * segment_ms_);
  }

  void drop_before(char kind, std::int64_t number) {
    const Scratch to;
    append_prefix(*to, kind, number);
    rows().remove_range({std::string_view(&kind, 1), *to});
  }

  void store_row(std::string_view row, Bytes value, std::int64_t timestamp_ms) override {
    if (value.is_null() && definition().retain_duplicates) return;
    const Fields fields = parse(row);
    if (fields.time_ms / segment_ms_ < first_segment_) return;
    StateStore::store_row(row, value, timestamp_ms);
    if (!definition().time_index) return;
    const Scratch index;
    append_prefix(*index, kIndex, fields.time_ms);
    append_number(index->append(fields.ordered_key), fields.tail);
    StateStore::store_row(*index, value, timestamp_ms);
  }

  void log_row(std::string_view row, Bytes value, std::int64_t timestamp_ms) override {
    const Fields fields = parse(row);
    const Scratch buffer;
    const Scratch key;
    append_number(key->append(read_ordered_key(fields.ordered_key, *buffer)), fields.time_ms);
    is_session() ? append_number(*key, fields.tail) : append_number(*key, static_cast<std::int32_t>(fields.tail));
    log(*key, value, timestamp_ms);
  }

  Segments segments(ByteQuery& query) const override {
    query.from_ms = std::max<std::int64_t>(query.from_ms, query.by_time ? 0 : live_from_ms());
    if (query.from_ms <= query.to_ms) check_not_lost(query.from_ms);
    query.to_ms = std::min(query.to_ms, newest_ms());
    if (is_session()) query.to_ms = std::min(query.to_ms, add_ms(query.latest_start_ms, longest_session_ms_));
    if (query.from_ms > query.to_ms) return {1, 0};
    return query.by_time ? Segments{} : Segments{query.from_ms / segment_ms_, query.to_ms / segment_ms_};
  }

  [[nodiscard]] std::int64_t next_segment(std::int64_t segment, bool backward) const override {
    const auto next = backward ? segments_.lower_bound(segment) : segments_.upper_bound(segment);
    if (backward) return next == segments_.begin() ? -1 : *std::prev(next);
    return next == segments_.end() ? kEndOfTimeMs : *next;
  }

  void bounds(const ByteQuery& query, std::int64_t segment, std::string& from, std::string& to) const override {
    const std::uint64_t end_ms = static_cast<std::uint64_t>(query.to_ms) + 1;
    if (query.by_time) {
      append_prefix(from, kIndex, query.from_ms);
      return append_prefix(to, kIndex, end_ms);
    }
    append_prefix(from, kRow, segment);
    if (!query.from_key.is_null()) {
      append_ordered_key(from, query.from_key.text());
      append_number(from, query.from_ms);
    }
    if (query.to_key.is_null()) return append_prefix(to, kRow, segment + 1);
    append_prefix(to, kRow, segment);
    append_ordered_key(to, query.to_key.text());
    append_number(to, end_ms);
  }

  [[nodiscard]] bool selects(const ByteQuery& query, const RowKey& key) const override {
    const std::int64_t time_ms = time_of(key.window);
    return time_ms >= query.from_ms && time_ms <= query.to_ms && key.window.start_ms <= query.latest_start_ms;
  }

  RowKey decode(std::string_view row, std::string& buffer) const override {
    const Fields fields = parse(row);
    return {read_ordered_key(fields.ordered_key, buffer),
            is_session() ? Window{fields.tail, fields.time_ms}
                         : Window{fields.time_ms, add_ms(fields.time_ms, definition().window_size_ms)}};
  }

  const std::int64_t segment_ms_;
  std::set<std::int64_t> segments_;  // that have rows. A watermark can leave them far apart
  std::int64_t written_segment_ = -1;
  std::int64_t longest_session_ms_ = 0;
  std::int64_t first_segment_ = 0;  // earlier ones have been dropped
  std::int64_t retain_from_ms_ = 0;
  std::int64_t lost_until_ms_ = kNoTimeMs;
  std::int32_t sequence_ = 0;
  bool has_new_metadata_ = false;
  bool is_restoring_ = true;
};

}  // namespace

std::string_view segment_of(std::string_view row) { return row.substr(0, sizeof(kRow) + sizeof(std::int64_t)); }

std::string_view series_of(std::string_view row) {
  constexpr std::string_view kKeyEnd("\0\0", 2);
  if (!row.starts_with(kRow)) return {};
  const std::size_t end = row.find(kKeyEnd, segment_of(row).size());
  return end == std::string_view::npos ? std::string_view() : row.substr(0, end + kKeyEnd.size());
}

std::unique_ptr<StateStore> make_segmented_store(const StoreDefinition& definition, std::string topic, ByteStore& rows,
                                                 TaskContext& task) {
  return std::make_unique<SegmentedStore>(definition, std::move(topic), rows, task);
}

}  // namespace dohle::v1::streams::detail
