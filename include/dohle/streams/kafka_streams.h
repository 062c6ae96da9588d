// KafkaStreams: runs a topology as one instance of an application. Instances with the same `application.id`, in C++ or
// in Java with group.protocol=streams, share the work. docs/STREAMS-REFERENCE.md lists the settings.
//
//   auto streams = KafkaStreams::open(topology, {{"application.id", "app"}, {"bootstrap.servers", "localhost:9092"}});
//   Result<> result = streams ? streams->start() : streams.error();
//   if (result) result = streams->wait();
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <dohle/record.h>
#include <dohle/result.h>
#include <dohle/streams/stores.h>
#include <dohle/streams/topology.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {

// The life cycle of an instance. kNotRunning and kError are final.
enum class State : std::uint8_t {
  kCreated,          // until start()
  kRebalancing,      // loading global stores, joining the group, or restoring tasks; other tasks keep processing
  kRunning,          // no thread is rebalancing
  kPendingShutdown,  // a thread has noticed the request to close
  kNotRunning,       // closed without an error
  kPendingError,     // an error is stopping the threads
  kError,            // stopped; wait() returns the error
};

// Java's name: "RUNNING".
[[nodiscard]] std::string_view to_string(State state);

// What to do about an error that retrying does not solve. kReplaceThread acts as kShutdownClient for an error of the
// group or of a global store, and while the instance is closing.
enum class ErrorResponse : std::uint8_t {
  kShutdownClient,       // stop this instance
  kShutdownApplication,  // stop all instances
  kReplaceThread,        // drop the thread's uncommitted work, and continue from the last commit
};

// How far a store of an active task has been restored, in offsets of its changelog. `end_offset` is exclusive.
struct RestoreProgress {
  std::string store;
  TopicPartition changelog;
  std::int64_t start_offset = 0;  // where this restore began, after any local state
  std::int64_t next_offset = 0;   // the first offset that has not been applied
  std::int64_t end_offset = 0;
  // Whether the store is fully restored. A restore that is interrupted, as by a rebalance, has no such report.
  [[nodiscard]] bool is_done() const { return next_offset >= end_offset; }
};

// All are optional. They are called one at a time, on the instance's threads; on_state_change also runs in start(), and
// in the call that closes an instance that was never started. They may call state(), pause(), resume(), request_close()
// and metrics(); start(), clean_up(), wait(), close() and queries of stores fail with kInvalidRequest. Their exceptions
// are logged and dropped.
struct Listeners {
  // Called after state() has changed. All other listeners wait until it returns.
  std::function<void(State current, State previous)> on_state_change = {};
  // Called for each store with a changelog when its restore starts, even if there is nothing to restore, and after each
  // batch. It is not called for standbys or global stores.
  std::function<void(const RestoreProgress&)> on_restore = {};
  // Decides about an error that retrying does not solve. If it is not set or throws, the response is kShutdownClient.
  // It is not called again once an error has begun to stop the instance.
  std::function<ErrorResponse(const Error&)> on_error = {};
};

// The `application.server` of an instance.
struct HostInfo {
  std::string host;
  std::uint16_t port = 0;
  friend auto operator<=>(const HostInfo&, const HostInfo&) = default;
};

// Which instances hold a key. For a global store, it is this instance, and the partition is -1.
struct KeyQueryMetadata {
  HostInfo active_host;
  std::vector<HostInfo> standby_hosts;
  std::int32_t partition = 0;
};

// Which of the local partitions of a store a query reads.
struct QueryOptions {
  std::optional<std::int32_t> partition = {};  // by default all; ignored for a global store
  bool stale_stores = false;                   // also standbys, and stores that are being restored
};

namespace detail {
class KafkaStreamsCore;
}

// Thread-safe. Calls that block fail with kInvalidRequest in a listener and on the instance's own threads, such as in a
// processor or DSL function. A moved-from object can only be assigned or destroyed.
class KafkaStreams {
 public:
  // Checks and copies the topology and the settings, and creates and locks <state.dir>/<application.id>. Does not
  // contact a broker. The lock is held until the state is final. Fails with kStreamsInvalidTopology, with
  // kInvalidConfig for a missing or invalid setting, or with kKafkaStorageError if the directory cannot be created or
  // another instance has locked it. An unknown setting only logs a warning.
  [[nodiscard]] static Result<KafkaStreams> open(const Topology& topology, const Settings& settings,
                                                 Listeners listeners = {});
  KafkaStreams(KafkaStreams&& other) noexcept;
  // Closes the instance that this object held, as the destructor does.
  KafkaStreams& operator=(KafkaStreams&& other) noexcept;
  // Closes the instance and blocks until it has stopped; call close() first to learn of an error. Must not run in a
  // listener or on one of the instance's threads.
  ~KafkaStreams();

  // Deletes this instance's local stores, which are then restored from their changelogs. A store without a changelog is
  // lost. It changes no topic or offset. Fails with kInvalidRequest unless the state is kCreated, and with
  // kKafkaStorageError if a file cannot be deleted; it can then be repeated.
  Result<> clean_up();
  // Starts the threads, and returns without waiting for a broker. Later errors go to Listeners::on_error and wait().
  // Fails with kInvalidRequest unless the state is kCreated, so a closed instance cannot be started again.
  Result<> start();
  // Blocks until the state is final, and returns the error that stopped the instance, if any. Fails with
  // kInvalidRequest if the instance was neither started nor asked to close.
  Result<> wait();
  // Makes the threads commit, leave the group and stop. An instance with a `group.instance.id` keeps its tasks for the
  // session timeout. Does not block, and is safe in a signal handler.
  void request_close();
  // Calls request_close() and wait(), and may be repeated. After `timeout` the threads stop waiting for the brokers,
  // and what has not been committed is left to the next owner of the tasks; that is logged, and is not an error. A
  // running processor is not interrupted, so the call can take longer. In a listener or on one of the instance's
  // threads it fails, but has still requested the close.
  Result<> close(Duration timeout = std::chrono::seconds(30));

  // Stops processing and punctuation until resume(), without waiting for the records in progress. The instance keeps
  // its tasks, commits, restores, updates global stores and serves queries, and state() does not change. It may be
  // called before start().
  void pause();
  // Ends a pause. Does nothing if the instance is not paused.
  void resume();
  // True from pause() until resume(), even while a thread still finishes its records.
  [[nodiscard]] bool is_paused() const;
  // Does not block. Listeners::on_state_change reports each change.
  [[nodiscard]] State state() const;

  // The metrics by name, such as "process-total" and "records-lag", summed over all threads and tasks. The threads
  // publish their values periodically, so they can be about a second old. A task's counters start at 0 when it is
  // opened, so a sum can decrease.
  // Names that end in -min, -max and -avg are combined accordingly instead of summed.
  [[nodiscard]] Metrics metrics() const;
  // The metrics by thread and task, in Prometheus' text format. Their names start with `kafka_streams_`.
  [[nodiscard]] std::string prometheus_metrics() const;

  // Interactive queries read this instance's partitions of a store, including writes that are not committed yet. They
  // block until the stream threads have time. Partitions are read one after another, not as one snapshot. The errors
  // are:
  //
  // - kRebalanceInProgress: a selected partition is being restored; or the state is not kRunning, and the options set
  //   neither `partition` nor `stale_stores`. That includes an instance that has not started or has stopped, so check
  //   state() before retrying.
  // - kNotLeaderOrFollower: no selected partition is on this instance; or the key of get() or fetch() was not found,
  //   and may belong to another instance.
  // - kInvalidRequest: the topology has no such store, or its kind or types differ from those of the call.
  // - kInvalidRecord: a serde failed, or `visit` threw a std::exception. Another exception is kUnknownServerError. A
  //   failure of the store's storage or of the Schema Registry keeps its own code.

  // Calls `visit(const Store&)` for each partition, on the thread that owns it, which processes nothing meanwhile.
  // `Store` is a handle such as KeyValueStore<K, V>. The handle and its ranges are valid only during that call, and
  // must not be used to write. After an error, some partitions may already have been visited.
  template <typename Store, typename Visit>
  Result<> query(std::string_view store, Visit visit, const QueryOptions& options = {}) const {
    return query_raw(store, Store::kSignature, options, nullptr, [&](std::shared_ptr<detail::RawStore> raw) {
      const Store handle(std::move(raw));
      visit(handle);
      return false;
    });
  }
  // The value of `key` in a key-value store; use query() for a versioned one. Returns nothing only if the key is known
  // to be absent: `options.partition` is set, all partitions are local, or the partition that Java's default
  // partitioner chooses is local and a sample of its keys follows that partitioner. Otherwise a key that is not found
  // is kNotLeaderOrFollower.
  template <typename K, typename V>
  [[nodiscard]] Result<std::optional<V>> get(std::string_view store, const K& key,
                                             const QueryOptions& options = {}) const {
    std::optional<V> value;
    const auto find = [&](std::shared_ptr<detail::RawStore> partition) {
      if (!value) value = KeyValueStore<K, V>(std::move(partition)).get(key);
      return value.has_value();
    };
    const Result<> read = query_raw(store, KeyValueStore<K, V>::kSignature, options, &key, find);
    if (!read) return read.error();
    return value;
  }
  // The entries of a key-value store with `from` <= key <= `to`, ordered by serialized key within each partition. A
  // null bound is open. All entries are copied into the result; use query() to read a large range.
  template <typename K, typename V>
  [[nodiscard]] Result<std::vector<StoreEntry<K, V>>> range(std::string_view store, NullableArgument<K> from,
                                                            NullableArgument<K> to,
                                                            const QueryOptions& options = {}) const {
    return collect<KeyValueStore<K, V>>(store, options, [&](const auto& partition) {
      return partition.range(Nullable<K>(from.get()), Nullable<K>(to.get()));
    });
  }
  // The entries of a key-value store whose serialized key starts with `prefix`, ordered and copied as by range().
  template <typename K, typename V>
  [[nodiscard]] Result<std::vector<StoreEntry<K, V>>> prefix_scan(std::string_view store, std::string_view prefix,
                                                                  const QueryOptions& options = {}) const {
    return collect<KeyValueStore<K, V>>(store, options,
                                        [&](const auto& partition) { return partition.prefix_scan(prefix); });
  }
  // The windows of `key` in a window store that start from `from_ms` to `to_ms`, both included, earliest first. K is
  // the key without its window. An empty result follows the rule of get().
  template <typename K, typename V>
  [[nodiscard]] Result<std::vector<StoreEntry<K, V>>> fetch(std::string_view store, const K& key, std::int64_t from_ms,
                                                            std::int64_t to_ms,
                                                            const QueryOptions& options = {}) const {
    std::vector<StoreEntry<K, V>> entries;
    const auto find = [&](std::shared_ptr<detail::RawStore> partition) {
      const WindowStore<K, V> windows(std::move(partition));
      for (StoreEntry<K, V>& entry : windows.fetch(key, from_ms, to_ms)) entries.push_back(std::move(entry));
      return !entries.empty();
    };
    const Result<> read = query_raw(store, WindowStore<K, V>::kSignature, options, &key, find);
    if (!read) return read.error();
    return entries;
  }
  // The instances that hold `key`, if the store's input is partitioned by the hash of the serialized key. It uses the
  // last assignment that this instance received, and does not block. All instances must set `application.server`. Fails
  // with kInvalidConfig if this one does not, with kRebalanceInProgress while the owner is not known, and with
  // kInvalidRequest for an unknown store or another key type.
  template <typename K>
  [[nodiscard]] Result<KeyQueryMetadata> query_metadata_for_key(std::string_view store, const K& key) const {
    return locate(store, typeid(K), &key);
  }
  // The instances with an active partition of `store` and an `application.server`, sorted; for a global store, those
  // with any active task. Does not block, and is empty until an assignment is known. Fails with kInvalidRequest for an
  // unknown store.
  [[nodiscard]] Result<std::vector<HostInfo>> hosts_for_store(std::string_view store) const;

 private:
  explicit KafkaStreams(std::unique_ptr<detail::KafkaStreamsCore> core);
  // `find` returns whether `key` has been found. `key` is null unless the query is for one key.
  Result<> query_raw(std::string_view store, const detail::StoreSignature& type, const QueryOptions& options,
                     const void* key, const std::function<bool(std::shared_ptr<detail::RawStore>)>& find) const;
  Result<KeyQueryMetadata> locate(std::string_view store, const std::type_info& type, const void* key) const;

  template <typename Store, typename Scan, typename Entry = StoreEntry<typename Store::Key, typename Store::Value>>
  Result<std::vector<Entry>> collect(std::string_view store, const QueryOptions& options, Scan scan) const {
    std::vector<Entry> entries;
    const auto visit = [&](const Store& partition) {
      for (Entry& entry : scan(partition)) entries.push_back(std::move(entry));
    };
    if (const Result<> read = query<Store>(store, visit, options); !read) return read.error();
    return entries;
  }

  std::unique_ptr<detail::KafkaStreamsCore> core_;
};

}  // namespace dohle::DOHLE_V1::streams
