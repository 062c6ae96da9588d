#include <base/config_keys.h>

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <memory>
#include <type_traits>
#include <utility>

#include <base/ascii.h>
#include <base/check.h>
#include <base/property_lists.h>
#include <fmt/format.h>

namespace dohle {
namespace {

bool matches_in_any_case(std::string_view a, std::string_view b) {
  const auto fold = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
  return std::ranges::equal(a, b, {}, fold, fold);
}

std::string_view significant_text(std::string_view value, KeyRules rules) {
  return (rules & kUntrimmed) != 0 ? value : trimmed_setting(value);
}

// The whole text must be the number.
template <typename T>
std::errc scan_number(std::string_view text, T& number) {
  const char* const last = std::to_address(text.end());
  const auto [end, error] = std::from_chars(std::to_address(text.begin()), last, number);
  return end == last ? error : std::errc::invalid_argument;
}

template <typename T>
void store_setting(void* variable, std::string_view text) {
  T& out = *static_cast<T*>(variable);
  if constexpr (std::is_same_v<T, bool>) {
    out = matches_in_any_case(trimmed_setting(text), "true");
  } else if constexpr (std::is_same_v<T, std::string>) {
    out = text;
  } else if constexpr (std::is_same_v<T, double>) {
    scan_number(text, out);
  } else if constexpr (std::is_integral_v<T>) {
    if (const auto number = setting_integer(text)) out = static_cast<T>(*number);
  } else {
    out = list_items(text);
  }
}

template <typename T>
ConfigKey bound_key(std::string_view name, KeyType type, T& variable, std::string_view about) {
  return {.name = name, .type = type, .about = about, .variable = &variable, .store = store_setting<T>};
}

// Why a value is invalid, in both wordings.
struct Violation {
  std::string expected;
  std::string kafka_reason;
};

std::optional<Violation> integer_violation(const ConfigKey& key, std::string_view text, KeyRules rules) {
  const std::int64_t max = key.type == KeyType::kInt ? std::min<std::int64_t>(key.max, INT32_MAX) : key.max;
  std::int64_t number = 0;
  const std::errc error = scan_number(text, number);
  if (error == std::errc() && number >= key.min && number <= max) return std::nullopt;
  if (error == std::errc::result_out_of_range && (rules & kLenient) != 0) return std::nullopt;
  return Violation{key.max != INT64_MAX   ? fmt::format("an integer from {} to {}", key.min, max)
                   : key.min != INT64_MIN ? fmt::format("an integer of at least {}", key.min)
                                          : "an integer",
                   error == std::errc() ? fmt::format("Value must be in [{},...,{}]", key.min, max) : "Not a number"};
}

std::optional<Violation> find_violation(const ConfigKey& key, std::string_view text, KeyRules rules) {
  if (key.type == KeyType::kInt || key.type == KeyType::kLong) return integer_violation(key, text, rules);
  if (key.type == KeyType::kFraction) {
    double number = 0;
    if (scan_number(text, number) == std::errc() && number >= key.min_fraction && number <= key.max_fraction) {
      return std::nullopt;
    }
    const std::string range = fmt::format("a number from {} to {}", key.min_fraction, key.max_fraction);
    return Violation{range, "Value must be " + range};
  }
  if (key.type == KeyType::kBoolean && (rules & kLenient) == 0 && !matches_in_any_case(text, "true") &&
      !matches_in_any_case(text, "false")) {
    return Violation{"true or false", "Expected value to be either true or false"};
  }
  if (key.allowed.empty() || find_allowed(key, text, rules) != nullptr) return std::nullopt;
  const std::string words = fmt::format("{}", fmt::join(key.allowed, ", "));
  return Violation{"one of " + words, "String must be one of: " + words};
}

}  // namespace

ConfigKey config_key(std::string_view name, bool& variable, std::string_view about) {
  return bound_key(name, KeyType::kBoolean, variable, about);
}

ConfigKey config_key(std::string_view name, std::string& variable, std::string_view about) {
  return bound_key(name, KeyType::kString, variable, about);
}

ConfigKey config_key(std::string_view name, std::vector<std::string>& variable, std::string_view about) {
  return bound_key(name, KeyType::kList, variable, about);
}

template <typename Integer>
ConfigKey config_key(std::string_view name, Integer& variable, std::int64_t min, std::int64_t max,
                     std::string_view about) {
  ConfigKey key = bound_key(name, sizeof(Integer) < 8 ? KeyType::kInt : KeyType::kLong, variable, about);
  key.min = min;
  key.max = max;
  return key;
}
template ConfigKey config_key(std::string_view, std::int16_t&, std::int64_t, std::int64_t, std::string_view);
template ConfigKey config_key(std::string_view, std::int32_t&, std::int64_t, std::int64_t, std::string_view);
template ConfigKey config_key(std::string_view, std::int64_t&, std::int64_t, std::int64_t, std::string_view);
template ConfigKey config_key(std::string_view, std::size_t&, std::int64_t, std::int64_t, std::string_view);

ConfigKey config_key(std::string_view name, double& variable, double min, double max, std::string_view about) {
  ConfigKey key = bound_key(name, KeyType::kFraction, variable, about);
  key.min_fraction = min;
  key.max_fraction = max;
  return key;
}

ConfigKey choice_key(std::string_view name, std::string& variable, std::vector<std::string_view> allowed,
                     std::string_view about, KeyRules rules) {
  ConfigKey key = config_key(name, variable, about);
  key.allowed = std::move(allowed);
  key.rules = rules;
  return key;
}

ConfigKey password_key(std::string_view name, std::string& variable, std::string_view about) {
  return bound_key(name, KeyType::kPassword, variable, about);
}

Result<> read_keys(const PropertyMap& properties, const ConfigKeys& keys, KeyRules rules) {
  for (const ConfigKey& key : keys) {
    DOHLE_CHECK(key.store != nullptr);
    const auto found = properties.find(key.name);
    if (found == properties.end()) continue;
    const std::string_view text = significant_text(found->second, rules | key.rules);
    if (text.empty() && ((rules | key.rules) & kBlankIsUnset) != 0) continue;
    DOHLE_TRY(check_key(key, found->second, rules));
    const std::string_view* word = find_allowed(key, text, rules);
    key.store(key.variable, word != nullptr ? *word : text);
  }
  return {};
}

Result<> check_key(const ConfigKey& key, std::string_view value, KeyRules rules) {
  rules |= key.rules;
  const std::string_view text = significant_text(value, rules);
  const auto violation = find_violation(key, text, rules);
  if (!violation) return {};
  const bool has_kafka_wording = (rules & kKafkaWording) != 0;
  if (has_kafka_wording && key.type != KeyType::kBoolean) value = text;
  if (key.type == KeyType::kPassword) value = "[hidden]";
  return fail(Errc::kInvalidConfig,
              has_kafka_wording
                  ? fmt::format("Invalid value {} for configuration {}: {}", value, key.name, violation->kafka_reason)
                  : fmt::format("{} is '{}'; expected {}", key.name, value,
                                key.expected.empty() ? std::string_view(violation->expected) : key.expected));
}

bool defines_key(const ConfigKeys& keys, std::string_view name) {
  return std::ranges::find(keys, name, &ConfigKey::name) != keys.end();
}

const std::string_view* find_allowed(const ConfigKey& key, std::string_view value, KeyRules rules) {
  rules |= key.rules;
  const std::string_view text = significant_text(value, rules);
  for (const std::string_view& word : key.allowed) {
    if ((rules & kExactCase) != 0 ? word == text : matches_in_any_case(word, text)) return &word;
  }
  return nullptr;
}

std::optional<std::int64_t> setting_integer(std::string_view value) {
  return parse_number<std::int64_t>(trimmed_setting(value));
}

}  // namespace dohle
