// Tables of settings: the name, type, default, valid values and documentation of each, and the rules that parse them.
// The broker has generated tables of its own (broker/config).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/properties.h>
#include <base/result.h>

namespace dohle {

enum class KeyType : std::uint8_t { kString, kInt, kLong, kBoolean, kList, kPassword, kClass, kFraction };

// By default a value is trimmed, booleans and allowed words match in any case, and an error reads
// "<key> is '<value>'; expected <what is allowed>". These bits select the variations that compatibility requires.
using KeyRules = unsigned;
inline constexpr KeyRules kExactCase = 1;      // for allowed words
inline constexpr KeyRules kUntrimmed = 2;      // surrounding whitespace is part of the value
inline constexpr KeyRules kBlankIsUnset = 4;   // a blank value leaves the default
inline constexpr KeyRules kLenient = 8;        // any boolean but "true" is false; an integer beyond 64 bits is ignored
inline constexpr KeyRules kKafkaWording = 16;  // "Invalid value <value> for configuration <key>: ..."

// One row of a table. The default is either the text in `otherwise` or, for a row that is bound to a variable by
// config_key(), the value of that variable before it is read.
struct ConfigKey {
  std::string_view name;
  KeyType type = KeyType::kString;
  std::optional<std::string_view> otherwise = {};  // none: an unbound setting is required
  std::string_view about = {};
  std::vector<std::string_view> allowed = {};  // empty: any text
  std::int64_t min = INT64_MIN;                // of kInt and kLong, inclusive
  std::int64_t max = INT64_MAX;                // kInt is also limited to INT32_MAX
  double min_fraction = 0;
  double max_fraction = 1;
  std::string_view expected = {};  // replaces the generated description of what is allowed
  KeyRules rules = 0;
  void* variable = nullptr;
  void (*store)(void* variable, std::string_view valid_text) = nullptr;
};
using ConfigKeys = std::vector<ConfigKey>;

// Rows that are bound to `variable`. They refer to all their arguments. A range must fit the variable's type.
[[nodiscard]] ConfigKey config_key(std::string_view name, bool& variable, std::string_view about = {});
[[nodiscard]] ConfigKey config_key(std::string_view name, std::string& variable, std::string_view about = {});
[[nodiscard]] ConfigKey config_key(std::string_view name, std::vector<std::string>& variable, std::string_view about);
template <typename Integer>  // int16_t, int32_t, int64_t or size_t
[[nodiscard]] ConfigKey config_key(std::string_view name, Integer& variable, std::int64_t min, std::int64_t max,
                                   std::string_view about);
[[nodiscard]] ConfigKey config_key(std::string_view name, double& variable, double min, double max,
                                   std::string_view about);
// `variable` receives the word as `allowed` spells it.
[[nodiscard]] ConfigKey choice_key(std::string_view name, std::string& variable, std::vector<std::string_view> allowed,
                                   std::string_view about, KeyRules rules = 0);
// Its value never appears in a message.
[[nodiscard]] ConfigKey password_key(std::string_view name, std::string& variable, std::string_view about);

// Stores each setting that is present in the variable of its row, in the order of the table, so that a later row
// overrides an earlier one with the same variable. All rows must be bound. Other properties are ignored.
// `rules` apply in addition to those of each row. Stops at the first invalid value, with kInvalidConfig.
[[nodiscard]] Result<> read_keys(const PropertyMap& properties, const ConfigKeys& keys, KeyRules rules = 0);
// Fails with kInvalidConfig, naming the key, the value and what is allowed.
[[nodiscard]] Result<> check_key(const ConfigKey& key, std::string_view value, KeyRules rules = 0);
[[nodiscard]] bool defines_key(const ConfigKeys& keys, std::string_view name);

// The entry of `key.allowed` that `value` matches, or null.
[[nodiscard]] const std::string_view* find_allowed(const ConfigKey& key, std::string_view value, KeyRules rules = 0);
// A decimal integer with an optional minus sign and surrounding whitespace.
[[nodiscard]] std::optional<std::int64_t> setting_integer(std::string_view value);

}  // namespace dohle
