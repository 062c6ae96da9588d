// InsertField: where a record comes from, and a text that is always the same, as fields.
#include <array>

#include "transforms/fields.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

class InsertField final : public PartTransform {
 public:
  Result<> configure(const Config& config) {
    bool has_any = false;
    for (std::size_t i = 0; i < kSettings.size(); ++i) {
      std::string name = config.text(kSettings[i]);
      const bool has_mark = name.ends_with('!') || name.ends_with('?');
      fields_[i].is_required = name.ends_with('!');
      if (has_mark) name.pop_back();
      fields_[i].name = std::move(name);
      has_any = has_any || !fields_[i].name.empty();
    }
    static_ = config.text("static.value");
    if (!has_any) return fail(Errc::kInvalidConfig, "none of its settings names a field");
    if (!fields_.back().name.empty() && static_.empty()) {
      return fail(Errc::kInvalidConfig, "static.field needs a static.value");
    }
    return {};
  }

 protected:
  Result<> change(SchemaAndValue& data, Record& record) override {
    if (data.value.is_null()) return {};
    if (!fields_[kOffset].name.empty() && !record.offset) {
      return fail(Errc::kMalformed, "a record that comes from a source has no offset yet");
    }
    const std::array<Value, 5> values{record.topic, record.partition ? Value(*record.partition) : Value(),
                                      record.offset ? Value(*record.offset) : Value(),
                                      record.timestamp_ms ? Value(*record.timestamp_ms) : Value(), static_};
    if (!data.schema) {
      DOHLE_ASSIGN(Value::Map * map, map_of(data));
      for (std::size_t i = 0; i < fields_.size(); ++i) {
        if (!fields_[i].name.empty() && !values[i].is_null()) put_entry(*map, fields_[i].name, values[i]);
      }
      return {};
    }
    DOHLE_ASSIGN(const Value::Struct* from, struct_of(data));
    DOHLE_ASSIGN(SchemaRef schema, schemas_.get(data.schema, [&](const Schema& before) { return schema_for(before); }));
    Value::Struct out;
    for (std::size_t i = 0; i < data.schema->fields.size(); ++i) {
      DOHLE_TRY(put_field(out, data.schema->fields[i], field_of(*data.schema, *from, i, with_defaults_)));
    }
    for (std::size_t i = 0; i < fields_.size(); ++i) {
      if (fields_[i].name.empty()) continue;
      DOHLE_TRY(put_field(out, schema->fields[out.fields.size()], values[i]));
    }
    data = {std::move(schema), std::move(out)};
    return {};
  }

 private:
  struct Inserted {
    std::string name;  // empty: none
    bool is_required = false;
  };
  static constexpr std::array<std::string_view, 5> kSettings{"topic.field", "partition.field", "offset.field",
                                                             "timestamp.field", "static.field"};
  static constexpr std::size_t kOffset = 2;

  [[nodiscard]] Result<Schema> schema_for(const Schema& before) const {
    constexpr std::array kTypes{Type::kString, Type::kInt32, Type::kInt64, Type::kInt64, Type::kString};
    Schema out = empty_struct(before);
    out.fields = before.fields;
    for (std::size_t i = 0; i < fields_.size(); ++i) {
      if (fields_[i].name.empty()) continue;
      const bool optional = !fields_[i].is_required;
      const bool is_timestamp = kSettings[i] == "timestamp.field";
      DOHLE_TRY(add_field(out, fields_[i].name,
                          is_timestamp ? logical_schema(kTimestamp, optional) : schema_of(kTypes[i], optional)));
    }
    return out;
  }

  std::array<Inserted, 5> fields_;
  std::string static_;
};

}  // namespace

TransformPlugin insert_field(Part part) {
  const ConfigKeys keys{
      {.name = "topic.field", .otherwise = "", .about = "A field for the topic; a trailing ! makes it required."},
      {.name = "partition.field", .otherwise = "", .about = "For the partition."},
      {.name = "offset.field", .otherwise = "", .about = "For the offset, on the way to a sink."},
      {.name = "timestamp.field", .otherwise = "", .about = "For the record's time."},
      {.name = "static.field", .otherwise = "", .about = "For static.value."},
      {.name = "static.value", .otherwise = "", .about = "A static value to add to each record."},
      kWithDefaultsKey};
  return part_plugin<InsertField>("InsertField", part, keys);
}

}  // namespace dohle::connect
