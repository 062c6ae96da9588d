#include <security/digest.h>

#include <base/bytes.h>
#include <base/check.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

namespace dohle::security {
namespace {

const EVP_MD* evp_of(HashAlgorithm algorithm) {
  return algorithm == HashAlgorithm::kSha256 ? EVP_sha256() : EVP_sha512();
}

// Calls `compute` with a buffer of the hash's size.
template <typename F>
std::string compute_digest(HashAlgorithm algorithm, F compute) {
  std::string out(EVP_MD_get_size(evp_of(algorithm)), '\0');
  const bool succeeded = compute(reinterpret_cast<unsigned char*>(out.data()));
  DOHLE_CHECK(succeeded);
  return out;
}

}  // namespace

std::string hash_of(HashAlgorithm algorithm, std::string_view data) {
  return compute_digest(algorithm, [&](unsigned char* out) {
    return EVP_Digest(data.data(), data.size(), out, nullptr, evp_of(algorithm), nullptr) == 1;
  });
}

std::string hmac_of(HashAlgorithm algorithm, std::string_view key, std::string_view data) {
  return compute_digest(algorithm, [&](unsigned char* out) {
    return HMAC(evp_of(algorithm), key.empty() ? "" : key.data(), static_cast<int>(key.size()), as_bytes(data).data(),
                data.size(), out, nullptr) != nullptr;
  });
}

std::string pbkdf2_of(HashAlgorithm algorithm, std::string_view password, std::string_view salt,
                      std::int32_t iterations) {
  return compute_digest(algorithm, [&](unsigned char* out) {
    return PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), as_bytes(salt).data(),
                             static_cast<int>(salt.size()), iterations, evp_of(algorithm),
                             EVP_MD_get_size(evp_of(algorithm)), out) == 1;
  });
}

bool is_same_secret(std::string_view a, std::string_view b) {
  const std::string first = hash_of(HashAlgorithm::kSha256, a);
  const std::string second = hash_of(HashAlgorithm::kSha256, b);
  return CRYPTO_memcmp(first.data(), second.data(), first.size()) == 0;
}

}  // namespace dohle::security
