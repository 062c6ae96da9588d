#include "s3/s3_client.h"

#include <algorithm>
#include <chrono>

#include <base/base64.h>
#include <base/hex.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <security/aws/profiles.h>
#include <security/aws/signature.h>

#include "rest/xml.h"
#include "s3/responses.h"
#include "store_rules.h"

namespace dohle::objects {
namespace {

std::string base64_md5(std::string_view bytes) { return base64_encode(as_bytes(security::md5_digest(bytes))); }

// An IP address has no subdomains, and Amazon's certificate covers only one label.
bool can_be_subdomain(const std::string& bucket, const http::Url& server) {
  const bool is_address =
      server.host.contains(':') || server.host.find_first_not_of("0123456789.") == std::string::npos;
  const char* const allowed =
      server.is_https ? "abcdefghijklmnopqrstuvwxyz0123456789-" : "abcdefghijklmnopqrstuvwxyz0123456789-.";
  return !is_address && bucket.find_first_not_of(allowed) == std::string::npos;
}

// The MD5 of the parts' MD5s, and their count.
std::string multipart_etag(const std::vector<std::string>& etags) {
  std::string digests;
  for (const std::string& etag : etags) {
    const std::string_view hex = trimmed(etag, "\"");
    for (std::size_t at = 0; at < hex.size(); at += 2) {
      digests += static_cast<char>(parse_unsigned(hex.substr(at, 2), 16).value_or(0));
    }
  }
  return fmt::format("\"{}-{}\"", hex_encode(security::md5_digest(digests)), etags.size());
}

std::string upload_query(const MultipartUpload& upload) { return "uploadId=" + http::encode_percent(upload.id); }

// Its parameters are sorted, as the signature requires.
std::string versions_query(const ListRequest& listing) {
  const std::string& token = listing.page_token;
  const std::string version = token.substr(0, token.find('\n'));
  return fmt::format("encoding-type=url{}&max-keys={}&prefix={}{}&versions=",
                     token.empty() ? "" : "&key-marker=" + http::encode_percent(token.substr(token.find('\n') + 1)),
                     listing.max_keys, http::encode_percent(listing.prefix),
                     version.empty() ? "" : "&version-id-marker=" + http::encode_percent(version));
}

}  // namespace

Result<BucketAddress> bucket_address(const S3Options& options, runtime::FileSystem& files) {
  if (!security::is_plain_name(options.bucket)) {
    return fail(Errc::kInvalidConfig, fmt::format("'{}' is not a valid bucket name", options.bucket));
  }
  const security::SharedSettings settings(options.environment, files, options.credentials.profile);
  BucketAddress out{.region = options.region.empty() ? settings.region() : options.region,
                    .ca_bundle = settings.get("AWS_CA_BUNDLE", "ca_bundle")};
  if (out.region.empty()) out.region = "us-east-1";
  DOHLE_ASSIGN(out.server, settings.endpoint("s3", options.endpoint, out.region));
  if (options.is_path_style || !can_be_subdomain(options.bucket, out.server)) {
    out.path = "/" + options.bucket;
  } else {
    out.server.host = options.bucket + "." + out.server.host;
  }
  return out;
}

http::ClientRequest S3Client::request_for(std::string method, std::string_view key, const std::string& query,
                                          std::string_view body) const {
  http::ClientRequest out{.method = std::move(method),
                          .server = address_.server,
                          .target = fmt::format("{}/{}{}{}", address_.path, http::encode_percent(key, "/"),
                                                query.empty() ? "" : "?", query),
                          .body = body,
                          .timeout = timeout_for(body.size())};
  // S3 requires the digest for tags, and an unsigned request has no other.
  const bool needs_md5 = query == "tagging=" || options_.credentials.source == security::CredentialsSource::kAnonymous;
  if (!body.empty() && (options_.sends_md5 || needs_md5)) out.headers.push_back({"content-md5", base64_md5(body)});
  return out;
}

void S3Client::add_customer_key(http::ClientRequest& request) const {
  const std::string& key = options_.customer_key;
  if (key.empty()) return;
  request.headers.push_back({"x-amz-server-side-encryption-customer-algorithm", "AES256"});
  request.headers.push_back({"x-amz-server-side-encryption-customer-key", base64_encode(as_bytes(key))});
  request.headers.push_back({"x-amz-server-side-encryption-customer-key-md5", base64_md5(key)});
}

void S3Client::add_object_headers(http::ClientRequest& request, const ObjectMetadata& metadata) const {
  const auto add_if_set = [&](const char* name, const std::string& value) {
    if (!value.empty()) request.headers.push_back({name, value});
  };
  add_customer_key(request);
  if (options_.customer_key.empty()) add_if_set("x-amz-server-side-encryption", options_.server_side_encryption);
  add_if_set("x-amz-server-side-encryption-aws-kms-key-id", options_.kms_key_id);
  add_if_set("x-amz-acl", options_.canned_acl);
  add_if_set("x-amz-storage-class", options_.storage_class);
  for (const auto& [name, value] : metadata) add_if_set(("x-amz-meta-" + name).c_str(), value);
  request.headers.push_back({"content-type", "application/octet-stream"});
}

void S3Client::authorize(http::ClientRequest& request, const Credentials& credentials, std::int64_t now_ms) const {
  if (options_.credentials.source == security::CredentialsSource::kAnonymous) return;
  security::sign_request(request, credentials, {"s3", address_.region, now_ms});
}

// The response to a read of an object is the object's own bytes.
std::optional<Error> S3Client::error_of(const http::ClientRequest& request, const http::ClientResponse& response,
                                        std::string_view name) {
  const bool is_object = !request.target.contains('?') || request.target.contains("?versionId=");
  return error_in(response, request.method != "GET" || !is_object, name);
}

Result<http::ClientResponse> S3Client::attempt(const http::ClientRequest& request, std::string_view key,
                                               std::string& error_code) {
  http::ClientResponse rejection;
  auto response = send_once(request, key, &rejection);
  error_code = error_code_in(rejection);
  return response;
}

Result<> S3Client::check_bucket() {
  http::ClientRequest request = request_for("GET", "", "max-keys=1");
  request.timeout = std::min<runtime::Duration>(request.timeout, std::chrono::seconds(30));
  std::string error_code;
  auto response = attempt(request, "", error_code);
  if (error_code == "RequestTimeTooSkewed") response = attempt(request, "", error_code);
  if (response || error_code == "AccessDenied") return {};
  return fail(response.error());
}

Result<std::string> S3Client::put(const std::string& key, std::string_view bytes, const WriteCondition& condition,
                                  const ObjectMetadata& metadata) {
  http::ClientRequest request = request_for("PUT", key, "", bytes);
  add_object_headers(request, metadata);
  add_condition(request, condition);
  const auto response = send(request, key);
  // S3's response to If-Match on a missing object.
  if (!response && response.error().code == Errc::kNotFound) return failed_condition(name_of(key), condition);
  if (!response) return fail(response.error());
  if (response->header("ETag").empty()) {
    return fail(Errc::kInvalidConfig, fmt::format("{}: the endpoint is not S3: it returned no ETag", name_of(key)));
  }
  return quoted_etag(response->header("ETag"));
}

Result<MultipartUpload> S3Client::begin_upload(const std::string& key, const ObjectMetadata& metadata) {
  http::ClientRequest request = request_for("POST", key, "uploads=");
  add_object_headers(request, metadata);
  DOHLE_ASSIGN(const http::ClientResponse response, send(request, key));
  MultipartUpload out{key, xml_text(response.body, "UploadId")};
  if (out.id.empty()) return fail(Errc::kClosed, fmt::format("{}: the server started no upload", name_of(key)));
  return out;
}

Result<std::string> S3Client::put_part(MultipartUpload& upload, std::string_view bytes) {
  http::ClientRequest request = request_for(
      "PUT", upload.key, fmt::format("partNumber={}&{}", upload.etags.size() + 1, upload_query(upload)), bytes);
  add_customer_key(request);
  DOHLE_ASSIGN(const http::ClientResponse response, send(request, upload.key));
  std::string etag(response.header("ETag"));
  if (etag.empty()) return fail(Errc::kClosed, fmt::format("{}: a part was not confirmed", name_of(upload.key)));
  return etag;
}

Result<std::string> S3Client::complete(const MultipartUpload& upload, const WriteCondition& condition) {
  std::string xml = "<CompleteMultipartUpload>";
  for (std::size_t i = 0; i < upload.etags.size(); ++i) {
    xml += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", i + 1, xml_escaped(upload.etags[i]));
  }
  xml += "</CompleteMultipartUpload>";
  http::ClientRequest request = request_for("POST", upload.key, upload_query(upload), xml);
  request.headers.push_back({"content-type", "application/xml"});
  request.timeout *= 4;  // the server assembles the parts
  add_condition(request, condition);
  std::string error_code;
  auto etag = with_retries<std::string>([&]() -> Result<std::string> {
    const auto response = attempt(request, upload.key, error_code);
    // After this conflict, S3 wants all parts again.
    if (error_code == "ConditionalRequestConflict") return fail(Errc::kNotFound, response.error().message);
    if (!response) return fail(response.error());
    // The status 200 and white space are sent before the outcome is known.
    if (has_xml_element(response->body, "CompleteMultipartUploadResult")) {
      return quoted_etag(xml_text(response->body, "ETag"));
    }
    return fail(Errc::kClosed, fmt::format("{}: the server did not confirm the upload", name_of(upload.key)));
  });
  if (etag || (etag.error().code != Errc::kNotFound && etag.error().code != Errc::kAlreadyExists)) return etag;
  if (error_code == "NoSuchKey") return failed_condition(name_of(upload.key), condition);
  // An earlier attempt may have succeeded although its response was lost.
  const auto object = head(upload.key);
  if (!object && is_transient(object.error())) return fail(object.error());
  return object && object->etag == multipart_etag(upload.etags) ? object->etag : etag;
}

Result<> S3Client::abort(const MultipartUpload& upload) {
  http::ClientRequest request = request_for("DELETE", upload.key, upload_query(upload));
  request.timeout = std::chrono::seconds(5);
  DOHLE_TRY(send_once(std::move(request), upload.key));
  return {};
}

Result<> S3Client::put_tags(const std::string& key, const ObjectTags& tags) {
  DOHLE_TRY(check_key(key));
  std::string xml = "<Tagging><TagSet>";
  for (const auto& [name, value] : tags) {
    xml += fmt::format("<Tag><Key>{}</Key><Value>{}</Value></Tag>", xml_escaped(name), xml_escaped(value));
  }
  xml += "</TagSet></Tagging>";
  http::ClientRequest request = request_for("PUT", key, "tagging=", xml);
  request.headers.push_back({"content-type", "application/xml"});
  DOHLE_TRY(send(request, key));
  return {};
}

http::ClientRequest S3Client::object_request(std::string method, const std::string& key) const {
  http::ClientRequest request = request_for(std::move(method), key, "");
  if (request.method != "DELETE") add_customer_key(request);
  return request;
}

Result<ObjectInfo> S3Client::head(const std::string& key) {
  DOHLE_TRY(check_key(key));
  const auto response = send(object_request("HEAD", key), key);
  if (!response) {
    if (is_transient(response.error())) return fail(response.error());
    // The response has no body, so a read has to tell a missing object from a missing bucket or expired credentials.
    const auto read = get(key, {0, 1});
    if (!read && read.error().code != Errc::kOffsetOutOfRange) return fail(read.error());
    return fail(Errc::kClosed, fmt::format("{}: HEAD failed, although the object can be read", name_of(key)));
  }
  return parse_object_headers(*response, key, name_of(key));
}

Result<std::string> S3Client::read_metadata(const std::string& key, const std::string& name) {
  DOHLE_TRY(check_key(key));
  DOHLE_ASSIGN(const http::ClientResponse response, send(object_request("HEAD", key), key));
  return std::string(response.header("x-amz-meta-" + name));
}

Result<std::string> S3Client::read(const std::string& key, ByteRange range) {
  if (!options_.reads_first_versions) return get(key, range);
  std::optional<std::string> oldest;
  ListRequest listing{.prefix = key};
  do {
    DOHLE_ASSIGN(ListPage page, list(listing));
    for (ObjectInfo& version : page.objects) {
      if (version.key == key) oldest = std::move(version.etag);
    }
    listing.page_token = std::move(page.next_page_token);
  } while (!listing.page_token.empty());
  return get(key, range, oldest ? "?versionId=" + http::encode_percent(*oldest) : "");
}

http::ClientRequest S3Client::list_request(const ListRequest& listing) const {
  if (options_.reads_first_versions) return request_for("GET", "", versions_query(listing));
  std::string query;
  if (!listing.page_token.empty()) query = "continuation-token=" + http::encode_percent(listing.page_token) + "&";
  query += fmt::format("encoding-type=url&list-type=2&max-keys={}&prefix={}", listing.max_keys,
                       http::encode_percent(listing.prefix));
  return request_for("GET", "", query);
}

std::optional<ListPage> S3Client::parse_page(std::string_view body) const {
  return options_.reads_first_versions ? parse_versions(body) : parse_listing(body);
}

}  // namespace dohle::objects
