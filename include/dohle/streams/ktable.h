// KTable: the latest value of each key, and the stream of its updates. dohle/streams/functions.h has the rules for the
// functions you pass.
#pragma once

#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <dohle/streams/erased.h>
#include <dohle/version.h>

namespace dohle::DOHLE_V1::streams {
namespace detail {

template <typename K>
inline constexpr const WindowedAccess* kAccessOf = nullptr;
template <typename K>
inline constexpr const WindowedAccess* kAccessOf<Windowed<K>> = &kWindowedAccess<K>;

template <typename K>
[[nodiscard]] KeyEquality key_equality() {
  if constexpr (std::equality_comparable<K>) {
    return [](const void* a, const void* b) -> bool { return *static_cast<const K*>(a) == *static_cast<const K*>(b); };
  }
  return nullptr;
}

template <typename K>
[[nodiscard]] RawPartitioner key_partitioner(const KeyPartitioner<K>& partitioner) {
  if (!partitioner) return {};
  return [partitioner](std::string_view topic, const RawRecord& record, std::int32_t count) {
    return record.key != nullptr ? partitioner(topic, *static_cast<const K*>(record.key), count) : std::nullopt;
  };
}

}  // namespace detail

// A table that every instance holds in full, for joins with a KStream. It also covers partitions that are added to its
// topic later. It is loaded before processing starts, and then updated by a separate thread, without regard to
// the timestamps of the streams. A cheap handle, valid as long as its StreamsBuilder.
template <typename K, typename V>
class GlobalKTable {
 public:
  // For the library.
  explicit GlobalKTable(detail::TableNode* node) : node_(node) {}
  // The given or generated name of its store, for interactive queries. The reference is valid as long as the builder.
  [[nodiscard]] const std::string& queryable_store_name() const { return detail::queryable_name(*node_); }
  // For the library.
  [[nodiscard]] detail::TableNode& node() const { return *node_; }

 private:
  detail::TableNode* node_;
};

// Each call adds an operator to the topology and returns its output. A KTable is a cheap handle, valid as long as its
// StreamsBuilder, and not thread-safe. Tables that are joined must come from the same builder. Topology::validate()
// reports invalid calls.
//
// A null value deletes its key. Predicates, mappers and selectors are not called for a deletion, and a mapper or joiner
// that returns null deletes the key from the result.
//
// A table has a store only if its options ask for one or an operator needs it. Joins, group_by() and suppress() need
// the current or previous values of their inputs, so they add a store to the source of an input that has none. A table
// without a store of its own is computed on demand, so its functions may be called several times for one update. Only
// group_by() and the foreign-key joins repartition.
template <typename K, typename V>
class KTable {
 public:
  // For the library.
  explicit KTable(detail::TableNode* node) : node_(node) {}

  // Keeps the rows that `predicate([key,] value)` accepts, and deletes the others.
  template <detail::Returns<bool, K, V> F>
  KTable filter(F predicate, const Named& named = {}) const {
    return apply<bool, V>(detail::Stateless::kFilter, std::move(predicate), {}, false, named);
  }
  // Also keeps the result in a store if `materialized` has a name. A history retention without a name is invalid. If K
  // is Windowed, the store is still a key-value store, so its windows never expire.
  template <detail::Returns<bool, K, V> F>
  KTable filter(F predicate, const Materialized<K, V>& materialized, const Named& named = {}) const {
    return apply<bool, V>(detail::Stateless::kFilter, std::move(predicate), materialized, true, named);
  }
  // Keeps the rows that `predicate([key,] value)` rejects, and deletes the others.
  template <detail::Returns<bool, K, V> F>
  KTable filter_not(F predicate, const Named& named = {}) const {
    return apply<bool, V>(detail::Stateless::kFilterNot, std::move(predicate), {}, false, named);
  }
  // Uses `materialized` as filter() does.
  template <detail::Returns<bool, K, V> F>
  KTable filter_not(F predicate, const Materialized<K, V>& materialized, const Named& named = {}) const {
    return apply<bool, V>(detail::Stateless::kFilterNot, std::move(predicate), materialized, true, named);
  }
  // Replaces each value with `mapper([key,] value)`. Deletions stay deletions.
  template <detail::TakesKeyAndValues<K, V> F>
  auto map_values(F mapper, const Named& named = {}) const {
    using NewV = detail::Output<F, K, V>;
    return apply<NewV, NewV>(detail::Stateless::kMapValues, std::move(mapper), {}, false, named);
  }
  // Uses `materialized` as filter() does.
  template <detail::TakesKeyAndValues<K, V> F>
  auto map_values(F mapper, const Materialized<K, detail::Output<F, K, V>>& materialized,
                  const Named& named = {}) const {
    using NewV = detail::Output<F, K, V>;
    return apply<NewV, NewV>(detail::Stateless::kMapValues, std::move(mapper), materialized, true, named);
  }
  // Replaces each value with the result of the ValueTransformer that `supplier` returns, which also sees deletions.
  // `stores` is as in KStream::process(). Unless the result has a store, the transformer is also called for old values
  // and for the lookups of joins; give one that writes to a store a `materialized` with a name.
  template <typename Supplier, typename T = detail::Supplied<Supplier>>
    requires std::same_as<typename T::InputKey, K> && std::same_as<typename T::InputValue, V>
  auto transform_values(Supplier supplier, std::initializer_list<std::string> stores = {},
                        const Named& named = {}) const {
    using NewV = typename T::OutputValue;
    return KTable<K, NewV>(detail::add_table_transform(*node_, std::move(supplier), stores,
                                                       detail::materialization(Materialized<K, NewV>(), false), named));
  }
  // Uses `materialized` as filter() does.
  template <typename Supplier, typename T = detail::Supplied<Supplier>>
    requires std::same_as<typename T::InputKey, K> && std::same_as<typename T::InputValue, V>
  auto transform_values(Supplier supplier, std::initializer_list<std::string> stores,
                        const Materialized<K, typename T::OutputValue>& materialized, const Named& named = {}) const {
    return KTable<K, typename T::OutputValue>(
        detail::add_table_transform(*node_, std::move(supplier), stores, detail::materialization(materialized), named));
  }

  // Returns the updates as records; a deletion has a null value. If the table's store is cached, the stream has only
  // the updates that leave the cache. See Materialized::caching.
  KStream<K, V> to_stream(const Named& named = {}) const { return KStream<K, V>(detail::add_to_stream(*node_, named)); }
  // Holds updates back for as long as `suppressed` specifies, and emits only the latest of each key. Creates an
  // in-memory buffer, by default with a changelog. The topology is invalid if this table is versioned, or if
  // Suppressed::until_window_closes() does not follow a windowed aggregation.
  KTable suppress(const Suppressed& suppressed) const {
    return KTable(detail::add_suppress(*node_, suppressed, detail::kAccessOf<K>));
  }
  // Regroups the rows by the std::pair of key and value that `selector([key,] value)` returns. Rows for which either is
  // null are left out. The selector is called for both the old and the new value of an update, so it must be
  // deterministic. The aggregation that follows always repartitions. Out-of-order updates of a versioned table are
  // ignored.
  //
  // As in Java, an uncached count() or aggregate() of a stream reports the initial aggregate as a new key's old value,
  // and suppress() reports the value before its last update. To regroup such a table exactly, put
  // to_stream().to_table() in between.
  template <detail::TakesKeyAndValues<K, V> F, typename Pair = detail::Returned<F, 0, K, V>>
  auto group_by(F selector, const Grouped<detail::KeyOf<Pair>, detail::ValueOf<Pair>>& grouped = {}) const {
    return KGroupedTable<detail::KeyOf<Pair>, detail::ValueOf<Pair>>(
        detail::add_table_group(*node_, detail::erase<detail::AsPair, K, V>(std::move(selector)),
                                detail::key_equality<detail::KeyOf<Pair>>(), detail::repartitioning(grouped)));
  }

  // Joins the values that both tables have for a key, with `joiner([key,] value, other_value)`. An update of either
  // table updates the result, which has the later of the two timestamps; a deletion in either deletes it. Out-of-order
  // updates of a versioned table are ignored. The tables must be co-partitioned, as described at KStream. A join of a
  // table with itself, or with a table derived from it, can miss deletions.
  template <typename OtherV, detail::TakesJoinedValues<detail::kInner, K, V, OtherV> F>
  auto join(const KTable<K, OtherV>& other, F joiner, const Named& named = {}) const {
    return join_table<detail::kInner>(other, std::move(joiner), {}, false, named);
  }
  // Also keeps the result in a store, which gets a generated name if `materialized` has none.
  template <typename OtherV, detail::TakesJoinedValues<detail::kInner, K, V, OtherV> F>
  auto join(const KTable<K, OtherV>& other, F joiner,
            const Materialized<K, detail::JoinOutput<F, detail::kInner, K, V, OtherV>>& materialized,
            const Named& named = {}) const {
    return join_table<detail::kInner>(other, std::move(joiner), materialized, true, named);
  }
  // Like join(), but has a row for each key of this table, joined with null where `other` has no value. The joiner must
  // take the other value as Nullable.
  template <typename OtherV, detail::TakesJoinedValues<detail::kLeft, K, V, OtherV> F>
  auto left_join(const KTable<K, OtherV>& other, F joiner, const Named& named = {}) const {
    return join_table<detail::kLeft>(other, std::move(joiner), {}, false, named);
  }
  // Uses `materialized` as join() does.
  template <typename OtherV, detail::TakesJoinedValues<detail::kLeft, K, V, OtherV> F>
  auto left_join(const KTable<K, OtherV>& other, F joiner,
                 const Materialized<K, detail::JoinOutput<F, detail::kLeft, K, V, OtherV>>& materialized,
                 const Named& named = {}) const {
    return join_table<detail::kLeft>(other, std::move(joiner), materialized, true, named);
  }
  // Like join(), but has a row for each key of either table. The joiner must take both values as Nullable.
  template <typename OtherV, detail::TakesJoinedValues<detail::kOuter, K, V, OtherV> F>
  auto outer_join(const KTable<K, OtherV>& other, F joiner, const Named& named = {}) const {
    return join_table<detail::kOuter>(other, std::move(joiner), {}, false, named);
  }
  // Uses `materialized` as join() does.
  template <typename OtherV, detail::TakesJoinedValues<detail::kOuter, K, V, OtherV> F>
  auto outer_join(const KTable<K, OtherV>& other, F joiner,
                  const Materialized<K, detail::JoinOutput<F, detail::kOuter, K, V, OtherV>>& materialized,
                  const Named& named = {}) const {
    return join_table<detail::kOuter>(other, std::move(joiner), materialized, true, named);
  }

  // Joins each value with the value of `other` for the foreign key that `extractor([key,] value)` returns (KIP-213).
  // The result has this table's key, which is also the key that the joiner receives, and follows updates of either
  // table. A null foreign key matches nothing, and a value of `other` that serializes to zero bytes counts as null.
  //
  // Needs no co-partitioning, but both tables need value serdes. Creates two repartition topics and a subscription
  // store. The result has a store if `materialized` has a name or a history retention, or if a later operator needs
  // one. If a row loses its match and changes again before the first change has been joined, its old result may remain
  // until its next match; left_join() followed by filter() avoids that.
  template <typename OtherK, typename OtherV, detail::Returns<OtherK, K, V> Extractor,
            detail::TakesJoinedValues<detail::kInner, K, V, OtherV> F>
  auto join(const KTable<OtherK, OtherV>& other, Extractor extractor, F joiner,
            const TableJoined<K, OtherK>& joined = {},
            const Materialized<K, detail::JoinOutput<F, detail::kInner, K, V, OtherV>>& materialized = {}) const {
    return join_foreign<detail::kInner>(other, std::move(extractor), std::move(joiner), joined, materialized);
  }
  // Like join(), but joins with null if the foreign key is null or `other` has no value for it. The joiner must take
  // the other value as Nullable.
  template <typename OtherK, typename OtherV, detail::Returns<OtherK, K, V> Extractor,
            detail::TakesJoinedValues<detail::kLeft, K, V, OtherV> F>
  auto left_join(const KTable<OtherK, OtherV>& other, Extractor extractor, F joiner,
                 const TableJoined<K, OtherK>& joined = {},
                 const Materialized<K, detail::JoinOutput<F, detail::kLeft, K, V, OtherV>>& materialized = {}) const {
    return join_foreign<detail::kLeft>(other, std::move(extractor), std::move(joiner), joined, materialized);
  }

  // The deleted overloads reject, at compile time, a joiner that does not take a missing value as Nullable.
  template <typename OtherV, detail::LacksNullable<detail::kLeft, K, V, OtherV> JoinerMustTakeRightValueAsNullable>
  void left_join(const KTable<K, OtherV>&, JoinerMustTakeRightValueAsNullable, const Named& = {}) const = delete;
  template <typename OtherV, detail::LacksNullable<detail::kLeft, K, V, OtherV> JoinerMustTakeRightValueAsNullable>
  void left_join(const KTable<K, OtherV>&, JoinerMustTakeRightValueAsNullable,
                 const Materialized<K, detail::Output<JoinerMustTakeRightValueAsNullable, K, V, OtherV>>&,
                 const Named& = {}) const = delete;
  template <typename OtherV, detail::LacksNullable<detail::kOuter, K, V, OtherV> JoinerMustTakeBothValuesAsNullable>
  void outer_join(const KTable<K, OtherV>&, JoinerMustTakeBothValuesAsNullable, const Named& = {}) const = delete;
  template <typename OtherV, detail::LacksNullable<detail::kOuter, K, V, OtherV> JoinerMustTakeBothValuesAsNullable>
  void outer_join(const KTable<K, OtherV>&, JoinerMustTakeBothValuesAsNullable,
                  const Materialized<K, detail::Output<JoinerMustTakeBothValuesAsNullable, K, V, OtherV>>&,
                  const Named& = {}) const = delete;
  template <typename OtherK, typename OtherV, typename Extractor,
            detail::LacksNullable<detail::kLeft, K, V, OtherV> JoinerMustTakeRightValueAsNullable>
  void left_join(
      const KTable<OtherK, OtherV>&, Extractor, JoinerMustTakeRightValueAsNullable, const TableJoined<K, OtherK>& = {},
      const Materialized<K, detail::Output<JoinerMustTakeRightValueAsNullable, K, V, OtherV>>& = {}) const = delete;

  // The name of its store for interactive queries. Empty if no name was given, except for a join by key with a
  // Materialized, which returns the generated name. The reference is valid as long as the builder.
  [[nodiscard]] const std::string& queryable_store_name() const { return detail::queryable_name(*node_); }
  // For the library.
  [[nodiscard]] detail::TableNode& node() const { return *node_; }

 private:
  template <typename R, typename NewV, typename F>
  KTable<K, NewV> apply(detail::Stateless kind, F function, const Materialized<K, NewV>& materialized, bool is_given,
                        const Named& named) const {
    return KTable<K, NewV>(detail::add_table_operator(*node_, kind,
                                                      detail::erase<detail::AsObject<R>, K, V>(std::move(function)),
                                                      detail::materialization(materialized, is_given), named));
  }

  template <int kJoin, typename OtherV, typename F>
  auto join_table(const KTable<K, OtherV>& other, F joiner,
                  const Materialized<K, detail::JoinOutput<F, kJoin, K, V, OtherV>>& materialized, bool is_given,
                  const Named& named) const {
    return KTable<K, detail::JoinOutput<F, kJoin, K, V, OtherV>>(
        detail::add_table_join(*node_, other.node(), detail::join_of<kJoin, K, V, OtherV>(std::move(joiner)),
                               detail::materialization(materialized, is_given), named));
  }

  template <int kJoin, typename OtherK, typename OtherV, typename Extractor, typename F, typename NewV>
  KTable<K, NewV> join_foreign(const KTable<OtherK, OtherV>& other, Extractor extractor, F joiner,
                               const TableJoined<K, OtherK>& joined, const Materialized<K, NewV>& materialized) const {
    return KTable<K, NewV>(detail::add_foreign_key_join(
        *node_, other.node(), detail::erase_key_selector<OtherK, K, V>(std::move(extractor)),
        detail::join_of<kJoin, K, V, OtherV>(std::move(joiner)), joined.name,
        detail::key_partitioner<K>(joined.partitioner), detail::key_partitioner<OtherK>(joined.other_partitioner),
        detail::materialization(materialized)));
  }

  detail::TableNode* node_;
};

}  // namespace dohle::DOHLE_V1::streams
