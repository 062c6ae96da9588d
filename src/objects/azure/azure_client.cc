#include "azure/azure_client.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include <base/base64.h>
#include <base/percent.h>
#include <base/utc_time.h>
#include <fmt/format.h>
#include <security/aws/signature.h>
#include <security/digest.h>

#include "rest/xml.h"
#include "store_rules.h"

namespace dohle::objects {
namespace {

// The request's header names are in lower case, and no query parameter occurs twice.
std::string shared_key_signature(const http::ClientRequest& request, const AzureContainer& container) {
  std::map<std::string, std::string> headers;
  for (const auto& [name, value] : request.headers) headers[name] = value;
  if (!request.body.empty()) headers["content-length"] = std::to_string(request.body.size());
  std::string text = request.method + "\n";
  for (const char* name : {"content-encoding", "content-language", "content-length", "content-md5", "content-type",
                           "date", "if-modified-since", "if-match", "if-none-match", "if-unmodified-since", "range"}) {
    text += headers[name] + "\n";
  }
  for (const auto& [name, value] : headers) {
    if (name.starts_with("x-ms-")) text += fmt::format("{}:{}\n", name, value);
  }
  const std::string_view target = request.target;
  const std::string_view path = target.substr(0, target.find('?'));
  text += fmt::format("/{}{}{}", container.account, request.server.path, path);
  std::map<std::string_view, std::string> query;
  for (const auto part : target.substr(std::min(path.size() + 1, target.size())) | std::views::split('&')) {
    const std::string_view parameter(part.begin(), part.end());
    const std::size_t equals = parameter.find('=');
    query[parameter.substr(0, equals)] = decode_percent(parameter.substr(equals + 1), PercentForm::kQuery).value_or("");
  }
  for (const auto& [name, value] : query) text += fmt::format("\n{}:{}", name, value);
  return base64_encode(as_bytes(hmac_of(security::HashAlgorithm::kSha256, container.key, text)));
}

class AzureClient final : public RestClient {
 public:
  AzureClient(RestContext& context, security::HttpSend send, AzureContainer container)
      : RestClient(context, std::move(send)), container_(std::move(container)) {}

  Result<std::string> put(const std::string& key, std::string_view bytes, const WriteCondition& condition,
                          const ObjectMetadata& /*metadata*/) override {
    http::ClientRequest request = request_for("PUT", key, "", bytes);
    request.headers.push_back({"x-ms-blob-type", "BlockBlob"});
    return commit(std::move(request), key, condition);
  }

  // There is no request. The id keeps the blocks of two uploads of one blob apart.
  Result<MultipartUpload> begin_upload(const std::string& key, const ObjectMetadata& /*metadata*/) override {
    return MultipartUpload{key, fmt::format("{:016x}", clock().now().since_start.count())};
  }

  // All block ids of a blob have the same length, and no block is empty.
  Result<std::string> put_part(MultipartUpload& upload, std::string_view bytes) override {
    if (bytes.empty()) return "";
    std::string block = base64_encode(as_bytes(fmt::format("{}{:05}", upload.id, upload.etags.size())));
    DOHLE_TRY(
        send(request_for("PUT", upload.key, "?comp=block&blockid=" + http::encode_percent(block), bytes), upload.key));
    return block;
  }

  Result<std::string> complete(const MultipartUpload& upload, const WriteCondition& condition) override {
    std::string xml = R"(<?xml version="1.0" encoding="utf-8"?><BlockList>)";
    for (const std::string& block : upload.etags) {
      if (!block.empty()) xml += fmt::format("<Latest>{}</Latest>", block);
    }
    xml += "</BlockList>";
    return commit(request_for("PUT", upload.key, "?comp=blocklist", xml), upload.key, condition);
  }

  // The server discards uncommitted blocks after a week.
  Result<> abort(const MultipartUpload& /*upload*/) override { return {}; }

  Result<ObjectInfo> head(const std::string& key) override {
    DOHLE_TRY(check_key(key));
    DOHLE_ASSIGN(const http::ClientResponse response, send(request_for("HEAD", key, ""), key));
    return parse_object_headers(response, key, name_of(key));
  }

 private:
  [[nodiscard]] http::ClientRequest object_request(std::string method, const std::string& key) const override {
    return request_for(std::move(method), key, "");
  }

  [[nodiscard]] http::ClientRequest list_request(const ListRequest& listing) const override {
    std::string query = fmt::format("?restype=container&comp=list&maxresults={}", listing.max_keys);
    if (!listing.prefix.empty()) query += "&prefix=" + http::encode_percent(listing.prefix);
    if (!listing.page_token.empty()) query += "&marker=" + http::encode_percent(listing.page_token);
    return request_for("GET", "", query);
  }

  std::optional<ListPage> parse_page(std::string_view body) const override { return parse_azure_listing(body); }

  void authorize(http::ClientRequest& request, const Credentials& credentials, std::int64_t now_ms) const override {
    request.headers.push_back({"x-ms-version", "2021-12-02"});
    request.headers.push_back({"x-ms-date", utc_text(now_ms, kHttpDatePattern)});
    if (!container_.key.empty()) {
      const std::string signature = shared_key_signature(request, container_);
      request.headers.push_back({"authorization", fmt::format("SharedKey {}:{}", container_.account, signature)});
    } else if (!container_.sas_token.empty()) {
      request.target += (request.target.contains('?') ? "&" : "?") + container_.sas_token;
    } else {
      request.headers.push_back({"authorization", "Bearer " + credentials.session_token});
    }
  }

  // The server's message is left out, because it may quote a signature.
  std::optional<Error> error_of(const http::ClientRequest& /*request*/, const http::ClientResponse& response,
                                std::string_view name) override {
    if (response.status / 100 == 2) return std::nullopt;
    const std::string_view code = response.header("x-ms-error-code").substr(0, 100);
    const auto error = [&](Errc kind, std::string_view sentence) {
      return Error{kind, fmt::format("{}: {} (status {}, {})", name, sentence, response.status, code)};
    };
    if (code == "BlobNotFound") return error(Errc::kNotFound, "the object does not exist");
    if (code == "ContainerNotFound") return error(Errc::kInvalidConfig, "the container does not exist");
    if (code == "BlobAlreadyExists") return error(Errc::kAlreadyExists, "the object already exists");
    if (code == "InvalidBlockList") return error(Errc::kNotFound, "the upload does not exist");
    if (code == "AuthenticationFailed")
      return error(Errc::kAuthenticationFailed, "the server does not accept the credentials");
    if (code == "ServerBusy") return error(Errc::kWouldBlock, "the server throttles requests");
    if (code == "Md5Mismatch") return error(Errc::kCorrupt, "the bytes were damaged in transit");
    if ((response.status == 412 && code != "ConditionNotMet") || code == "BlobImmutableDueToPolicy" ||
        code == "BlobImmutableDueToLegalHold")
      return error(Errc::kPermissionDenied, "the blob is locked");
    return error_for_status(response.status, name, code);
  }

  [[nodiscard]] http::ClientRequest request_for(std::string method, std::string_view key, std::string_view query,
                                                std::string_view body = {}) const {
    http::ClientRequest out{.method = std::move(method),
                            .server = container_.server,
                            .target = fmt::format("/{}{}{}{}", container_.name, key.empty() ? "" : "/",
                                                  http::encode_percent(key, "/"), query),
                            .body = body,
                            .timeout = timeout_for(body.size())};
    const std::string digest = body.empty() ? "" : security::md5_digest(body);
    if (!digest.empty()) out.headers.push_back({"content-md5", base64_encode(as_bytes(digest))});
    return out;
  }

  Result<std::string> commit(http::ClientRequest request, const std::string& key, const WriteCondition& condition) {
    add_condition(request, condition);
    DOHLE_ASSIGN(const http::ClientResponse response, send(request, key));
    if (!response.header("ETag").empty()) return quoted_etag(response.header("ETag"));
    return fail(Errc::kInvalidConfig, fmt::format("{}: the endpoint is not Azure: it returned no ETag", name_of(key)));
  }

  AzureContainer container_;
};

}  // namespace

std::optional<ListPage> parse_azure_listing(std::string_view xml) {
  const XmlDocument document(xml);
  const pugi::xml_node result = document.find("EnumerationResults");
  if (result.empty()) return std::nullopt;
  ListPage out{.next_page_token = xml_text(result.child("NextMarker"))};
  for (const pugi::xml_node blob : result.child("Blobs").children("Blob")) {
    const pugi::xml_node properties = blob.child("Properties");
    std::string key = xml_text(blob.child("Name"));
    const auto size = parse_unsigned(xml_text(properties.child("Content-Length")));
    const auto modified_ms = parse_time_ms(xml_text(properties.child("Last-Modified")));
    if (key.empty() || !size || !modified_ms) return std::nullopt;
    out.objects.push_back({std::move(key), *size, quoted_etag(xml_text(properties.child("Etag"))), *modified_ms});
  }
  return out;
}

std::unique_ptr<RestClient> make_azure_client(RestContext& context, security::HttpSend send, AzureContainer container) {
  return std::make_unique<AzureClient>(context, std::move(send), std::move(container));
}

}  // namespace dohle::objects
