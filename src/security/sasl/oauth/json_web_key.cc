#include "sasl/oauth/json_web_key.h"

#include <algorithm>
#include <array>
#include <utility>

#include <base/base64.h>
#include <base/collections.h>
#include <fmt/format.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <security/openid.h>

namespace dohle::security {
namespace {

constexpr int kMinRsaBits = 2048;  // RFC 7518, section 3.3
constexpr std::size_t kMaxJwksKeys = 1000;

struct JwsAlgorithm {
  std::string_view name;
  std::string_view key_type;
  const char* digest;
  int coordinate_bytes = 0;  // ECDSA only
};

constexpr std::array<JwsAlgorithm, 10> kJwsAlgorithms = {{{"RS256", "RSA", "SHA256"},
                                                          {"RS384", "RSA", "SHA384"},
                                                          {"RS512", "RSA", "SHA512"},
                                                          {"PS256", "RSA", "SHA256"},
                                                          {"PS384", "RSA", "SHA384"},
                                                          {"PS512", "RSA", "SHA512"},
                                                          {"ES256", "P-256", "SHA256", 32},
                                                          {"ES384", "P-384", "SHA384", 48},
                                                          {"ES512", "P-521", "SHA512", 66},
                                                          {"EdDSA", "Ed25519", nullptr}}};

template <typename T>
auto owned_by(T* pointer, void (*release)(T*)) {
  return std::unique_ptr<T, void (*)(T*)>(pointer, release);
}

// TLS connections of the same thread would take errors left in OpenSSL's queue for their own.
struct ErrorQueueCleaner {
  ~ErrorQueueCleaner() { ERR_clear_error(); }
};

std::vector<std::uint8_t> jwk_bytes(const Json& jwk, std::string_view name) {
  return base64url_decode(jwk.text_of(name)).value_or(std::vector<std::uint8_t>());
}

BIGNUM* to_bignum(Bytes bytes) { return BN_bin2bn(bytes.data(), static_cast<int>(bytes.size()), nullptr); }

EVP_PKEY* build_public_key(const char* type, OSSL_PARAM_BLD* builder) {
  const auto parameters = owned_by(OSSL_PARAM_BLD_to_param(builder), OSSL_PARAM_free);
  const auto context = owned_by(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr), EVP_PKEY_CTX_free);
  EVP_PKEY* key = nullptr;
  if (parameters && context && EVP_PKEY_fromdata_init(context.get()) == 1) {
    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get());
  }
  return key;
}

EVP_PKEY* make_public_key(const Json& jwk, const std::string& type) {
  const auto builder = owned_by(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  if (type == "RSA") {
    const auto modulus = owned_by(to_bignum(jwk_bytes(jwk, "n")), BN_free);
    const auto exponent = owned_by(to_bignum(jwk_bytes(jwk, "e")), BN_free);
    if (BN_num_bits(modulus.get()) < kMinRsaBits || BN_num_bits(exponent.get()) < 2) return nullptr;
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
    OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
    return build_public_key("RSA", builder.get());
  }
  const auto algorithm = std::ranges::find(kJwsAlgorithms, type, &JwsAlgorithm::key_type);
  if (algorithm == kJwsAlgorithms.end()) return nullptr;
  if (algorithm->coordinate_bytes == 0) {
    const auto x = jwk_bytes(jwk, "x");
    return x.empty() ? nullptr : EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, x.data(), x.size());
  }
  std::vector<std::uint8_t> point = {POINT_CONVERSION_UNCOMPRESSED};
  for (const std::string_view name : {"x", "y"}) {
    // Some providers drop or add leading zeros.
    const auto coordinate = owned_by(to_bignum(jwk_bytes(jwk, name)), BN_free);
    const std::size_t at = point.size();
    point.resize(at + algorithm->coordinate_bytes);
    if (BN_bn2binpad(coordinate.get(), &point[at], algorithm->coordinate_bytes) < 0) return nullptr;
  }
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, type.c_str(), 0);
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  return build_public_key("EC", builder.get());
}

bool is_for_signatures(const Json& jwk, KeyUse use) {
  if (use == KeyUse::kAny) return true;
  const Json* operations = jwk.find("key_ops");
  return jwk.text_of("use", use == KeyUse::kSignature ? "" : "sig") == "sig" &&
         (operations == nullptr || std::ranges::count(operations->items(), Json("verify")) > 0);
}

// JWS concatenates the two numbers of an ECDSA signature; OpenSSL wants DER. Empty if the size is wrong.
std::vector<std::uint8_t> ecdsa_to_der(Bytes raw, std::size_t coordinate_bytes) {
  if (raw.size() != 2 * coordinate_bytes) return {};
  const auto signature = owned_by(ECDSA_SIG_new(), ECDSA_SIG_free);
  ECDSA_SIG_set0(signature.get(), to_bignum(raw.first(coordinate_bytes)), to_bignum(raw.last(coordinate_bytes)));
  std::vector<std::uint8_t> der(std::max(0, i2d_ECDSA_SIG(signature.get(), nullptr)));
  std::uint8_t* out = der.data();
  i2d_ECDSA_SIG(signature.get(), &out);
  return der;
}

std::vector<std::uint8_t> ecdsa_from_der(Bytes der, int coordinate_bytes) {
  const std::uint8_t* in = der.data();
  const auto signature = owned_by(d2i_ECDSA_SIG(nullptr, &in, static_cast<long>(der.size())), ECDSA_SIG_free);
  std::vector<std::uint8_t> raw(2 * static_cast<std::size_t>(coordinate_bytes));
  const bool fits = signature && BN_bn2binpad(ECDSA_SIG_get0_r(signature.get()), raw.data(), coordinate_bytes) > 0 &&
                    BN_bn2binpad(ECDSA_SIG_get0_s(signature.get()), &raw[coordinate_bytes], coordinate_bytes) > 0;
  return fits ? raw : std::vector<std::uint8_t>();
}

bool set_padding(const JwsAlgorithm& algorithm, EVP_PKEY_CTX* context) {
  return !algorithm.name.starts_with("PS") || (EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PSS_PADDING) > 0 &&
                                               EVP_PKEY_CTX_set_rsa_pss_saltlen(context, RSA_PSS_SALTLEN_DIGEST) > 0);
}

bool is_signed_by(const Jwt& jwt, const JwsAlgorithm& algorithm, EVP_PKEY* key) {
  std::vector<std::uint8_t> signature(jwt.signature.begin(), jwt.signature.end());
  if (algorithm.coordinate_bytes > 0) signature = ecdsa_to_der(signature, algorithm.coordinate_bytes);
  const auto context = owned_by(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  EVP_PKEY_CTX* key_context = nullptr;
  const Bytes input = as_bytes(jwt.signing_input);
  return !signature.empty() &&
         EVP_DigestVerifyInit_ex(context.get(), &key_context, algorithm.digest, nullptr, nullptr, key, nullptr) == 1 &&
         set_padding(algorithm, key_context) &&
         EVP_DigestVerify(context.get(), signature.data(), signature.size(), input.data(), input.size()) == 1;
}

// Empty if the key does not suit the algorithm.
std::vector<std::uint8_t> make_signature(Bytes input, const JwsAlgorithm& algorithm, EVP_PKEY* key) {
  if ((algorithm.key_type == "RSA") != (EVP_PKEY_is_a(key, "RSA") == 1)) return {};
  const auto context = owned_by(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  EVP_PKEY_CTX* key_context = nullptr;
  std::vector<std::uint8_t> signature(std::max(0, EVP_PKEY_get_size(key)));
  std::size_t size = signature.size();
  if (EVP_DigestSignInit_ex(context.get(), &key_context, algorithm.digest, nullptr, nullptr, key, nullptr) != 1 ||
      !set_padding(algorithm, key_context) ||
      EVP_DigestSign(context.get(), signature.data(), &size, input.data(), input.size()) != 1) {
    return {};
  }
  signature.resize(size);
  return algorithm.coordinate_bytes > 0 ? ecdsa_from_der(signature, algorithm.coordinate_bytes) : signature;
}

}  // namespace

Result<std::vector<JsonWebKey>> parse_jwks(std::string_view text, KeyUse use) {
  const ErrorQueueCleaner cleaner;
  const auto json = parse_json(text);
  const Json* listed = json ? json->find("keys") : nullptr;
  if (listed == nullptr || !listed->is_array() || listed->items().size() > kMaxJwksKeys) {
    return fail(Errc::kMalformed, fmt::format("it is not a JSON Web Key Set of at most {} keys", kMaxJwksKeys));
  }
  std::vector<JsonWebKey> keys;
  for (const Json& jwk : listed->items()) {
    if (!is_for_signatures(jwk, use)) continue;
    const std::string type = jwk.text_of("kty") == "RSA" ? "RSA" : jwk.text_of("crv");
    if (EVP_PKEY* key = make_public_key(jwk, type)) {
      keys.push_back({jwk.text_of("kid"), jwk.text_of("alg"), type, {key, EVP_PKEY_free}});
    }
  }
  return keys;
}

Result<> verify_jwt_signature(const Jwt& jwt, const std::vector<JsonWebKey>& keys, bool needs_same_id) {
  const ErrorQueueCleaner cleaner;
  const JwsAlgorithm* algorithm = find_by(kJwsAlgorithms, &JwsAlgorithm::name, jwt.header.text_of("alg"));
  if (algorithm == nullptr) {
    return fail(Errc::kPermissionDenied, fmt::format("the token's signature algorithm '{}' is not accepted",
                                                     jwt.header.text_of("alg").substr(0, 20)));
  }
  if (jwt.header.find("crit") != nullptr) {
    return fail(Errc::kPermissionDenied, "the token has critical header parameters, which are not supported");
  }
  const Json* named = jwt.header.find("kid");
  const bool has_id = named != nullptr && !named->is_null();
  if (has_id && !named->is_string()) return fail(Errc::kPermissionDenied, "the token's key id is not a string");
  const std::string id = has_id ? named->as_string() : "";
  bool has_candidate = false;
  for (const JsonWebKey& key : keys) {
    if (key.type != algorithm->key_type || ((has_id || needs_same_id) && key.id != id)) continue;
    if (!key.algorithm.empty() && key.algorithm != algorithm->name) continue;
    if (is_signed_by(jwt, *algorithm, key.key.get())) return {};
    has_candidate = true;
    if (!has_id && !needs_same_id) break;
  }
  if (has_candidate) return fail(Errc::kPermissionDenied, "the token's signature is invalid");
  return fail(Errc::kNotFound, fmt::format("the JWKS has no {} key with id '{}'", algorithm->name, id.substr(0, 100)));
}

Result<std::string> sign_jwt(const Json& header, const Json& claims, std::string_view private_key_pem,
                             const std::string& passphrase) {
  const ErrorQueueCleaner cleaner;
  const JwsAlgorithm* algorithm = find_by(kJwsAlgorithms, &JwsAlgorithm::name, header.text_of("alg"));
  if (algorithm == nullptr) return fail(Errc::kInvalidConfig, "unsupported signature algorithm");
  const auto source =
      owned_by(BIO_new_mem_buf(as_bytes(private_key_pem).data(), static_cast<int>(private_key_pem.size())), BIO_vfree);
  std::string password = passphrase;  // never null, or OpenSSL would ask on the terminal
  const auto key = owned_by(source ? PEM_read_bio_PrivateKey(source.get(), nullptr, nullptr, password.data()) : nullptr,
                            EVP_PKEY_free);
  if (!key) return fail(Errc::kInvalidConfig, "it is not a PEM private key, or the passphrase is wrong");
  const std::string input = jwt_signing_input(header, claims);
  const auto signature = make_signature(as_bytes(input), *algorithm, key.get());
  if (signature.empty()) return fail(Errc::kInvalidConfig, fmt::format("the key does not suit {}", algorithm->name));
  return input + '.' + base64url_encode(signature);
}

Result<Json> verify_token(std::string_view token, std::string_view jwks, const TokenExpectations& expected) {
  DOHLE_ASSIGN(Jwt jwt, parse_jwt(token));
  DOHLE_ASSIGN(const auto keys, parse_jwks(jwks));
  DOHLE_TRY(verify_jwt_signature(jwt, keys));
  ClaimRules rules{.issuer = expected.issuer, .clock_skew_ms = 60'000};
  if (!expected.audience.empty()) rules.audiences.push_back(expected.audience);
  DOHLE_TRY(check_claims(jwt.claims, rules, expected.now_ms));
  return std::move(jwt.claims);
}

}  // namespace dohle::security
