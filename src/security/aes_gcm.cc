#include <security/aes_gcm.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <utility>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

namespace dohle::security {
namespace {

constexpr std::size_t kKeyBytes = 32;
constexpr std::size_t kNonceBytes = 12;
constexpr std::size_t kTagBytes = kGcmOverheadBytes - kNonceBytes;

using CipherContext = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;
enum class Direction : std::uint8_t { kDecrypt, kEncrypt };

// Errors that stay in OpenSSL's queue would be blamed on the thread's next TLS call.
std::unexpected<Error> openssl_failure(Errc code, std::string message) {
  ERR_clear_error();
  return fail(code, std::move(message));
}

// Writes as many bytes to `out` as `in` has, and writes or checks the tag.
bool run_gcm(Direction direction, const GcmKey& key, const std::uint8_t* nonce, Bytes in, std::uint8_t* out,
             std::uint8_t* tag) {
  const CipherContext context(EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* const cipher = context.get();
  const bool encrypts = direction == Direction::kEncrypt;
  int size = 0;
  return cipher != nullptr && key.key.size() == kKeyBytes &&
         EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), nullptr, key.key.data(), nonce, encrypts ? 1 : 0) == 1 &&
         EVP_CipherUpdate(cipher, nullptr, &size, key.aad.data(), static_cast<int>(key.aad.size())) == 1 &&
         EVP_CipherUpdate(cipher, out, &size, in.data(), static_cast<int>(in.size())) == 1 &&
         (encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, kTagBytes, tag) == 1) &&
         EVP_CipherFinal_ex(cipher, out + in.size(), &size) == 1 &&
         (!encrypts || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, kTagBytes, tag) == 1);
}

}  // namespace

Result<> gcm_encrypt(const GcmKey& key, Bytes plain, std::string& out) {
  const std::size_t at = out.size();
  out.resize(at + plain.size() + kGcmOverheadBytes);
  auto* const nonce = reinterpret_cast<std::uint8_t*>(out.data() + at);
  std::uint8_t* const body = nonce + kNonceBytes;
  if (RAND_bytes(nonce, kNonceBytes) == 1 &&
      run_gcm(Direction::kEncrypt, key, nonce, plain, body, body + plain.size())) {
    return {};
  }
  return openssl_failure(Errc::kInternal, "encryption failed");
}

Result<std::string> gcm_decrypt(const GcmKey& key, Bytes encrypted) {
  if (encrypted.size() < kGcmOverheadBytes) return fail(Errc::kCorrupt, "the encrypted bytes are too short");
  std::string plain(encrypted.size() - kGcmOverheadBytes, '\0');
  std::array<std::uint8_t, kTagBytes> tag{};
  std::ranges::copy(encrypted.last(kTagBytes), tag.begin());
  if (!run_gcm(Direction::kDecrypt, key, encrypted.data(), encrypted.subspan(kNonceBytes, plain.size()),
               reinterpret_cast<std::uint8_t*>(plain.data()), tag.data())) {
    return openssl_failure(Errc::kCorrupt, "the encrypted bytes do not match their authentication tag");
  }
  return plain;
}

}  // namespace dohle::security
