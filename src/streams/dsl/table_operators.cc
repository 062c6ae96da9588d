// The operators that have one table as their input or output.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "dsl/internal_formats.h"
#include "dsl/operators.h"
#include "state/suppression_buffer.h"

namespace dohle::v1::streams::detail {
namespace {

// A RowOperation for one node. As in Java, each node that reads the table has a transformer of its own.
class RowMapper {
 public:
  RowMapper(const RowOperation& operation, TaskNode& node) : kind_(operation.kind), function_(operation.function) {
    if (function_) return;
    transformer_ = operation.transformer();
    if (!transformer_) fail_record("The supplier of a ValueTransformer for " + node.name() + " returned null");
    transformer_->attach(node);
    node.on_close([transformer = transformer_] { transformer->close(); });
  }

  // Returns the row's new value: null, `value`, or the object in `result`.
  const void* map(const void* key, const void* value, Box& result) const {
    if (transformer_) {
      transformer_->transform_raw(key, value, result);
    } else if (value != nullptr) {
      function_->call({.key = key, .first = value, .result = &result});
    }
    if (kind_ == Stateless::kMapValues) return result.get();
    const bool is_true = result.get() != nullptr && *static_cast<const bool*>(result.get());
    return is_true == (kind_ == Stateless::kFilter) ? value : nullptr;
  }

 private:
  Stateless kind_;
  FunctionPtr function_;
  std::shared_ptr<RawTransformer> transformer_;
};

class TableOperator final : public Operator {
 public:
  TableOperator(RowOperation operation, TableOutput output)
      : operation_(std::move(operation)), output_(std::move(output)) {}
  void init() override {
    writer_.open(node(), output_);
    mapper_.emplace(operation_, node());
  }

  void process_raw(const RawRecord& update) override {
    Box new_value;
    Box old_value;
    Loaded stored;
    RawRecord result = update;
    result.value = mapper_->map(update.key, update.value, new_value);
    if (output_.sends_old_values) {
      if (StateStore* store = writer_.store()) {
        stored.load(*store, store->key_bytes(update.key).text());
        result.old_value = stored.get();
      } else {
        result.old_value = mapper_->map(update.key, update.old_value, old_value);
      }
      // A filter need not delete a row that it never let through; in a versioned table each tombstone has a meaning.
      const bool is_redundant = result.value == nullptr && result.old_value == nullptr;
      if (is_redundant && operation_.kind != Stateless::kMapValues && !output_.is_input_versioned) return;
    }
    writer_.write(result);
  }

 private:
  RowOperation operation_;
  TableOutput output_;
  TableWriter writer_;
  std::optional<RowMapper> mapper_;
};

// Calls `receive` once, with a null key if the row belongs to no group.
template <typename Receive>
void select_group(const Function& selector, const void* key, const void* value, const Receive& receive) {
  const auto selected = [&](const void* group, const void* part) { receive(part != nullptr ? group : nullptr, part); };
  if (value == nullptr || !for_each_mapped(selector, key, value, selected)) receive(nullptr, nullptr);
}

class Suppress final : public Operator {
 public:
  Suppress(std::string store, BufferConfig limits, std::int64_t wait_ms, const WindowedAccess* access,
           bool includes_end)
      : store_name_(std::move(store)),
        limits_(std::move(limits)),
        wait_ms_(wait_ms),
        access_(access),
        includes_end_(access != nullptr && includes_end) {}
  void init() override {
    buffer_ = &static_cast<SuppressionBuffer&>(node().store(store_name_));
    clock_.open(task(), store_name_, kNoTimeMs);
    if (includes_end_ && !task().config.repeats_java_faults) wait_ms_ = add_ms(wait_ms_, 1);
  }

  void process_raw(const RawRecord& update) override {
    const Serialized new_value = buffer_->value_bytes(update.value);
    const Serialized old_value = buffer_->value_bytes(update.old_value);
    BufferedRecord record = BufferedRecord::current(task());
    record.new_value = new_value.bytes();
    record.old_value = old_value.bytes();
    record.buffer_time_ms = access_ != nullptr ? access_->window(update.key).end_ms : update.timestamp_ms;
    buffer_->add(buffer_->key_bytes(update.key).text(), std::move(record));

    clock_.observe(update.timestamp_ms, node().watermark_ms());
    advance_time(kNoTimeMs);
    if (is_full() && (limits_.shut_down_when_full || access_ != nullptr)) {
      throw TaskFailure{{ErrorCode::kPolicyViolation,
                         fmt::format("The buffer of {} exceeds its limit, with {} records and {} bytes", node().name(),
                                     buffer_->record_count(), buffer_->accounted_bytes())}};
    }
    while (is_full()) emit_oldest();
  }

  void advance_time(std::int64_t time_ms) override {
    clock_.advance(time_ms, node().watermark_ms());
    while (buffer_->has_entry_until(subtract_ms(clock_.time_ms(), wait_ms_))) emit_oldest();
  }

  [[nodiscard]] std::int64_t held_time_ms() const override { return buffer_->oldest_timestamp_ms(); }

 private:
  [[nodiscard]] bool is_full() const {
    return buffer_->record_count() > limits_.max_records || buffer_->accounted_bytes() > limits_.max_bytes;
  }

  void emit_oldest() {
    const auto [key_bytes, encoded] = buffer_->take_oldest();
    task().is_commit_needed = true;
    const BufferedRecord record = BufferedRecord::decode(encoded);
    // Nothing of a window has been emitted before, so there is nothing to delete.
    if (record.new_value.is_null() && access_ != nullptr) return;
    const Deserialized key = buffer_->key_from(key_bytes);
    const Deserialized value = buffer_->value_from(record.new_value);
    // The nodes downstream have seen none of the updates since the key entered the buffer.
    const Bytes old_bytes = task().config.repeats_java_faults ? record.old_value : record.prior_value;
    const Deserialized old_value = buffer_->value_from(old_bytes);
    const AnnouncedUpdate announced(task(), *buffer_, key_bytes, {}, old_bytes);
    const ScopedValue origin(task().origin, record.origin(task()));
    forward({key.get(), value.get(), record.timestamp_ms, record.headers, old_value.get()});
  }

  std::string store_name_;
  BufferConfig limits_;
  std::int64_t wait_ms_;
  const WindowedAccess* access_;
  bool includes_end_;
  SuppressionBuffer* buffer_ = nullptr;
  OperatorClock clock_;
};

}  // namespace

ProcessorFactory table_source(const TableOutput& output) {
  return table_updater(output, [=](const TableWriter& writer, const RawRecord& record) {
    if (record.key == nullptr) return writer.node().drop(dropped::kNullKey);
    if (!output.sends_old_values) return writer.write(record);
    const Serialized key = writer.store()->key_bytes(record.key);
    const Loaded old(*writer.store(), key.text());
    writer.write(key.text(), {}, {record.key, record.value, record.timestamp_ms, record.headers, old.get()});
  });
}

ProcessorFactory table_operator(const RowOperation& operation, const TableOutput& output) {
  return factory_of<TableOperator>(operation, output);
}

TableView computed_view(const RowOperation& operation, const TableView& input) {
  const auto open = [operation, open_input = input.open](TaskNode& node, Reading reading) -> TableLookup {
    const RowMapper mapper(operation, node);
    return [mapper, lookup = open_input(node, reading)](const void* key, std::int64_t as_of_ms, ValueReceiver receive) {
      lookup(key, as_of_ms, [&](const void* value, std::int64_t timestamp_ms) {
        Box result;
        value = mapper.map(key, value, result);
        receive(value, value != nullptr ? timestamp_ms : kNoTimeMs);
      });
    };
  };
  TableView view{input.stores, open, input.history_ms};
  view.stores.insert(view.stores.end(), operation.stores.begin(), operation.stores.end());
  return view;
}

ProcessorFactory table_regrouping(const FunctionPtr& selector, KeyEquality equal, bool is_input_versioned) {
  return node_operator([=](TaskNode& node, const RawRecord& update) {
    if (is_input_versioned && !update.is_latest) return;
    const auto emit = [&](const void* key, Change change) {
      node.forward({key, &change, update.timestamp_ms, update.headers});
    };
    select_group(*selector, update.key, update.value, [&](const void* new_key, const void* new_value) {
      select_group(*selector, update.key, update.old_value, [&](const void* old_key, const void* old_value) {
        if (new_key != nullptr && old_key != nullptr && equal != nullptr && equal(new_key, old_key)) {
          return emit(old_key, {new_value, old_value});
        }
        if (old_key != nullptr) emit(old_key, {nullptr, old_value});
        if (new_key != nullptr) emit(new_key, {new_value, nullptr});
      });
    });
  });
}

ProcessorFactory suppress_operator(const std::string& store, const BufferConfig& limits, std::int64_t wait_ms,
                                   const WindowedAccess* access, bool includes_end) {
  return factory_of<Suppress>(store, limits, wait_ms, access, includes_end);
}

// A key that is held back still has the value it had before.
TableView suppressed_view(const std::string& store, const TableView& input) {
  const auto open = [store, open_input = input.open](TaskNode& node, Reading reading) -> TableLookup {
    const auto& buffer = static_cast<SuppressionBuffer&>(node.store(store));
    return [&buffer, &task = node.task(), lookup = open_input(node, reading)](const void* key, std::int64_t,
                                                                              ValueReceiver receive) {
      const Serialized bytes = buffer.key_bytes(key);
      if (const TableUpdate* pending = pending_update(task, buffer, bytes.text())) {
        return receive(buffer.value_from(pending->old_value).get(), kNoTimeMs);
      }
      const std::optional<BufferedRecord> held = buffer.find(bytes.text());
      if (!held) return lookup(key, kEndOfTimeMs, receive);
      receive(buffer.value_from(held->prior_value).get(), kNoTimeMs);
    };
  };
  TableView view{{store}, open};
  view.stores.insert(view.stores.end(), input.stores.begin(), input.stores.end());
  return view;
}

}  // namespace dohle::v1::streams::detail
