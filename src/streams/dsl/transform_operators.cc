// KTable::transform_values().
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "dsl/operators.h"

namespace dohle::v1::streams::detail {
namespace {

std::unique_ptr<RawTransformer> attached_transformer(const TransformerFactory& factory, TaskNode& node) {
  std::unique_ptr<RawTransformer> transformer = factory();
  if (!transformer) fail_record("The supplier of a ValueTransformer for " + node.name() + " returned null");
  transformer->attach(node);
  return transformer;
}

class TableTransform final : public Operator {
 public:
  TableTransform(TransformerFactory factory, TableOutput output)
      : factory_(std::move(factory)), output_(std::move(output)) {}
  void init() override {
    writer_.open(node(), output_);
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
  TableOutput output_;
  TableWriter writer_;
  std::unique_ptr<RawTransformer> transformer_;
};

}  // namespace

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

}  // namespace dohle::v1::streams::detail
