#include <broker/config/value.h>

#include <algorithm>
#include <cctype>

#include <base/ascii.h>
#include <base/check.h>
#include <base/java_number.h>
#include <base/tokens.h>
#include <fmt/format.h>

namespace dohle::broker::config {
namespace {

template <typename T>
std::optional<T> parse_integer(std::string_view text) {
  if (text.starts_with('+')) {
    text.remove_prefix(1);
    if (text.starts_with('-')) return std::nullopt;
  }
  return parse_number<T>(text);
}

std::optional<double> parse_double(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  if (!text.empty() && (std::toupper(text.back()) == 'D' || std::toupper(text.back()) == 'F') && text.size() > 1 &&
      (std::isdigit(static_cast<unsigned char>(text[text.size() - 2])) != 0 || text[text.size() - 2] == '.')) {
    text.remove_suffix(1);  // Java's literal suffixes
  }
  return parse_number<double>(text);
}

std::unexpected<Error> bad(const Setting& setting, std::optional<std::string_view> text) {
  const std::string shown = setting.sensitive() ? "(hidden)" : text ? fmt::format("'{}'", *text) : "null";
  return fail(Errc::kInvalidConfig, fmt::format("{} for configuration {} is not allowed; it must be {}", shown,
                                                setting.name, allowed_text(setting)));
}

template <typename T>
Result<Value> or_bad(const Setting& setting, std::string_view text, std::optional<T> parsed) {
  if (!parsed) return bad(setting, text);
  return Value(*parsed);
}

// A list keeps the first of equal items, as ConfigDef does for lists with a list rule.
void drop_duplicates(const Setting& setting, Value& value) {
  auto* items = std::get_if<std::vector<std::string>>(&value);
  const bool listed =
      std::ranges::any_of(setting.rules, [](const Rule& rule) { return rule.kind == Rule::Kind::kList; });
  if (items == nullptr || !listed) return;
  std::vector<std::string> kept;
  for (auto& item : *items) {
    if (std::ranges::find(kept, item) == kept.end()) kept.push_back(std::move(item));
  }
  *items = std::move(kept);
}

}  // namespace

std::string_view trim(std::string_view text) {
  const auto blank = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  while (!text.empty() && blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && blank(text.back())) text.remove_suffix(1);
  return text;
}

bool contains(const std::vector<std::string>& items, std::string_view item) {
  return std::ranges::find(items, item) != items.end();
}

std::vector<std::string> split_list(std::string_view text) {
  std::vector<std::string> out;
  if (trim(text).empty()) return out;
  for (const std::string_view item : split_fields(text, ',')) out.emplace_back(trim(item));
  return out;
}

std::vector<std::string> split_map(std::string_view text) {
  auto items = split_list(text);
  while (!items.empty() && items.back().empty()) items.pop_back();
  return items;
}

Result<Value> parse_type(const Setting& setting, std::string_view raw) {
  const std::string_view text = trim(raw);
  switch (setting.type) {
    case ValueType::kBoolean:
      if (ascii_lower(text) == "true") return Value(true);
      if (ascii_lower(text) == "false") return Value(false);
      return bad(setting, raw);
    case ValueType::kInt:
      return or_bad(setting, raw, parse_integer<std::int32_t>(text));
    case ValueType::kLong:
      return or_bad(setting, raw, parse_integer<std::int64_t>(text));
    case ValueType::kDouble:
      return or_bad(setting, raw, parse_double(text));
    case ValueType::kShort:
      return or_bad<std::int32_t>(setting, raw, parse_integer<std::int16_t>(text));
    case ValueType::kList:
      return Value(split_list(text));
    default:
      return Value(std::string(text));
  }
}

Result<Value> parse_value(const Setting& setting, std::optional<std::string_view> text) {
  Value value;
  if (text) {
    DOHLE_ASSIGN(value, parse_type(setting, *text));
  }
  drop_duplicates(setting, value);
  for (const Rule& rule : setting.rules) {
    if (!meets(rule, value)) return bad(setting, to_text(value));
  }
  return value;
}

Result<Value> default_value(const Setting& setting) {
  if (setting.required) {
    return fail(Errc::kInvalidConfig, fmt::format("configuration {} is missing; it has no default", setting.name));
  }
  return parse_value(setting, setting.fallback);
}

std::optional<std::string> to_text(const Value& value) {
  struct Printer {
    std::optional<std::string> operator()(std::monostate) const { return std::nullopt; }
    std::optional<std::string> operator()(bool b) const { return b ? "true" : "false"; }
    std::optional<std::string> operator()(std::int32_t i) const { return std::to_string(i); }
    std::optional<std::string> operator()(std::int64_t i) const { return std::to_string(i); }
    std::optional<std::string> operator()(double d) const { return java_double(d); }
    std::optional<std::string> operator()(const std::string& s) const { return s; }
    std::optional<std::string> operator()(const std::vector<std::string>& items) const {
      return fmt::format("{}", fmt::join(items, ","));
    }
  };
  return std::visit(Printer{}, value);
}

Result<Values> Values::parse(Table table, const TextMap& texts, const Fallback& fallback) {
  Values out(table);
  for (const Setting& setting : settings(table)) {
    const auto at = texts.find(setting.name);
    if (at == texts.end() && setting.dynamic_only && setting.required) {
      out.values_.emplace_back();
      continue;
    }
    DOHLE_ASSIGN(auto value, at == texts.end() ? fallback(setting) : parse_value(setting, at->second));
    out.values_.push_back(std::move(value));
  }
  return out;
}

const Value& Values::get(std::string_view name) const {
  const Setting* at = find_setting(table_, name);
  DOHLE_CHECK(at != nullptr);
  return values_[static_cast<std::size_t>(at - settings(table_).data())];
}

std::optional<std::string> Values::find_string(std::string_view name) const {
  const auto* text = std::get_if<std::string>(&get(name));
  return text == nullptr ? std::nullopt : std::optional(*text);
}

std::optional<std::int64_t> Values::find_integer(std::string_view name) const {
  const Value& value = get(name);
  if (const auto* i = std::get_if<std::int32_t>(&value)) return *i;
  if (const auto* l = std::get_if<std::int64_t>(&value)) return *l;
  return std::nullopt;
}

runtime::Duration Values::get_duration(std::string_view name) const {
  return runtime::from_ms(find_integer(name).value());
}

}  // namespace dohle::broker::config
