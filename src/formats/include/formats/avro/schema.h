// Avro schemas: what the specification's version 1.12 has, parsed, checked and written.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <base/json.h>

namespace dohle::registry::avro {

enum class Type : std::uint8_t {
  kNull,
  kBoolean,
  kInt,
  kLong,
  kFloat,
  kDouble,
  kBytes,
  kString,
  kRecord,
  kEnum,
  kArray,
  kMap,
  kFixed,
  kUnion,
};
// As it stands in a schema: "int", "record".
[[nodiscard]] std::string_view name_of(Type type);
[[nodiscard]] std::optional<Type> primitive_named(std::string_view name);
[[nodiscard]] constexpr bool is_named(Type type) {
  return type == Type::kRecord || type == Type::kEnum || type == Type::kFixed;
}

struct Schema;

struct Field {
  std::string name;
  const Schema* type = nullptr;
  std::optional<std::string> doc;
  std::optional<Json> default_value;
  std::string order;  // empty: ascending
  std::vector<std::string> aliases;
  std::vector<Json::Member> properties;  // what the specification does not name
};

// One type. Those of a union, an array or a field are pointers into the same Document; a record may reach itself.
struct Schema {
  Type type = Type::kNull;
  // Of records, enums and fixeds.
  std::string name;                  // without its namespace
  std::string space;                 // the namespace
  std::vector<std::string> aliases;  // full names
  std::optional<std::string> doc;
  bool is_error = false;                      // a record that is written as "error"
  std::vector<Field> fields;                  // record
  std::vector<std::string> symbols;           // enum
  std::optional<std::string> default_symbol;  // enum
  std::int64_t size = 0;                      // fixed
  const Schema* items = nullptr;              // array, and the values of a map
  std::vector<const Schema*> branches;        // union
  std::vector<Json::Member> properties;       // what the specification does not name, and logical types

  [[nodiscard]] std::string full_name() const { return space.empty() ? name : space + "." + name; }
  // "record shop.Order", "int", "union of null and string": for people.
  [[nodiscard]] std::string described() const;
  // A null Json if it is absent.
  [[nodiscard]] const Json& property(std::string_view key) const;
  [[nodiscard]] std::int64_t integer_property(std::string_view key, std::int64_t default_value) const;
};

// Schema resolution: whether a number or text can be read as another, wider type.
[[nodiscard]] bool is_promoted(Type reader, Type writer);
// Names match without their namespaces, as in Avro for Java; an alias has to be the whole name.
[[nodiscard]] bool has_name_of(const Schema& reader, const Schema& writer);
// How the JSON encoding of a union names this type.
[[nodiscard]] std::string union_tag(const Schema& branch);
// The logical type that a schema's properties name, where it is valid on that type; else the specification has it
// ignored. Empty: none.
[[nodiscard]] std::string_view logical_type(const Schema& schema);

class Document {
 public:
  [[nodiscard]] const Schema& root() const { return *root_; }
  // As Avro for Java writes it: the order of attributes is always the same, and no blanks. Types that came from
  // references stay names.
  [[nodiscard]] std::string to_text() const { return write(false, false); }
  // The same with all properties sorted: two schemas that differ only in their order have one text.
  [[nodiscard]] std::string to_normalized_text() const { return write(true, false); }
  // With the types of references written out where they are used first.
  [[nodiscard]] std::string to_resolved_text() const { return write(false, true); }

 private:
  friend class Parser;
  [[nodiscard]] std::string write(bool sorted, bool resolved) const;

  std::deque<Schema> schemas_;  // pointers into it stay valid
  std::map<std::string, const Schema*, std::less<>> names_;
  std::map<std::string, const Schema*, std::less<>> referenced_;  // those of names_ that came from references
  const Schema* root_ = nullptr;
};

// `references` are the texts of schemas whose names `text` may use, each after those that it uses itself. kMalformed
// says what is wrong and where. Comments are allowed. Older registries stored defaults that do not fit their types and
// names that the specification forbids: turn the two checks off to read those.
[[nodiscard]] Result<std::shared_ptr<const Document>> parse(std::string_view text,
                                                            std::span<const std::string> references = {},
                                                            bool check_defaults = true, bool check_names = true);

}  // namespace dohle::registry::avro
