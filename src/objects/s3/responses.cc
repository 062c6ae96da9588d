#include "s3/responses.h"

#include <algorithm>
#include <array>
#include <utility>

#include <base/percent.h>
#include <base/utc_time.h>
#include <fmt/format.h>

#include "rest/rest_client.h"
#include "rest/xml.h"

namespace dohle::objects {
namespace {

struct Cause {
  Errc code;
  std::string_view sentence;
};

constexpr Cause kThrottled{Errc::kWouldBlock, "the server throttles requests"};
constexpr Cause kDenied{Errc::kPermissionDenied, "access is denied"};
constexpr Cause kBadCredentials{Errc::kAuthenticationFailed, "the server does not accept the credentials"};
constexpr Cause kExpired{Errc::kAuthenticationFailed, "the credentials have expired"};
constexpr Cause kWrongRegion{Errc::kInvalidConfig, "the region or endpoint is wrong"};
constexpr Cause kDamaged{Errc::kCorrupt, "the bytes were damaged in transit"};
constexpr Cause kOverQuota{Errc::kNoSpace, "the quota is exhausted"};
constexpr Cause kMissing{Errc::kNotFound, "the object does not exist"};

constexpr auto kCausesByCode = std::to_array<std::pair<std::string_view, Cause>>({
    {"NoSuchKey", kMissing},
    {"NoSuchVersion", kMissing},
    {"QuotaExceeded", kOverQuota},
    {"XMinioAdminBucketQuotaExceeded", kOverQuota},
    {"NoSuchUpload", {Errc::kNotFound, "the multipart upload does not exist"}},
    {"NoSuchBucket", {Errc::kInvalidConfig, "the bucket does not exist"}},
    {"InvalidBucketName", {Errc::kInvalidConfig, "the bucket's name is not valid"}},
    {"AuthorizationHeaderMalformed", kWrongRegion},
    {"IllegalLocationConstraintException", kWrongRegion},
    {"InvalidRegion", kWrongRegion},
    {"AccessDenied", kDenied},
    {"InvalidAccessKeyId", kBadCredentials},
    {"InvalidToken", kBadCredentials},
    {"InvalidTokenId", kBadCredentials},
    {"SignatureDoesNotMatch", {Errc::kAuthenticationFailed, "the secret key is wrong"}},
    {"ExpiredToken", kExpired},
    {"TokenRefreshRequired", kExpired},
    {"RequestTimeTooSkewed",
     {Errc::kClosed, "this machine's clock differs from the server's, or the request was delayed"}},
    {"SlowDown", kThrottled},
    {"SlowDownRead", kThrottled},
    {"SlowDownWrite", kThrottled},
    {"RequestLimitExceeded", kThrottled},
    {"Throttling", kThrottled},
    {"ThrottlingException", kThrottled},
    {"KMS.ThrottlingException", kThrottled},
    {"RequestTimeout", {Errc::kTimedOut, "the server did not receive the request in time"}},
    {"OperationAborted", {Errc::kClosed, "another request conflicts with this one"}},
    {"ConditionalRequestConflict", {Errc::kClosed, "another request conflicts with this one"}},
    {"BadDigest", kDamaged},
    {"IncompleteBody", kDamaged},
    {"XAmzContentSHA256Mismatch", kDamaged},
    {"PreconditionFailed", {Errc::kAlreadyExists, "another write has created or changed the object"}},
    {"EntityTooSmall", {Errc::kInvalidRequest, "a part is too small"}},
    {"InvalidPart", {Errc::kInvalidRequest, "the server lacks a part"}},
    {"NotImplemented", {Errc::kUnsupported, "the server does not implement the request"}},
});

std::optional<std::string> listed_key(pugi::xml_node key, bool is_encoded) {
  return is_encoded ? decode_percent(xml_text(key), PercentForm::kQuery) : xml_text(key);
}

// `entry_name` and `tag_name` are the elements of an object and of its ETag.
std::optional<ListPage> listed_page(pugi::xml_node result, const char* entry_name, const char* tag_name,
                                    std::string token) {
  ListPage out;
  const std::string is_truncated = xml_text(result.child("IsTruncated"));
  if (is_truncated == "true") out.next_page_token = std::move(token);
  if (is_truncated != "false" && out.next_page_token.empty()) return std::nullopt;
  const bool is_encoded = xml_text(result.child("EncodingType")) == "url";
  for (const pugi::xml_node entry : result.children(entry_name)) {
    auto key = listed_key(entry.child("Key"), is_encoded);
    const auto size = parse_unsigned(xml_text(entry.child("Size")));
    const auto modified_ms = parse_time_ms(xml_text(entry.child("LastModified")));
    if (!key || key->empty() || !size || !modified_ms) return std::nullopt;
    out.objects.push_back({std::move(*key), *size, xml_text(entry.child(tag_name)), *modified_ms});
  }
  return out;
}

}  // namespace

std::string error_code_in(const http::ClientResponse& response) {
  return xml_text(response.body, "Code").substr(0, 100);
}

std::optional<Error> error_in(const http::ClientResponse& response, bool has_xml_body, std::string_view name) {
  const bool is_success = response.status >= 200 && response.status < 300;
  if (is_success && !(has_xml_body && has_xml_element(response.body, "Error"))) return std::nullopt;
  const std::string code = error_code_in(response);
  const std::string detail =
      code.empty() ? "" : fmt::format("{}: {}", code, xml_text(response.body, "Message").substr(0, 500));
  Error error = error_for_status(response.status, name, detail);
  const auto* const known = std::ranges::find(kCausesByCode, code, &std::pair<std::string_view, Cause>::first);
  if (known != kCausesByCode.end() && response.status != 412 && response.status != 501) {
    error = {known->second.code,
             fmt::format("{}: {} (status {}, {})", name, known->second.sentence, response.status, detail)};
  }
  std::string region(response.header("x-amz-bucket-region"));
  if (region.empty()) region = xml_text(response.body, "Region");
  if (!region.empty() && error.code == Errc::kInvalidConfig) {
    error.message.insert(error.message.size() - 1, "; the bucket is in " + region.substr(0, 100));
  }
  return error;
}

std::optional<ListPage> parse_listing(std::string_view xml) {
  const XmlDocument document(xml);
  const pugi::xml_node result = document.find("ListBucketResult");
  return listed_page(result, "Contents", "ETag", xml_text(result.child("NextContinuationToken")));
}

std::optional<ListPage> parse_versions(std::string_view xml) {
  const XmlDocument document(xml);
  const pugi::xml_node result = document.find("ListVersionsResult");
  const std::string key =
      listed_key(result.child("NextKeyMarker"), xml_text(result.child("EncodingType")) == "url").value_or("");
  return listed_page(result, "Version", "VersionId",
                     key.empty() ? "" : xml_text(result.child("NextVersionIdMarker")) + '\n' + key);
}

}  // namespace dohle::objects
