// PasswordHash: a password as a users file stores it. docs/SECURITY.md lists the forms. No I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <base/result.h>

namespace dohle::http {

struct PasswordHash {
  enum class Scheme : std::uint8_t { kSha256, kSha1, kMd5, kApr1, kCrypt };
  Scheme scheme = Scheme::kSha256;
  std::string value;  // a digest in hex; for kApr1 and kCrypt, the whole text with its salt

  // A plain password is kept as its SHA-256. Fails with kInvalidConfig if `text` looks like a hash that is damaged or
  // of an unknown kind. The message never quotes it.
  [[nodiscard]] static Result<PasswordHash> parse(std::string_view text);
  [[nodiscard]] static PasswordHash of_plain(std::string_view password);

  // Whether matches() takes too long for a shard.
  [[nodiscard]] bool is_slow() const { return scheme >= Scheme::kApr1; }
  // The time taken does not depend on how much of the password is right. Any thread.
  [[nodiscard]] bool matches(std::string_view password) const;
};

}  // namespace dohle::http
