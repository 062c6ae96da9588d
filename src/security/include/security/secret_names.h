// Recognizes secrets by their names, where no definition says which settings are secret. No I/O.
#pragma once

#include <string_view>

namespace dohle::security {

// Whether the last words of `name` denote a secret, as in `ssl.key.password`, but not in `password.encoder.iterations`.
// `name` is that of a setting, a URL's parameter, an HTTP header or a JSON member. Case and separators are ignored.
[[nodiscard]] bool is_secret_name(std::string_view name);

// Also true if an earlier word does. Use it to hide values, where a false match does no harm.
[[nodiscard]] bool may_be_secret_name(std::string_view name);

}  // namespace dohle::security
