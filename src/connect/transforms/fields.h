// What transforms do with the fields of a struct, or the entries of a map where there is no schema.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/result.h>
#include <connect/config.h>
#include <connect/schema.h>

namespace dohle::connect {

// kMalformed where it is something else.
[[nodiscard]] Result<Value::Map*> map_of(SchemaAndValue& data);
[[nodiscard]] Result<Value::Struct*> struct_of(SchemaAndValue& data);

// The value of the field at that place; where that is null, its default if that is wanted or the field is
// required.
[[nodiscard]] const Value& field_of(const Schema& schema, const Value::Struct& fields, std::size_t at,
                                    bool with_default);
// kMalformed where a field that has to have a value would get none.
[[nodiscard]] Result<> put_field(Value::Struct& to, const Field& field, Value value);
// Replaces the entry of that name, or adds one.
void put_entry(Value::Map& to, std::string_view name, Value value);

// Leaves one entry for each name, at its first position and with its last value, as put_entry() would, but in linear
// time. All keys must be strings.
void merge_duplicate_entries(Value::Map& map);

// A struct's name, version, documentation and parameters, without its fields: it is required and has no default.
[[nodiscard]] Schema empty_struct(const Schema& like);
// kMalformed where there is such a field already.
[[nodiscard]] Result<> add_field(Schema& to, std::string_view name, SchemaRef schema);

// What a transform has made of schemas: mostly all records have the same.
class SchemaCache {
 public:
  template <typename Make>
  Result<SchemaRef> get(const SchemaRef& from, const Make& make) {
    if (const SchemaRef* known = find(from)) return *known;
    DOHLE_ASSIGN(Schema made, make(*from));
    return keep(from, std::move(made));
  }

 private:
  [[nodiscard]] const SchemaRef* find(const SchemaRef& from) const;
  SchemaRef keep(const SchemaRef& from, Schema made);
  std::vector<std::pair<SchemaRef, SchemaRef>> known_;
};

inline constexpr std::string_view kWithDefaults = "replace.null.with.default";
inline constexpr ConfigKey kWithDefaultsKey{.name = kWithDefaults,
                                            .type = KeyType::kBoolean,
                                            .otherwise = "false",
                                            .about = "Whether a field that is null gets its default value."};

// Selects the behaviour of Kafka's class for the records that would otherwise fail.
inline constexpr std::string_view kLenientSetting = "lenient";
[[nodiscard]] inline ConfigKey lenient_key(std::string_view about) {
  return {.name = kLenientSetting, .type = KeyType::kBoolean, .otherwise = "false", .about = about};
}

}  // namespace dohle::connect
