// State stores: how to declare them, and the handles through which processors read and write them.
//
// Every store keeps a timestamp with each value, so there are no separate timestamped kinds. Keys are ordered by their
// serialized bytes, so by default -1 comes after 1. Reads return copies, or nothing if there is no value.
//
// A handle refers to one task's partition of a store. It is cheap to copy, valid until the task closes, and may be used
// only on the task's thread. A default-constructed handle must be assigned before use. A call throws if a serde fails,
// and a write also throws for a negative time or a read-only store. Let these exceptions reach the task.
#pragma once

#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <typeinfo>
#include <utility>

#include <dohle/record.h>
#include <dohle/streams/custom_store.h>
#include <dohle/streams/record.h>
#include <dohle/streams/serde.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {

// Where a store keeps its data: in RocksDB below `state.dir`, or in memory. Lost data is rebuilt from the changelog.
enum class StoreType : std::uint8_t { kPersistent, kInMemory };

// What a versioned store did with a write.
enum class PutResult : std::uint8_t {
  kLatest,   // stored as the key's newest version
  kOlder,    // stored behind a newer version
  kExpired,  // dropped: older than the history retention
};

// A copy of a stored value, and the timestamp that it was written with.
template <typename V>
struct ValueAndTimestamp {
  V value;
  std::int64_t timestamp_ms = 0;
};

// A copy of one row of a store, as a range query returns it.
template <typename K, typename V>
struct StoreEntry {
  K key;
  V value;
  std::int64_t timestamp_ms = 0;
  Window window = {};  // of window and session stores
};

namespace detail {

enum class StoreKind : std::uint8_t { kKeyValue, kVersioned, kWindow, kSession, kSuppressionBuffer };

struct StoreDefinition {
  std::string name = {};
  StoreKind kind = StoreKind::kKeyValue;
  StoreType type = StoreType::kPersistent;
  bool caching = false;
  bool logging = true;
  Settings log_config = {};
  std::int64_t retention_ms = 0;  // of windows, sessions or history
  std::int64_t window_size_ms = 0;
  bool retain_duplicates = false;
  bool time_index = false;    // also ordered by time, to find closed windows
  bool logs_headers = false;  // of the record being processed; only without a cache
  DataType key = {};
  DataType value = {};
  std::string source_topic = {};          // the input that serves as its changelog; `logging` is then false
  CustomStoreSupplier custom_store = {};  // `type` is then kInMemory
  std::int32_t partition = 0;             // for `custom_store`; set by the task that opens the store

  [[nodiscard]] bool has_changelog() const { return logging || !source_topic.empty(); }
  [[nodiscard]] bool has_windows() const { return kind == StoreKind::kWindow || kind == StoreKind::kSession; }
};

// All bounds are inclusive; a null key is no bound.
struct StoreQuery {
  const void* from_key = nullptr;
  const void* to_key = nullptr;
  bool backward = false;
  std::int64_t from_ms = 0;  // a window's start, or a session's end
  std::int64_t to_ms = kEndOfTimeMs;
  std::int64_t latest_start_ms = kEndOfTimeMs;  // of a session
  Bytes prefix = {};                            // of the serialized keys of a key-value store, in place of the bounds
};

struct RawEntry {
  Box key;
  Box value;
  std::int64_t timestamp_ms = 0;
  Window window;
};

class RawCursor {
 public:
  virtual ~RawCursor() = default;
  virtual bool next(RawEntry& out) = 0;
};

// A store of any kind without its types. `at` selects a window by its start, a session by both ends, and a version by
// the start; a key-value store ignores it.
class RawStore {
 public:
  virtual ~RawStore() = default;
  virtual bool get(const void* key, Window at, RawEntry& out) = 0;  // fills value and timestamp
  // Without a timestamp, that of the record being processed.
  virtual PutResult put(const void* key, Window at, const void* value, std::optional<std::int64_t> timestamp_ms) = 0;
  virtual std::unique_ptr<RawCursor> scan(const StoreQuery& query) = 0;
};

// What a handle expects of the store it is created for.
struct StoreSignature {
  StoreKind kind;
  const std::type_info* key;
  const std::type_info* value;
};

}  // namespace detail

// The result of a range query, for one pass with a range-based for loop. It reads the store as it advances, so it has
// the lifetime and thread of the store's handle. Writes during the loop are allowed, and may or may not be seen. An
// entry is valid until the iterator advances, and may be moved from. Creating or advancing the range can throw, as a
// read does.
template <typename K, typename V>
class StoreRange {
 public:
  class Iterator {
   public:
    using value_type = StoreEntry<K, V>;
    using difference_type = std::ptrdiff_t;
    explicit Iterator(StoreRange* range) : range_(range) {}
    value_type& operator*() const { return *range_->entry_; }
    value_type* operator->() const { return &*range_->entry_; }
    Iterator& operator++() {
      range_->advance();
      return *this;
    }
    void operator++(int) { ++*this; }
    bool operator==(std::default_sentinel_t) const { return !range_->entry_; }

   private:
    StoreRange* range_;
  };

  explicit StoreRange(std::unique_ptr<detail::RawCursor> cursor) : cursor_(std::move(cursor)) { advance(); }
  [[nodiscard]] Iterator begin() { return Iterator(this); }
  [[nodiscard]] std::default_sentinel_t end() const { return {}; }

 private:
  void advance() {
    entry_.reset();
    if (detail::RawEntry raw; cursor_->next(raw)) {
      entry_.emplace(StoreEntry<K, V>{raw.key.take<K>(), raw.value.take<V>(), raw.timestamp_ms, raw.window});
    }
  }

  std::unique_ptr<detail::RawCursor> cursor_;
  std::optional<StoreEntry<K, V>> entry_;
};

namespace detail {

template <typename K, typename V, StoreKind kKind>
class StoreHandle {
  static_assert(!std::same_as<K, std::string_view> && !std::same_as<V, std::string_view>,
                "a store returns copies: use std::string");

 public:
  using Key = K;
  using Value = V;
  static constexpr StoreSignature kSignature = {kKind, &typeid(K), &typeid(V)};

  StoreHandle() = default;
  explicit StoreHandle(std::shared_ptr<RawStore> store) : store_(std::move(store)) {}

 protected:
  [[nodiscard]] std::optional<ValueAndTimestamp<V>> read(const K& key, Window at) const {
    RawEntry entry;
    if (!store_->get(&key, at, entry)) return std::nullopt;
    return ValueAndTimestamp<V>{entry.value.take<V>(), entry.timestamp_ms};
  }
  [[nodiscard]] std::optional<V> read_value(const K& key, Window at) const {
    RawEntry entry;
    if (!store_->get(&key, at, entry)) return std::nullopt;
    return entry.value.take<V>();
  }
  PutResult write(const K& key, Window at, const V* value, std::optional<std::int64_t> timestamp_ms) {
    return store_->put(&key, at, value, timestamp_ms);
  }
  [[nodiscard]] StoreRange<K, V> scan(const StoreQuery& query) const { return StoreRange<K, V>(store_->scan(query)); }

 private:
  std::shared_ptr<RawStore> store_;
};

}  // namespace detail

// One value for each key.
template <typename K, typename V>
class KeyValueStore : public detail::StoreHandle<K, V, detail::StoreKind::kKeyValue> {
 public:
  using KeyValueStore::StoreHandle::StoreHandle;

  // The value of `key`.
  [[nodiscard]] std::optional<V> get(const K& key) const { return this->read_value(key, {}); }
  // The value of `key` and the timestamp it was written with.
  [[nodiscard]] std::optional<ValueAndTimestamp<V>> get_with_timestamp(const K& key) const {
    return this->read(key, {});
  }
  // Sets the value, or deletes it if null. The timestamp defaults to that of the current record or punctuation.
  void put(const K& key, NullableArgument<V> value, std::optional<std::int64_t> timestamp_ms = {}) {
    this->write(key, {}, value.get(), timestamp_ms);
  }
  // Returns the existing value; if there is none, stores `value` and returns nothing.
  std::optional<V> put_if_absent(const K& key, const V& value) {
    std::optional<V> existing = get(key);
    if (!existing) put(key, value);
    return existing;
  }
  // Deletes the value, if there is one.
  void remove(const K& key) { put(key, std::nullopt); }
  // The entries with `from` <= key <= `to`, in ascending order; none if `from` > `to`. A null bound is open.
  [[nodiscard]] StoreRange<K, V> range(NullableArgument<K> from, NullableArgument<K> to) const {
    return this->scan({from.get(), to.get()});
  }
  // The same in descending order; `from` is still the lower bound.
  [[nodiscard]] StoreRange<K, V> reverse_range(NullableArgument<K> from, NullableArgument<K> to) const {
    return this->scan({from.get(), to.get(), true});
  }
  // The entries whose serialized key starts with `prefix`, in ascending order.
  [[nodiscard]] StoreRange<K, V> prefix_scan(std::string_view prefix) const { return this->scan({.prefix = prefix}); }
  // All entries in ascending order.
  [[nodiscard]] StoreRange<K, V> all() const { return this->scan({}); }
  // All entries in descending order.
  [[nodiscard]] StoreRange<K, V> reverse_all() const { return this->scan({.backward = true}); }
};

// The values that each key had over time (KIP-889). The history reaches back by the history retention from the highest
// timestamp that the store has seen, over all keys.
template <typename K, typename V>
class VersionedKeyValueStore : public detail::StoreHandle<K, V, detail::StoreKind::kVersioned> {
 public:
  using VersionedKeyValueStore::StoreHandle::StoreHandle;

  // The version that was valid at `as_of_ms`, by default the latest, with the time from which it is valid. For a time
  // before the history, only the key's latest version can be found.
  [[nodiscard]] std::optional<ValueAndTimestamp<V>> get(const K& key, std::int64_t as_of_ms = kEndOfTimeMs) const {
    return this->read(key, {as_of_ms, as_of_ms});
  }
  // Adds or replaces the version that is valid from `timestamp_ms`. Null marks the key as deleted from then on.
  PutResult put(const K& key, NullableArgument<V> value, std::int64_t timestamp_ms) {
    return this->write(key, {}, value.get(), timestamp_ms);
  }
  // Marks the key as deleted from `timestamp_ms` on.
  PutResult remove(const K& key, std::int64_t timestamp_ms) { return put(key, std::nullopt, timestamp_ms); }
};

// Values by key and window start. A window expires once the store has seen a start that is later by the retention;
// reads no longer find it, even if it is written again. Times in queries are window starts, both inclusive. The windows
// of one key come in time order; a query for several keys is not sorted by key or by time.
template <typename K, typename V>
class WindowStore : public detail::StoreHandle<K, V, detail::StoreKind::kWindow> {
 public:
  using WindowStore::StoreHandle::StoreHandle;

  // The value of one window. Finds nothing in a store that retains duplicates.
  [[nodiscard]] std::optional<V> fetch(const K& key, std::int64_t start_ms) const {
    return this->read_value(key, {start_ms, start_ms});
  }
  // Sets the value, or deletes it if null. With duplicates retained, adds the value and ignores null. The timestamp
  // defaults to that of the current record or punctuation.
  void put(const K& key, NullableArgument<V> value, std::int64_t start_ms,
           std::optional<std::int64_t> timestamp_ms = {}) {
    this->write(key, {start_ms, start_ms}, value.get(), timestamp_ms);
  }
  // The windows of `key`.
  [[nodiscard]] StoreRange<K, V> fetch(const K& key, std::int64_t from_ms, std::int64_t to_ms) const {
    return this->scan({&key, &key, false, from_ms, to_ms});
  }
  // The same, latest first.
  [[nodiscard]] StoreRange<K, V> backward_fetch(const K& key, std::int64_t from_ms, std::int64_t to_ms) const {
    return this->scan({&key, &key, true, from_ms, to_ms});
  }
  // The windows of the keys from `from` to `to`. A null bound is open.
  [[nodiscard]] StoreRange<K, V> fetch(NullableArgument<K> from, NullableArgument<K> to, std::int64_t from_ms,
                                       std::int64_t to_ms) const {
    return this->scan({from.get(), to.get(), false, from_ms, to_ms});
  }
  // The windows of all keys.
  [[nodiscard]] StoreRange<K, V> fetch_all(std::int64_t from_ms, std::int64_t to_ms) const {
    return this->scan({.from_ms = from_ms, .to_ms = to_ms});
  }
  // All windows that have not expired.
  [[nodiscard]] StoreRange<K, V> all() const { return this->scan({}); }
};

// Values by key and session. A session includes both its ends, and expires once the store has seen an end that is later
// by the retention; reads no longer find it. The store does not merge overlapping sessions.
template <typename K, typename V>
class SessionStore : public detail::StoreHandle<K, V, detail::StoreKind::kSession> {
 public:
  using SessionStore::StoreHandle::StoreHandle;

  // The value of exactly that session.
  [[nodiscard]] std::optional<V> fetch_session(const K& key, Window session) const {
    return this->read_value(key, session);
  }
  // Sets the value, or deletes it if null. Throws if the session ends before it starts.
  void put(const K& key, Window session, NullableArgument<V> value) { this->write(key, session, value.get(), {}); }
  // Deletes the session.
  void remove(const K& key, Window session) { put(key, session, std::nullopt); }
  // The sessions of `key`, in the order of their ends.
  [[nodiscard]] StoreRange<K, V> fetch(const K& key) const { return this->scan({&key, &key}); }
  // Like fetch(), but only sessions with end >= `earliest_end_ms` and start <= `latest_start_ms`.
  [[nodiscard]] StoreRange<K, V> find_sessions(const K& key, std::int64_t earliest_end_ms,
                                               std::int64_t latest_start_ms) const {
    return this->scan({&key, &key, false, earliest_end_ms, kEndOfTimeMs, latest_start_ms});
  }
  // The same, latest first.
  [[nodiscard]] StoreRange<K, V> backward_find_sessions(const K& key, std::int64_t earliest_end_ms,
                                                        std::int64_t latest_start_ms) const {
    return this->scan({&key, &key, true, earliest_end_ms, kEndOfTimeMs, latest_start_ms});
  }
  // All sessions that have not expired.
  [[nodiscard]] StoreRange<K, V> all() const { return this->scan({}); }
};

// Options of a store for the Processor API. A serde that is not set is Serializer<T>. Reads always see cached writes.
template <typename K, typename V>
struct StoreOptions {
  Serde<K> key_serde = {};
  Serde<V> value_serde = {};
  StoreType store_type = StoreType::kPersistent;
  bool caching = false;      // writes reach the store and its changelog at commit or eviction, merged by key
  bool logging = true;       // false: no changelog, so a crash or a move of the task can lose state
  Settings log_config = {};  // topic settings of the changelog
  CustomStoreSupplier custom_store = {};  // overrides `store_type`
};

// Declares a store, for Topology::add_state_store() and StreamsBuilder::add_state_store(). Its changelog is the topic
// <application.id>-<name>-changelog, which is created automatically. Topology::validate() reports an illegal or
// duplicate name, a missing serde, and a retention that is negative or shorter than the window size.
class StoreBuilder {
 public:
  // A KeyValueStore<K, V>.
  template <typename K, typename V>
  [[nodiscard]] static StoreBuilder key_value(std::string name, const StoreOptions<K, V>& options = {}) {
    return {std::move(name), detail::StoreKind::kKeyValue, {}, options};
  }
  // A VersionedKeyValueStore<K, V> that keeps old versions for `history_retention`. It is never cached.
  template <typename K, typename V>
  [[nodiscard]] static StoreBuilder versioned(std::string name, Duration history_retention,
                                              const StoreOptions<K, V>& options = {}) {
    return {std::move(name), detail::StoreKind::kVersioned, history_retention, options};
  }
  // A WindowStore<K, V>. An entry's window ends `window_size` after its start. With `retain_duplicates` it keeps every
  // value put for a key and window, and is never cached.
  template <typename K, typename V>
  [[nodiscard]] static StoreBuilder window(std::string name, Duration retention, Duration window_size,
                                           bool retain_duplicates = false, const StoreOptions<K, V>& options = {}) {
    StoreBuilder builder(std::move(name), detail::StoreKind::kWindow, retention, options);
    builder.definition_.window_size_ms = window_size.count();
    builder.definition_.retain_duplicates = retain_duplicates;
    return builder;
  }
  // A SessionStore<K, V> that keeps a session for `retention` after its end.
  template <typename K, typename V>
  [[nodiscard]] static StoreBuilder session(std::string name, Duration retention,
                                            const StoreOptions<K, V>& options = {}) {
    return {std::move(name), detail::StoreKind::kSession, retention, options};
  }

  // For the library.
  [[nodiscard]] const detail::StoreDefinition& definition() const { return definition_; }

 private:
  template <typename K, typename V>
  // NOLINTNEXTLINE(performance-unnecessary-value-param): it is moved
  StoreBuilder(std::string name, detail::StoreKind kind, Duration retention, const StoreOptions<K, V>& options)
      : definition_{.name = std::move(name),
                    .kind = kind,
                    .type = options.custom_store ? StoreType::kInMemory : options.store_type,
                    .caching = options.caching,
                    .logging = options.logging,
                    .log_config = options.log_config,
                    .retention_ms = retention.count(),
                    .key = options.key_serde.type(),
                    .value = options.value_serde.type(),
                    .custom_store = options.custom_store} {}

  detail::StoreDefinition definition_;
};

}  // namespace dohle::DOHLE_V1::streams
