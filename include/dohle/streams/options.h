// The options of DSL operators, written with designated initializers: `count({.name = "counts"})`.
// Consumed and Produced are in dohle/streams/topology.h.
//
// What is not named gets a generated name, which contains a running number and changes when an operator is added
// before it. Name every store and repartition topic of an application whose state has to survive such a change.
// A name has up to 249 letters, digits, '.', '_' and '-'.
//
// A serde that is not set is that of the operator's input if the type is the same, and otherwise Serializer<T>. A topic
// or store without a serde makes the topology invalid.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <dohle/record.h>
#include <dohle/streams/serde.h>
#include <dohle/streams/stores.h>
#include <dohle/streams/topology.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {

// The name of an operator's node, which appears in Topology::describe() and in error messages. It must be unique in the
// topology.
class Named {
 public:
  Named() = default;
  explicit Named(std::string name) : name_(std::move(name)) {}
  // Empty for a generated name.
  [[nodiscard]] const std::string& name() const { return name_; }

 private:
  std::string name_;
};

// The store of a table. For a windowed aggregation, K is the key without its window. The changelog is the topic
// <application.id>-<name>-changelog, which is created automatically.
template <typename K, typename V>
struct Materialized {
  std::string name = {};  // unique in the topology; interactive queries use it
  Serde<K> key_serde = {};
  Serde<V> value_serde = {};
  StoreType store_type = StoreType::kPersistent;
  bool caching = true;       // forwards only a key's latest update, at commit or eviction
  bool logging = true;       // false: no changelog, so a crash or a move of the task can lose state
  Settings log_config = {};  // topic settings of the changelog
  // How long a window stays in the store, in stream time from its start or from the end of a session. The default and
  // minimum is the grace period plus the size, the gap, or twice the time difference. Invalid without windows.
  std::optional<Duration> retention = {};
  // Makes the store versioned, with this much history. A versioned store is never cached, and is invalid with windows.
  std::optional<Duration> history_retention = {};
  CustomStoreSupplier custom_store = {};  // overrides `store_type`
};

// How records are grouped, and written to a repartition topic if they need one.
template <typename K, typename V>
struct Grouped {
  std::string name = {};  // the topic is <application.id>-<name>-repartition
  Serde<K> key_serde = {};
  Serde<V> value_serde = {};
};

// The topic of KStream::repartition().
template <typename K, typename V>
struct Repartitioned {
  std::string name = {};  // the topic is <application.id>-<name>-repartition
  Serde<K> key_serde = {};
  Serde<V> value_serde = {};
  std::int32_t number_of_partitions = 0;     // 0: as many as upstream; negative is invalid
  StreamPartitioner<K, V> partitioner = {};  // by default the hash of the serialized key
};

// A join of a stream with a table. The serdes are those of the stream.
template <typename K, typename V>
struct Joined {
  std::string name = {};  // of the node, and of a repartition topic
  Serde<K> key_serde = {};
  Serde<V> value_serde = {};
  // Delays the stream by this much stream time, so that it meets table updates that arrive out of order. The delayed
  // records wait in a store with a changelog. The table must be versioned, with at least this much history.
  std::optional<Duration> grace_period = {};
};

// A join of two streams. `store_type`, `logging` and `log_config` are as in Materialized, and apply to all its stores.
template <typename K, typename V, typename OtherV>
struct StreamJoined {
  std::string name = {};        // the prefix of the nodes and repartition topics
  std::string store_name = {};  // the prefix of the stores
  Serde<K> key_serde = {};
  Serde<V> value_serde = {};
  Serde<OtherV> other_value_serde = {};
  StoreType store_type = StoreType::kPersistent;
  bool logging = true;
  Settings log_config = {};
};

// Returns the partition of a key, from 0 to `partition_count` - 1, or nothing for the hash of the key. Any other number
// fails the record. It is not called for a null key. All stream threads call it concurrently.
template <typename K>
using KeyPartitioner =
    std::function<std::optional<std::int32_t>(std::string_view topic, const K& key, std::int32_t partition_count)>;

// A foreign-key join. `partitioner` is for the table on which the join is called, and `other_partitioner` for the
// other. Set one if that table's topic is not partitioned by the hash of its key; it must return the partition that the
// key has there.
template <typename K, typename OtherK>
struct TableJoined {
  std::string name = {};  // the prefix of the nodes, topics and subscription store
  KeyPartitioner<K> partitioner = {};
  KeyPartitioner<OtherK> other_partitioner = {};
};

}  // namespace dohle::DOHLE_V1::streams
