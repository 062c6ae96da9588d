// SCRAM (RFC 5802, RFC 7677): its four messages and its keys. As in Kafka, passwords are not normalized.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <base/result.h>
#include <runtime/random.h>
#include <security/digest.h>
#include <security/sasl.h>

namespace dohle::security {

inline constexpr std::int32_t kMinScramIterations = 4096;
// The controller stores at most 16384, but storage formatting accepts more. This bounds the work that a server can ask
// of a client.
inline constexpr std::int32_t kMaxScramClientIterations = 100'000;
inline constexpr std::size_t kMaxScramMessageBytes = 16 * 1024;

struct ScramClientFirst {
  std::string gs2_header;
  std::string bare;  // the rest of the message, which the proof covers
  std::string authorization_id;
  std::string user;
  std::string nonce;
  bool is_token = false;  // the extension "tokenauth=true" (KIP-48)
};

struct ScramServerFirst {
  std::string nonce;
  std::string salt;
  std::int32_t iterations = 0;
};

struct ScramClientFinal {
  std::string without_proof;
  std::string channel_binding;
  std::string nonce;
  std::string proof;
};

// Each fails with kMalformed, and does not quote the message.
[[nodiscard]] Result<ScramClientFirst> parse_scram_client_first(std::string_view message);
[[nodiscard]] Result<ScramServerFirst> parse_scram_server_first(std::string_view message);
[[nodiscard]] Result<ScramClientFinal> parse_scram_client_final(std::string_view message);
// The server's signature; kPermissionDenied for an error message.
[[nodiscard]] Result<std::string> parse_scram_server_final(std::string_view message);

struct ScramKeys {
  std::string client_key;  // the server does not have it
  std::string stored_key;
  std::string server_key;
};

[[nodiscard]] HashAlgorithm scram_hash(SaslMechanism mechanism);
// Takes milliseconds.
[[nodiscard]] ScramKeys derive_scram_keys(HashAlgorithm hash, std::string_view password, std::string_view salt,
                                          std::int32_t iterations);
// ClientKey to ClientProof, and back. Empty if `value` does not have the size of the hash.
[[nodiscard]] std::string xor_client_signature(HashAlgorithm hash, std::string_view stored_key,
                                               std::string_view auth_message, std::string_view value);
[[nodiscard]] std::string make_scram_nonce(runtime::Random& random);

}  // namespace dohle::security
