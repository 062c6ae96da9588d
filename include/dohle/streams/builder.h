// StreamsBuilder: the entry to the DSL. This header brings in all of it.
//
//   StreamsBuilder builder;
//   builder.stream<std::string, std::string>("lines")
//       .flat_map_values([](const std::string& line) { return split(line); })
//       .group_by([](const std::string& word) { return word; }, {.name = "words"})
//       .count({.name = "counts"})
//       .to_stream()
//       .to("word-counts");
//   const Topology topology = builder.build();
#pragma once

#include <concepts>
#include <initializer_list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <dohle/streams/erased.h>
#include <dohle/streams/grouped.h>
#include <dohle/streams/kstream.h>
#include <dohle/streams/ktable.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {

// Records DSL calls, and turns them into a Topology. It does not contact a broker or process records. The same calls in
// the same order give the nodes, stores and topics the same names as in Java.
//
// The builder owns what its streams and tables refer to: they are valid until it is destroyed, and follow it when it is
// moved. A moved-from builder can only be assigned or destroyed. Neither the builder nor these handles are thread-safe.
// An invalid call does not interrupt building: Topology::validate() returns the first error.
//
// Source topics must exist when the application runs, and a topic can have only one source. As an exception, stream()
// may be called again for the same set of topics. That call shares the first one's source, so it must have the same
// types, and may not set other serdes, a timestamp extractor or an offset reset.
class StreamsBuilder {
 public:
  StreamsBuilder();
  StreamsBuilder(StreamsBuilder&& other) noexcept;
  StreamsBuilder& operator=(StreamsBuilder&& other) noexcept;
  ~StreamsBuilder();

  // Reads `topic` as a stream, including records with a null key or value. Later operators assume that the topic is
  // partitioned by key.
  template <typename K, typename V>
  KStream<K, V> stream(const std::string& topic, const Consumed<K, V>& consumed = {}) {
    return stream<K, V>(std::vector<std::string>(1, topic), consumed);
  }
  // Reads several topics as one stream. One task reads the partitions that have the same number.
  template <typename K, typename V>
  KStream<K, V> stream(std::initializer_list<std::string> topics, const Consumed<K, V>& consumed = {}) {
    return stream<K, V>(std::vector<std::string>(topics), consumed);
  }
  // The same for a list that is computed at run time. It must not be empty.
  template <typename K, typename V>
  KStream<K, V> stream(std::vector<std::string> topics, const Consumed<K, V>& consumed = {}) {
    return KStream<K, V>(
        detail::add_stream(*dsl_, consumed.name, detail::source_definition(std::move(topics), consumed)));
  }
  // Reads the topics that match `pattern` as one stream.
  template <typename K, typename V, std::same_as<TopicPattern> Pattern>
  KStream<K, V> stream(const Pattern& pattern, const Consumed<K, V>& consumed = {}) {
    return KStream<K, V>(detail::add_stream(*dsl_, consumed.name, detail::pattern_source(pattern, consumed)));
  }

  // Reads `topic` as a table: a record sets the value of its key, a null value deletes the key, and a record with a
  // null key is dropped. The table has a store if `materialized` has a name or a history retention, or if a later
  // operator needs one. A serde that is set in only one of the two options applies to both the topic and the store.
  template <typename K, typename V>
  KTable<K, V> table(std::string topic, const Materialized<K, V>& materialized = {},
                     const Consumed<K, V>& consumed = {}) {
    return KTable<K, V>(detail::add_table(*dsl_, consumed.name, detail::source_definition({std::move(topic)}, consumed),
                                          detail::materialization(materialized), false));
  }
  // Like table(), but every instance holds the whole table. It always has a store, which is loaded from the beginning
  // of `topic` and has neither a cache nor a changelog. It cannot be versioned.
  template <typename K, typename V>
  GlobalKTable<K, V> global_table(std::string topic, const Materialized<K, V>& materialized = {},
                                  const Consumed<K, V>& consumed = {}) {
    return GlobalKTable<K, V>(detail::add_table(*dsl_, consumed.name,
                                                detail::source_definition({std::move(topic)}, consumed),
                                                detail::materialization(materialized), true));
  }

  // Declares a store that KStream::process() and process_values() can name. The store and its changelog are created
  // only if a processor names it.
  void add_state_store(const StoreBuilder& store);
  // Like Topology::add_global_store(). The nodes are named after `consumed.name`, or get generated names.
  template <typename Supplier, typename P = detail::Supplied<Supplier>>
  void add_global_store(const StoreBuilder& store, std::string topic, Supplier supplier,
                        const Consumed<typename P::InputKey, typename P::InputValue>& consumed = {}) {
    add_raw_global_store(store, consumed.name, detail::source_definition({std::move(topic)}, consumed),
                         std::move(supplier));
  }

  // Returns the topology of the calls so far, without optimizations. It may outlive the builder, and can be extended
  // through the Processor API. The builder stays usable, and later calls do not change the returned topology.
  [[nodiscard]] Topology build() const;
  // Like build(), but applies `topology.optimization` and ignores all other settings. Optimizations change the internal
  // topics, so all instances need the same value. An unknown value makes the topology invalid.
  [[nodiscard]] Topology build(const Settings& settings) const;

 private:
  void add_raw_global_store(const StoreBuilder& store, const std::string& name, detail::SourceDefinition source,
                            detail::ProcessorFactory factory);

  std::unique_ptr<detail::DslGraph> dsl_;
};

}  // namespace dohle::DOHLE_V1::streams
