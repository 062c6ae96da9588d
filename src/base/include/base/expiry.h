// What expires in this process. Its owners register it here, and the metrics, the warnings in the log and
// `dohle doctor` all read this list. Any thread. No I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace dohle {

// Times are in milliseconds since 1970.
struct Expiry {
  std::string_view kind;  // a literal: "certificate", "CRL", "key set", "delegation token" or "access token"
  std::string source;     // the setting, file, URL or owner; holds no secret
  std::int64_t expires_at_ms = 0;
  std::int64_t warn_at_ms = 0;  // by when it should have been renewed
  std::string subject = {};     // of a certificate, or the id of a token

  // Warns for the last quarter of the lifetime, and for at most 14 days. Automatic renewals usually come earlier.
  [[nodiscard]] static Expiry of_lifetime(std::string_view kind, std::string source, std::int64_t issued_at_ms,
                                          std::int64_t expires_at_ms);
  // The same for a delegation token. While it can be renewed, it warns for at most an hour.
  [[nodiscard]] static Expiry of_token(std::string owner, std::int64_t issued_at_ms, std::int64_t expires_at_ms,
                                       std::int64_t max_ms);
  // "The certificate CN=node of ssl.keystore.location=node.pem expires on 2030-01-31 12:00 UTC"
  [[nodiscard]] std::string describe(std::int64_t now_ms) const;
};

// Called on any thread; it must not block.
using ExpirySource = std::function<std::vector<Expiry>()>;
// The source is registered for as long as a copy of this exists.
using ExpiryWatch = std::shared_ptr<const ExpirySource>;

[[nodiscard]] ExpiryWatch watch_expiries(ExpirySource source);
// The earliest one of each kind and source, in the order of their times.
[[nodiscard]] std::vector<Expiry> current_expiries();

// "2030-01-31 12:00 UTC"
[[nodiscard]] std::string utc_date(std::int64_t ms);

}  // namespace dohle
