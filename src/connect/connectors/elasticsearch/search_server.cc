#include "connectors/elasticsearch/search_server.h"

#include <chrono>
#include <cstdint>
#include <utility>

#include <base/base64.h>
#include <connect/connector.h>
#include <connect/json_text.h>
#include <fmt/format.h>
#include <runtime/live/system.h>
#include <security/http_client_factory.h>
#include <records/codec.h>

#include "connectors/elasticsearch/bulk_request.h"
#include "connectors/elasticsearch/search_connection.h"

namespace dohle::connect {
namespace {

std::string gzipped(std::string_view text) {
  std::vector<std::uint8_t> out;
  const auto compressor = records::make_compressor({.type = records::CompressionType::kGzip}, out);
  compressor->write(as_bytes(text));
  compressor->finish();
  return std::string(as_text(out));
}

Result<http::Url> search_address(const std::string& text, const Config& config) {
  auto url = http::parse_url(text, http::UrlForm::kSchemeOptional);
  if (!url || !url->user_info.empty() || !url->query.empty()) {
    return fail(Errc::kInvalidConfig,
                fmt::format("connection.url is '{}'; expected http://HOST:PORT or https://HOST:PORT", text));
  }
  if (!url->is_https && config.is("elastic.security.protocol", "SSL")) {
    return fail(Errc::kInvalidConfig,
                fmt::format("elastic.security.protocol is SSL, but {} is not an https URL", text));
  }
  return url;
}

}  // namespace

std::string reason_of(const http::ClientResponse& response) {
  const auto json = parse_json(response.body);
  const std::string why = json ? reason_in(*json) : "";
  return why.empty() ? "no reason given" : why;
}

Result<std::unique_ptr<SearchServer>> SearchServer::make(const Config& config) {
  auto out = std::make_unique<SearchServer>();
  for (const std::string& url : config.list("connection.url")) {
    DOHLE_ASSIGN(out->addresses_.emplace_back(), search_address(url, config));
  }
  if (out->addresses_.empty()) return fail(Errc::kInvalidConfig, "connection.url is empty; expected http://HOST:PORT");
  const std::string& user = config.text("connection.username");
  if (!user.empty()) {
    out->authorization_ = "Basic " + base64_encode(as_bytes(user + ":" + config.text("connection.password")));
  }
  out->timeout_ =
      runtime::from_ms(config.number("connection.timeout.ms")) + runtime::from_ms(config.number("read.timeout.ms"));
  out->compresses_ = config.flag("connection.compression");
  DOHLE_ASSIGN(http::ClientOptions options, search_client_options(config));
  options.connect_timeout = out->timeout_;
  const security::HttpClientFactory factory(std::move(options), *runtime::make_system_files());
  DOHLE_ASSIGN(out->client_, factory.make(out->addresses_.front().is_https));
  return out;
}

Result<http::ClientResponse> SearchServer::send(const std::string& method, const std::string& path, std::string body,
                                                std::string_view content_type) {
  http::ClientRequest request{
      .method = method, .target = path, .headers = {{"Content-Type", std::string(content_type)}}, .timeout = timeout_};
  if (!authorization_.empty()) request.headers.push_back({"Authorization", authorization_});
  if (compresses_ && !body.empty()) {
    body = gzipped(body);
    request.headers.push_back({"Content-Encoding", "gzip"});
  }
  request.body = body;
  Error why;
  for (std::size_t tried = 0; tried < addresses_.size(); ++tried) {
    request.server = addresses_[next_];
    auto response = client_->send(request);
    const std::string name = request.server.endpoint().to_string();
    if (!response) {
      // A peer that does not speak HTTP is treated as unreachable. Other errors would occur at every address.
      if (!is_worth_another_try(response.error()) && response.error().code != Errc::kMalformed) return response;
      why = {Errc::kClosed, response.error().message};
    } else if (response->status == 401) {
      return fail(Errc::kPermissionDenied,
                  fmt::format("{} rejects this user and password: {}", name, reason_of(*response)));
    } else if (response->status == 407) {
      return fail(Errc::kPermissionDenied, "the proxy rejects proxy.username and proxy.password");
    } else if (response->status != 429 && response->status < 500) {
      return response;
    } else {
      why = {Errc::kClosed, fmt::format("{} responded with {}: {}", name, response->status, reason_of(*response))};
    }
    next_ = (next_ + 1) % addresses_.size();
  }
  return fail(why);
}

}  // namespace dohle::connect
