// The operators of streams that have no state.
#include <vector>

#include "dsl/operators.h"

namespace dohle::v1::streams::detail {

ProcessorFactory stateless_operator(Stateless kind, const FunctionPtr& function) {
  return node_operator([=](TaskNode& node, const RawRecord& record) {
    const auto emit = [&](const void* key, const void* value) {
      node.forward({key, value, record.timestamp_ms, record.headers});
    };
    if (kind == Stateless::kMap || kind == Stateless::kFlatMap || kind == Stateless::kFlatMapValues) {
      if (!for_each_mapped(*function, record.key, record.value, emit)) node.drop(dropped::kNullArgument);
      return;
    }
    const Computed result(*function, record.key, record.value);
    if (kind == Stateless::kMapValues) {
      // If only the null key prevented the call, a null result would be an unintended tombstone.
      const bool keeps_null = record.value == nullptr && !function->takes_null(0);
      return result.was_called() || keeps_null ? emit(record.key, result.get()) : node.drop(dropped::kNullArgument);
    }
    if (kind == Stateless::kPeek) return node.forward(record);
    if (!result.was_called()) return node.drop(dropped::kNullArgument);
    if (kind == Stateless::kSelectKey) return emit(result.get(), record.value);
    if (kind != Stateless::kForeach && result.is_true() == (kind == Stateless::kFilter)) node.forward(record);
  });
}

ProcessorFactory pass_through() {
  return node_operator([](TaskNode& node, const RawRecord& record) { node.forward(record); });
}

ProcessorFactory to_stream_operator() {
  return node_operator([](TaskNode& node, const RawRecord& update) {
    node.forward({update.key, update.value, update.timestamp_ms, update.headers});
  });
}

ProcessorFactory null_key_filter() {
  return node_operator([](TaskNode& node, const RawRecord& record) {
    record.key != nullptr ? node.forward(record) : node.drop(dropped::kNullKey);
  });
}

ProcessorFactory split_operator(const std::vector<FunctionPtr>& predicates) {
  return node_operator([=](TaskNode& node, const RawRecord& record) {
    for (std::size_t i = 0; i < predicates.size(); ++i) {
      if (!predicates[i] || Computed(*predicates[i], record.key, record.value).is_true()) {
        return node.forward_to(i, record);
      }
    }
  });
}

}  // namespace dohle::v1::streams::detail
