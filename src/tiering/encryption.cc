#include <tiering/encryption.h>

#include <array>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/rsa.h>
#include <security/aes_gcm.h>

namespace dohle::tiering {
namespace {

constexpr std::size_t kKeyBytes = 32;
static_assert(kEncryptionOverhead == security::kGcmOverheadBytes);

enum class Direction : std::uint8_t { kDecrypt, kEncrypt };

// Errors that stay in OpenSSL's queue would be blamed on the thread's next TLS call.
std::unexpected<Error> openssl_failure(Errc code, std::string message) {
  ERR_clear_error();
  return fail(code, std::move(message));
}

bool fill_randomly(MutableBytes bytes) { return RAND_bytes(bytes.data(), static_cast<int>(bytes.size())) == 1; }

std::optional<std::vector<std::uint8_t>> run_oaep(Direction direction, EVP_PKEY* pair, Bytes in) {
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> context(EVP_PKEY_CTX_new(pair, nullptr),
                                                                            &EVP_PKEY_CTX_free);
  EVP_PKEY_CTX* const rsa = context.get();
  const bool encrypts = direction == Direction::kEncrypt;
  std::vector<std::uint8_t> out(static_cast<std::size_t>(EVP_PKEY_get_size(pair)));
  std::size_t size = out.size();
  const bool is_done =
      rsa != nullptr && (encrypts ? EVP_PKEY_encrypt_init(rsa) : EVP_PKEY_decrypt_init(rsa)) == 1 &&
      EVP_PKEY_CTX_set_rsa_padding(rsa, RSA_PKCS1_OAEP_PADDING) == 1 &&
      EVP_PKEY_CTX_set_rsa_oaep_md(rsa, EVP_sha3_512()) == 1 &&
      EVP_PKEY_CTX_set_rsa_mgf1_md(rsa, EVP_sha3_512()) == 1 &&
      (encrypts ? EVP_PKEY_encrypt : EVP_PKEY_decrypt)(rsa, out.data(), &size, in.data(), in.size()) == 1;
  if (!is_done) return std::nullopt;
  out.resize(size);
  return out;
}

std::shared_ptr<EVP_PKEY> read_pem_key(std::string_view pem, decltype(&PEM_read_bio_PUBKEY) read) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                                                       &BIO_free);
  const auto no_password = [](char*, int, int, void*) { return -1; };
  return {text ? read(text.get(), nullptr, no_password, nullptr) : nullptr, &EVP_PKEY_free};
}

}  // namespace

Result<DataKey> DataKey::generate() {
  DataKey out{std::vector<std::uint8_t>(kKeyBytes), std::vector<std::uint8_t>(kKeyBytes)};
  if (!fill_randomly(out.key) || !fill_randomly(out.aad)) return openssl_failure(Errc::kInternal, "no random bytes");
  return out;
}

Result<> DataKey::encrypt(Bytes plain, std::string& out) const { return security::gcm_encrypt({key, aad}, plain, out); }

Result<std::string> DataKey::decrypt(Bytes encrypted) const { return security::gcm_decrypt({key, aad}, encrypted); }

Result<> KeyRing::add(const std::string& name, std::string_view public_pem, std::string_view private_pem) {
  const auto public_key = read_pem_key(public_pem, &PEM_read_bio_PUBKEY);
  auto pair = read_pem_key(private_pem, &PEM_read_bio_PrivateKey);
  // With different halves, segments would be uploaded that nobody can read.
  if (!public_key || !pair || EVP_PKEY_eq(public_key.get(), pair.get()) != 1 ||
      !run_oaep(Direction::kEncrypt, pair.get(), std::array<std::uint8_t, kKeyBytes>{})) {
    return openssl_failure(
        Errc::kInvalidConfig,
        fmt::format("the files of key pair {} must be the public key and the unencrypted private key "
                    "of one RSA pair with at least 2048 bits, in PEM format",
                    name));
  }
  pairs_[name] = std::move(pair);
  return {};
}

Result<evp_pkey_st*> KeyRing::find(const std::string& name) const {
  const auto at = pairs_.find(name);
  if (at != pairs_.end()) return at->second.get();
  return fail(Errc::kInvalidConfig, fmt::format("key pair {} is not in encryption.key.pairs", name));
}

Result<WrappedKey> KeyRing::wrap(const std::string& name, const DataKey& key) const {
  DOHLE_ASSIGN(EVP_PKEY* const pair, find(name));
  auto wrapped = run_oaep(Direction::kEncrypt, pair, key.key);
  if (!wrapped) return openssl_failure(Errc::kInternal, "the data key cannot be encrypted");
  return WrappedKey{name, std::move(*wrapped), key.aad};
}

Result<DataKey> KeyRing::unwrap(const WrappedKey& wrapped) const {
  DOHLE_ASSIGN(EVP_PKEY* const pair, find(wrapped.key_pair));
  auto key = run_oaep(Direction::kDecrypt, pair, wrapped.key);
  if (!key) {
    return openssl_failure(Errc::kCorrupt, fmt::format("key pair {} does not decrypt the data key", wrapped.key_pair));
  }
  return DataKey{std::move(*key), wrapped.aad};
}

}  // namespace dohle::tiering
