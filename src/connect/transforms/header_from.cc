// HeaderFrom: copies or moves fields of the key or value into headers.
#include <algorithm>

#include <fmt/format.h>

#include "transforms/fields.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

class HeaderFrom final : public PartTransform {
 public:
  Result<> configure(const Config& config) {
    fields_ = config.list("fields");
    headers_ = config.list("headers");
    if (fields_.size() != headers_.size()) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("there are {} fields for {} headers", fields_.size(), headers_.size()));
    }
    moves_ = config.is("operation", "move");
    return {};
  }

 protected:
  Result<> change(SchemaAndValue& data, Record& record) override {
    if (!data.schema) return change_without_schema(data, record);
    DOHLE_ASSIGN(const Value::Struct* from, struct_of(data));
    for (std::size_t i = 0; i < fields_.size(); ++i) {
      const auto at = data.schema->field(fields_[i]);
      if (!at) return fail(Errc::kMalformed, fmt::format("there is no field {}", fields_[i]));
      record.headers.push_back(
          {headers_[i], {data.schema->fields[*at].schema, field_of(*data.schema, *from, *at, with_defaults_)}});
    }
    if (!moves_) return {};
    DOHLE_ASSIGN(SchemaRef schema, schemas_.get(data.schema, [&](const Schema& before) -> Result<Schema> {
      Schema out = empty_struct(before);
      std::ranges::copy_if(before.fields, std::back_inserter(out.fields),
                           [&](const Field& field) { return !is_moved(field.name); });
      return out;
    }));
    Value::Struct rest;
    for (std::size_t i = 0; i < data.schema->fields.size(); ++i) {
      const Field& field = data.schema->fields[i];
      if (!is_moved(field.name)) DOHLE_TRY(put_field(rest, field, field_of(*data.schema, *from, i, with_defaults_)));
    }
    data = {std::move(schema), std::move(rest)};
    return {};
  }

 private:
  [[nodiscard]] bool is_moved(std::string_view name) const { return std::ranges::find(fields_, name) != fields_.end(); }

  Result<> change_without_schema(SchemaAndValue& data, Record& record) {
    DOHLE_ASSIGN(Value::Map * map, map_of(data));
    for (std::size_t i = 0; i < fields_.size(); ++i) {
      const Value* value = data.value.find(fields_[i]);
      record.headers.push_back({headers_[i], {{}, value == nullptr ? Value() : *value}});
    }
    if (!moves_) return {};
    std::erase_if(*map, [&](const Value::Entry& entry) {
      const auto* name = entry.key.as<std::string>();
      return name != nullptr && is_moved(*name);
    });
    return {};
  }

  std::vector<std::string> fields_;
  std::vector<std::string> headers_;
  bool moves_ = false;
};

}  // namespace

TransformPlugin header_from(Part part) {
  const ConfigKeys keys{
      {.name = "fields", .type = KeyType::kList, .about = "The names of the fields."},
      {.name = "headers", .type = KeyType::kList, .about = "A header for each of them."},
      {.name = "operation", .about = "Whether the fields are moved or copied.", .allowed = {"move", "copy"}},
      kWithDefaultsKey};
  return part_plugin<HeaderFrom>("HeaderFrom", part, keys);
}

}  // namespace dohle::connect
