// MaskField: something of the same type instead of what is in a field.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "transforms/fields.h"
#include "transforms/transforms.h"

namespace dohle::connect {
namespace {

std::unexpected<Error> cannot(std::string_view field, std::string_view with) {
  return fail(Errc::kMalformed, fmt::format("the field {} cannot be masked{}", field, with));
}

// 0, false, "", [] ...
Result<Value> nothing_like(const Value& value, const Schema* schema, std::string_view field) {
  if (value.as<std::int64_t>() != nullptr) return 0;
  if (value.as<double>() != nullptr) return 0.0;
  if (value.as<bool>() != nullptr) return false;
  if (value.as<std::string>() != nullptr) return "";
  if (value.as<Value::List>() != nullptr) return Value::List();
  if (value.as<Value::Map>() != nullptr) return Value::Map();
  if (value.as<Decimal>() != nullptr) {
    const std::string zero(1, '\0');
    return Decimal::from_unscaled(as_bytes(zero), schema == nullptr ? 0 : schema->scale());
  }
  return cannot(field, "");
}

// Whether a struct or map in the value, at any depth, has a field with this name.
// NOLINTNEXTLINE(misc-no-recursion): as deep as its converter has read it
bool has_field_anywhere(const Schema* schema, const Value& value, std::string_view name) {
  const Schema* element = schema == nullptr ? nullptr : schema->values.get();
  if (const auto* list = value.as<Value::List>()) {
    return std::ranges::any_of(*list, [&](const Value& item) { return has_field_anywhere(element, item, name); });
  }
  if (const auto* map = value.as<Value::Map>()) {
    return value.find(name) != nullptr ||
           std::ranges::any_of(*map, [&](const auto& entry) { return has_field_anywhere(element, entry.value, name); });
  }
  const auto* row = value.as<Value::Struct>();
  for (std::size_t i = 0;
       row != nullptr && schema != nullptr && i < std::min(row->fields.size(), schema->fields.size()); ++i) {
    const Field& field = schema->fields[i];
    if (field.name == name || has_field_anywhere(field.schema.get(), row->fields[i], name)) return true;
  }
  return false;
}

class MaskField final : public PartTransform {
 public:
  Result<> configure(const Config& config) {
    fields_ = config.list("fields");
    replacement_ = config.text("replacement");
    return {};
  }

 protected:
  Result<> change(SchemaAndValue& data, Record& /*record*/) override {
    if (!is_lenient_) DOHLE_TRY(check_fields(data));
    if (!data.schema) {
      DOHLE_ASSIGN(Value::Map * map, map_of(data));
      for (const std::string& field : fields_) {
        const Value* value = data.value.find(field);
        DOHLE_ASSIGN(Value mask, masked(value == nullptr ? Value() : *value, nullptr, field));
        put_entry(*map, field, std::move(mask));
      }
      return {};
    }
    DOHLE_ASSIGN(const Value::Struct* from, struct_of(data));
    const auto mask = [&](const Field& field, const Value& value) {
      return std::ranges::count(fields_, field.name) > 0 ? masked(value, field.schema.get(), field.name) : value;
    };
    DOHLE_ASSIGN(data.value, convert_fields(*data.schema, *from, mask));
    return {};
  }

 private:
  // Fails a record that would pass with the data that was meant to be masked, such as a change event.
  [[nodiscard]] Result<> check_fields(const SchemaAndValue& data) const {
    constexpr std::string_view kAdvice = "a predicate, or the transform's setting lenient=true, passes it unmasked";
    bool has_any = false;
    for (const std::string& field : fields_) {
      if (data.schema ? data.schema->field(field).has_value() : data.value.find(field) != nullptr) {
        has_any = true;
      } else if (has_field_anywhere(data.schema.get(), data.value, field.substr(field.rfind('.') + 1))) {
        return fail(Errc::kMalformed, fmt::format("the field {} is nested, and MaskField masks only top-level fields. "
                                                  "Unwrap or flatten the record first; {}",
                                                  field, kAdvice));
      }
    }
    if (has_any || !data.schema || data.schema->type != Type::kStruct) return {};
    return fail(Errc::kMalformed,
                fmt::format("the record has none of the fields {}; {}", fmt::join(fields_, ", "), kAdvice));
  }

  [[nodiscard]] Result<Value> masked(const Value& value, const Schema* schema, std::string_view field) const {
    if (value.is_null()) return Value();
    if (replacement_.empty()) return nothing_like(value, schema, field);
    if (value.as<std::string>() != nullptr) return replacement_;
    const bool is_time = schema != nullptr && (schema->is(kDate) || schema->is(kTime) || schema->is(kTimestamp));
    const auto number = Decimal::parse(replacement_);
    if (number && !is_time) {
      if (value.as<double>() != nullptr) return number->to_double();
      if (value.as<Decimal>() != nullptr) return *number;
      if (value.as<std::int64_t>() != nullptr) return number->to_int64();
    }
    return cannot(field, fmt::format(" with '{}'", replacement_));
  }

  std::vector<std::string> fields_;
  std::string replacement_;
};

}  // namespace

TransformPlugin mask_field(Part part) {
  const ConfigKeys keys{
      {.name = "fields", .type = KeyType::kList, .about = "The names of the fields."},
      {.name = "replacement",
       .otherwise = "",
       .about = "A text or number for all of them; otherwise 0, false or nothing."},
      lenient_key("Whether a record passes unmasked if the fields are nested or missing, as in Kafka."),
      kWithDefaultsKey};
  return part_plugin<MaskField>("MaskField", part, keys);
}

}  // namespace dohle::connect
