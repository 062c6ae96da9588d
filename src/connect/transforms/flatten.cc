// Flatten: the fields of structs in a struct become its own, "address.city".
#include <algorithm>

#include <fmt/format.h>

#include "transforms/fields.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

class Flatten final : public PartTransform {
 public:
  Result<> configure(const Config& config) {
    delimiter_ = config.text("delimiter");
    return {};
  }

 protected:
  Result<> change(SchemaAndValue& data, Record& /*record*/) override {
    if (data.value.is_null()) return {};
    if (!data.schema) {
      DOHLE_ASSIGN(Value::Map * map, map_of(data));
      const auto is_flat = [](const Value::Entry& entry) {
        return entry.key.as<std::string>() != nullptr && entry.value.as<Value::Map>() == nullptr;
      };
      if (std::ranges::all_of(*map, is_flat)) return {};
      Value::Map out;
      out.reserve(map->size());
      DOHLE_TRY(add_entries(*map, "", out));
      merge_duplicate_entries(out);
      data.value = std::move(out);
      return {};
    }
    DOHLE_ASSIGN(const Value::Struct* fields, struct_of(data));
    DOHLE_ASSIGN(SchemaRef schema, schemas_.get(data.schema, [&](const Schema& from) -> Result<Schema> {
      Schema out = empty_struct(from);
      DOHLE_TRY(add_schemas(from, "", from.optional, from.default_value, out));
      return out;
    }));
    Value::Struct out;
    add_values(*data.schema, fields, out);
    data = {std::move(schema), std::move(out)};
    return {};
  }

 private:
  [[nodiscard]] std::string name_of(std::string_view before, std::string_view name) const {
    return before.empty() ? std::string(name) : fmt::format("{}{}{}", before, delimiter_, name);
  }

  // NOLINTNEXTLINE(misc-no-recursion): as deep as its converter has read it
  Result<> add_entries(Value::Map& from, std::string_view before, Value::Map& to) const {
    for (auto& [key, value] : from) {
      const auto* name = key.as<std::string>();
      if (name == nullptr) return fail(Errc::kMalformed, "a map has keys that are not strings");
      if (auto* inner = value.as<Value::Map>()) {
        DOHLE_TRY(add_entries(*inner, name_of(before, *name), to));
      } else {
        to.push_back({name_of(before, *name), std::move(value)});
      }
    }
    return {};
  }

  // What is in something optional, or has its default from there, is so itself.
  // NOLINTNEXTLINE(misc-no-recursion)
  Result<> add_schemas(const Schema& from, std::string_view before, bool is_optional, const Value& default_value,
                       Schema& to) const {
    const auto* defaults = default_value.as<Value::Struct>();
    for (std::size_t i = 0; i < from.fields.size(); ++i) {
      const Field& field = from.fields[i];
      const std::string name = name_of(before, field.name);
      const bool optional = is_optional || field.schema->optional;
      const Value& otherwise = !field.schema->default_value.is_null() || defaults == nullptr
                                   ? field.schema->default_value
                                   : field_of(from, *defaults, i, true);
      if (field.schema->type == Type::kMap) {
        return fail(Errc::kMalformed, fmt::format("the field {} is a map, which has no fields to flatten", name));
      }
      if (field.schema->type == Type::kStruct) {
        DOHLE_TRY(add_schemas(*field.schema, name, optional, otherwise, to));
        continue;
      }
      Schema flat = *field.schema;
      flat.optional = optional;
      flat.default_value = otherwise;
      DOHLE_TRY(add_field(to, name, std::make_shared<const Schema>(std::move(flat))));
    }
    return {};
  }

  // Null: the struct is, and so are its fields.
  // NOLINTNEXTLINE(misc-no-recursion)
  void add_values(const Schema& schema, const Value::Struct* from, Value::Struct& to) const {
    for (std::size_t i = 0; i < schema.fields.size(); ++i) {
      const Schema& field = *schema.fields[i].schema;
      if (field.type == Type::kStruct) {
        const bool is_there = from != nullptr && i < from->fields.size();
        add_values(field, is_there ? from->fields[i].as<Value::Struct>() : nullptr, to);
      } else {
        to.fields.push_back(from == nullptr ? Value() : field_of(schema, *from, i, with_defaults_));
      }
    }
  }

  std::string delimiter_;
};

}  // namespace

TransformPlugin flatten(Part part) {
  return part_plugin<Flatten>(
      "Flatten", part,
      {{.name = "delimiter", .otherwise = ".", .about = "The delimiter between field names."}, kWithDefaultsKey});
}

}  // namespace dohle::connect
