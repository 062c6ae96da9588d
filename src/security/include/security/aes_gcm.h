// AES-256-GCM from OpenSSL, with a random nonce for each message. Any thread.
#pragma once

#include <cstddef>
#include <string>

#include <base/bytes.h>
#include <base/result.h>

namespace dohle::security {

// A nonce before the ciphertext, and a tag after it.
inline constexpr std::size_t kGcmOverheadBytes = 12 + 16;

struct GcmKey {
  Bytes key;  // 32 bytes
  Bytes aad;  // authenticated, but not stored
};

// Appends to `out`.
[[nodiscard]] Result<> gcm_encrypt(const GcmKey& key, Bytes plain, std::string& out);
// kCorrupt if the bytes or the key are not the ones that were used.
[[nodiscard]] Result<std::string> gcm_decrypt(const GcmKey& key, Bytes encrypted);

}  // namespace dohle::security
