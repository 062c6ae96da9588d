// Reads JSON Schemas of all drafts into nodes.
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <base/hash_map.h>
#include <formats/json_schema/json_schema.h>

#include "json_schema/addresses.h"
#include "json_schema/discriminators.h"

namespace dohle::registry {
namespace json_schema {
namespace {

enum class Draft : std::uint8_t { k4, k6, k7, k2019, k2020 };

Draft draft_of(const Json& document) {
  const std::string named = document.text_of("$schema");
  if (named.contains("draft-04")) return Draft::k4;
  if (named.contains("draft-06")) return Draft::k6;
  if (named.contains("2019-09")) return Draft::k2019;
  if (named.contains("2020-12")) return Draft::k2020;
  return Draft::k7;
}

constexpr std::array<std::string_view, 7> kTypes = {"array",  "boolean", "integer", "null",
                                                    "number", "object",  "string"};
constexpr std::array<std::string_view, 5> kNumberWords = {"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum",
                                                          "multipleOf"};
constexpr std::array<std::string_view, 3> kStringWords = {"minLength", "maxLength", "pattern"};
constexpr std::array<std::string_view, 10> kArrayWords = {
    "items",       "additionalItems", "minItems",         "maxItems",    "contains",
    "uniqueItems", "prefixItems",     "unevaluatedItems", "minContains", "maxContains"};
constexpr std::array<std::string_view, 11> kObjectWords = {
    "properties",           "required",        "minProperties",
    "maxProperties",        "dependencies",    "patternProperties",
    "additionalProperties", "propertyNames",   "unevaluatedProperties",
    "dependentRequired",    "dependentSchemas"};
// Those of newer drafts mean nothing in older ones.
constexpr std::array<std::string_view, 7> kNewWords = {"prefixItems",     "unevaluatedItems",      "minContains",
                                                       "maxContains",     "unevaluatedProperties", "dependentRequired",
                                                       "dependentSchemas"};

class SchemaReader {
 public:
  SchemaReader(Draft draft, const Addresses& addresses, std::deque<Node>& nodes)
      : draft_(draft), addresses_(addresses), nodes_(nodes) {}

  Result<const Node*> parse(const Json& json, const std::string& base) {
    DOHLE_ASSIGN(const Node* root, read(json, base));
    // What references lead to may refer to more.
    while (!references_.empty()) {
      const Reference next = std::move(references_.back());
      references_.pop_back();
      const Addresses::Place place = addresses_.find(next.base, next.to);
      if (place.json == nullptr && next.to.contains("json-schema.org/")) continue;  // a schema of schemas: anything
      if (place.json == nullptr) {
        return fail(Errc::kMalformed,
                    fmt::format("{}: \"$ref\" leads to {}, which is neither in the schema nor among its "
                                "references",
                                next.place, next.to.substr(0, 200)));
      }
      place_ = next.place;
      DOHLE_ASSIGN(next.node->target, read(*place.json, place.base));
    }
    return root;
  }

 private:
  struct Reference {
    Node* node = nullptr;
    std::string to;
    std::string base;
    std::string place;
  };
  // Errors name this place until the result is destroyed.
  auto enter(std::string_view name) {
    const std::size_t before = place_.size();
    place_.append("/").append(name.substr(0, 100));
    return absl::Cleanup([this, before] { place_.resize(before); });
  }

  [[nodiscard]] std::unexpected<Error> refuse(std::string_view why) const {
    return fail(Errc::kMalformed, fmt::format("{}: {}", place_, why));
  }
  [[nodiscard]] bool is_new() const { return draft_ >= Draft::k2019; }
  template <typename Words>
  [[nodiscard]] bool has_any(const Json& json, const Words& words) const {
    return std::ranges::any_of(words, [&](std::string_view word) {
      return json.find(word) != nullptr && (is_new() || std::ranges::find(kNewWords, word) == kNewWords.end());
    });
  }
  Node* add(Node node) { return &nodes_.emplace_back(std::move(node)); }

  Node& add_part(Kind kind, std::vector<Node*>& parts) { return *parts.emplace_back(add({kind})); }

  // A schema that is referred to from several places is read once.
  Result<const Node*> read(const Json& json, const std::string& base) {
    const auto place = reinterpret_cast<std::uintptr_t>(&json);
    if (const auto* known = known_.find(place)) return *known;
    if (json.kind() == Json::Kind::kBool) {
      return known_[place] = add({json.as_bool() ? Kind::kAnything : Kind::kNothing});
    }
    if (!json.is_object()) return refuse("a schema must be an object, or true or false");
    const std::string id = json.text_of(draft_ == Draft::k4 ? "id" : "$id");
    const std::string own = id.empty() || id.starts_with('#') ? base : resolve_address(base, id);
    std::vector<Node*> parts;
    DOHLE_TRY(read_parts(json, own, parts));
    Node* out = parts.size() == 1 ? parts.front() : add({parts.empty() ? Kind::kAnything : Kind::kCombined});
    if (parts.size() > 1) out->parts.assign(parts.begin(), parts.end());
    out->source = &json;
    known_[place] = out;
    return out;
  }

  Result<> read_parts(const Json& json, const std::string& base, std::vector<Node*>& parts) {
    if (const Json* reference = json.find("$ref")) {
      if (!reference->is_string()) return refuse("\"$ref\" must be a string");
      references_.push_back({&add_part(Kind::kReference, parts), reference->as_string(), base, place_});
      if (!is_new()) return {};  // up to draft 7, what stands beside it does not count
    }
    if (const Json* values = json.find("enum")) {
      if (!values->is_array()) return refuse("\"enum\" must be a list");
      add_part(Kind::kEnum, parts).values = values;
    }
    for (const auto& [word, criterion] :
         {std::pair("allOf", Node::Criterion::kAll), std::pair("anyOf", Node::Criterion::kAny),
          std::pair("oneOf", Node::Criterion::kOne)}) {
      const Json* list = json.find(word);
      if (list == nullptr) continue;
      Node& node = add_part(Kind::kCombined, parts);
      node.criterion = criterion;
      DOHLE_ASSIGN(node.parts, read_list(word, *list, base));
    }
    DOHLE_ASSIGN(const Node* never, read_member(json, "not", base));
    if (never != nullptr) add_part(Kind::kNot, parts).parts = {never};
    if (const Json* value = json.find("const"); value != nullptr && draft_ != Draft::k4) {
      add_part(Kind::kConst, parts).values = value;
    }
    return read_types(json, base, parts);
  }

  Result<std::vector<const Node*>> read_list(std::string_view word, const Json& list, const std::string& base) {
    const auto inside = enter(word);
    if (!list.is_array()) return refuse("it must be a list of schemas");
    std::vector<const Node*> inner;
    for (std::size_t at = 0; at < list.items().size(); ++at) {
      const auto item = enter(std::to_string(at));
      DOHLE_ASSIGN(const Node* one, read(list.items()[at], base));
      inner.push_back(one);
    }
    return inner;
  }

  Result<> read_types(const Json& json, const std::string& base, std::vector<Node*>& parts) {
    std::vector<std::string> types;
    const Json* type = json.find("type");
    if (type != nullptr) {
      if (!type->is_string() && !type->is_array()) return refuse("\"type\" must be a name, or a list of names");
      if (type->is_string()) types.push_back(type->as_string());
      for (const Json& one : type->items()) types.push_back(one.is_string() ? one.as_string() : one.dump());
      std::vector<Node*> typed;
      for (const std::string& one : types) {
        if (std::ranges::find(kTypes, one) == kTypes.end()) {
          return refuse(
              fmt::format("there is no type \"{}\"; valid types are {}", one.substr(0, 50), fmt::join(kTypes, ", ")));
        }
        DOHLE_ASSIGN(Node * node, read_type(one, json, base));
        typed.push_back(node);
      }
      if (type->is_string()) {
        parts.push_back(typed.front());
      } else {
        Node& any = add_part(Kind::kCombined, parts);
        any.criterion = Node::Criterion::kAny;
        any.parts.assign(typed.begin(), typed.end());
      }
    }
    // Keywords for other types than those hold where a value happens to have that type.
    const auto is_typed = [&](std::string_view one) { return std::ranges::find(types, one) != types.end(); };
    if (!is_typed("array") && has_any(json, kArrayWords)) DOHLE_TRY(read_untyped("array", json, base, parts));
    if (!is_typed("object") && has_any(json, kObjectWords)) DOHLE_TRY(read_untyped("object", json, base, parts));
    if (!is_typed("number") && !is_typed("integer") && has_any(json, kNumberWords)) {
      DOHLE_TRY(read_untyped("number", json, base, parts));
    }
    if (!is_typed("string") && has_any(json, kStringWords)) DOHLE_TRY(read_untyped("string", json, base, parts));
    if (draft_ >= Draft::k7 && json.find("if") != nullptr) DOHLE_TRY(read_condition(json, base, parts));
    return {};
  }

  Result<> read_untyped(std::string_view type, const Json& json, const std::string& base, std::vector<Node*>& parts) {
    DOHLE_ASSIGN(Node * node, read_type(type, json, base));
    node->is_typed = false;
    parts.push_back(node);
    return {};
  }

  Result<> read_condition(const Json& json, const std::string& base, std::vector<Node*>& parts) {
    std::vector<const Node*> inner;
    for (const char* word : {"if", "then", "else"}) {
      DOHLE_ASSIGN(const Node* one, read_member(json, word, base));
      inner.push_back(one);
    }
    add_part(Kind::kConditional, parts).parts = std::move(inner);
    return {};
  }

  // The schema that a member is. Null where there is none.
  Result<const Node*> read_member(const Json& json, std::string_view word, const std::string& base) {
    const Json* member = json.find(word);
    if (member == nullptr) return nullptr;
    const auto inside = enter(word);
    return read(*member, base);
  }

  Result<Node*> read_type(std::string_view type, const Json& json, const std::string& base) {
    if (type == "boolean") return add({Kind::kBoolean});
    if (type == "null") return add({Kind::kNull});
    if (type == "string") return read_string(json);
    if (type == "array") return read_array(json, base);
    if (type == "object") return read_object(json, base);
    return read_number(json, type == "integer");
  }

  Result<> read_count(const Json& json, std::string_view word, std::optional<std::int64_t>& out) const {
    const Json* member = json.find(word);
    if (member == nullptr) return {};
    const std::string text = member->dump();
    double number = -1;
    const bool is_number = member->is_integer() || member->kind() == Json::Kind::kNumber;
    if (is_number) std::from_chars(text.data(), text.data() + text.size(), number);
    constexpr double kMost = 1e15;
    if (!is_number || number < 0 || number > kMost || number != std::floor(number)) {
      return refuse(fmt::format("\"{}\" must be a non-negative integer", word));
    }
    out = static_cast<std::int64_t>(number);
    return {};
  }

  Result<> read_limit(const Json& json, std::string_view word, std::optional<double>& out) const {
    const Json* member = json.find(word);
    if (member == nullptr) return {};
    if (!member->is_integer() && member->kind() != Json::Kind::kNumber)
      return refuse(fmt::format("\"{}\" must be a number", word));
    const std::string text = member->dump();
    double number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    out = number;
    return {};
  }

  Result<Node*> read_number(const Json& json, bool is_integer) {
    NumberRules rules;
    rules.is_integer = is_integer;
    DOHLE_TRY(read_limit(json, "minimum", rules.minimum));
    DOHLE_TRY(read_limit(json, "maximum", rules.maximum));
    DOHLE_TRY(read_limit(json, "multipleOf", rules.multiple_of));
    if (rules.multiple_of && *rules.multiple_of <= 0) return refuse("\"multipleOf\" must be greater than 0");
    if (draft_ == Draft::k4) {
      // There, they say whether the limit itself is allowed.
      const auto moves = [&](std::string_view word, std::optional<double>& from,
                             std::optional<double>& to) -> Result<> {
        const Json* member = json.find(word);
        if (member == nullptr) return {};
        if (member->kind() != Json::Kind::kBool)
          return refuse(fmt::format("\"{}\" must be true or false in draft 4", word));
        if (member->as_bool()) to = std::exchange(from, std::nullopt);
        return {};
      };
      DOHLE_TRY(moves("exclusiveMinimum", rules.minimum, rules.exclusive_minimum));
      DOHLE_TRY(moves("exclusiveMaximum", rules.maximum, rules.exclusive_maximum));
    } else {
      DOHLE_TRY(read_limit(json, "exclusiveMinimum", rules.exclusive_minimum));
      DOHLE_TRY(read_limit(json, "exclusiveMaximum", rules.exclusive_maximum));
    }
    return add({.kind = Kind::kNumber, .number = std::make_unique<NumberRules>(rules)});
  }

  Result<Node*> read_string(const Json& json) {
    StringRules rules;
    DOHLE_TRY(read_count(json, "minLength", rules.min_length));
    DOHLE_TRY(read_count(json, "maxLength", rules.max_length));
    if (const Json* pattern = json.find("pattern")) {
      if (!pattern->is_string()) return refuse("\"pattern\" must be a regular expression");
      rules.pattern = pattern->as_string();
    }
    return add({.kind = Kind::kString, .string = std::make_unique<StringRules>(std::move(rules))});
  }

  Result<Node*> read_array(const Json& json, const std::string& base) {
    ArrayRules rules;
    DOHLE_TRY(read_count(json, "minItems", rules.min_items));
    DOHLE_TRY(read_count(json, "maxItems", rules.max_items));
    rules.is_unique = json.member("uniqueItems").as_bool();
    const Json* items = json.find("items");
    const bool has_places =
        draft_ == Draft::k2020 ? json.find("prefixItems") != nullptr : items != nullptr && items->is_array();
    const char* rest = draft_ == Draft::k2020 ? "items" : "additionalItems";
    if (has_places) {
      const char* word = draft_ == Draft::k2020 ? "prefixItems" : "items";
      DOHLE_ASSIGN(rules.first_items, read_list(word, *json.find(word), base));
    } else if (items != nullptr && is_new() && items->kind() == Json::Kind::kBool) {
      rules.allows_more = items->as_bool();
    } else {
      DOHLE_ASSIGN(rules.all_items, read_member(json, "items", base));
    }
    if (has_places || draft_ != Draft::k2020)
      DOHLE_TRY(read_rest(json, rest, base, rules.allows_more, rules.more_items));
    if (draft_ != Draft::k4) {
      DOHLE_ASSIGN(rules.contains, read_member(json, "contains", base));
    }
    if (is_new()) {
      DOHLE_TRY(read_count(json, "minContains", rules.min_contains));
      DOHLE_TRY(read_count(json, "maxContains", rules.max_contains));
      if (rules.contains != nullptr && !rules.min_contains) rules.min_contains = 1;
      DOHLE_ASSIGN(rules.unevaluated, read_member(json, "unevaluatedItems", base));
    }
    return add({.kind = Kind::kArray, .array = std::make_unique<ArrayRules>(std::move(rules))});
  }

  // Whether there may be more than what is named, and what that has to be.
  Result<> read_rest(const Json& json, std::string_view word, const std::string& base, bool& allows,
                     const Node*& schema) {
    const Json* member = json.find(word);
    if (member == nullptr) return {};
    if (member->kind() == Json::Kind::kBool) {
      allows = member->as_bool();
      return {};
    }
    DOHLE_ASSIGN(schema, read_member(json, word, base));
    return {};
  }

  // Schemas by names: calls `take(name, node)` for each.
  template <typename Take>
  Result<> read_named(const Json& json, std::string_view word, const std::string& base, Take take) {
    const Json* member = json.find(word);
    if (member == nullptr) return {};
    const auto inside = enter(word);
    if (!member->is_object()) return refuse("it must be an object whose members are schemas");
    for (const Json::Member& one : member->members()) {
      const auto named = enter(one.name);
      DOHLE_ASSIGN(const Node* node, read(one.value, base));
      take(one.name, node);
    }
    return {};
  }

  Result<> read_names(const Json& list, std::string_view word, auto& out) const {
    for (const Json& one : list.items()) {
      if (!one.is_string()) return refuse(fmt::format("\"{}\" must have a list of names", word));
      out.insert(one.as_string());
    }
    return {};
  }

  Result<> read_needs(const Json& json, const std::string& base, ObjectRules& rules) {
    for (const std::string_view word : {"dependencies", "dependentRequired"}) {
      const Json* member = json.find(word);
      if (member == nullptr || is_new() != (word == "dependentRequired")) continue;
      const auto inside = enter(word);
      for (const Json::Member& one : member->members()) {
        const auto named = enter(one.name);
        if (one.value.is_array()) {
          DOHLE_TRY(read_names(one.value, word, rules.needed_properties[one.name]));
        } else {
          DOHLE_ASSIGN(rules.needed_schemas[one.name], read(one.value, base));
        }
      }
    }
    if (!is_new()) return {};
    return read_named(json, "dependentSchemas", base,
                      [&](const std::string& name, const Node* node) { rules.needed_schemas[name] = node; });
  }

  Result<Node*> read_object(const Json& json, const std::string& base) {
    ObjectRules rules;
    DOHLE_TRY(read_count(json, "minProperties", rules.min_properties));
    DOHLE_TRY(read_count(json, "maxProperties", rules.max_properties));
    DOHLE_TRY(read_named(json, "properties", base, [&](const std::string& name, const Node* node) {
      rules.properties.emplace_back(name, node);
      rules.by_name.emplace(name, node);
    }));
    DOHLE_TRY(read_named(json, "patternProperties", base,
                         [&](const std::string& name, const Node* node) { rules.patterns.emplace_back(name, node); }));
    if (const Json* required = json.find("required")) {
      if (!required->is_array()) return refuse("\"required\" must be a list of names");
      DOHLE_TRY(read_names(*required, "required", rules.required));
    }
    DOHLE_TRY(read_rest(json, "additionalProperties", base, rules.allows_more, rules.more_properties));
    DOHLE_TRY(read_needs(json, base, rules));
    if (draft_ != Draft::k4) {
      DOHLE_ASSIGN(rules.names, read_member(json, "propertyNames", base));
    }
    if (is_new()) {
      DOHLE_ASSIGN(rules.unevaluated, read_member(json, "unevaluatedProperties", base));
    }
    return add({.kind = Kind::kObject, .object = std::make_unique<ObjectRules>(std::move(rules))});
  }

  Draft draft_;
  const Addresses& addresses_;
  std::deque<Node>& nodes_;
  HashMap<std::uintptr_t, const Node*> known_;  // by the address of their JSON
  std::vector<Reference> references_;
  std::string place_ = "#";
};

}  // namespace

const Node& resolved(const Node& node) {
  static const Node kAnything;
  const Node* out = &node;
  constexpr int kMostSteps = 100;
  for (int step = 0; out->kind == Kind::kReference; ++step) {
    if (out->target == nullptr || step == kMostSteps) return kAnything;
    out = out->target;
  }
  return *out;
}

std::string described(const Node& node) {
  const Node& what = resolved(node);
  // In the order of the enumerators.
  constexpr std::array kKinds{"anything", "nothing", "boolean", "null", "number",      "string", "array",
                              "object",   "enum",    "const",   "not",  "combination", "if"};
  constexpr std::array kCriteria{"allOf", "anyOf", "oneOf"};
  if (what.kind == Kind::kNumber && what.number->is_integer) return "integer";
  if (what.kind != Kind::kCombined) return kKinds.at(std::to_underlying(what.kind));
  return fmt::format("{} of {} schemas", kCriteria.at(std::to_underlying(what.criterion)), what.parts.size());
}

}  // namespace json_schema

Result<std::shared_ptr<const ParsedSchema>> JsonSchema::parse(std::string_view text,
                                                              std::span<const NamedText> references, bool /*is_new*/) {
  std::shared_ptr<JsonSchema> out(new JsonSchema());
  Json& document = out->documents_.emplace_back();
  DOHLE_ASSIGN(document, parse_json(text));
  const json_schema::Draft draft = json_schema::draft_of(document);
  const std::string_view id_keyword = draft == json_schema::Draft::k4 ? "id" : "$id";
  const std::string id = document.text_of(id_keyword);
  const std::string base = id.substr(0, id.find('#'));
  json_schema::Addresses addresses;
  addresses.add(base, document, id_keyword);
  for (const auto& [name, source] : references) {
    auto json = parse_json(source);
    if (!json) return fail(Errc::kMalformed, fmt::format("{}: {}", name, json.error().message));
    addresses.add(json_schema::resolve_address(base, name), out->documents_.emplace_back(std::move(*json)), id_keyword);
  }
  DOHLE_ASSIGN(out->root_, json_schema::SchemaReader(draft, addresses, out->nodes_).parse(document, base));
  json_schema::add_discriminators(out->nodes_);
  return out;
}

}  // namespace dohle::registry
