// JSON Web Keys (RFC 7517) and JWT signatures (RFC 7518): RS*, PS*, ES* and EdDSA. There is no "none" and no HMAC, and
// keys never come from a token's header.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <base/json.h>
#include <base/result.h>
#include <openssl/types.h>
#include <security/jwt_signing.h>

#include "sasl/oauth/jwt.h"

namespace dohle::security {

struct JsonWebKey {
  std::string id;
  std::string algorithm;  // empty: any that suits the type
  std::string type;       // "RSA", or the curve
  std::shared_ptr<EVP_PKEY> key;
};

// Which keys of a set may verify tokens, by their "use" parameter.
enum class KeyUse : std::uint8_t { kSignatureOrUnstated, kSignature, kAny };

// Skips keys that are not for signatures, of unknown types, invalid or too short. The result may be empty, which is how
// an issuer withdraws its keys (RFC 7517, section 5). kMalformed if the text is not a key set.
[[nodiscard]] Result<std::vector<JsonWebKey>> parse_jwks(std::string_view text,
                                                         KeyUse use = KeyUse::kSignatureOrUnstated);

// kNotFound if no key fits the token's id and algorithm, so that a newer key set might; otherwise kPermissionDenied.
// A token without an id gets the first key that fits; with `needs_same_id`, only a key without an id fits.
[[nodiscard]] Result<> verify_jwt_signature(const Jwt& jwt, const std::vector<JsonWebKey>& keys,
                                            bool needs_same_id = false);

}  // namespace dohle::security
