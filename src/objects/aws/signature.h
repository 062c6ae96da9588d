// AWS Signature Version 4. No I/O.
//
// libcurl can sign too, but version 7.88 sorts a header after those whose names it is a prefix of, as the headers of
// server-side encryption are, and S3 rejects the signature.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <http/client.h>
#include <objects/aws_credentials.h>

namespace dohle::objects {

struct SigningScope {
  std::string_view service;  // "s3" or "sts"
  std::string_view region;
  std::int64_t now_ms = 0;
};

// Adds the Authorization and x-amz-* headers. The request's header names are in lower case, and its target is in
// canonical form: percent-encoded, with the query parameters sorted and each followed by '='.
void sign_request(http::ClientRequest& request, const AwsCredentials& credentials, const SigningScope& scope);

// How far the server's clock is ahead of `now_ms`, if that may be why it has rejected a request.
[[nodiscard]] std::optional<std::int64_t> clock_skew_in(const http::ClientResponse& response, std::int64_t now_ms);

// The raw bytes of the digest. Empty in FIPS mode.
[[nodiscard]] std::string md5_digest(std::string_view bytes);

}  // namespace dohle::objects
