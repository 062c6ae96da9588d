// KStream: a stream of independent records. dohle/streams/functions.h has the rules for the functions you pass.
#pragma once

#include <initializer_list>
#include <string>
#include <utility>

#include <dohle/streams/erased.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {

// The branches of KStream::split(). Predicates are tried in the order of the branch() calls, and a record takes only
// the first branch that accepts it. A handle with the same lifetime as a KStream.
template <typename K, typename V>
class BranchedKStream {
 public:
  // For the library.
  explicit BranchedKStream(detail::SplitNode* node) : node_(node) {}

  // Adds a branch for the records that `predicate([key,] value)` accepts, and returns its stream. The node's name is
  // that of the split followed by `named`, or else by the branch's position, from 1.
  template <detail::Returns<bool, K, V> F>
  KStream<K, V> branch(F predicate, const Named& named = {}) const {
    return KStream<K, V>(
        detail::add_branch(*node_, detail::erase<detail::AsObject<bool>, K, V>(std::move(predicate)), named));
  }
  // Adds a branch for all remaining records, which are otherwise dropped. A further branch after it makes the topology
  // invalid.
  KStream<K, V> default_branch(const Named& named = {}) const {
    return KStream<K, V>(detail::add_branch(*node_, nullptr, named));
  }

 private:
  detail::SplitNode* node_;
};

// Each call adds an operator to the topology and returns its output; a stream can feed any number of operators. A
// KStream is a cheap handle, valid as long as its StreamsBuilder, and not thread-safe. Streams and tables that are
// combined must come from the same builder. Topology::validate() reports invalid calls.
//
// Unless a call says otherwise, it creates no store or topic, and its output has the timestamp and headers of its
// input. An operator that keeps a type keeps its serde.
//
// select_key(), map(), flat_map() and process() mark their output as rekeyed, even if the key stays the same. Later
// operators keep the mark. A rekeyed stream goes through a repartition topic when it reaches an aggregation,
// to_table(), or a join with a stream or a KTable; that clears the mark, as does repartition(). A repartition topic
// drops records with a null key, unless a left or outer join follows it.
//
// Co-partitioned inputs have the same number of partitions, and the same key in the same partition. Different partition
// counts are an error when the application runs. Keys in different partitions are not detected; they just do not match.
template <typename K, typename V>
class KStream {
 public:
  // For the library.
  explicit KStream(detail::StreamNode* node) : node_(node) {}

  // Keeps the records that `predicate([key,] value)` accepts.
  template <detail::Returns<bool, K, V> F>
  KStream filter(F predicate, const Named& named = {}) const {
    return stateless<detail::AsObject<bool>>(detail::Stateless::kFilter, std::move(predicate), named);
  }
  // Keeps the records that `predicate([key,] value)` rejects.
  template <detail::Returns<bool, K, V> F>
  KStream filter_not(F predicate, const Named& named = {}) const {
    return stateless<detail::AsObject<bool>>(detail::Stateless::kFilterNot, std::move(predicate), named);
  }
  // Replaces the key with `mapper([key,] value)`. The output is rekeyed.
  template <detail::TakesKeyAndValues<K, V> F>
  auto select_key(F mapper, const Named& named = {}) const {
    using NewK = detail::Output<F, K, V>;
    return stateless<detail::AsObject<NewK>, NewK, V>(detail::Stateless::kSelectKey, std::move(mapper), named);
  }
  // Replaces key and value with the std::pair that `mapper([key,] value)` returns; either member may be a
  // std::optional. The output is rekeyed, so prefer map_values() if the key stays the same.
  template <detail::TakesKeyAndValues<K, V> F, typename Pair = detail::Returned<F, 0, K, V>>
  KStream<detail::KeyOf<Pair>, detail::ValueOf<Pair>> map(F mapper, const Named& named = {}) const {
    return stateless<detail::AsPair, detail::KeyOf<Pair>, detail::ValueOf<Pair>>(detail::Stateless::kMap,
                                                                                 std::move(mapper), named);
  }
  // Replaces the value with `mapper([key,] value)`.
  template <detail::TakesKeyAndValues<K, V> F>
  auto map_values(F mapper, const Named& named = {}) const {
    using NewV = detail::Output<F, K, V>;
    return stateless<detail::AsObject<NewV>, K, NewV>(detail::Stateless::kMapValues, std::move(mapper), named);
  }
  // Emits a record for each std::pair in the range that `mapper([key,] value)` returns, in the range's order. The
  // output is rekeyed.
  template <detail::TakesKeyAndValues<K, V> F, typename Pair = detail::Element<detail::Returned<F, 0, K, V>>>
  KStream<detail::KeyOf<Pair>, detail::ValueOf<Pair>> flat_map(F mapper, const Named& named = {}) const {
    return stateless<detail::AsPairs, detail::KeyOf<Pair>, detail::ValueOf<Pair>>(detail::Stateless::kFlatMap,
                                                                                  std::move(mapper), named);
  }
  // Emits a record with the same key for each value in the range that `mapper([key,] value)` returns.
  template <detail::TakesKeyAndValues<K, V> F,
            typename NewV = detail::Plain<detail::Element<detail::Returned<F, 0, K, V>>>>
  KStream<K, NewV> flat_map_values(F mapper, const Named& named = {}) const {
    return stateless<detail::AsValues, K, NewV>(detail::Stateless::kFlatMapValues, std::move(mapper), named);
  }
  // Calls `action([key,] value)` and passes the record on unchanged. The action is not part of a transaction: after a
  // failure it may be called again for a record, even with exactly_once_v2.
  template <detail::TakesKeyAndValues<K, V> F>
  KStream peek(F action, const Named& named = {}) const {
    return stateless<detail::AsNothing>(detail::Stateless::kPeek, std::move(action), named);
  }
  // Like peek(), but has no output.
  template <detail::TakesKeyAndValues<K, V> F>
  void foreach (F action, const Named& named = {}) const {
    stateless<detail::AsNothing>(detail::Stateless::kForeach, std::move(action), named);
  }

  // Routes each record to at most one of several streams, which are added to the returned object.
  BranchedKStream<K, V> split(const Named& named = {}) const {
    return BranchedKStream<K, V>(detail::add_split(*node_, named));
  }
  // Returns the records of both streams, with the serdes of this one. Each input keeps its order, but there is no order
  // between them. The output is rekeyed if either input is.
  KStream merge(const KStream& other, const Named& named = {}) const {
    return KStream(detail::add_merge(*node_, *other.node_, named));
  }
  // Sends the records through a repartition topic, which is created automatically, even if the stream is not rekeyed.
  KStream repartition(const Repartitioned<K, V>& repartitioned = {}) const {
    detail::Repartitioning options = detail::repartitioning(repartitioned);
    options.partitions = repartitioned.number_of_partitions;
    options.partitioner = detail::raw_partitioner<K, V>(repartitioned.partitioner);
    return KStream(detail::add_repartition(*node_, options));
  }

  // Runs a Processor on each record; Processor describes `supplier`. `stores` names the stores of
  // StreamsBuilder::add_state_store() that it may use. Global stores are readable without that, and must not be named.
  // The input is not repartitioned: if it is rekeyed and the stores are accessed by key, call repartition() first. The
  // output is rekeyed.
  template <typename Supplier, typename P = detail::Supplied<Supplier>>
    requires std::same_as<typename P::InputKey, K> && std::same_as<typename P::InputValue, V>
  auto process(Supplier supplier, std::initializer_list<std::string> stores = {}, const Named& named = {}) const {
    using NewK = typename P::OutputKey;
    using NewV = typename P::OutputValue;
    return KStream<NewK, NewV>(detail::add_process(*node_, std::move(supplier), detail::data_type<NewK>(),
                                                   detail::data_type<NewV>(), stores, named));
  }
  // Like process() with a FixedKeyProcessor. The output is rekeyed only if the input is.
  template <typename Supplier, typename P = detail::Supplied<Supplier>>
    requires(P::kKeepsKey && std::same_as<typename P::InputKey, K> && std::same_as<typename P::InputValue, V>)
  auto process_values(Supplier supplier, std::initializer_list<std::string> stores = {},
                      const Named& named = {}) const {
    using NewV = typename P::OutputValue;
    return KStream<K, NewV>(
        detail::add_process(*node_, std::move(supplier), {}, detail::data_type<NewV>(), stores, named));
  }

  // Writes the records to `topic`, which must exist. Null keys and values are written as null.
  void to(std::string topic, const Produced<K, V>& produced = {}) const {
    detail::add_sink(*node_, produced.name, detail::sink_definition(std::move(topic), produced));
  }
  // Writes each record to the topic that `extractor` returns.
  void to(TopicNameExtractor<K, V> extractor, const Produced<K, V>& produced = {}) const {
    detail::add_sink(*node_, produced.name, detail::sink_definition<K, V>(std::move(extractor), produced));
  }
  // Reads the records as updates of a table: a null value deletes its key, and a record with a null key is dropped. The
  // table has a store if `materialized` has a name or a history retention, or if a later operator needs one.
  KTable<K, V> to_table(const Materialized<K, V>& materialized = {}, const Named& named = {}) const {
    return KTable<K, V>(detail::add_to_table(*node_, detail::materialization(materialized), named));
  }

  // Groups the records by their key. The aggregation that follows repartitions them only if the stream is rekeyed.
  KGroupedStream<K, V> group_by_key(const Grouped<K, V>& grouped = {}) const {
    return KGroupedStream<K, V>(detail::add_group(*node_, nullptr, detail::repartitioning(grouped)));
  }
  // Groups the records by `selector([key,] value)`. The aggregation that follows always repartitions them.
  template <detail::TakesKeyAndValues<K, V> F>
  auto group_by(F selector, const Grouped<detail::Output<F, K, V>, V>& grouped = {}) const {
    using NewK = detail::Output<F, K, V>;
    return KGroupedStream<NewK, V>(detail::add_group(
        *node_, detail::erase<detail::AsObject<NewK>, K, V>(std::move(selector)), detail::repartitioning(grouped)));
  }

  // Joins each record with every record of `other` that has the same key and a timestamp within `windows`.
  // `joiner([key,] value, other_value)` returns the result, which has the later of the two timestamps. Records with a
  // null key or value are dropped. The inputs must be co-partitioned. Creates a window store for each input, which
  // keeps records for the length of the window plus the grace period.
  template <typename OtherV, detail::TakesJoinedValues<detail::kInner, K, V, OtherV> F>
  auto join(const KStream<K, OtherV>& other, F joiner, const JoinWindows& windows,
            const StreamJoined<K, V, OtherV>& joined = {}) const {
    return join_stream<detail::kInner>(other, std::move(joiner), windows, joined);
  }
  // Like join(), but also joins a record of this stream with null if its window closes without a match. It does so at
  // once if the key is null, or if the record arrives without a match after stream time has passed its window, even
  // within the grace period. The joiner must take the other value as Nullable. Unmatched records wait in a third store,
  // which is checked when a later record arrives.
  template <typename OtherV, detail::TakesJoinedValues<detail::kLeft, K, V, OtherV> F>
  auto left_join(const KStream<K, OtherV>& other, F joiner, const JoinWindows& windows,
                 const StreamJoined<K, V, OtherV>& joined = {}) const {
    return join_stream<detail::kLeft>(other, std::move(joiner), windows, joined);
  }
  // Like left_join(), but for the unmatched records of both streams. The joiner must take both values as Nullable.
  template <typename OtherV, detail::TakesJoinedValues<detail::kOuter, K, V, OtherV> F>
  auto outer_join(const KStream<K, OtherV>& other, F joiner, const JoinWindows& windows,
                  const StreamJoined<K, V, OtherV>& joined = {}) const {
    return join_stream<detail::kOuter>(other, std::move(joiner), windows, joined);
  }

  // Emits `joiner([key,] value, table_value)` for each record whose key is in `table`. It uses the current value, or in
  // a versioned table the value at the record's timestamp. Table updates produce no result, and records with a null key
  // or value are dropped. The inputs must be co-partitioned. The table, or those that it is computed from, gets a store
  // if it has none.
  template <typename OtherV, detail::TakesJoinedValues<detail::kInner, K, V, OtherV> F>
  auto join(const KTable<K, OtherV>& table, F joiner, const Joined<K, V>& joined = {}) const {
    return KStream<K, detail::JoinOutput<F, detail::kInner, K, V, OtherV>>(detail::add_stream_table_join(
        *node_, table.node(), detail::join_of<detail::kInner, K, V, OtherV>(std::move(joiner)),
        detail::repartitioning(joined), joined.grace_period));
  }
  // Like join(), but joins with null if the table has no value or the record's key is null. The joiner must take the
  // table's value as Nullable.
  template <typename OtherV, detail::TakesJoinedValues<detail::kLeft, K, V, OtherV> F>
  auto left_join(const KTable<K, OtherV>& table, F joiner, const Joined<K, V>& joined = {}) const {
    return KStream<K, detail::JoinOutput<F, detail::kLeft, K, V, OtherV>>(detail::add_stream_table_join(
        *node_, table.node(), detail::join_of<detail::kLeft, K, V, OtherV>(std::move(joiner)),
        detail::repartitioning(joined), joined.grace_period));
  }

  // Looks up the key that `selector([key,] value)` returns in `table`, and emits `joiner([key,] value, table_value)`
  // under the record's own key. A record is dropped if its value or the selected key is null, or if the table has no
  // value. Needs no co-partitioning and does not repartition; a rekeyed stream stays rekeyed.
  template <typename OtherK, typename OtherV, detail::Returns<OtherK, K, V> Selector,
            detail::TakesJoinedValues<detail::kInner, K, V, OtherV> F>
  auto join(const GlobalKTable<OtherK, OtherV>& table, Selector selector, F joiner, const Named& named = {}) const {
    return KStream<K, detail::JoinOutput<F, detail::kInner, K, V, OtherV>>(
        detail::add_global_join(*node_, table.node(), detail::erase_key_selector<OtherK, K, V>(std::move(selector)),
                                detail::join_of<detail::kInner, K, V, OtherV>(std::move(joiner)), named));
  }
  // Like join(), but joins with null if the table has no value or the selector returns null. The joiner must take the
  // table's value as Nullable.
  template <typename OtherK, typename OtherV, detail::Returns<OtherK, K, V> Selector,
            detail::TakesJoinedValues<detail::kLeft, K, V, OtherV> F>
  auto left_join(const GlobalKTable<OtherK, OtherV>& table, Selector selector, F joiner,
                 const Named& named = {}) const {
    return KStream<K, detail::JoinOutput<F, detail::kLeft, K, V, OtherV>>(
        detail::add_global_join(*node_, table.node(), detail::erase_key_selector<OtherK, K, V>(std::move(selector)),
                                detail::join_of<detail::kLeft, K, V, OtherV>(std::move(joiner)), named));
  }

  // The deleted overloads reject, at compile time, a joiner that does not take a missing value as Nullable.
  template <typename OtherV, detail::LacksNullable<detail::kLeft, K, V, OtherV> JoinerMustTakeRightValueAsNullable>
  void left_join(const KStream<K, OtherV>&, JoinerMustTakeRightValueAsNullable, const JoinWindows&,
                 const StreamJoined<K, V, OtherV>& = {}) const = delete;
  template <typename OtherV, detail::LacksNullable<detail::kOuter, K, V, OtherV> JoinerMustTakeBothValuesAsNullable>
  void outer_join(const KStream<K, OtherV>&, JoinerMustTakeBothValuesAsNullable, const JoinWindows&,
                  const StreamJoined<K, V, OtherV>& = {}) const = delete;
  template <typename OtherV, detail::LacksNullable<detail::kLeft, K, V, OtherV> JoinerMustTakeRightValueAsNullable>
  void left_join(const KTable<K, OtherV>&, JoinerMustTakeRightValueAsNullable, const Joined<K, V>& = {}) const = delete;
  template <typename OtherK, typename OtherV, typename Selector,
            detail::LacksNullable<detail::kLeft, K, V, OtherV> JoinerMustTakeRightValueAsNullable>
  void left_join(const GlobalKTable<OtherK, OtherV>&, Selector, JoinerMustTakeRightValueAsNullable,
                 const Named& = {}) const = delete;

  // For the library.
  [[nodiscard]] detail::StreamNode& node() const { return *node_; }

 private:
  template <typename Delivery, typename NewK = K, typename NewV = V, typename F>
  KStream<NewK, NewV> stateless(detail::Stateless kind, F function, const Named& named) const {
    return KStream<NewK, NewV>(detail::add_stateless(*node_, kind, detail::erase<Delivery, K, V>(std::move(function)),
                                                     detail::data_type<NewK>(), detail::data_type<NewV>(), named));
  }

  template <int kJoin, typename OtherV, typename F>
  auto join_stream(const KStream<K, OtherV>& other, F joiner, const JoinWindows& windows,
                   const StreamJoined<K, V, OtherV>& joined) const {
    const detail::StreamJoinOptions options{detail::repartitioning(joined),
                                            joined.other_value_serde.type(),
                                            {.name = joined.store_name,
                                             .type = joined.store_type,
                                             .logging = joined.logging,
                                             .log_config = joined.log_config}};
    return KStream<K, detail::JoinOutput<F, kJoin, K, V, OtherV>>(detail::add_stream_join(
        *node_, other.node(), detail::join_of<kJoin, K, V, OtherV>(std::move(joiner)), windows, options));
  }

  detail::StreamNode* node_;
};

}  // namespace dohle::DOHLE_V1::streams
