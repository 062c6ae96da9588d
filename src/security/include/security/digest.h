// Hashes, HMAC and PBKDF2 from OpenSSL, over binary strings.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace dohle::security {

enum class HashAlgorithm : std::uint8_t { kSha256, kSha512 };

[[nodiscard]] std::string hash_of(HashAlgorithm algorithm, std::string_view data);
[[nodiscard]] std::string hmac_of(HashAlgorithm algorithm, std::string_view key, std::string_view data);
// As long as the hash. Takes milliseconds.
[[nodiscard]] std::string pbkdf2_of(HashAlgorithm algorithm, std::string_view password, std::string_view salt,
                                    std::int32_t iterations);

// The one way to compare secrets: the time reveals neither where they differ nor whether their lengths do.
[[nodiscard]] bool is_same_secret(std::string_view a, std::string_view b);

}  // namespace dohle::security
