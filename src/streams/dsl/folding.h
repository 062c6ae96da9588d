// The steps of an aggregation, alike for count, reduce and aggregate. A returned pointer points into `out` or to one of
// its arguments. A reduction starts from null.
#pragma once

#include <algorithm>

#include "dsl/calls.h"

namespace dohle::v1::streams::detail {

[[nodiscard]] inline const void* initial_aggregate(const Aggregation& aggregation, Computed& out) {
  return aggregation.initializer ? out.compute(*aggregation.initializer, nullptr, nullptr) : nullptr;
}

// `step` is the adder or the subtractor.
[[nodiscard]] inline const void* fold(const Aggregation& aggregation, const Function& step, const void* key,
                                      const void* value, const void* aggregate, Computed& out) {
  if (aggregation.kind != Aggregation::Kind::kReduce) return out.compute(step, key, value, aggregate);
  return aggregate == nullptr ? value : out.compute(step, key, aggregate, value);
}

[[nodiscard]] inline const void* merge_aggregates(const Aggregation& aggregation, const void* key, const void* first,
                                                  const void* second, Computed& out) {
  if (!aggregation.merger) return fold(aggregation, *aggregation.adder, key, second, first, out);
  out.compute(*aggregation.merger, key, first, second);
  return out.was_called() ? out.get() : second;
}

// Writes `before` plus the record as the aggregate of `key` and `window`. Null stands for the initial aggregate.
inline void add_to_aggregate(const Aggregation& aggregation, const TableWriter& writer, const RawRecord& record,
                             std::string_view key, Window window, const void* before, std::int64_t before_ms) {
  Computed initial;
  Computed added;
  const void* base = before != nullptr ? before : initial_aggregate(aggregation, initial);
  const void* after = fold(aggregation, *aggregation.adder, record.key, record.value, base, added);
  if (writer.node().task().config.repeats_java_faults) before = base;
  writer.write(key, window, {record.key, after, std::max(record.timestamp_ms, before_ms), record.headers, before});
}

[[nodiscard]] inline bool takes_null_values(const Aggregation& aggregation) {
  return aggregation.adder->takes_null(aggregation.kind == Aggregation::Kind::kReduce ? 1 : 0);
}

}  // namespace dohle::v1::streams::detail
