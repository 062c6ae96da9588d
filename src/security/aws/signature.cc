#include <security/aws/signature.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>

#include <base/bytes.h>
#include <base/hex.h>
#include <base/utc_time.h>
#include <fmt/format.h>
#include <http/url.h>
#include <openssl/evp.h>
#include <security/digest.h>

namespace dohle::security {
namespace {

std::string signing_date(const SigningScope& scope) { return utc_text(scope.now_ms, "%Y%m%d"); }

std::string signing_time(const SigningScope& scope) { return utc_text(scope.now_ms, "%Y%m%dT%H%M%SZ"); }

std::string credential_scope(const SigningScope& scope) {
  return fmt::format("{}/{}/{}/aws4_request", signing_date(scope), scope.region, scope.service);
}

std::string signature_of(std::string_view canonical_request, const AwsCredentials& credentials,
                         const SigningScope& scope) {
  using enum HashAlgorithm;
  std::string key = hmac_of(kSha256, "AWS4" + credentials.secret_access_key, signing_date(scope));
  for (const std::string_view part : std::array<std::string_view, 3>{scope.region, scope.service, "aws4_request"}) {
    key = hmac_of(kSha256, key, part);
  }
  const std::string to_sign = fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", signing_time(scope), credential_scope(scope),
                                          hex_encode(hash_of(kSha256, canonical_request)));
  return hex_encode(hmac_of(kSha256, key, to_sign));
}

}  // namespace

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
  using enum HashAlgorithm;
  const std::string payload_hash = hex_encode(hash_of(kSha256, request.body));
  request.headers.push_back({"x-amz-date", signing_time(scope)});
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

  request.headers.push_back(
      {"authorization",
       fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}", credentials.access_key_id,
                   credential_scope(scope), names, signature_of(canonical, credentials, scope))});
}

std::string canonical_query(const QueryParameters& query) {
  std::string text;
  for (const auto& [name, value] : query)
    text += fmt::format("{}{}={}", text.empty() ? "" : "&", http::encode_percent(name), http::encode_percent(value));
  return text;
}

QueryParameters presign_query(std::string_view host, QueryParameters query, std::int64_t lifetime_seconds,
                              const AwsCredentials& credentials, const SigningScope& scope) {
  query["X-Amz-Algorithm"] = "AWS4-HMAC-SHA256";
  query["X-Amz-Credential"] = fmt::format("{}/{}", credentials.access_key_id, credential_scope(scope));
  query["X-Amz-Date"] = signing_time(scope);
  query["X-Amz-Expires"] = std::to_string(lifetime_seconds);
  query["X-Amz-SignedHeaders"] = "host";
  if (!credentials.session_token.empty()) query["X-Amz-Security-Token"] = credentials.session_token;
  const std::string canonical = fmt::format("GET\n/\n{}\nhost:{}\n\nhost\n{}", canonical_query(query), host,
                                            hex_encode(hash_of(HashAlgorithm::kSha256, "")));
  query["X-Amz-Signature"] = signature_of(canonical, credentials, scope);
  return query;
}

}  // namespace dohle::security
