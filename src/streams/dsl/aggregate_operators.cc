// Aggregations without windows.
#include <algorithm>
#include <utility>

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

class StreamAggregate final : public TableUpdater {
 public:
  StreamAggregate(Aggregation aggregation, TableOutput output)
      : TableUpdater(std::move(output)), aggregation_(std::move(aggregation)) {}

  void process_raw(const RawRecord& record) override {
    if (record.key == nullptr || record.value == nullptr) return drop_null(record);
    const Serialized key = key_in(*writer_.store(), record.key);
    const Loaded stored(*writer_.store(), key.text());
    Computed initial;
    Computed added;
    const void* before = stored.get() != nullptr ? stored.get() : initial_aggregate(aggregation_, initial);
    const void* after = fold(aggregation_, *aggregation_.adder, record.key, record.value, before, added);
    const std::int64_t timestamp_ms = std::max(record.timestamp_ms, stored.timestamp_ms());
    writer_.write(key.text(), {}, {record.key, after, timestamp_ms, record.headers, before});
  }

 private:
  Aggregation aggregation_;
};

// Reads ChangeBytes from a repartition topic.
class TableAggregate final : public TableUpdater {
 public:
  TableAggregate(Aggregation aggregation, CodecPtr value, TableOutput output)
      : TableUpdater(std::move(output)), aggregation_(std::move(aggregation)), value_(std::move(value)) {}

  void process_raw(const RawRecord& record) override {
    if (record.key == nullptr || record.value == nullptr) fail_record("A table update needs a key and a value");
    const ChangeBytes change = ChangeBytes::decode(*static_cast<const std::string_view*>(record.value));
    Box new_value;
    Box old_value;
    deserialize(*value_, *task().origin.topic, change.new_value, new_value);
    deserialize(*value_, *task().origin.topic, change.old_value, old_value);

    const Serialized key = key_in(*writer_.store(), record.key);
    const Loaded stored(*writer_.store(), key.text());
    Computed subtracted;
    Computed initial;
    Computed added;
    const void* aggregate = stored.get();
    if (aggregate != nullptr && old_value.get() != nullptr) {
      aggregate = fold(aggregation_, *aggregation_.subtractor, record.key, old_value.get(), aggregate, subtracted);
    }
    if (new_value.get() != nullptr) {
      if (aggregate == nullptr) aggregate = initial_aggregate(aggregation_, initial);
      aggregate = fold(aggregation_, *aggregation_.adder, record.key, new_value.get(), aggregate, added);
    }
    const std::int64_t timestamp_ms = std::max(record.timestamp_ms, stored.timestamp_ms());
    writer_.write(key.text(), {}, {record.key, aggregate, timestamp_ms, record.headers, stored.get()});
  }

 private:
  Aggregation aggregation_;
  CodecPtr value_;
};

}  // namespace

Aggregation count_aggregation() {
  return {Aggregation::Kind::kCount, share(new Counting(0)), share(new Counting(1)), share(new Counting(-1)),
          share(new Counting(0, true))};
}

ProcessorFactory stream_aggregate(const Aggregation& aggregation, const TableOutput& output) {
  return factory_of<StreamAggregate>(aggregation, output);
}

ProcessorFactory table_aggregate(const Aggregation& aggregation, const DataType& value, const TableOutput& output) {
  return factory_of<TableAggregate>(aggregation, value.codec, output);
}

}  // namespace dohle::v1::streams::detail
