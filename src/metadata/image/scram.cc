#include <metadata/scram.h>

#include <algorithm>
#include <array>

#include <base/check.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <protocol/messages/user_scram_credential_record.h>

namespace dohle::metadata {
namespace {

struct Named {
  ScramMechanism mechanism;
  std::string_view name;
};
constexpr std::array<Named, 2> kMechanisms = {
    {{ScramMechanism::kSha256, "SCRAM-SHA-256"}, {ScramMechanism::kSha512, "SCRAM-SHA-512"}}};

const EVP_MD* hash_of(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? EVP_sha256() : EVP_sha512();
}

std::vector<std::uint8_t> hmac(const EVP_MD* hash, Bytes key, std::string_view text) {
  std::vector<std::uint8_t> out(EVP_MD_get_size(hash));
  DOHLE_CHECK(HMAC(hash, key.data(), static_cast<int>(key.size()), as_bytes(text).data(), text.size(), out.data(),
                   nullptr) != nullptr);
  return out;
}

}  // namespace

std::optional<std::string_view> scram_name(std::int8_t mechanism) {
  for (const Named& row : kMechanisms) {
    if (static_cast<std::int8_t>(row.mechanism) == mechanism) return row.name;
  }
  return std::nullopt;
}

std::optional<ScramMechanism> scram_named(std::string_view name) {
  for (const Named& row : kMechanisms) {
    if (row.name == name) return row.mechanism;
  }
  return std::nullopt;
}

std::vector<std::uint8_t> make_salt(runtime::Random& random) {
  const auto bytes = random.uuid().bytes();
  return {bytes.begin(), bytes.end()};
}

std::vector<std::uint8_t> salt_password(ScramMechanism mechanism, std::string_view password, Bytes salt,
                                        std::int32_t iterations) {
  std::vector<std::uint8_t> out(EVP_MD_get_size(hash_of(mechanism)));
  // OpenSSL rejects fewer than one iteration; Kafka computes one.
  DOHLE_CHECK(PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), salt.data(),
                                static_cast<int>(salt.size()), std::max(iterations, 1), hash_of(mechanism),
                                static_cast<int>(out.size()), out.data()) == 1);
  return out;
}

ScramCredential make_credential(ScramMechanism mechanism, Bytes salted_password, Bytes salt, std::int32_t iterations) {
  const EVP_MD* hash = hash_of(mechanism);
  const std::vector<std::uint8_t> client_key = hmac(hash, salted_password, "Client Key");
  std::vector<std::uint8_t> stored_key(client_key.size());
  DOHLE_CHECK(EVP_Digest(client_key.data(), client_key.size(), stored_key.data(), nullptr, hash, nullptr) == 1);
  return {.salt = {salt.begin(), salt.end()},
          .stored_key = stored_key,
          .server_key = hmac(hash, salted_password, "Server Key"),
          .iterations = iterations};
}

protocol::UserScramCredentialRecord to_record(std::string_view user, ScramMechanism mechanism,
                                              const ScramCredential& credential) {
  protocol::UserScramCredentialRecord out;
  out.name = user;
  out.mechanism = static_cast<std::int8_t>(mechanism);
  out.salt = credential.salt;
  out.stored_key = credential.stored_key;
  out.server_key = credential.server_key;
  out.iterations = credential.iterations;
  return out;
}

}  // namespace dohle::metadata
