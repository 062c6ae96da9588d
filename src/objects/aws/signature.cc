#include "aws/signature.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>

#include <absl/time/time.h>
#include <base/bytes.h>
#include <base/hex.h>
#include <fmt/format.h>
#include <openssl/evp.h>
#include <security/digest.h>

#include "aws/xml.h"

namespace dohle::objects {

// Servers allow 15 minutes, and STS 5. AWS's SDKs correct the clock from 4.
std::optional<std::int64_t> clock_skew_in(const http::ClientResponse& response, std::int64_t now_ms) {
  constexpr std::int64_t kMaxSkewMs = 240'000;
  const bool is_rejected = response.status == 400 || response.status == 401 || response.status == 403;
  const auto server_ms = parse_time_ms(response.header("Date"));
  if (!is_rejected || !server_ms || std::abs(*server_ms - now_ms) <= kMaxSkewMs) return std::nullopt;
  return *server_ms - now_ms;
}

std::string md5_digest(std::string_view bytes) {
  std::array<std::uint8_t, EVP_MAX_MD_SIZE> out{};
  unsigned int size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), out.data(), &size, EVP_md5(), nullptr) != 1) return {};
  return std::string(as_text(Bytes(out).first(size)));
}

void sign_request(http::ClientRequest& request, const AwsCredentials& credentials, const SigningScope& scope) {
  using enum security::HashAlgorithm;
  const auto& [service, region, now_ms] = scope;
  const std::string time = absl::FormatTime("%Y%m%dT%H%M%SZ", absl::FromUnixMillis(now_ms), absl::UTCTimeZone());
  const std::string_view date = std::string_view(time).substr(0, time.find('T'));
  const std::string payload_hash = hex_encode(hash_of(kSha256, request.body));
  request.headers.push_back({"x-amz-date", time});
  request.headers.push_back({"x-amz-content-sha256", payload_hash});
  if (!credentials.session_token.empty())
    request.headers.push_back({"x-amz-security-token", credentials.session_token});

  std::map<std::string, std::string> sorted{{"host", request.server.authority()}};
  for (const auto& [name, value] : request.headers) sorted.emplace(name, value);
  std::string names;
  std::string lines;
  for (const auto& [name, value] : sorted) {
    names += (names.empty() ? "" : ";") + name;
    lines += fmt::format("{}:{}\n", name, value);
  }
  const std::string_view target = request.target;
  const std::string_view path = target.substr(0, target.find('?'));
  const std::string_view query = target.substr(std::min(path.size() + 1, target.size()));
  const std::string canonical = fmt::format("{}\n{}{}\n{}\n{}\n{}\n{}", request.method, request.server.path, path,
                                            query, lines, names, payload_hash);

  const std::string scope_text = fmt::format("{}/{}/{}/aws4_request", date, region, service);
  std::string key = "AWS4" + credentials.secret_access_key;
  for (const std::string_view part : std::array<std::string_view, 4>{date, region, service, "aws4_request"}) {
    key = hmac_of(kSha256, key, part);
  }
  const std::string to_sign =
      fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", time, scope_text, hex_encode(hash_of(kSha256, canonical)));
  request.headers.push_back(
      {"authorization",
       fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}", credentials.access_key_id,
                   scope_text, names, hex_encode(hmac_of(kSha256, key, to_sign)))});
}

}  // namespace dohle::objects
