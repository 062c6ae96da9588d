// Whether one JSON Schema accepts all that another one does, by the rules of Confluent's registry.
#include <algorithm>
#include <cmath>
#include <set>
#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>
#include <formats/json_schema/json_schema.h>

#include "json_schema/patterns.h"

namespace dohle::registry {
namespace json_schema {
namespace {

constexpr std::size_t kMaxTold = 100;
// References lead deeper than a schema's text is nested, and each level takes room on the stack.
constexpr std::size_t kMaxDepth = 1000;

// A step on the way from the root.
struct Place {
  const Place* above = nullptr;
  std::string_view word;  // a keyword
  std::string_view name;  // of a property, or a number
  bool is_field = false;  // the name is that of a property

  [[nodiscard]] std::string path() const {
    std::string out = above == nullptr ? "#" : above->path();
    if (!word.empty()) out += fmt::format("/{}", word);
    if (!name.empty()) out += fmt::format("/{}", name);
    return out;
  }
  [[nodiscard]] std::string fields() const {
    std::string out = above == nullptr ? "" : above->fields();
    if (is_field) out += fmt::format("{}{}", out.empty() ? "" : ".", name);
    return out;
  }
};

constexpr Advice kLimits = {"keep it as wide as it was", "keep it as narrow as it was"};
constexpr Advice kTypes = {"keep the type, or allow both with oneOf", "keep the type"};
constexpr Advice kProperties = {"keep \"additionalProperties\" as it was"};
constexpr Advice kAdded = {
    "leave the property out, or close the older schema with \"additionalProperties\": false first",
    "keep the property"};
constexpr Advice kRequired = {"leave it out of \"required\", or give it a default", "keep it in \"required\""};
constexpr Advice kRemoved = {"keep the property, or allow more with \"additionalProperties\"",
                             "leave the property out"};
constexpr Advice kValues = {"keep the values", "add no values"};
constexpr Advice kParts = {"keep what was allowed", "allow nothing new"};

// Whether a times a whole number is b.
bool divides(double a, double b) {
  const double times = b / a;
  constexpr double kNearly = 1e-9;
  return std::abs(times - std::round(times)) < kNearly * std::max(1.0, std::abs(times));
}

class Comparison {
 public:
  // Whether `reader` takes all that `writer` allows; what speaks against it goes to told_.
  bool compare(const Node& reader, const Node& writer, const Place& place) {
    const Node& own = resolved(reader);
    const Node& other = resolved(writer);
    if (depth_ == kMaxDepth) steps_left_ = 0;
    if (!spend(1)) return false;
    const Pair pair(&own, &other);
    // One that is compared already, further out, holds unless something else does not.
    if (assumed_.contains(pair)) return true;
    if (quiet_ > 0 && failed_.contains(pair)) return false;
    assumed_.insert(pair);
    const std::size_t since = trail_.size();
    trail_.push_back(pair);
    ++depth_;
    const bool fits = compare_kinds(own, other, place);
    --depth_;
    if (fits) return true;
    for (std::size_t at = since; at < trail_.size(); ++at) assumed_.erase(trail_[at]);
    trail_.resize(since);
    failed_.insert(pair);
    return false;
  }

  [[nodiscard]] bool is_exhausted() const { return steps_left_ == 0; }
  [[nodiscard]] std::vector<Conflict> take() { return std::move(told_); }

 private:
  using Pair = std::pair<const Node*, const Node*>;

  bool spend(std::size_t steps) {
    steps_left_ -= std::min(steps, steps_left_);
    return steps_left_ > 0;
  }

  bool tell(std::string rule, const Place& place, std::string reader, std::string writer, Advice advice) {
    if (quiet_ > 0 || told_.size() == kMaxTold) return false;
    const std::string fields = place.fields();
    told_.push_back(
        {std::move(rule),
         fields.empty() ? fmt::format("at {}", place.path()) : fmt::format("property {} (at {})", fields, place.path()),
         std::move(reader), std::move(writer), advice});
    return false;
  }

  // Without telling why not.
  bool try_out(const Node& reader, const Node& writer, const Place& place) {
    ++quiet_;
    const bool out = compare(reader, writer, place);
    --quiet_;
    return out;
  }

  bool compare_kinds(const Node& reader, const Node& writer, const Place& place) {
    const bool reads_parts = reader.kind == Kind::kCombined;
    const bool writes_parts = writer.kind == Kind::kCombined;
    // One of several, or one that is several, may be what the other one is.
    if (reads_parts && !writes_parts && (reader.parts.size() == 1 || reader.criterion != Node::Criterion::kAll)) {
      for (const Node* part : reader.parts) {
        if (try_out(*part, writer, place)) return true;
      }
    }
    if (writes_parts && !reads_parts && (writer.parts.size() == 1 || writer.criterion == Node::Criterion::kAll)) {
      for (const Node* part : writer.parts) {
        if (try_out(reader, *part, place)) return true;
      }
    }
    if (reader.kind != writer.kind) {
      if (writer.kind == Kind::kNothing || reader.kind == Kind::kAnything) return true;
      // Connect writes decimals as texts or as numbers, as its settings say.
      if (reader.text_of("connect.type") == "bytes" && writer.text_of("connect.type") == "bytes") return true;
      return tell("TYPE_CHANGED", place, described(reader), described(writer), kTypes);
    }
    switch (reader.kind) {
      case Kind::kNumber:
        return compare_numbers(*reader.number, *writer.number, place);
      case Kind::kString:
        return compare_strings(*reader.string, *writer.string, place);
      case Kind::kArray:
        return compare_arrays(*reader.array, *writer.array, place);
      case Kind::kObject:
        return compare_objects(*reader.object, *writer.object, place);
      case Kind::kEnum:
        return compare_values(*reader.values, *writer.values, place);
      case Kind::kConst:
        return sorted(*reader.values) == sorted(*writer.values) ||
               tell("ENUM_ARRAY_CHANGED", Place{&place, "const"}, reader.values->dump().substr(0, 100),
                    writer.values->dump().substr(0, 100), kValues);
      case Kind::kNot:
        // What must not be has to get less.
        return try_out(*writer.parts.front(), *reader.parts.front(), Place{&place, "not"}) ||
               tell("NOT_TYPE_EXTENDED", Place{&place, "not"}, described(*reader.parts.front()),
                    described(*writer.parts.front()), kParts);
      case Kind::kCombined:
        return compare_combinations(reader, writer, place);
      default:
        return true;
    }
  }

  template <typename Number>
  bool compare_limit(std::string_view word, const std::string& rule, bool is_upper, const std::optional<Number>& reader,
                     const std::optional<Number>& writer, const Place& place) {
    if (!reader || reader == writer) return true;
    const auto text = [&](const std::optional<Number>& limit) {
      return limit ? fmt::format("{} {}", word, *limit) : fmt::format("no {}", word);
    };
    const Place here = {&place, word};
    if (!writer) return tell(rule + "_ADDED", here, text(reader), text(writer), kLimits);
    if (is_upper ? *reader > *writer : *reader < *writer) return true;
    return tell(rule + (is_upper ? "_DECREASED" : "_INCREASED"), here, text(reader), text(writer), kLimits);
  }

  bool compare_numbers(const NumberRules& reader, const NumberRules& writer, const Place& place) {
    bool all = compare_limit("maximum", "MAXIMUM", true, reader.maximum, writer.maximum, place);
    all &= compare_limit("minimum", "MINIMUM", false, reader.minimum, writer.minimum, place);
    all &= compare_limit("exclusiveMaximum", "EXCLUSIVE_MAXIMUM", true, reader.exclusive_maximum,
                         writer.exclusive_maximum, place);
    all &= compare_limit("exclusiveMinimum", "EXCLUSIVE_MINIMUM", false, reader.exclusive_minimum,
                         writer.exclusive_minimum, place);
    if (reader.multiple_of && reader.multiple_of != writer.multiple_of) {
      const Place here = {&place, "multipleOf"};
      const std::string own = fmt::format("multipleOf {}", *reader.multiple_of);
      if (!writer.multiple_of) {
        all &= tell("MULTIPLE_OF_ADDED", here, own, "no multipleOf", kLimits);
      } else if (!divides(*reader.multiple_of, *writer.multiple_of)) {
        const bool expands = divides(*writer.multiple_of, *reader.multiple_of);
        all &= tell(expands ? "MULTIPLE_OF_EXPANDED" : "MULTIPLE_OF_CHANGED", here, own,
                    fmt::format("multipleOf {}", *writer.multiple_of), kLimits);
      }
    }
    if (reader.is_integer && !writer.is_integer) all &= tell("TYPE_NARROWED", place, "integer", "number", kTypes);
    return all;
  }

  bool compare_strings(const StringRules& reader, const StringRules& writer, const Place& place) {
    bool all = compare_limit("maxLength", "MAX_LENGTH", true, reader.max_length, writer.max_length, place);
    all &= compare_limit("minLength", "MIN_LENGTH", false, reader.min_length, writer.min_length, place);
    if (reader.pattern && reader.pattern != writer.pattern) {
      const auto text = [](const std::optional<std::string>& pattern) {
        return pattern ? fmt::format("pattern {}", pattern->substr(0, 100)) : "no pattern";
      };
      all &= tell(writer.pattern ? "PATTERN_CHANGED" : "PATTERN_ADDED", Place{&place, "pattern"}, text(reader.pattern),
                  text(writer.pattern), kLimits);
    }
    return all;
  }

  bool compare_values(const Json& reader, const Json& writer, const Place& place) {
    const auto texts = [](const Json& values) {
      std::set<std::string> out;
      for (const Json& value : values.items()) out.insert(sorted(value).dump());
      return out;
    };
    const auto own = texts(reader);
    const auto other = texts(writer);
    if (!spend(own.size() + other.size())) return false;
    if (std::ranges::includes(own, other)) return true;
    return tell(std::ranges::includes(other, own) ? "ENUM_ARRAY_NARROWED" : "ENUM_ARRAY_CHANGED", Place{&place, "enum"},
                reader.dump().substr(0, 200), writer.dump().substr(0, 200), kValues);
  }

  // Null stands for anything.
  bool compare_optional(const Node* reader, const Node* writer, const Place& place) {
    if (reader == nullptr) return true;
    if (writer == nullptr) return tell("SCHEMA_ADDED", place, described(*reader), "anything", kTypes);
    return compare(*reader, *writer, place);
  }

  // What may stand beside what is named: properties or items.
  struct Rest {
    bool allows = true;
    const Node* schema = nullptr;
    const Node* unevaluated = nullptr;
    bool has_patterns = false;

    // Anything may come.
    [[nodiscard]] bool is_open() const {
      return allows && schema == nullptr && !has_patterns &&
             (unevaluated == nullptr || resolved(*unevaluated).kind == Kind::kAnything);
    }
    // What all that comes has to be; null where it is anything, or nothing.
    [[nodiscard]] const Node* limit() const {
      if (schema != nullptr) return schema;
      if (!allows || unevaluated == nullptr) return nullptr;
      const Kind kind = resolved(*unevaluated).kind;
      return kind == Kind::kAnything || kind == Kind::kNothing ? nullptr : unevaluated;
    }
  };

  bool compare_rest(const std::string& rule, std::string_view word, const Rest& reader, const Rest& writer,
                    const Place& place) {
    const Place here = {&place, word};
    if (reader.allows != writer.allows) {
      return reader.allows || tell(rule + "_REMOVED", here, "nothing more", "more than what is named", kProperties);
    }
    if (reader.schema == nullptr || writer.schema != nullptr)
      return compare_optional(reader.schema, writer.schema, here);
    return tell(rule + "_NARROWED", here, described(*reader.schema), "anything", kProperties);
  }

  bool compare_unevaluated(const std::string& rule, std::string_view word, const Node* reader, const Node* writer,
                           const Place& place) {
    const auto kind = [](const Node* node) { return node == nullptr ? Kind::kAnything : resolved(*node).kind; };
    if (reader == nullptr || (kind(writer) == Kind::kNothing && writer != nullptr)) return true;
    const Place here = {&place, word};
    if (kind(reader) == Kind::kNothing)
      return tell(rule + "_REMOVED", here, "nothing more", described_or(writer), kProperties);
    if (kind(writer) != Kind::kAnything) return compare(*reader, *writer, here);
    if (kind(reader) == Kind::kAnything && writer != nullptr) return true;
    return tell(rule + "_NARROWED", here, described(*reader), "anything", kProperties);
  }
  static std::string described_or(const Node* node) { return node == nullptr ? "anything" : described(*node); }

  static Rest rest_of(const ArrayRules& rules) {
    return {rules.allows_more, rules.more_items, rules.unevaluated, false};
  }
  static Rest rest_of(const ObjectRules& rules) {
    return {rules.allows_more, rules.more_properties, rules.unevaluated, !rules.patterns.empty()};
  }

  bool compare_arrays(const ArrayRules& reader, const ArrayRules& writer, const Place& place) {
    bool all = compare_optional(reader.all_items, writer.all_items, Place{&place, "items"});
    for (std::size_t at = 0; at < std::max(reader.first_items.size(), writer.first_items.size()); ++at) {
      const std::string number = std::to_string(at);
      all &= compare_item(reader, writer, at, Place{&place, "items", number});
    }
    all &= compare_rest("ADDITIONAL_ITEMS", "additionalItems", rest_of(reader), rest_of(writer), place);
    all &= compare_unevaluated("UNEVALUATED_ITEMS", "unevaluatedItems", reader.unevaluated, writer.unevaluated, place);
    all &= compare_limit("maxItems", "MAX_ITEMS", true, reader.max_items, writer.max_items, place);
    all &= compare_limit("minItems", "MIN_ITEMS", false, reader.min_items, writer.min_items, place);
    all &= compare_limit("maxContains", "MAX_CONTAINS", true, reader.max_contains, writer.max_contains, place);
    all &= compare_limit("minContains", "MIN_CONTAINS", false, reader.min_contains, writer.min_contains, place);
    if (reader.is_unique && !writer.is_unique) {
      all &= tell("UNIQUE_ITEMS_ADDED", Place{&place, "uniqueItems"}, "uniqueItems", "no uniqueItems", kLimits);
    }
    return all;
  }

  bool compare_item(const ArrayRules& reader, const ArrayRules& writer, std::size_t at, const Place& place) {
    const Node* own = at < reader.first_items.size() ? reader.first_items[at] : nullptr;
    const Node* other = at < writer.first_items.size() ? writer.first_items[at] : nullptr;
    if (own != nullptr && other != nullptr) return compare(*own, *other, place);
    const Rest rest = own == nullptr ? rest_of(reader) : rest_of(writer);
    if (own == nullptr) return rest.is_open() || compare_removed("item", rest.limit(), *other, place);
    if (rest.is_open()) {
      return resolved(*own).kind == Kind::kAnything ||
             tell("ITEM_ADDED_TO_OPEN_CONTENT_MODEL", place, described(*own), "anything", kAdded);
    }
    return rest.limit() == nullptr || try_out(*own, *rest.limit(), place) ||
           tell("ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", place, described(*own),
                described(*rest.limit()), kAdded);
  }

  bool compare_objects(const ObjectRules& reader, const ObjectRules& writer, const Place& place) {
    bool all = true;
    for (const auto& [name, other] : writer.properties) {
      if (!all && quiet_ > 0) return false;
      const Place here = {&place, "properties", name, true};
      const auto own = reader.by_name.find(name);
      if (own == reader.by_name.end()) {
        all &= rest_of(reader).is_open() || compare_removed("property", limit_for(reader, name), *other, here);
        continue;
      }
      all &= compare(*own->second, *other, here);
      const bool is_newly_required = reader.required.contains(name) && !writer.required.contains(name);
      if (is_newly_required && !has_default(*own->second)) {
        all &= tell("REQUIRED_ATTRIBUTE_ADDED", here, "it as required", "it as optional", kRequired);
      }
    }
    for (const auto& [name, own] : reader.properties) {
      if (!writer.by_name.contains(name)) {
        all &=
            compare_added(writer, name, *own, reader.required.contains(name), Place{&place, "properties", name, true});
      }
    }
    all &= compare_needs(reader, writer, Place{&place, "dependencies"});
    all &= compare_rest("ADDITIONAL_PROPERTIES", "additionalProperties", rest_of(reader), rest_of(writer), place);
    all &= compare_unevaluated("UNEVALUATED_PROPERTIES", "unevaluatedProperties", reader.unevaluated,
                               writer.unevaluated, place);
    all &= compare_limit("maxProperties", "MAX_PROPERTIES", true, reader.max_properties, writer.max_properties, place);
    all &= compare_limit("minProperties", "MIN_PROPERTIES", false, reader.min_properties, writer.min_properties, place);
    return all;
  }

  static bool has_default(const Node& node) { return node.find("default") != nullptr; }

  // What a property has to be that is not named; null where that is anything, or nothing.
  static const Node* limit_for(const ObjectRules& rules, const std::string& name) {
    for (const auto& [pattern, node] : rules.patterns) {
      if (is_found(pattern, name).value_or(false)) return node;
    }
    return rest_of(rules).limit();
  }

  // `what` is "item" or "property". `limit` is the reader's schema for those that it does not list, or null.
  bool compare_removed(const std::string& what, const Node* limit, const Node& other, const Place& place) {
    const std::string rule = ascii_upper(what) + "_REMOVED";
    if (limit != nullptr) {
      return try_out(*limit, other, place) || tell(rule + "_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", place,
                                                   described(*limit), described(other), kRemoved);
    }
    return resolved(other).kind == Kind::kNothing ||
           tell(rule + "_FROM_CLOSED_CONTENT_MODEL", place, "no such " + what, described(other), kRemoved);
  }

  bool compare_added(const ObjectRules& writer, const std::string& name, const Node& own, bool is_required,
                     const Place& place) {
    if (rest_of(writer).is_open()) {
      // Data of any type may stand under that name already.
      if (resolved(own).kind == Kind::kAnything) return true;
      const char* rule = !is_required       ? "OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL"
                         : has_default(own) ? "REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL"
                                            : "REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL";
      return tell(rule, place, described(own), "anything under that name", kAdded);
    }
    bool all = true;
    if (const Node* limit = limit_for(writer, name); limit != nullptr && !try_out(own, *limit, place)) {
      all = tell("PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL", place, described(own), described(*limit),
                 kAdded);
    }
    if (is_required && !has_default(own)) {
      all &= tell("REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL", place, "it as required", "no such property",
                  kRequired);
    }
    return all;
  }

  bool compare_needs(const ObjectRules& reader, const ObjectRules& writer, const Place& place) {
    bool all = true;
    for (const auto& [name, needed] : reader.needed_properties) {
      const Place here = {&place, name};
      const auto other = writer.needed_properties.find(name);
      const std::string own = fmt::format("{} properties that it needs", needed.size());
      if (other == writer.needed_properties.end()) {
        all &= tell("DEPENDENCY_ARRAY_ADDED", here, own, "none", kLimits);
      } else if (!std::ranges::includes(other->second, needed)) {
        const bool extends = std::ranges::includes(needed, other->second);
        all &= tell(extends ? "DEPENDENCY_ARRAY_EXTENDED" : "DEPENDENCY_ARRAY_CHANGED", here, own,
                    fmt::format("{} properties that it needs", other->second.size()), kLimits);
      }
    }
    for (const auto& [name, needed] : reader.needed_schemas) {
      const auto other = writer.needed_schemas.find(name);
      const Place here = {&place, name};
      all &= other != writer.needed_schemas.end()
                 ? compare(*needed, *other->second, here)
                 : tell("DEPENDENCY_SCHEMA_ADDED", here, described(*needed), "none", kLimits);
    }
    return all;
  }

  // Parts that say the same count once.
  static std::vector<const Node*> distinct(const Node& node) {
    std::vector<const Node*> out;
    std::set<std::string> seen;
    for (const Node* part : node.parts) {
      if (part->source == nullptr || seen.insert(sorted(*part->source).dump()).second) out.push_back(part);
    }
    return out;
  }

  bool compare_combinations(const Node& reader, const Node& writer, const Place& place) {
    using enum Node::Criterion;
    const bool reads_one = reader.parts.size() == 1;
    const bool writes_one = writer.parts.size() == 1;
    const bool extends = reader.criterion == writer.criterion || reader.criterion == kAny ||
                         (reads_one && writes_one) || (writes_one && reader.criterion == kOne) ||
                         (reads_one && writer.criterion == kAll);
    if (!extends) return tell("COMBINED_TYPE_CHANGED", place, described(reader), described(writer), kParts);
    const auto own = distinct(reader);
    const auto other = distinct(writer);
    bool all = true;
    if (other.size() < own.size() && reader.criterion == kAll) {
      all = tell("PRODUCT_TYPE_EXTENDED", place, described(reader), described(writer), kParts);
    }
    if (other.size() > own.size() && writer.criterion != kAll) {
      all = tell("SUM_TYPE_NARROWED", place, described(reader), described(writer), kParts);
    }
    const std::size_t least = std::min(own.size(), other.size());
    if (least == 1 && own.size() == other.size()) return compare(*own.front(), *other.front(), place) && all;
    if (matches(own, other, place) < least) {
      all = tell("COMBINED_TYPE_SUBSCHEMAS_CHANGED", place, described(reader), described(writer), kParts);
    }
    return all;
  }

  struct Matching {
    static constexpr std::size_t kNone = SIZE_MAX;
    const std::vector<const Node*>& own;
    const std::vector<const Node*>& other;
    std::vector<std::size_t> partner = std::vector(own.size(), kNone);  // in `other`, for each of `own`
    std::size_t next = 0;  // in `own`, after the last new pair: versions mostly keep the order of their parts
  };

  // How many pairs there can be of parts that go together, each part in one pair at most.
  std::size_t matches(const std::vector<const Node*>& own, const std::vector<const Node*>& other, const Place& place) {
    Matching matching{own, other};
    std::size_t out = 0;
    for (std::size_t at = 0; at < other.size() && out < own.size(); ++at) {
      std::vector<bool> seen(own.size());
      out += find_partner(at, matching, seen, place) ? 1 : 0;
    }
    return out;
  }
  // Finds an augmenting path. Parts are compared only when it needs them, and unpaired ones first.
  bool find_partner(std::size_t at, Matching& matching, std::vector<bool>& seen, const Place& place) {
    for (const bool is_unpaired : {true, false}) {
      for (std::size_t step = 0; step < matching.own.size() && !is_exhausted(); ++step) {
        const std::size_t with = (matching.next + step) % matching.own.size();
        if (seen[with] || (matching.partner[with] == Matching::kNone) != is_unpaired) continue;
        if (!try_out(*matching.own[with], *matching.other[at], place)) continue;
        seen[with] = true;
        if (!is_unpaired && !find_partner(matching.partner[with], matching, seen, place)) continue;
        if (is_unpaired) matching.next = with + 1;
        matching.partner[with] = at;
        return true;
      }
    }
    return false;
  }

  std::size_t steps_left_ = 300'000;
  std::size_t depth_ = 0;
  int quiet_ = 0;
  std::vector<Conflict> told_;
  std::set<Pair> assumed_;
  std::set<Pair> failed_;
  std::vector<Pair> trail_;
};

}  // namespace
}  // namespace json_schema

Result<std::vector<Conflict>> JsonSchema::find_conflicts(const ParsedSchema& writer) const {
  json_schema::Comparison comparison;
  const bool compatible = comparison.compare(root(), static_cast<const JsonSchema&>(writer).root(), {});
  if (comparison.is_exhausted()) {
    return fail(Errc::kInvalidRequest, "these two schemas are too complex to be compared");
  }
  return compatible ? std::vector<Conflict>() : comparison.take();
}

}  // namespace dohle::registry
