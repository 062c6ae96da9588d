// A store of a task: serdes, write-back cache and changelog over a ByteStore. This class is the key-value store; the
// other kinds derive from it and map their keys to rows. A row's value is its timestamp, then the serialized value.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <dohle/streams/stores.h>

#include "backend/byte_store.h"
#include "core/task_context.h"
#include "core/wire.h"
#include "state/record_cache.h"

namespace dohle::v1::streams::detail {

// The result of a read.
struct StoredValue {
  Scratch bytes;
  std::int64_t timestamp_ms = 0;
};

// A StoreQuery with serialized keys.
struct ByteQuery {
  Bytes from_key = {};
  Bytes to_key = {};
  bool backward = false;
  std::int64_t from_ms = 0;
  std::int64_t to_ms = kEndOfTimeMs;
  std::int64_t latest_start_ms = kEndOfTimeMs;
  bool by_time = false;    // through the time index: all keys, in time order, including expired ones that are kept
  bool is_prefix = false;  // of a key-value store: all keys that start with `from_key`
};

// The store's key for a row.
struct RowKey {
  std::string_view key;
  Window window = {};
};

// A write that leaves the cache. The task's current record has its timestamp and headers.
struct StoreUpdate {
  RowKey key;
  Bytes value;
  Bytes old_value;
};

// Calls since the store was opened, including those that its cache serves. Restoring does not count.
struct StoreCounts {
  std::int64_t gets = 0;
  std::int64_t puts = 0;
  std::int64_t deletes = 0;
  std::int64_t scans = 0;
};

class StateStore : public RawStore {
 public:
  // `definition` and `rows` must outlive the store.
  StateStore(const StoreDefinition& definition, std::string changelog_topic, ByteStore& rows, TaskContext& task);

  [[nodiscard]] const StoreDefinition& definition() const { return definition_; }
  // Also the topic that the serdes see, even without logging.
  [[nodiscard]] const std::string& changelog_topic() const { return changelog_topic_; }
  [[nodiscard]] const Codec& key_codec() const { return *definition_.key.codec; }
  [[nodiscard]] const Codec& value_codec() const { return *definition_.value.codec; }
  [[nodiscard]] Serialized key_bytes(const void* key) const { return {key_codec(), changelog_topic_, key}; }
  [[nodiscard]] Serialized value_bytes(const void* value) const { return {value_codec(), changelog_topic_, value}; }
  [[nodiscard]] Deserialized key_from(Bytes bytes) const { return {key_codec(), changelog_topic_, bytes}; }
  [[nodiscard]] Deserialized value_from(Bytes bytes) const { return {value_codec(), changelog_topic_, bytes}; }
  [[nodiscard]] bool matches(const StoreSignature& signature) const;
  [[nodiscard]] const StoreCounts& counts() const { return counts_; }
  [[nodiscard]] StoreSize stored_size() const { return rows_.estimate_size(); }

  // Objects. These throw std::exception if a serde fails, and TaskFailure if the backend does.
  bool get(const void* key, Window at, RawEntry& out) final;
  PutResult put(const void* key, Window at, const void* value, std::optional<std::int64_t> timestamp_ms) final;
  std::unique_ptr<RawCursor> scan(const StoreQuery& query) final;

  // Bytes; see also Cursor.
  [[nodiscard]] virtual bool read(std::string_view key, Window at, StoredValue& out);
  virtual PutResult write(std::string_view key, Window at, Bytes value, std::int64_t timestamp_ms);
  // Applies a changelog record, which has a key. Throws std::exception if it is not in this store's format.
  virtual void restore(const ConsumerRecord& record);
  // Publishes all that is held back, and brings the backend up to date.
  virtual void flush();

  // The time from which it measures its retention: the latest window start, session end or version, up to the limit.
  [[nodiscard]] std::int64_t observed_ms() const { return std::min(newest_ms_, time_limit_ms_); }
  // Sets that limit, and drops what has expired. A lower limit stops observed_ms(), but does not move it back.
  void limit_time(std::int64_t limit_ms) {
    time_limit_ms_ = std::max(limit_ms, observed_ms());
    expire();
  }
  // For a time index: keeps what has expired from `time_ms` on, because it has not been emitted.
  virtual void retain_from(std::int64_t /*time_ms*/) {}
  // For a window or session store whose changelog has deleted records. If the store is empty, its windows up to
  // `until_ms` are lost, and an operator that reads one of them fails the task.
  virtual void mark_expired(std::int64_t /*until_ms*/) {}
  void make_read_only() { is_read_only_ = true; }

  void enable_cache();
  // Has updates reported when they leave the cache. False if there is no cache: the writer forwards them itself.
  bool set_listener(std::function<void(const StoreUpdate&)> listener, bool needs_old_values);
  // Lets read_published() work. Before the first write.
  void keep_published_values() { needs_old_values_ = true; }
  // Has its writer announce each update as a TableUpdate. Before the first write.
  void track_updates() { tracks_updates_ = needs_old_values_ = true; }
  [[nodiscard]] bool tracks_updates() const { return tracks_updates_; }
  // Like read(), but without the writes that the cache still holds back from the nodes downstream.
  [[nodiscard]] bool read_published(std::string_view key, Window at, StoredValue& out);
  [[nodiscard]] std::int64_t cache_bytes() const { return cache_ ? cache_->bytes() : 0; }
  [[nodiscard]] bool is_dirty() const { return cache_ && !cache_->dirty().empty(); }
  // Drops one cache entry, after publishing it if all are dirty. Only between records.
  void evict();

 protected:
  friend class Cursor;
  struct Segments {
    std::int64_t first = 0;
    std::int64_t last = 0;
  };

  // How a query maps to rows: the segments it touches, its range in each, and whether a row found there matches.
  [[nodiscard]] virtual Segments segments(ByteQuery& /*query*/) const { return {}; }
  // The nearest segment before or after this one that may have rows; -1 or kEndOfTimeMs if there is none.
  [[nodiscard]] virtual std::int64_t next_segment(std::int64_t /*segment*/, bool backward) const {
    return backward ? -1 : kEndOfTimeMs;
  }
  virtual void bounds(const ByteQuery& query, std::int64_t segment, std::string& from, std::string& to) const;
  [[nodiscard]] virtual bool selects(const ByteQuery& /*query*/, const RowKey& /*key*/) const { return true; }
  // The result may view `buffer`.
  [[nodiscard]] virtual RowKey decode(std::string_view row, std::string& /*buffer*/) const { return {row}; }
  virtual void log_row(std::string_view row, Bytes value, std::int64_t timestamp_ms) { log(row, value, timestamp_ms); }
  // Writes to the backend only.
  virtual void store_row(std::string_view row, Bytes value, std::int64_t timestamp_ms);

  // Drops rows that have left the retention.
  virtual void expire() {}

  [[nodiscard]] std::int64_t newest_ms() const { return newest_ms_; }
  void set_newest_ms(std::int64_t time_ms) { newest_ms_ = time_ms; }

  // Through the cache, if there is one.
  [[nodiscard]] bool read_row(std::string_view row, StoredValue& out);
  void write_row(std::string_view row, Bytes value, std::int64_t timestamp_ms);
  void log(std::string_view key, Bytes value, std::int64_t timestamp_ms, std::span<const Header> headers = {}) const;

  void count_read() { ++counts_.gets; }
  void count_write(Bytes value) { ++(value.is_null() ? counts_.deletes : counts_.puts); }
  [[nodiscard]] ByteStore& rows() const { return rows_; }
  [[nodiscard]] TaskContext& task() const { return task_; }

 private:
  [[nodiscard]] bool load_row(std::string_view row, StoredValue& out);
  CacheEntry& load_entry(std::string_view row);
  void publish(CacheEntry& entry);
  void write_through();

  const StoreDefinition& definition_;
  std::string changelog_topic_;
  ByteStore& rows_;
  TaskContext& task_;
  std::unique_ptr<RecordCache> cache_;
  StoreCounts counts_;
  std::function<void(const StoreUpdate&)> listener_;
  std::int64_t newest_ms_ = kNoTimeMs;
  std::int64_t time_limit_ms_;
  bool needs_old_values_ = false;
  bool tracks_updates_ = false;
  bool reads_published_ = false;
  bool is_read_only_ = false;
};

// Iterates over the result of a query. It reads a page at a time, so the store may be written between calls.
class Cursor {
 public:
  Cursor(StateStore& store, const ByteQuery& query);

  // Moves to the next entry, whose views are valid until the following call.
  [[nodiscard]] bool next();
  [[nodiscard]] std::string_view key() const { return key_.key; }
  [[nodiscard]] Window window() const { return key_.window; }
  [[nodiscard]] std::string_view value() const { return value_; }
  [[nodiscard]] std::int64_t timestamp_ms() const { return timestamp_ms_; }

 private:
  bool load_page();

  StateStore& store_;
  Scratch from_key_;
  Scratch to_key_;
  ByteQuery query_;
  StateStore::Segments segments_;  // still to be opened
  bool has_segments_;
  Scratch from_;  // what is left of the open segment
  Scratch to_;
  bool is_segment_open_ = false;
  std::size_t page_rows_ = 8;
  Scratch page_;
  FieldReader unread_{{}};
  Scratch key_buffer_;
  RowKey key_;
  std::string_view value_;
  std::int64_t timestamp_ms_ = 0;
};

// Appends `key` so that the result orders as the keys do, whatever follows it.
void append_ordered_key(std::string& out, std::string_view key);
// The inverse, for exactly the bytes that were appended. The result may view `buffer`.
[[nodiscard]] std::string_view read_ordered_key(std::string_view bytes, std::string& buffer);
// For a row key of a window or session store: the prefix that it shares with exactly the rows of the same key and
// segment, which ends in a zero byte. Empty for any other key of the backend.
[[nodiscard]] std::string_view series_of(std::string_view row);
// The shorter prefix that a row or series shares with its whole segment.
[[nodiscard]] std::string_view segment_of(std::string_view row);

[[nodiscard]] std::unique_ptr<StateStore> make_versioned_store(const StoreDefinition& definition, std::string topic,
                                                               ByteStore& rows, TaskContext& task);
// A window or session store.
[[nodiscard]] std::unique_ptr<StateStore> make_segmented_store(const StoreDefinition& definition, std::string topic,
                                                               ByteStore& rows, TaskContext& task);

}  // namespace dohle::v1::streams::detail
