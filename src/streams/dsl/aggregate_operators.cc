// Aggregations without windows.
#include <algorithm>

#include "dsl/folding.h"
#include "dsl/internal_formats.h"
#include "dsl/operators.h"

namespace dohle::v1::streams::detail {
namespace {

// Adds `step` to the aggregate; or, as a merger, the other aggregate.
class Counting final : public Function {
 public:
  explicit Counting(std::int64_t step, bool is_merger = false) : step_(step), is_merger_(is_merger) {}

  bool call(const Call& call) const override {
    const auto count = [](const void* object) {
      return object != nullptr ? *static_cast<const std::int64_t*>(object) : 0;
    };
    call.result->emplace<std::int64_t>(add_ms(count(call.second), is_merger_ ? count(call.first) : step_));
    return true;
  }

 private:
  std::int64_t step_;
  bool is_merger_;
};

}  // namespace

Aggregation count_aggregation() {
  return {Aggregation::Kind::kCount, share(new Counting(0)), share(new Counting(1)), share(new Counting(-1)),
          share(new Counting(0, true))};
}

ProcessorFactory stream_aggregate(const Aggregation& aggregation, const TableOutput& output) {
  return table_updater(output, [=](const TableWriter& writer, const RawRecord& record) {
    if (record.key == nullptr || record.value == nullptr) return writer.node().drop_null(record);
    const Serialized key = writer.store()->key_bytes(record.key);
    const Loaded before(*writer.store(), key.text());
    add_to_aggregate(aggregation, writer, record, key.text(), {}, before.get(), before.timestamp_ms());
  });
}

// Reads ChangeBytes from a repartition topic.
ProcessorFactory table_aggregate(const Aggregation& aggregation, const DataType& value, const TableOutput& output) {
  return table_updater(output, [=](const TableWriter& writer, const RawRecord& record) {
    if (record.key == nullptr || record.value == nullptr) fail_record("A table update needs a key and a value");
    const ChangeBytes change = ChangeBytes::decode(*static_cast<const std::string_view*>(record.value));
    const std::string& topic = *writer.node().task().origin.topic;
    const Deserialized new_value(*value.codec, topic, change.new_value);
    const Deserialized old_value(*value.codec, topic, change.old_value);

    const Serialized key = writer.store()->key_bytes(record.key);
    const Loaded stored(*writer.store(), key.text());
    Computed subtracted;
    Computed initial;
    Computed added;
    const void* aggregate = stored.get();
    if (aggregate != nullptr && old_value.get() != nullptr) {
      aggregate = fold(aggregation, *aggregation.subtractor, record.key, old_value.get(), aggregate, subtracted);
    }
    if (new_value.get() != nullptr) {
      if (aggregate == nullptr) aggregate = initial_aggregate(aggregation, initial);
      aggregate = fold(aggregation, *aggregation.adder, record.key, new_value.get(), aggregate, added);
    }
    const std::int64_t timestamp_ms = std::max(record.timestamp_ms, stored.timestamp_ms());
    writer.write(key.text(), {}, {record.key, aggregate, timestamp_ms, record.headers, stored.get()});
  });
}

}  // namespace dohle::v1::streams::detail
