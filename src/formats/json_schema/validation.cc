#include "json_schema/validation.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <base/exact_number.h>
#include <base/text_encoding.h>
#include <fmt/format.h>

#include "json_schema/patterns.h"

namespace dohle::registry::json_schema {
namespace {

// 1 and 1.0 are one number.
bool is_same(const Json& a, const Json& b) {
  if (a.is_number() && b.is_number()) return ExactNumber::of(a) == ExactNumber::of(b);
  if (a.kind() != b.kind()) return false;
  if (a.is_array()) return std::ranges::equal(a.items(), b.items(), is_same);
  if (!a.is_object()) return a == b;
  return a.members().size() == b.members().size() && std::ranges::all_of(a.members(), [&](const Json::Member& member) {
           const Json* other = b.find(member.name);
           return other != nullptr && is_same(member.value, *other);
         });
}

std::string_view type_of(const Json& value) {
  if (value.is_null()) return "null";
  if (value.is_string()) return "string";
  if (value.is_array()) return "array";
  if (value.is_object()) return "object";
  return value.is_number() ? "number" : "boolean";
}

constexpr std::size_t kShownBytes = 100;

// Appends at least the first kShownBytes of value.dump(), in a time that does not depend on the size of the rest.
void dump_start(const Json& value, std::string& out) {
  if (value.is_string()) return append_quoted(out, std::string_view(value.as_string()).substr(0, kShownBytes));
  if (!value.is_array() && !value.is_object()) return value.dump_to(out);
  out += value.is_array() ? '[' : '{';
  for (std::size_t at = 0; at < value.items().size() + value.members().size() && out.size() < kShownBytes; ++at) {
    if (at > 0) out += ',';
    if (value.is_object()) {
      append_quoted(out, std::string_view(value.members()[at].name).substr(0, kShownBytes));
      out += ':';
    }
    dump_start(value.is_array() ? value.items()[at] : value.members()[at].value, out);
  }
  out += value.is_array() ? ']' : '}';
}

class Validator {
 public:
  // The specification counts 1.0 as an integer since draft 6, and so do Python's serializers. Java's do not.
  enum class Integers : std::uint8_t { kByValue, kByNotation };

  Validator(std::size_t& work_left, Integers integers) : work_left_(work_left), integers_(integers) {}

  Result<> run(const Node& schema, const Json& value) {
    auto out = check(schema, value);
    // Under `not` or `if`, a check that was given up looks like a mismatch.
    return steps_left_ == 0 || work_left_ == 0 ? too_complex() : out;
  }

  Result<> check(const Node& schema, const Json& value) {
    if (steps_left_ == 0 || work_left_ == 0 || depth_ > kMaxDepth) return too_complex();
    --steps_left_;
    charge(1 + value.items().size() + value.members().size(), value.as_string().size() + place_.size());
    ++depth_;
    const Node& node = resolved(schema);
    auto out = node.source == nullptr ? check_kind(node, value) : check_in_scope(node, value);
    --depth_;
    return out;
  }

 private:
  static constexpr int kMaxDepth = 2000;

  // One schema object applied to one value. The parts that the parser made of its keywords share the scope.
  struct Scope {
    const Json* keywords = nullptr;
    const Json* value = nullptr;
    std::vector<bool> evaluated = {};   // by item or property; empty where no unevaluated* keyword needs it
    const Node* unevaluated = nullptr;  // the schema for the others
  };

  // For keywords that can fail because a subschema matches.
  enum class Match : std::uint8_t { kNo, kYes, kUnknown };
  Match match(const Node& schema, const Json& value) {
    const std::size_t before = skipped_keywords_;
    if (!check(schema, value)) return Match::kNo;
    return skipped_keywords_ == before ? Match::kYes : Match::kUnknown;
  }

  // Subschemas that apply to the same value (allOf, $ref, if ...) pass on what they evaluated if they succeed.
  Result<> check_in_scope(const Node& schema, const Json& value) {
    const bool reports = scope_ != nullptr && scope_->value == &value && !scope_->evaluated.empty();
    if (value.is_string() && schema.find("format") != nullptr) ++skipped_keywords_;
    Scope own{schema.source, &value};
    if (reports || schema.find(value.is_array() ? "unevaluatedItems" : "unevaluatedProperties") != nullptr) {
      own.evaluated.resize(value.items().size() + value.members().size());
    }
    Scope* const outer = std::exchange(scope_, &own);
    auto out = check_kind(schema, value);
    for (std::size_t at = 0; out && own.unevaluated != nullptr && at < own.evaluated.size(); ++at) {
      if (own.evaluated[at]) continue;
      out = value.is_array() ? check_inner(own.unevaluated, value.items()[at], fmt::format("[{}]", at))
                             : check_inner(own.unevaluated, value.members()[at].value, value.members()[at].name);
      own.evaluated[at] = true;
    }
    scope_ = outer;
    for (std::size_t at = 0; out && reports && at < own.evaluated.size(); ++at) {
      if (own.evaluated[at]) outer->evaluated[at] = true;
    }
    return out;
  }

  void mark_evaluated(std::size_t at) {
    if (!scope_->evaluated.empty()) scope_->evaluated[at] = true;
  }

  void charge(std::size_t values, std::size_t text_bytes) {
    constexpr std::size_t kBytesPerStep = 16;
    work_left_ -= std::min(work_left_, values + text_bytes / kBytesPerStep);
  }
  [[nodiscard]] std::unexpected<Error> too_complex() const {
    return refuse("the schema is too complex to validate against");
  }
  template <typename... Args>
  [[nodiscard]] std::unexpected<Error> refuse(fmt::format_string<Args...> why, Args&&... args) const {
    if (is_quiet_) return fail(Errc::kMalformed, std::string());
    return fail(Errc::kMalformed, fmt::format("{}: {}", place_.empty() ? "the value" : place_,
                                              fmt::format(why, std::forward<Args>(args)...)));
  }
  [[nodiscard]] std::unexpected<Error> wrong_type(std::string_view expected, const Json& value) const {
    return refuse("expected {}, found {}", expected, type_of(value));
  }

  // Goes one step into the value.
  Result<> check_inner(const Node* schema, const Json& value, const std::string& step) {
    if (schema == nullptr) return {};
    const std::size_t before = place_.size();
    place_ += (place_.empty() || step.starts_with('[') ? "" : ".") + step;
    auto out = check(*schema, value);
    place_.resize(before);
    return out;
  }

  Result<> check_kind(const Node& schema, const Json& value) {
    switch (schema.kind) {
      case Kind::kAnything:
      case Kind::kReference:
        return {};
      case Kind::kNothing:
        return refuse("nothing is allowed here");
      case Kind::kBoolean:
        return value.kind() == Json::Kind::kBool ? Result<>() : wrong_type("boolean", value);
      case Kind::kNull:
        return value.is_null() ? Result<>() : wrong_type("null", value);
      case Kind::kNumber:
        if (!value.is_number()) return schema.is_typed ? wrong_type(described(schema), value) : Result<>();
        if (schema.number->is_integer && !is_integer(value)) return wrong_type("integer", value);
        return check_number(*schema.number, value);
      case Kind::kString:
        if (!value.is_string()) return schema.is_typed ? wrong_type("string", value) : Result<>();
        return check_string(*schema.string, value.as_string());
      case Kind::kArray:
        if (!value.is_array()) return schema.is_typed ? wrong_type("array", value) : Result<>();
        return check_array(*schema.array, value);
      case Kind::kObject:
        if (!value.is_object()) return schema.is_typed ? wrong_type("object", value) : Result<>();
        return check_object(*schema.object, value);
      case Kind::kEnum: {
        const Json& allowed = *schema.values;
        const std::size_t count = allowed.items().size();
        if (value.is_number()) charge(0, count * (16 + value.as_string().size()));
        const bool is_one = std::ranges::any_of(allowed.items(), [&](const Json& one) { return is_same(one, value); });
        return is_one ? Result<>() : refuse("{} is not one of {}", shown(value), shown(allowed));
      }
      case Kind::kConst:
        return is_same(*schema.values, value)
                   ? Result<>()
                   : refuse("{} is not {}", shown(value), shown(*schema.values));
      case Kind::kNot:
        if (match(*schema.parts.front(), value) != Match::kYes) return {};
        return refuse("{} matches a schema that it must not match", shown(value));
      case Kind::kCombined:
        return check_combination(schema, value);
      case Kind::kConditional: {
        const auto branch = [&](const Node* part) { return part == nullptr ? Result<>() : check(*part, value); };
        const Match condition = match(*schema.parts[0], value);
        auto out = branch(schema.parts[condition == Match::kNo ? 2 : 1]);
        if (!out && condition == Match::kUnknown) return branch(schema.parts[2]);
        return out;
      }
    }
    return {};
  }
  [[nodiscard]] bool is_integer(const Json& number) const {
    if (number.is_integer() || number.dump().find_first_of(".eE") == std::string::npos) return true;
    return integers_ == Integers::kByValue && ExactNumber::of(number).exponent >= 0;
  }
  [[nodiscard]] std::string shown(const Json& value) const {
    std::string text;
    if (!is_quiet_) dump_start(value, text);
    return text.substr(0, kShownBytes);
  }

  // The rules hold the limits as doubles, so the exact ones are read from the keywords.
  Result<> check_number(const NumberRules& rules, const Json& value) const {
    const auto number = ExactNumber::of(value);
    // In draft 4 the exclusive keyword is a boolean that qualifies the inclusive one.
    const auto limit = [&](std::string_view keyword, std::string_view draft4_keyword = "") -> const Json& {
      const Json& own = *scope_->keywords->find(keyword);
      return own.is_number() ? own : *scope_->keywords->find(draft4_keyword);
    };
    const auto violates = [&](std::string_view relation, const Json& bound) {
      return refuse("{} is {} {}", shown(value), relation, shown(bound));
    };
    if (rules.minimum && number.compare(ExactNumber::of(limit("minimum"))) < 0) {
      return violates("less than", limit("minimum"));
    }
    if (rules.maximum && number.compare(ExactNumber::of(limit("maximum"))) > 0) {
      return violates("more than", limit("maximum"));
    }
    if (rules.exclusive_minimum) {
      const Json& bound = limit("exclusiveMinimum", "minimum");
      if (number.compare(ExactNumber::of(bound)) <= 0) return violates("not more than", bound);
    }
    if (rules.exclusive_maximum) {
      const Json& bound = limit("exclusiveMaximum", "maximum");
      if (number.compare(ExactNumber::of(bound)) >= 0) return violates("not less than", bound);
    }
    if (!rules.multiple_of) return {};
    const auto is_multiple = number.is_multiple_of(ExactNumber::of(limit("multipleOf")));
    if (!is_multiple) return refuse("multipleOf has too many digits to be checked");
    return *is_multiple ? Result<>() : violates("not a multiple of", limit("multipleOf"));
  }

  Result<> check_string(const StringRules& rules, const std::string& value) {
    DOHLE_TRY(check_count("characters", count_utf8_characters(value), rules.min_length, rules.max_length));
    if (!rules.pattern) return {};
    const std::optional<bool> matches = is_found(*rules.pattern, value);
    if (!matches) ++skipped_keywords_;
    if (matches.value_or(true)) return {};
    return refuse("\"{}\" does not match {}", value.substr(0, 100), rules.pattern->substr(0, 100));
  }

  Result<> check_count(std::string_view what, std::size_t count, const std::optional<std::int64_t>& least,
                       const std::optional<std::int64_t>& most) const {
    const auto number = static_cast<std::int64_t>(count);
    if (least && number < *least) return refuse("{} {} are less than {}", number, what, *least);
    if (most && number > *most) return refuse("{} {} are more than {}", number, what, *most);
    return {};
  }

  Result<> check_array(const ArrayRules& rules, const Json& value) {
    const auto& items = value.items();
    DOHLE_TRY(check_count("items", items.size(), rules.min_items, rules.max_items));
    scope_->unevaluated = rules.unevaluated;
    const Json* listed = scope_->keywords->find("items");
    const bool covers_rest =
        listed != nullptr && (!listed->is_array() || scope_->keywords->find("additionalItems") != nullptr);
    for (std::size_t at = 0; at < items.size(); ++at) {
      if (covers_rest || at < rules.first_items.size()) mark_evaluated(at);
      const std::string step = fmt::format("[{}]", at);
      DOHLE_TRY(check_inner(rules.all_items, items[at], step));
      if (at < rules.first_items.size()) {
        DOHLE_TRY(check_inner(rules.first_items[at], items[at], step));
        continue;
      }
      if (!rules.allows_more && rules.all_items == nullptr) {
        return refuse("there are more than {} items", rules.first_items.size());
      }
      DOHLE_TRY(check_inner(rules.more_items, items[at], step));
    }
    if (rules.is_unique) {
      std::set<std::string> seen;
      for (const Json& item : items) {
        std::string text = sorted(item).dump();
        charge(text.size(), 0);
        if (!seen.insert(std::move(text)).second) return refuse("{} occurs twice", shown(item));
      }
    }
    if (rules.contains == nullptr) return {};
    std::size_t found = 0;
    for (std::size_t at = 0; at < items.size(); ++at) {
      if (!check(*rules.contains, items[at])) continue;
      ++found;
      mark_evaluated(at);
    }
    return check_count("items of the kind that it has to contain", found, rules.min_contains.value_or(1),
                       rules.max_contains);
  }

  Result<> check_object(const ObjectRules& rules, const Json& value) {
    DOHLE_TRY(check_count("properties", value.members().size(), rules.min_properties, rules.max_properties));
    for (const std::string& name : rules.required) {
      if (value.find(name) == nullptr) return refuse("the property {} is missing", name);
    }
    scope_->unevaluated = rules.unevaluated;
    const bool covers_rest = scope_->keywords->find("additionalProperties") != nullptr;
    for (std::size_t at = 0; at < value.members().size(); ++at) {
      const Json::Member& member = value.members()[at];
      charge(rules.patterns.size(), member.name.size());
      const auto named = rules.by_name.find(member.name);
      bool is_known = named != rules.by_name.end();
      if (is_known) DOHLE_TRY(check_inner(named->second, member.value, member.name));
      for (const auto& [pattern, schema] : rules.patterns) {
        const std::optional<bool> matches = is_found(pattern, member.name);
        if (!matches) ++skipped_keywords_;
        is_known = is_known || matches.value_or(true);
        if (matches == true) DOHLE_TRY(check_inner(schema, member.value, member.name));
      }
      if (is_known || covers_rest) mark_evaluated(at);
      if (!is_known && !rules.allows_more)
        return refuse("there is no property {}", member.name.substr(0, 100));
      if (!is_known) DOHLE_TRY(check_inner(rules.more_properties, member.value, member.name));
      if (rules.names != nullptr) DOHLE_TRY(check(*rules.names, Json(member.name)));
    }
    for (const auto& [name, needed] : rules.needed_properties) {
      if (value.find(name) == nullptr) continue;
      for (const std::string& other : needed) {
        if (value.find(other) == nullptr)
          return refuse("{} needs the property {}, which is missing", name, other);
      }
    }
    for (const auto& [name, schema] : rules.needed_schemas) {
      if (value.find(name) != nullptr) DOHLE_TRY(check(*schema, value));
    }
    return {};
  }

  // The parts that `value` can match, or else one that explains why it matches none. The result may be `selected`.
  static const std::vector<const Node*>& select_parts(const Node& schema, const Json& value,
                                                      std::vector<const Node*>& selected) {
    const Discriminator* discriminator = schema.discriminator.get();
    const Json* constant = discriminator == nullptr ? nullptr : value.find(discriminator->property);
    if (constant == nullptr || !constant->is_string()) return schema.parts;
    const auto found = discriminator->parts_by_value.find(constant->as_string());
    if (found != discriminator->parts_by_value.end()) selected = found->second;
    selected.insert(selected.end(), discriminator->other_parts.begin(), discriminator->other_parts.end());
    if (selected.empty()) selected.push_back(schema.parts.front());
    return selected;
  }

  Result<> check_combination(const Node& schema, const Json& value) {
    std::size_t fitting = 0;
    std::size_t certain = 0;
    Result<> first;  // the only error of a part that is reported
    const bool needs_all = schema.criterion == Node::Criterion::kAll;
    std::vector<const Node*> selected;
    for (const Node* part : select_parts(schema, value, selected)) {
      const std::size_t before = skipped_keywords_;
      const bool was_quiet = std::exchange(is_quiet_, is_quiet_ || !first || (fitting > 0 && !needs_all));
      auto one = check(*part, value);
      is_quiet_ = was_quiet;
      if (one) {
        ++fitting;
        if (skipped_keywords_ == before) ++certain;
      } else if (needs_all) {
        return one;
      } else if (first) {
        first = std::move(one);
      }
    }
    if (needs_all || schema.parts.empty() || fitting == 1) return {};
    if (fitting > 1) {
      return schema.criterion == Node::Criterion::kAny || certain < 2
                 ? Result<>()
                 : refuse("{} matches {} of the schemas, but must match exactly one",
                          shown(value), fitting);
    }
    return schema.parts.size() == 1 ? first
                                    : refuse("{} matches none of {} schemas; {}", shown(value),
                                             schema.parts.size(), first.error().message);
  }

  Scope* scope_ = nullptr;
  std::string place_;
  std::size_t steps_left_ = 10'000'000;
  std::size_t& work_left_;
  Integers integers_;
  std::size_t skipped_keywords_ = 0;  // formats, and patterns that RE2 cannot compile; they count as matching
  int depth_ = 0;
  bool is_quiet_ = false;  // the message of an error will not be used, so none is formatted
};

}  // namespace

Result<> validate(const Node& schema, const Json& value) {
  std::size_t unlimited = SIZE_MAX;
  return Validator(unlimited, Validator::Integers::kByNotation).run(schema, value);
}

Result<> validate(const Node& schema, const Json& value, std::size_t& work_left) {
  return Validator(work_left, Validator::Integers::kByValue).run(schema, value);
}

}  // namespace dohle::registry::json_schema
