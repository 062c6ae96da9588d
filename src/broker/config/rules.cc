// The rules that a value must meet, and their descriptions.
#include <algorithm>
#include <cctype>
#include <cmath>

#include <base/ascii.h>
#include <base/duration.h>
#include <fmt/format.h>

#include <broker/config/quorum.h>
#include <broker/config/value.h>

namespace dohle::broker::config {
namespace {

using Items = std::vector<std::string>;

bool digits(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](unsigned char c) { return std::isdigit(c) != 0; });
}

std::optional<double> number(const Value& value) {
  if (const auto* i = std::get_if<std::int32_t>(&value)) return static_cast<double>(*i);
  if (const auto* l = std::get_if<std::int64_t>(&value)) return static_cast<double>(*l);
  if (const auto* d = std::get_if<double>(&value)) return *d;
  return std::nullopt;
}

bool meets_list(const Rule& rule, const Value& value) {
  const auto* items = std::get_if<Items>(&value);
  if (items == nullptr) return rule.null_allowed;
  if (items->empty()) return rule.empty_allowed;
  return std::ranges::all_of(*items, [&](const std::string& item) {
    return !item.empty() && (rule.words.empty() || std::ranges::find(rule.words, item) != rule.words.end());
  });
}

// Nothing, or partition:broker.
bool is_replica(std::string_view item) {
  const auto colon = item.find(':');
  return item.empty() ||
         (colon != std::string_view::npos && digits(item.substr(0, colon)) && digits(item.substr(colon + 1)));
}

bool is_replica_list(const Items& items) {
  return std::ranges::all_of(items, is_replica) || fmt::to_string(fmt::join(items, "")) == "*";
}

bool is_reset_strategy(std::string_view text) {
  constexpr std::string_view kByDuration = "by_duration:";
  return text == "earliest" || text == "latest" ||
         (text.starts_with(kByDuration) && parse_duration_ms(text.substr(kByDuration.size())).value_or(-1) >= 0);
}

bool one_of(const Rule& rule, const Value& value, bool any_case) {
  const auto* text = std::get_if<std::string>(&value);
  return text != nullptr && std::ranges::find(rule.words, any_case ? ascii_upper(*text) : *text) != rule.words.end();
}

bool in_range(const Rule& rule, const Value& value) {
  const auto n = number(value);
  return n && *n >= rule.min && *n <= rule.max;
}

std::string range_text(const Rule& rule) {
  const auto text = [](double d) { return d == std::floor(d) ? fmt::format("{:.0f}", d) : fmt::format("{}", d); };
  if (std::isinf(rule.max)) return "of at least " + text(rule.min);
  return fmt::format("from {} to {}", text(rule.min), text(rule.max));
}

std::string rule_text(const Rule& rule) {
  switch (rule.kind) {
    case Rule::Kind::kRange:
      return range_text(rule);
    case Rule::Kind::kOneOf:
    case Rule::Kind::kOneOfAnyCase:
      return fmt::format("one of {}", fmt::join(rule.words, ", "));
    case Rule::Kind::kList:
      if (!rule.words.empty()) return fmt::format("of {}", fmt::join(rule.words, ", "));
      return rule.empty_allowed ? "without empty items" : "with at least one item and no empty ones";
    case Rule::Kind::kNonEmpty:
      return "that is not empty";
    case Rule::Kind::kNonNull:
      return "";
    case Rule::Kind::kGzipLevel:
      return "from 1 to 9, or -1";
    case Rule::Kind::kQuorumVoters:
      return "of id@host:port";
    case Rule::Kind::kHostPorts:
      return "of host:port";
    case Rule::Kind::kReplicaList:
      return "of partition:broker, or *";
    case Rule::Kind::kResetStrategy:
      return "that is earliest, latest or by_duration:PnDTnHnMn.nS";
  }
  return "";
}

std::string_view type_text(ValueType type) {
  switch (type) {
    case ValueType::kBoolean:
      return "true or false";
    case ValueType::kInt:
      return "a 32-bit integer";
    case ValueType::kShort:
      return "a 16-bit integer";
    case ValueType::kLong:
      return "a 64-bit integer";
    case ValueType::kDouble:
      return "a number";
    case ValueType::kList:
      return "a comma-separated list";
    case ValueType::kClass:
      return "a class name";
    default:
      return "a text";
  }
}

}  // namespace

bool meets(const Rule& rule, const Value& value) {
  const auto* items = std::get_if<Items>(&value);
  const auto* text = std::get_if<std::string>(&value);
  switch (rule.kind) {
    case Rule::Kind::kRange:
      return in_range(rule, value);
    case Rule::Kind::kOneOf:
      return one_of(rule, value, false);
    case Rule::Kind::kOneOfAnyCase:
      return one_of(rule, value, true);
    case Rule::Kind::kList:
      return meets_list(rule, value);
    case Rule::Kind::kNonEmpty:
      return text == nullptr || !text->empty();
    case Rule::Kind::kNonNull:
      return !std::holds_alternative<std::monostate>(value);
    case Rule::Kind::kGzipLevel:
      return number(value) && (*number(value) == -1 || (*number(value) >= 1 && *number(value) <= 9));
    case Rule::Kind::kQuorumVoters:
      return items != nullptr && parse_voters(*items).has_value();
    case Rule::Kind::kHostPorts:
      return items != nullptr && parse_host_ports(*items).has_value();
    case Rule::Kind::kReplicaList:
      return items != nullptr && is_replica_list(*items);
    case Rule::Kind::kResetStrategy:
      return text != nullptr && is_reset_strategy(*text);
  }
  return false;
}

std::string allowed_text(const Setting& setting) {
  std::string out(type_text(setting.type));
  for (const Rule& rule : setting.rules) {
    const std::string text = rule_text(rule);
    if (text.empty()) continue;
    if (rule.kind == Rule::Kind::kOneOf || rule.kind == Rule::Kind::kOneOfAnyCase) {
      out = text;
    } else {
      out += " " + text;
    }
  }
  return out;
}

}  // namespace dohle::broker::config
