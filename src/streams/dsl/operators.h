// The factories of the DSL's operators.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "dsl/calls.h"

namespace dohle::v1::streams::detail {

// stream_operators.cc
[[nodiscard]] ProcessorFactory stateless_operator(Stateless kind, const FunctionPtr& function);
[[nodiscard]] ProcessorFactory pass_through();
// Forwards only the new value of an update.
[[nodiscard]] ProcessorFactory to_stream_operator();
[[nodiscard]] ProcessorFactory null_key_filter();
// Child i gets what predicate i accepts; a null predicate accepts all.
[[nodiscard]] ProcessorFactory split_operator(const std::vector<FunctionPtr>& predicates);

// table_operators.cc
[[nodiscard]] ProcessorFactory table_source(const TableOutput& output);
// A filter(), filter_not(), map_values() or transform_values() of a table.
struct RowOperation {
  Stateless kind = Stateless::kMapValues;
  FunctionPtr function = {};
  TransformerFactory transformer = {};   // in place of `function`
  std::vector<std::string> stores = {};  // that the transformer uses
};
[[nodiscard]] ProcessorFactory table_operator(const RowOperation& operation, const TableOutput& output);
[[nodiscard]] TableView computed_view(const RowOperation& operation, const TableView& input);
// Forwards a Change for each group that an update affects.
[[nodiscard]] ProcessorFactory table_regrouping(const FunctionPtr& selector, KeyEquality equal,
                                                bool is_input_versioned);
// `wait_ms` counts from the window's end if `access` is given, otherwise from the timestamp of a key's first update.
// With `includes_end`, a window still accepts records at the time that this gives.
[[nodiscard]] ProcessorFactory suppress_operator(const std::string& store, const BufferConfig& limits,
                                                 std::int64_t wait_ms, const WindowedAccess* access, bool includes_end);
[[nodiscard]] TableView suppressed_view(const std::string& store, const TableView& input);

// aggregate_operators.cc and window_operators.cc. The types are those of the input.
[[nodiscard]] Aggregation count_aggregation();
[[nodiscard]] ProcessorFactory stream_aggregate(const Aggregation& aggregation, const TableOutput& output);
[[nodiscard]] ProcessorFactory table_aggregate(const Aggregation& aggregation, const DataType& value,
                                               const TableOutput& output);
[[nodiscard]] ProcessorFactory window_aggregate(const Aggregation& aggregation, const Windowing& windows,
                                                const DataType& key, const DataType& value, const TableOutput& output);

// stream_join_operators.cc
struct StreamJoinSide {
  Join join;
  JoinWindows windows;
  bool is_left = true;
  std::string left_store;
  std::string right_store;
  std::string unmatched_store;  // empty for an inner join
};
[[nodiscard]] ProcessorFactory join_window_writer(const std::string& store);
[[nodiscard]] ProcessorFactory stream_join(const StreamJoinSide& side);
// Both sides in one, on the left store.
[[nodiscard]] ProcessorFactory self_join(const StreamJoinSide& side);

// table_join_operators.cc
struct LookupJoin {
  Join join;
  TableView table;
  FunctionPtr key_selector = {};  // null: the record's key
  std::string buffer_store = {};  // with a grace period
  std::int64_t grace_ms = 0;
};
[[nodiscard]] ProcessorFactory lookup_join(const LookupJoin& join);
// `self_join` is the name of the join if its tables have a common origin, and otherwise empty.
[[nodiscard]] ProcessorFactory table_join(const Join& join, bool is_left, const TableView& other,
                                          const TableOutput& output, const std::string& self_join);
[[nodiscard]] TableView joined_view(const Join& join, const TableView& left, const TableView& right);

// foreign_key_operators.cc. Subscriptions and responses travel as RoutedBytes, and arrive as std::string_view.
struct ForeignKeyJoin {
  Join join;
  FunctionPtr extractor;
  DataType left_key;
  DataType left_value;
  DataType right_key;
  DataType right_value;
  std::string subscription_topic;
  std::string response_topic = {};
  std::string store = {};
  TableView left = {};
  TableView right = {};
  bool is_left_versioned = false;
  bool is_right_versioned = false;
};
enum class ForeignKeyStep : std::uint8_t { kSubscribe, kStore, kRespond, kNotify, kResolve };
[[nodiscard]] ProcessorFactory foreign_key_step(ForeignKeyStep step, const ForeignKeyJoin& join);

}  // namespace dohle::v1::streams::detail
