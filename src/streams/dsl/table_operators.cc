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

class TableSource final : public TableUpdater {
 public:
  using TableUpdater::TableUpdater;

  void process_raw(const RawRecord& record) override {
    if (record.key == nullptr) return drop(DropReason::kNullKey);
    if (!output_.sends_old_values) return writer_.write(record);
    const Serialized key = key_in(*writer_.store(), record.key);
    const Loaded old(*writer_.store(), key.text());
    writer_.write(key.text(), {}, {record.key, record.value, record.timestamp_ms, record.headers, old.get()});
  }
};

// A row after filter() or map_values(). `scratch` holds a mapped value.
const void* transform_row(Stateless kind, const Function& function, const void* key, const void* value,
                          Computed& scratch) {
  if (value == nullptr) return nullptr;
  scratch.compute(function, key, value);
  if (kind == Stateless::kMapValues) return scratch.get();
  return scratch.is_true() == (kind == Stateless::kFilter) ? value : nullptr;
}

class TableOperator final : public TableUpdater {
 public:
  TableOperator(Stateless kind, FunctionPtr function, TableOutput output)
      : TableUpdater(std::move(output)), kind_(kind), function_(std::move(function)) {}

  void process_raw(const RawRecord& update) override {
    Computed new_value;
    Computed old_value;
    Loaded stored;
    RawRecord result = update;
    result.value = transform_row(kind_, *function_, update.key, update.value, new_value);
    if (output_.sends_old_values) {
      if (StateStore* store = writer_.store()) {
        stored.load(*store, key_in(*store, update.key).text());
        result.old_value = stored.get();
      } else {
        result.old_value = transform_row(kind_, *function_, update.key, update.old_value, old_value);
      }
      // A filter need not delete a row that it never let through; in a versioned table each tombstone has a meaning.
      const bool is_redundant = result.value == nullptr && result.old_value == nullptr;
      if (is_redundant && kind_ != Stateless::kMapValues && !output_.is_input_versioned) return;
    }
    writer_.write(result);
  }

 private:
  Stateless kind_;
  FunctionPtr function_;
};

std::unique_ptr<RawTransformer> attached_transformer(const TransformerFactory& factory, TaskNode& node) {
  std::unique_ptr<RawTransformer> transformer = factory();
  if (!transformer) fail_record("The supplier of a ValueTransformer for " + node.name() + " returned null");
  transformer->attach(node);
  return transformer;
}

class TableTransform final : public TableUpdater {
 public:
  TableTransform(TransformerFactory factory, TableOutput output)
      : TableUpdater(std::move(output)), factory_(std::move(factory)) {}
  void init() override {
    TableUpdater::init();
    transformer_ = attached_transformer(factory_, node());
  }
  void close() override { transformer_->close(); }

  void process_raw(const RawRecord& update) override {
    Box new_value;
    Box old_value;
    Loaded stored;
    RawRecord result = update;
    transformer_->transform_raw(update.key, update.value, new_value);
    result.value = new_value.get();
    if (StateStore* store = writer_.store(); output_.sends_old_values && store != nullptr) {
      stored.load(*store, key_in(*store, update.key).text());
      result.old_value = stored.get();
    } else if (output_.sends_old_values) {
      transformer_->transform_raw(update.key, update.old_value, old_value);
      result.old_value = old_value.get();
    }
    writer_.write(result);
  }

 private:
  TransformerFactory factory_;
  std::unique_ptr<RawTransformer> transformer_;
};

class TableRegrouping final : public Operator {
 public:
  TableRegrouping(FunctionPtr selector, KeyEquality equal, bool is_input_versioned)
      : selector_(std::move(selector)), equal_(equal), is_input_versioned_(is_input_versioned) {}

  void process_raw(const RawRecord& update) override {
    if (is_input_versioned_ && !update.is_latest) return;
    const auto emit = [&](const void* key, Change change) {
      forward({key, &change, update.timestamp_ms, update.headers});
    };
    select(update.key, update.value, [&](const void* new_key, const void* new_value) {
      select(update.key, update.old_value, [&](const void* old_key, const void* old_value) {
        if (new_key != nullptr && old_key != nullptr && equal_ != nullptr && equal_(new_key, old_key)) {
          return emit(old_key, {new_value, old_value});
        }
        if (old_key != nullptr) emit(old_key, {nullptr, old_value});
        if (new_key != nullptr) emit(new_key, {new_value, nullptr});
      });
    });
  }

 private:
  // Calls `receive` once, with a null key if the row belongs to no group.
  template <typename Receive>
  void select(const void* key, const void* value, const Receive& receive) const {
    const auto selected = [&](const void* group, const void* part) {
      receive(part != nullptr ? group : nullptr, part);
    };
    if (value == nullptr || !for_each_mapped(*selector_, key, value, selected)) receive(nullptr, nullptr);
  }

  FunctionPtr selector_;
  KeyEquality equal_;
  bool is_input_versioned_;
};

class Suppress final : public Operator {
 public:
  Suppress(std::string store, BufferConfig limits, std::int64_t wait_ms, const WindowedAccess* access)
      : store_name_(std::move(store)), limits_(std::move(limits)), wait_ms_(wait_ms), access_(access) {}
  void init() override {
    buffer_ = &static_cast<SuppressionBuffer&>(node().store(store_name_));
    observed_ms_ = &task().operator_times.claim(store_name_, kNoTimeMs);
  }

  void process_raw(const RawRecord& update) override {
    const Serialized new_value = value_in(*buffer_, update.value);
    const Serialized old_value = value_in(*buffer_, update.old_value);
    BufferedRecord record = BufferedRecord::current(task());
    record.new_value = new_value.bytes();
    record.old_value = old_value.bytes();
    record.buffer_time_ms = access_ != nullptr ? access_->window(update.key).end_ms : update.timestamp_ms;
    buffer_->add(key_in(*buffer_, update.key).text(), std::move(record));

    advance_time(update.timestamp_ms);
    if (is_full() && (limits_.shut_down_when_full || access_ != nullptr)) {
      throw TaskFailure{{ErrorCode::kPolicyViolation,
                         fmt::format("The buffer of {} exceeds its limit, with {} records and {} bytes", node().name(),
                                     buffer_->record_count(), buffer_->accounted_bytes())}};
    }
    while (is_full()) emit_oldest();
  }

  void advance_time(std::int64_t time_ms) override {
    *observed_ms_ = std::max(*observed_ms_, time_ms);
    while (buffer_->has_entry_until(subtract_ms(*observed_ms_, wait_ms_))) emit_oldest();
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
    const std::string& topic = buffer_->changelog_topic();
    Box key;
    Box value;
    Box old_value;
    buffer_->key_codec().read(topic, key_bytes, key);
    deserialize(buffer_->value_codec(), topic, record.new_value, value);
    deserialize(buffer_->value_codec(), topic, record.old_value, old_value);
    const ScopedValue origin(task().origin, record.origin(task()));
    forward({key.get(), value.get(), record.timestamp_ms, record.headers, old_value.get()});
  }

  std::string store_name_;
  BufferConfig limits_;
  std::int64_t wait_ms_;
  const WindowedAccess* access_;
  SuppressionBuffer* buffer_ = nullptr;
  std::int64_t* observed_ms_ = nullptr;
};

}  // namespace

ProcessorFactory table_source(const TableOutput& output) { return factory_of<TableSource>(output); }

ProcessorFactory table_operator(Stateless kind, const FunctionPtr& function, const TableOutput& output) {
  return factory_of<TableOperator>(kind, function, output);
}

TableView computed_view(Stateless kind, const FunctionPtr& function, const TableView& input) {
  const auto open = [kind, function, open_input = input.open](TaskNode& node, Reading reading) -> TableLookup {
    return [kind, function, lookup = open_input(node, reading)](const void* key, std::int64_t as_of_ms,
                                                                ValueReceiver receive) {
      lookup(key, as_of_ms, [&](const void* value, std::int64_t timestamp_ms) {
        Computed scratch;
        value = transform_row(kind, *function, key, value, scratch);
        receive(value, value != nullptr ? timestamp_ms : kNoTimeMs);
      });
    };
  };
  return {input.stores, open, input.history_ms};
}

ProcessorFactory table_transform(const TransformerFactory& factory, const TableOutput& output) {
  return factory_of<TableTransform>(factory, output);
}

// As in Java, each reader has a transformer of its own.
TableView transformed_view(const TransformerFactory& factory, const std::vector<std::string>& stores,
                           const TableView& input) {
  const auto open = [factory, open_input = input.open](TaskNode& node, Reading reading) -> TableLookup {
    const std::shared_ptr<RawTransformer> transformer = attached_transformer(factory, node);
    node.resources().on_close.emplace_back([transformer] { transformer->close(); });
    return [transformer, lookup = open_input(node, reading)](const void* key, std::int64_t as_of_ms,
                                                             ValueReceiver receive) {
      lookup(key, as_of_ms, [&](const void* value, std::int64_t timestamp_ms) {
        Box result;
        transformer->transform_raw(key, value, result);
        receive(result.get(), result.get() != nullptr ? timestamp_ms : kNoTimeMs);
      });
    };
  };
  TableView view{input.stores, open, input.history_ms};
  view.stores.insert(view.stores.end(), stores.begin(), stores.end());
  return view;
}

ProcessorFactory table_regrouping(const FunctionPtr& selector, KeyEquality equal, bool is_input_versioned) {
  return factory_of<TableRegrouping>(selector, equal, is_input_versioned);
}

ProcessorFactory suppress_operator(const std::string& store, const BufferConfig& limits, std::int64_t wait_ms,
                                   const WindowedAccess* access) {
  return factory_of<Suppress>(store, limits, wait_ms, access);
}

// A key that is held back still has the value it had before.
TableView suppressed_view(const std::string& store, const TableView& input) {
  TableView view{{store}, [store, open_input = input.open](TaskNode& node, Reading reading) -> TableLookup {
                   const auto& buffer = static_cast<SuppressionBuffer&>(node.store(store));
                   return [&buffer, lookup = open_input(node, reading)](const void* key, std::int64_t,
                                                                        ValueReceiver receive) {
                     const std::optional<BufferedRecord> held = buffer.find(key_in(buffer, key).text());
                     if (!held) return lookup(key, kEndOfTimeMs, receive);
                     Box value;
                     deserialize(buffer.value_codec(), buffer.changelog_topic(), held->prior_value, value);
                     receive(value.get(), kNoTimeMs);
                   };
                 }};
  view.stores.insert(view.stores.end(), input.stores.begin(), input.stores.end());
  return view;
}

}  // namespace dohle::v1::streams::detail
