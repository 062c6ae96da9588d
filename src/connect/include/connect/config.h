// Config: a connector's settings, and what is known of them: names, types, defaults, what is allowed.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/config_keys.h>
#include <base/properties.h>
#include <base/result.h>

namespace dohle::connect {

struct ConfigError {
  std::string key;
  std::string why;  // a sentence that names value and what is allowed
};
using ConfigErrors = std::vector<ConfigError>;

// Settings that were checked, with defaults for what is absent. Asking for a key that no ConfigKey names gives nothing.
class Config {
 public:
  Config() = default;
  Config(const ConfigKeys& keys, PropertyMap values);
  [[nodiscard]] const std::string& text(std::string_view key) const;
  [[nodiscard]] std::int64_t number(std::string_view key) const;
  [[nodiscard]] bool flag(std::string_view key) const;
  // Whether it is that word, in whatever case.
  [[nodiscard]] bool is(std::string_view key, std::string_view word) const;
  [[nodiscard]] std::vector<std::string> list(std::string_view key) const;
  [[nodiscard]] const PropertyMap& all() const { return values_; }

 private:
  PropertyMap values_;
};

[[nodiscard]] ConfigErrors check(const ConfigKeys& keys, const PropertyMap& values);

// What stands for a secret wherever settings are shown. A setting that comes back with it is as it was.
inline constexpr std::string_view kHidden = "[hidden]";
[[nodiscard]] std::string shown(const ConfigKeys& keys, std::string_view key, const std::string& value);
[[nodiscard]] PropertyMap shown(const ConfigKeys& keys, const PropertyMap& values);
// kInvalidConfig if a restored secret would be sent to another address than in `before`.
[[nodiscard]] Result<> restore_hidden(const ConfigKeys& keys, const PropertyMap& before, PropertyMap& values);

// What a text in a setting stands for, "${file:/etc/secrets.properties:password}": the same text where no provider of
// the worker has that name. `key` is the setting, for the error.
using ConfigLookup = std::function<Result<std::string>(const std::string& key, const std::string& reference)>;

}  // namespace dohle::connect
