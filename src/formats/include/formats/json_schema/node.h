// What a JSON Schema says, keyword by keyword, sorted by the types of values that they are about. Drafts 4, 6, 7,
// 2019-09 and 2020-12 all become this.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/json.h>

namespace dohle::registry::json_schema {

enum class Kind : std::uint8_t {
  kAnything,  // {} and true
  kNothing,   // false
  kBoolean,
  kNull,
  kNumber,
  kString,
  kArray,
  kObject,
  kEnum,
  kConst,
  kNot,
  kCombined,  // allOf, anyOf, oneOf; and what has keywords of several kinds, which all hold
  kConditional,
  kReference,
};

struct Node;

struct NumberRules {
  bool is_integer = false;
  std::optional<double> minimum, maximum, exclusive_minimum, exclusive_maximum, multiple_of;
};

struct StringRules {
  std::optional<std::int64_t> min_length, max_length;
  std::optional<std::string> pattern;
};

struct ArrayRules {
  const Node* all_items = nullptr;       // null: anything
  std::vector<const Node*> first_items;  // by place
  bool allows_more = true;               // items after those
  const Node* more_items = nullptr;
  const Node* unevaluated = nullptr;
  const Node* contains = nullptr;
  std::optional<std::int64_t> min_items, max_items, min_contains, max_contains;
  bool is_unique = false;
};

struct ObjectRules {
  std::vector<std::pair<std::string, const Node*>> properties;  // in their order
  std::map<std::string, const Node*, std::less<>> by_name;      // the same
  std::set<std::string, std::less<>> required;
  std::vector<std::pair<std::string, const Node*>> patterns;  // by regular expressions
  bool allows_more = true;                                    // properties that nothing above names
  const Node* more_properties = nullptr;
  const Node* unevaluated = nullptr;
  const Node* names = nullptr;
  std::optional<std::int64_t> min_properties, max_properties;
  std::map<std::string, std::set<std::string>> needed_properties;  // by the property that needs them
  std::map<std::string, const Node*> needed_schemas;
};

// Selects the parts of a oneOf or anyOf that an object can match, by a property that has constant strings.
struct Discriminator {
  std::string property;
  std::map<std::string, std::vector<const Node*>, std::less<>> parts_by_value;
  std::vector<const Node*> other_parts;  // that do not restrict the property to constants
};

struct Node {
  enum class Criterion : std::uint8_t { kAll, kAny, kOne };

  Kind kind = Kind::kAnything;
  // A value of another type than the kind's is allowed: only its keywords are there, no "type".
  bool is_typed = true;
  Criterion criterion = Criterion::kAll;
  // What it was read from, for titles, defaults and words of one's own; null for a part of a combination that does not
  // stand alone.
  const Json* source = nullptr;
  const Json* values = nullptr;         // the list of an enum, the value of a const
  std::unique_ptr<NumberRules> number;  // each for its kind
  std::unique_ptr<StringRules> string;
  std::unique_ptr<ArrayRules> array;
  std::unique_ptr<ObjectRules> object;
  // Of a combination; of "not" the one that must not hold; of "if" that, "then" and "else", which may be null.
  std::vector<const Node*> parts;
  const Node* target = nullptr;  // of a reference
  // Of a oneOf or anyOf; may be null.
  std::unique_ptr<Discriminator> discriminator;

  // Of its source. Null where it has no such member.
  [[nodiscard]] const Json* find(std::string_view member) const {
    return source == nullptr ? nullptr : source->find(member);
  }
  [[nodiscard]] std::string text_of(std::string_view member) const {
    return source == nullptr ? "" : source->text_of(member);
  }
};

// What a reference leads to in the end; a chain that ends nowhere is anything.
[[nodiscard]] const Node& resolved(const Node& node);
// "string", "allOf of 3 schemas": for people.
[[nodiscard]] std::string described(const Node& node);

}  // namespace dohle::registry::json_schema
