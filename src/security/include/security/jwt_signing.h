// Signing a JSON Web Token (RFC 7519) with RS*, PS*, ES* or EdDSA. Any thread.
#pragma once

#include <string>
#include <string_view>

#include <base/json.h>
#include <base/result.h>

namespace dohle::security {

// Signs with the algorithm that `header` names. Fails with kInvalidConfig.
[[nodiscard]] Result<std::string> sign_jwt(const Json& header, const Json& claims, std::string_view private_key_pem,
                                           const std::string& passphrase);

}  // namespace dohle::security
