// Keeps secrets from the browser, such as the passwords that Connect's REST API returns in the clear. Also keeps what a
// page shows in their place, and an empty password field, from being stored as a value. No I/O.
#pragma once

#include <string>
#include <string_view>

#include <base/json.h>
#include <client/kafka_error.h>

namespace dohle::console {

inline constexpr std::string_view kHiddenSecret = "[hidden]";

// Whether a connector's setting evidently holds a secret, other than as a variable of a config provider. This is true
// for fewer settings than with_hidden_secrets() hides.
[[nodiscard]] bool holds_plain_secret(std::string_view name, std::string value);

// Replaces, at any depth, the values of settings whose names suggest a secret, and URLs that hold a password.
// In traces, messages and arrays of strings, only the password itself is replaced.
[[nodiscard]] Json with_hidden_secrets(const Json& response);

// Fails if `value` contains "[hidden]", or if the setting is a secret and `value` is empty or a row of asterisks or
// bullets.
[[nodiscard]] client::Answer<> reject_mask(const std::string& name, const std::string& value);

// Whether a connector's settings may refer to stored ones: a value is a mask or is empty.
[[nodiscard]] bool needs_stored_settings(const Json& config);
// `config` with the stored value for each mask and each empty secret. `stored` is null for a new connector. Fails if a
// mask stands for nothing, or the text around it was edited.
[[nodiscard]] client::Answer<Json> resolve_masks(const Json& config, const Json& stored);

}  // namespace dohle::console
