// A topology: sources, processors, sinks and stores, as data. StreamsBuilder creates one from the DSL; this class
// builds one by hand.
//
//   Topology topology;
//   const auto lines = topology.add_source<std::string, std::string>("source", {"lines"});
//   const auto counts = topology.add_processor("count", [] { return std::make_unique<Counter>(); }, {lines});
//   topology.add_state_store(StoreBuilder::key_value<std::string, std::int64_t>("counts"), {"count"});
//   topology.add_sink("sink", "counts", counts);
#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <dohle/result.h>
#include <dohle/streams/exception_handlers.h>
#include <dohle/streams/processor.h>
#include <dohle/streams/record.h>
#include <dohle/streams/serde.h>
#include <dohle/streams/stores.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {

// Returns the event time of a record, which arrives with its Kafka timestamp. `partition_time_ms` is the highest event
// time of the partition so far, or -1. A negative result skips the record, and an exception goes to
// `deserialization.exception.handler`. All stream threads call it concurrently.
template <typename K, typename V>
using TimestampExtractor = std::function<std::int64_t(const Record<K, V>& record, std::int64_t partition_time_ms)>;

// Returns the partition for a record, from 0 to `partition_count` - 1, or nothing to partition by key. Any other number
// fails the record. All stream threads call it concurrently.
template <typename K, typename V>
using StreamPartitioner = std::function<std::optional<std::int32_t>(std::string_view topic, const Record<K, V>& record,
                                                                    std::int32_t partition_count)>;

// Returns the topic for a record. The topic must exist, and an illegal name fails the record. All stream threads call
// it concurrently. With a partitioner, the first record for a topic whose partitions are not known yet restarts the
// thread's tasks from their last commit.
template <typename K, typename V>
using TopicNameExtractor = std::function<std::string(const Record<K, V>& record)>;

// Where to start in a partition without a valid committed offset. kDefault follows `auto.offset.reset`, and kNone fails
// with kOffsetOutOfRange. A partition that is added while the instance runs is read from its beginning. A global store
// is always loaded from the beginning, so kLatest and kNone are invalid for it.
enum class AutoOffsetReset : std::uint8_t { kDefault, kEarliest, kLatest, kNone };

// How to read a topic. A serde that is not set is Serializer<T>. A record that cannot be deserialized goes to
// `deserialization.exception.handler`. A global store ignores `default.timestamp.extractor`, and by default uses the
// Kafka timestamp.
template <typename K, typename V>
struct Consumed {
  std::string name = {};  // of the source node, in the DSL
  Serde<K> key_serde = {};
  Serde<V> value_serde = {};
  TimestampExtractor<K, V> timestamp_extractor = {};  // by default `default.timestamp.extractor`
  AutoOffsetReset offset_reset = AutoOffsetReset::kDefault;
};

// How to write a topic. In the DSL, a serde that is not set is that of the stream, and the default partitioner hashes a
// windowed key without its window. Topology::add_sink() uses Serializer<T>, and hashes the whole key.
template <typename K, typename V>
struct Produced {
  std::string name = {};  // of the sink node, in the DSL
  Serde<K> key_serde = {};
  Serde<V> value_serde = {};
  StreamPartitioner<K, V> partitioner = {};  // by default the hash of the serialized key
};

// Selects topics by a regular expression in Java's syntax, which must match the whole name. It never selects Kafka's
// internal topics or the application's. Topics that are created later are read too. With a pattern, `group.protocol`
// defaults to `classic`, which it needs. An invalid expression makes the topology invalid, and a topic that matches two
// patterns is a kStreamsInvalidTopology error when the application runs.
struct TopicPattern {
  explicit TopicPattern(std::string regular_expression) : expression(std::move(regular_expression)) {}
  std::string expression;
};

// A node that emits records of these types, as a parent for other nodes. It holds only the name, so it also works with
// a copy of its topology. Use only the Nodes that this topology or its original returned: the types of any other are
// not checked, and a mismatch is undefined behavior.
template <typename K, typename V>
struct Node {
  std::string name;
};

namespace detail {

class TopologyGraph;

using RawPartitioner = std::function<std::optional<std::int32_t>(std::string_view, const RawRecord&, std::int32_t)>;

struct SourceDefinition {
  std::vector<std::string> topics = {};
  DataType key = {};
  DataType value = {};
  std::function<std::int64_t(const RawRecord&, std::int64_t)> timestamp_extractor = {};
  AutoOffsetReset offset_reset = AutoOffsetReset::kDefault;
  std::optional<std::string> pattern = {};  // `topics` are then its present matches
};

struct SinkDefinition {
  std::string topic = {};
  DataType key = {};
  DataType value = {};
  RawPartitioner partitioner = {};
  std::function<std::string(const RawRecord&)> topic_extractor = {};
  bool partitions_by_bare_key = false;
};

template <typename K, typename V>
[[nodiscard]] SourceDefinition source_definition(std::vector<std::string> topics, const Consumed<K, V>& consumed) {
  SourceDefinition source{std::move(topics), consumed.key_serde.type(), consumed.value_serde.type()};
  source.offset_reset = consumed.offset_reset;
  if (consumed.timestamp_extractor) {
    source.timestamp_extractor = [extract = consumed.timestamp_extractor](const RawRecord& record, std::int64_t time) {
      return extract(typed<K, V>(record), time);
    };
  }
  return source;
}

template <typename K, typename V>
[[nodiscard]] SourceDefinition pattern_source(const TopicPattern& pattern, const Consumed<K, V>& consumed) {
  SourceDefinition source = source_definition({}, consumed);
  source.pattern = pattern.expression;
  return source;
}

template <typename K, typename V>
[[nodiscard]] RawPartitioner raw_partitioner(const StreamPartitioner<K, V>& partitioner) {
  if (!partitioner) return {};
  return [partitioner](std::string_view topic, const RawRecord& record, std::int32_t count) {
    return partitioner(topic, typed<K, V>(record), count);
  };
}

template <typename K, typename V>
[[nodiscard]] SinkDefinition sink_definition(std::string topic, const Produced<K, V>& produced) {
  return {std::move(topic), produced.key_serde.type(), produced.value_serde.type(),
          raw_partitioner<K, V>(produced.partitioner)};
}

template <typename K, typename V>
[[nodiscard]] SinkDefinition sink_definition(TopicNameExtractor<K, V> extractor, const Produced<K, V>& produced) {
  SinkDefinition sink = sink_definition(std::string(), produced);
  sink.topic_extractor = [extract = std::move(extractor)](const RawRecord& record) {
    return extract(typed<K, V>(record));
  };
  return sink;
}

}  // namespace detail

// Describes the processing; KafkaStreams and TopologyTestDriver run a copy of it. Node names must be unique, and a
// node's parents must be added before it. A topology that is built by hand repartitions nothing.
//
// An invalid call, such as one with a duplicate name, does not interrupt building: validate() and whatever runs the
// topology return the first error. Copies can be changed independently, but share their serdes and DSL functions. Not
// thread-safe.
class Topology {
 public:
  Topology();
  Topology(const Topology& other);
  Topology& operator=(const Topology& other);
  ~Topology();

  // Adds a node that reads `topics`, which must exist when the application runs. A topic can have only one source.
  template <typename K, typename V>
  Node<K, V> add_source(const std::string& name, std::initializer_list<std::string> topics,
                        const Consumed<K, V>& consumed = {}) {
    add_raw_source(name, detail::source_definition(topics, consumed));
    return {name};
  }
  // Adds a node that reads the topics that match `pattern`.
  template <typename K, typename V, std::same_as<TopicPattern> Pattern>
  Node<K, V> add_source(const std::string& name, const Pattern& pattern, const Consumed<K, V>& consumed = {}) {
    add_raw_source(name, detail::pattern_source(pattern, consumed));
    return {name};
  }

  // Adds a node that runs a Processor on the output of `parents`, of which there must be at least one. Processor
  // describes `supplier`.
  template <typename Supplier, typename P = detail::Supplied<Supplier>>
  Node<typename P::OutputKey, typename P::OutputValue> add_processor(
      const std::string& name, Supplier supplier,
      std::initializer_list<Node<typename P::InputKey, typename P::InputValue>> parents) {
    std::vector<std::string> names;
    for (const auto& parent : parents) names.push_back(parent.name);
    add_raw_processor(name, std::move(supplier), names);
    return {name};
  }

  // Adds a node that writes the output of `parent` to `topic`, which must exist. Null keys and values are written as
  // null.
  template <typename K, typename V>
  void add_sink(const std::string& name, std::string topic, const Node<K, V>& parent,
                const Produced<K, V>& produced = {}) {
    add_raw_sink(name, detail::sink_definition(std::move(topic), produced), {parent.name});
  }
  // The same for several parents.
  template <typename K, typename V>
  void add_sink(const std::string& name, std::string topic, std::initializer_list<Node<K, V>> parents,
                const Produced<K, V>& produced = {}) {
    std::vector<std::string> names;
    for (const auto& parent : parents) names.push_back(parent.name);
    add_raw_sink(name, detail::sink_definition(std::move(topic), produced), names);
  }
  // Adds a node that writes each record to the topic that `extractor` chooses.
  template <typename K, typename V>
  void add_sink(const std::string& name, std::type_identity_t<TopicNameExtractor<K, V>> extractor,
                const Node<K, V>& parent, const Produced<K, V>& produced = {}) {
    add_raw_sink(name, detail::sink_definition<K, V>(std::move(extractor), produced), {parent.name});
  }

  // Adds a store, and connects it to the processors of these names, which must have been added. Processors that share a
  // store run in the same task. The store and its changelog are created only if a processor is connected to it.
  void add_state_store(const StoreBuilder& store, std::initializer_list<std::string> processors = {});
  // Gives a processor access to stores. Both must have been added, and neither may be global.
  void connect_processor_and_state_stores(const std::string& processor, std::initializer_list<std::string> stores);

  // Adds a key-value store that every instance fills from `topic`, through the Processor that `supplier` returns. That
  // processor has to write the store itself, and cannot have children. It runs on a separate thread, and reads all
  // partitions of the topic, also those that are added later. It is also run to rebuild the store, which has neither a
  // cache nor a changelog. All other processors can read the store without being connected, and start only when it is
  // loaded.
  template <typename Supplier, typename P = detail::Supplied<Supplier>>
  void add_global_store(const StoreBuilder& store, const std::string& source_name, std::string topic,
                        const std::string& processor_name, Supplier supplier,
                        const Consumed<typename P::InputKey, typename P::InputValue>& consumed = {}) {
    add_raw_global_store(store, source_name, detail::source_definition({std::move(topic)}, consumed), processor_name,
                         std::move(supplier));
  }

  // Replaces all three callbacks that decide about failed records. One that is not set follows its setting.
  void set_exception_handlers(ExceptionHandlers handlers);

  // Fails with kStreamsInvalidTopology for the first invalid call, for an empty topology, for a source topic that also
  // matches a pattern, and for repartition topics that must be co-partitioned but were given different partition
  // counts. It does not contact a broker, so it cannot detect missing topics.
  [[nodiscard]] Result<> validate() const;
  // The sub-topologies and their nodes, in the text of Java's TopologyDescription. It may be incomplete if validate()
  // fails.
  [[nodiscard]] std::string describe() const;

  // For the library.
  [[nodiscard]] detail::TopologyGraph& graph() { return *graph_; }
  [[nodiscard]] const detail::TopologyGraph& graph() const { return *graph_; }

 private:
  void add_raw_source(const std::string& name, detail::SourceDefinition source);
  void add_raw_processor(const std::string& name, detail::ProcessorFactory factory,
                         const std::vector<std::string>& parents);
  void add_raw_sink(const std::string& name, detail::SinkDefinition sink, const std::vector<std::string>& parents);
  void add_raw_global_store(const StoreBuilder& store, const std::string& source_name, detail::SourceDefinition source,
                            const std::string& processor_name, detail::ProcessorFactory factory);

  std::unique_ptr<detail::TopologyGraph> graph_;
};

}  // namespace dohle::DOHLE_V1::streams
