// Kafka's transforms, each in a file of its own, and what most of them have in common.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <connect/transform.h>

#include "transforms/fields.h"

namespace dohle::connect {

enum class Part : std::uint8_t { kKey, kValue };

// Of a record's key or its value: most come in both kinds, Cast$Key and Cast$Value.
class PartTransform : public Transform {
 public:
  // T has `Result<> configure(const Config&)`.
  template <typename T, Part kPart>
  static Result<std::unique_ptr<Transform>> make(const Config& config) {
    auto out = std::make_unique<T>();
    out->part_ = kPart;
    out->with_defaults_ = config.flag(kWithDefaults);
    out->is_lenient_ = config.flag(kLenientSetting);
    DOHLE_TRY(out->configure(config));
    return out;
  }

  Result<std::optional<Record>> apply(Record record) final {
    DOHLE_TRY(change(part_ == Part::kKey ? record.key : record.value, record));
    return record;
  }

 protected:
  // `data` is that part of the record.
  [[nodiscard]] virtual Result<> change(SchemaAndValue& data, Record& record) = 0;

  // Copies a struct, with the defaults of nulls if they are wanted. `convert(field, value)` returns each new value.
  Result<Value::Struct> convert_fields(const Schema& schema, const Value::Struct& from, const auto& convert) const {
    Value::Struct out;
    for (std::size_t i = 0; i < schema.fields.size(); ++i) {
      DOHLE_ASSIGN(Value value, convert(schema.fields[i], field_of(schema, from, i, with_defaults_)));
      DOHLE_TRY(put_field(out, schema.fields[i], std::move(value)));
    }
    return out;
  }

  bool with_defaults_ = true;  // replace.null.with.default
  bool is_lenient_ = false;
  SchemaCache schemas_;

 private:
  Part part_ = Part::kValue;
};

// T has `Result<> configure(const Config&)`.
template <typename T, typename Interface = Transform>
Result<std::unique_ptr<Interface>> make_configured(const Config& config) {
  auto out = std::make_unique<T>();
  DOHLE_TRY(out->configure(config));
  return out;
}

// The plug-in of that name in Kafka's package. The arguments of the first call for `kMake` are kept for all later ones.
template <auto kMake, typename Plugin = TransformPlugin>
Plugin kafka_plugin(const std::string& name, const ConfigKeys& keys) {
  static const std::string kClassName = "org.apache.kafka.connect.transforms." + name;
  static const ConfigKeys kKeys = keys;
  return {kClassName, []() -> const ConfigKeys& { return kKeys; }, kMake};
}

// NAME$Key or NAME$Value, for a PartTransform.
template <typename T>
TransformPlugin part_plugin(const std::string& name, Part part, const ConfigKeys& keys) {
  if (part == Part::kKey) return kafka_plugin<PartTransform::make<T, Part::kKey>>(name + "$Key", keys);
  return kafka_plugin<PartTransform::make<T, Part::kValue>>(name + "$Value", keys);
}

[[nodiscard]] TransformPlugin cast(Part part);
[[nodiscard]] TransformPlugin drop_headers();
[[nodiscard]] TransformPlugin extract_field(Part part);
[[nodiscard]] TransformPlugin filter();
[[nodiscard]] TransformPlugin flatten(Part part);
[[nodiscard]] TransformPlugin header_from(Part part);
[[nodiscard]] TransformPlugin hoist_field(Part part);
[[nodiscard]] TransformPlugin insert_field(Part part);
[[nodiscard]] TransformPlugin insert_header();
[[nodiscard]] TransformPlugin mask_field(Part part);
[[nodiscard]] TransformPlugin regex_router();
[[nodiscard]] TransformPlugin replace_field(Part part);
[[nodiscard]] TransformPlugin set_schema_metadata(Part part);
[[nodiscard]] TransformPlugin timestamp_converter(Part part);
[[nodiscard]] TransformPlugin timestamp_router();
[[nodiscard]] TransformPlugin value_to_key();

}  // namespace dohle::connect
