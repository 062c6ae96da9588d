#include <formats/avro/encoder.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include <base/exact_number.h>
#include <base/hex.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <formats/avro/binary.h>
#include <formats/avro/logical_types.h>
#include <formats/avro/plain_json.h>
#include <formats/exact_float.h>
#include <formats/item_pairs.h>

namespace dohle::registry::avro {
namespace {

std::optional<double> double_of(const Json& value) {
  if (value.is_integer()) return static_cast<double>(value.as_integer());
  const std::string& text = value.as_string();
  if (!value.is_number() && text != "NaN" && text != "Infinity" && text != "-Infinity") return std::nullopt;
  return parse_number<double>(text);
}

// From 0 to 3: how much a branch would change a value, if it can hold it at all.
int branch_distance(const Schema& branch, const Json& value) {
  switch (branch.type) {
    case Type::kInt:
    case Type::kLong:
      return value.kind() == Json::Kind::kNumber ? 1 : 0;
    case Type::kFloat:
      if (const double number = double_of(value).value_or(0); static_cast<float>(number) != number) return 3;
      [[fallthrough]];
    case Type::kDouble:
      if (value.kind() != Json::Kind::kNumber) return 1;
      return fits_double(value) ? 0 : 2;
    case Type::kBytes:
    case Type::kFixed:
      return value.is_string() ? 1 : 0;
    default:
      return 0;
  }
}

// Finds the members of an object in constant time if they are asked for in their order.
class MemberFinder {
 public:
  explicit MemberFinder(const Json& object) : members_(object.members()) {}

  const Json* find(std::string_view name) {
    constexpr std::size_t kMaxSearchedMembers = 16;
    std::size_t at = next_;
    if (at >= members_.size() || members_[at].name != name) {
      at = members_.size() > kMaxSearchedMembers
               ? look_up(name)
               : static_cast<std::size_t>(std::ranges::find(members_, name, &Json::Member::name) - members_.begin());
    }
    if (at == members_.size()) return nullptr;
    next_ = at + 1;
    return &members_[at].value;
  }

 private:
  std::size_t look_up(std::string_view name) {
    if (positions_.empty()) {
      for (std::size_t at = 0; at < members_.size(); ++at) positions_.emplace(members_[at].name, at);
    }
    const auto found = positions_.find(name);
    return found == positions_.end() ? members_.size() : found->second;
  }

  const std::vector<Json::Member>& members_;
  std::size_t next_ = 0;
  std::map<std::string_view, std::size_t> positions_;
};

// Trying the branches of a union fails often, so a failure is only described at the end.
class JsonEncoder {
 public:
  JsonEncoder(std::string& out, EncodeOptions options) : out_(out), options_(options) {}

  bool put(const Schema& schema, const Json& value, const Json* original) {
    // Nested unions of similar records would take exponential time, and a default may contain itself.
    if (depth_ > 2 * kMaxJsonDepth || extra_steps_ > kMaxExtraSteps || out_.size() > max_size_)
      return reject(Cause::kTooLarge, schema, value);
    ++steps_;
    extra_steps_ += is_default_ ? 1 : 0;
    ++depth_;
    const bool is_done = put_by_type(schema, value, original);
    --depth_;
    return is_done;
  }

  bool put_default(const Field& field) {
    return with_options({JsonForm::kUnwrapped, true, true}, *field.type, *field.default_value, true);
  }

  [[nodiscard]] std::unexpected<Error> error() const {
    std::string message;
    for (const Field* field : std::views::reverse(path_)) message += fmt::format("field {}: ", field->name);
    return fail(Errc::kMalformed, replace_invalid_utf8(message + describe_failure()));
  }

 private:
  enum class Cause : std::uint8_t { kMismatch, kRounded, kMissing, kUnknown, kTooLarge };
  static constexpr std::size_t kMaxExtraSteps = 8'000'000;
  static constexpr std::size_t kMaxBytes = std::size_t{256} << 20U;

  [[nodiscard]] bool is_plain() const { return options_.form == JsonForm::kPlain; }

  bool reject(Cause cause, const Schema& schema, const Json& value, std::string_view name = {}) {
    if (cause_ == Cause::kTooLarge) return false;
    cause_ = cause;
    failed_schema_ = &schema;
    failed_value_ = &value;
    failed_name_ = name;
    path_.clear();
    return false;
  }
  bool mismatch(const Schema& schema, const Json& value) { return reject(Cause::kMismatch, schema, value); }

  [[nodiscard]] std::string describe_failure() const {
    const Schema& schema = *failed_schema_;
    if (cause_ == Cause::kTooLarge) return "the value is too large";
    if (cause_ == Cause::kMissing)
      return fmt::format("the field {} of {} is missing", failed_name_, schema.full_name());
    if (cause_ == Cause::kUnknown)
      return fmt::format("{} has no field {}", schema.full_name(), truncate_utf8(failed_name_, 100));
    const std::string value(truncate_utf8(failed_value_->dump(), 100));
    if (cause_ == Cause::kRounded) return fmt::format("{} would be rounded as a {}", value, schema.described());
    const std::string_view type = is_plain() ? logical_type(schema) : "";
    if (type == "decimal") {
      return fmt::format("{} is not a decimal with precision {} and scale {}", value,
                         schema.integer_property("precision", 0), schema.integer_property("scale", 0));
    }
    if (std::string example; is_temporal(type) && append_temporal(example, type, 0))
      return fmt::format("{} is not a {} such as \"{}\"", value, type, example);
    const bool needs_name = schema.type == Type::kUnion && options_.form == JsonForm::kEncoding;
    return fmt::format("{} is not a valid {}{}", value, schema.described(),
                       needs_name ? R"(: a value other than null must name its type, like {"string": "x"})" : "");
  }

  bool with_options(EncodeOptions options, const Schema& schema, const Json& value, bool is_default) {
    std::swap(options_, options);
    std::swap(is_default_, is_default);
    const bool is_done = put(schema, value, nullptr);
    options_ = options;
    is_default_ = is_default;
    return is_done;
  }

  // Empty if `encoded` does not fit.
  static std::string plain_text_of(const Schema& schema, const Json& encoded) {
    std::string bytes;
    std::string text;
    return append_encoded(bytes, schema, encoded) && append_plain_json(text, schema, as_bytes(bytes)) ? text : "";
  }

  bool put_by_type(const Schema& schema, const Json& value, const Json* original) {
    if (schema.type == Type::kUnion) return put_union(schema, value, original);
    if (schema.type == Type::kRecord) return put_record(schema, value, original);
    if (schema.type == Type::kArray) return put_array(schema, value, original);
    if (schema.type == Type::kMap) return put_map(schema, value, original);
    if (original != nullptr && plain_text_of(schema, *original) == value.dump())
      return with_options({}, schema, *original, false);
    const std::string_view logical = is_plain() && !schema.properties.empty() ? logical_type(schema) : "";
    switch (schema.type) {
      case Type::kNull:
        return value.is_null() || mismatch(schema, value);
      case Type::kBoolean:
        out_ += value.as_bool() ? '\1' : '\0';
        return value.kind() == Json::Kind::kBool || mismatch(schema, value);
      case Type::kInt:
      case Type::kLong:
        return put_integer(schema, value, logical);
      case Type::kFloat:
      case Type::kDouble:
        return put_fraction(schema, value);
      case Type::kString:
        append_counted(out_, value.as_string());
        return value.is_string() || mismatch(schema, value);
      case Type::kEnum: {
        const auto found = std::ranges::find(schema.symbols, value.as_string());
        append_long(out_, found - schema.symbols.begin());
        return (value.is_string() && found != schema.symbols.end()) || mismatch(schema, value);
      }
      default:
        return put_bytes(schema, value, logical);
    }
  }

  // Accepts 1.0 and 1e3, but does not round.
  bool put_integer(const Schema& schema, const Json& value, std::string_view logical) {
    std::optional<std::int64_t> integer;
    if (value.is_integer()) {
      integer = value.as_integer();
    } else if (value.is_number()) {
      integer = parse_number<std::int64_t>(ExactNumber::of(value).integer_text().value_or(""));
    } else if (is_temporal(logical)) {
      integer = parse_temporal(logical, value.as_string());
    }
    if (!integer || (schema.type == Type::kInt && !std::in_range<std::int32_t>(*integer)))
      return mismatch(schema, value);
    append_long(out_, *integer);
    return true;
  }

  bool put_fraction(const Schema& schema, const Json& value) {
    const auto number = double_of(value);
    const bool is_float = schema.type == Type::kFloat;
    if (!number || (is_float && std::isinf(static_cast<float>(*number)) && !std::isinf(*number)))
      return mismatch(schema, value);
    const bool keeps_integer = !value.is_integer() || static_cast<__int128>(*number) == value.as_integer();
    if (is_plain() && (!keeps_integer || (is_float && !fits_float(*number))))
      return reject(Cause::kRounded, schema, value);
    if (is_float) {
      append_float(out_, static_cast<float>(*number));
    } else {
      append_double(out_, *number);
    }
    return true;
  }

  bool put_bytes(const Schema& schema, const Json& value, std::string_view logical) {
    std::optional<std::string> bytes;
    if (logical == "decimal") {
      const auto number = value.is_integer() ? ExactNumber::of(value) : ExactNumber::parse(value.as_string());
      if (number) bytes = decimal_bytes(schema, *number);
    } else if (value.is_string() && logical == "uuid" && value.as_string().size() >= 32) {
      std::string hex = value.as_string();
      std::erase(hex, '-');
      bytes = hex_decode(hex);
    } else if (value.is_string()) {
      bytes = bytes_of_text(value.as_string());
    }
    if (!bytes || (schema.type == Type::kFixed && std::ssize(*bytes) != schema.size)) return mismatch(schema, value);
    if (schema.type != Type::kFixed) append_long(out_, std::ssize(*bytes));
    out_ += *bytes;
    return true;
  }

  bool put_array(const Schema& schema, const Json& value, const Json* original) {
    if (!value.is_array()) return mismatch(schema, value);
    ItemPairs pairs;
    if (original != nullptr) {
      std::vector<std::string> before;
      std::vector<std::string> after;
      for (const Json& item : original->items()) before.push_back(plain_text_of(*schema.items, item));
      for (const Json& item : value.items()) after.push_back(item.dump());
      pairs = pair_items(before, after);
    }
    if (!value.items().empty()) append_long(out_, std::ssize(value.items()));
    for (std::size_t at = 0; at < value.items().size(); ++at) {
      const Json* old = original != nullptr && pairs.sources[at] ? &original->items()[*pairs.sources[at]] : nullptr;
      if (!put(*schema.items, value.items()[at], old)) return false;
    }
    append_long(out_, 0);
    return true;
  }

  bool put_map(const Schema& schema, const Json& value, const Json* original) {
    if (!value.is_object()) return mismatch(schema, value);
    std::map<std::string, const Json::Member*> before;
    for (std::size_t at = 0; original != nullptr && at < original->members().size(); ++at)
      before[replace_invalid_utf8(original->members()[at].name)] = &original->members()[at];
    if (!value.members().empty()) append_long(out_, std::ssize(value.members()));
    for (const auto& [name, member] : value.members()) {
      const auto old = before.find(name);
      append_counted(out_, old == before.end() ? name : old->second->name);
      if (!put(*schema.items, member, old == before.end() ? nullptr : &old->second->value)) return false;
    }
    append_long(out_, 0);
    return true;
  }

  bool put_record(const Schema& schema, const Json& value, const Json* original) {
    if (!value.is_object()) return mismatch(schema, value);
    MemberFinder members(value);
    MemberFinder old_members(original == nullptr ? value : *original);
    std::size_t used = 0;
    for (const Field& field : schema.fields) {
      const Json* given = members.find(field.name);
      if (given == nullptr && !(options_.uses_defaults && field.default_value))
        return reject(Cause::kMissing, schema, value, field.name);
      used += given == nullptr ? 0 : 1;
      const Json* old = original == nullptr ? nullptr : old_members.find(field.name);
      if (given == nullptr ? put_default(field) : put(*field.type, *given, old)) continue;
      path_.push_back(&field);
      return false;
    }
    if (options_.drops_unknown || used == value.members().size()) return true;
    const auto names_type = [&](const Json::Member& member) {
      return member.name == kTypeMember && is_plain() && member.value.as_string() == schema.full_name();
    };
    if (used + 1 == value.members().size() && std::ranges::any_of(value.members(), names_type)) return true;
    for (const Json::Member& member : value.members()) {
      if (!names_type(member) && std::ranges::count(schema.fields, member.name, &Field::name) == 0)
        return reject(Cause::kUnknown, schema, value, member.name);
    }
    return true;
  }

  // The number of branches if there is none.
  static std::size_t branch_named(const Schema& schema, std::string_view name) {
    const auto has_name = [name](const Schema* one) { return name.ends_with(one->name) && union_tag(*one) == name; };
    return static_cast<std::size_t>(std::ranges::find_if(schema.branches, has_name) - schema.branches.begin());
  }

  static std::size_t wrapped_branch(const Schema& schema, const Json& value) {
    if (value.is_null()) return branch_named(schema, "null");
    return value.members().size() == 1 ? branch_named(schema, value.members().front().name) : schema.branches.size();
  }

  static const Json& unwrapped(const Json& value) { return value.is_null() ? value : value.members().front().value; }
  static const Json& unwrapped(Json&&) = delete;

  bool put_union(const Schema& schema, const Json& value, const Json* original) {
    const std::size_t count = schema.branches.size();
    const std::size_t before = original == nullptr ? count : wrapped_branch(schema, *original);
    const auto attempt = [&](std::size_t at, const Json& content) {
      const std::size_t size = out_.size();
      const std::size_t other_steps = steps_ - extra_steps_;
      append_long(out_, static_cast<std::int64_t>(at));
      if (put(*schema.branches[at], content, at == before ? &unwrapped(*original) : nullptr)) return true;
      out_.resize(size);
      extra_steps_ = steps_ - other_steps;
      return false;
    };
    mismatch(schema, value);
    if (const Json* type = is_plain() ? value.find(kTypeMember) : nullptr) {
      const std::size_t at = branch_named(schema, type->as_string());
      if (at < count && schema.branches[at]->type == Type::kRecord) return attempt(at, value);
    }
    if (before < count && !original->is_null() && attempt(before, value)) return true;
    // The specification gives a default the first branch that fits.
    for (int distance = 0; options_.form != JsonForm::kEncoding && distance <= 3; ++distance) {
      for (std::size_t at = 0; at < count; ++at) {
        const Schema& branch = *schema.branches[at];
        if ((branch.type == Type::kNull) != value.is_null()) continue;
        const bool has_choice = !is_default_ && (count > 2 || schema.branches[count - 1 - at]->type != Type::kNull);
        if ((has_choice ? branch_distance(branch, value) : 0) == distance && attempt(at, value)) return true;
      }
    }
    const std::size_t named = options_.form == JsonForm::kUnwrapped ? count : wrapped_branch(schema, value);
    return named < count && attempt(named, unwrapped(value));
  }

  std::string& out_;
  EncodeOptions options_;
  std::size_t max_size_ = out_.size() + kMaxBytes;
  bool is_default_ = false;
  std::size_t depth_ = 0;
  std::size_t steps_ = 0;
  std::size_t extra_steps_ = 0;  // in defaults, and in branches that did not fit

  Cause cause_ = Cause::kMismatch;
  const Schema* failed_schema_ = nullptr;
  const Json* failed_value_ = nullptr;
  std::string_view failed_name_;
  std::vector<const Field*> path_;  // the innermost first
};

}  // namespace

Result<> append_encoded(std::string& out, const Schema& schema, const Json& value, EncodeOptions options) {
  JsonEncoder encoder(out, options);
  return encoder.put(schema, value, options.original) ? Result<>() : encoder.error();
}

Result<> append_default(std::string& out, const Field& field) {
  JsonEncoder encoder(out, {});
  return encoder.put_default(field) ? Result<>() : encoder.error();
}

}  // namespace dohle::registry::avro
