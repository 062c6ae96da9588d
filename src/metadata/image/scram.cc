#include <metadata/scram.h>

#include <algorithm>

#include <protocol/messages/user_scram_credential_record.h>
#include <security/digest.h>

namespace dohle::metadata {
namespace {

constexpr std::string_view kScramSha256 = "SCRAM-SHA-256";
constexpr std::string_view kScramSha512 = "SCRAM-SHA-512";

security::HashAlgorithm algorithm_of(ScramMechanism mechanism) {
  return mechanism == ScramMechanism::kSha256 ? security::HashAlgorithm::kSha256 : security::HashAlgorithm::kSha512;
}

std::vector<std::uint8_t> digest_bytes(std::string_view digest) { return {digest.begin(), digest.end()}; }

}  // namespace

std::optional<std::string_view> scram_name(std::int8_t mechanism) {
  if (ScramMechanism{mechanism} == ScramMechanism::kSha256) return kScramSha256;
  if (ScramMechanism{mechanism} == ScramMechanism::kSha512) return kScramSha512;
  return std::nullopt;
}

std::optional<ScramMechanism> scram_named(std::string_view name) {
  if (name == kScramSha256) return ScramMechanism::kSha256;
  if (name == kScramSha512) return ScramMechanism::kSha512;
  return std::nullopt;
}

std::vector<std::uint8_t> make_salt(runtime::Random& random) {
  const auto bytes = random.uuid().bytes();
  return {bytes.begin(), bytes.end()};
}

std::vector<std::uint8_t> salt_password(ScramMechanism mechanism, std::string_view password, Bytes salt,
                                        std::int32_t iterations) {
  // OpenSSL rejects fewer than one iteration; Kafka computes one.
  return digest_bytes(security::pbkdf2_of(algorithm_of(mechanism), password, as_text(salt), std::max(iterations, 1)));
}

ScramCredential make_credential(ScramMechanism mechanism, Bytes salted_password, Bytes salt, std::int32_t iterations) {
  const security::HashAlgorithm hash = algorithm_of(mechanism);
  const std::string client_key = security::hmac_of(hash, as_text(salted_password), "Client Key");
  return {.salt = {salt.begin(), salt.end()},
          .stored_key = digest_bytes(security::hash_of(hash, client_key)),
          .server_key = digest_bytes(security::hmac_of(hash, as_text(salted_password), "Server Key")),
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
