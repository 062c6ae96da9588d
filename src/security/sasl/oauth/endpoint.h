// An identity provider's JWKS or token endpoint: an http, https or file URL.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <base/result.h>
#include <http/client.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "sasl/blocking_calls.h"
#include "sasl/mechanism_settings.h"

namespace dohle::security {

struct OAuthEndpoint {
  std::string description;  // for messages: the setting and the URL, without user and query
  std::optional<http::Url> server;
  std::string path;  // of the file if there is no server, otherwise the request's target
  PropertyMap ssl_options;
  PropertyMap system_properties;                          // for the proxy
  std::optional<std::vector<std::string>> redirect_urls;  // the only targets of redirects; nothing: any
  std::string authorization;                              // the header of requests that have none of their own
  std::string bearer_token_file;                          // the same, read for each request
  bool sends_accept_header = true;
  std::int64_t retries = 0;  // while it is unavailable
  runtime::Duration retry_pause{};
  runtime::Duration connect_timeout = std::chrono::seconds(5);
  runtime::Duration read_timeout = std::chrono::seconds(5);
};

inline constexpr std::string_view kAllowedUrlsProperty = "org.apache.kafka.sasl.oauthbearer.allowed.urls";

// `setting` names the URL in messages. `ssl_options` override the JVM's default stores.
[[nodiscard]] Result<OAuthEndpoint> make_oauth_endpoint(const MechanismSettings& settings, PropertyMap ssl_options,
                                                        std::string_view setting, const std::string& url);
[[nodiscard]] Result<> check_oauth_url(const MechanismSettings& settings, std::string_view setting,
                                       const std::string& url);
// For Kafka's own handlers.
// The URL must be listed in the system property org.apache.kafka.sasl.oauthbearer.allowed.urls (CVE-2025-27817).
[[nodiscard]] Result<OAuthEndpoint> read_oauth_endpoint(const MechanismSettings& settings, const JaasEntry& login,
                                                        std::string_view setting, const std::string& url);
// The path must be listed in org.apache.kafka.sasl.oauthbearer.allowed.files. An empty one passes.
[[nodiscard]] Result<> check_oauth_file(const MechanismSettings& settings, std::string_view setting,
                                        const std::string& path);

// "&name=value", percent-encoded; empty for an empty value.
[[nodiscard]] std::string form_field(std::string_view name, std::string_view value);
[[nodiscard]] std::string basic_authorization(const std::string& id, const std::string& secret);

// Blocks. Fails with kInvalidConfig.
[[nodiscard]] Result<std::string> read_oauth_file(const SaslRuntime& runtime, const std::string& path);
// Whether the endpoint was unavailable, as opposed to having rejected the request.
[[nodiscard]] bool is_unavailable(const Error& error);

// Sends one request at a time, off the shard. Its arguments must outlive it.
class OAuthEndpointClient {
 public:
  OAuthEndpointClient(const OAuthEndpoint& endpoint, const SaslRuntime& runtime, std::string thread_name)
      : endpoint_(endpoint), runtime_(runtime), blocking_(runtime, std::move(thread_name)) {}

  // GET, or POST if there is a body. Returns the body of a successful response, or the content of the file.
  // Redirects are followed within the timeout, if they keep the scheme and the endpoint allows their target.
  [[nodiscard]] runtime::Task<Result<std::string>> fetch(std::string authorization = {}, std::string body = {});
  // False if cancel() has interrupted it.
  [[nodiscard]] runtime::Task<bool> pause(runtime::Duration duration) { return runtime::sleep_for(duration, &stop_); }
  [[nodiscard]] BlockingCalls& blocking() { return blocking_; }
  void cancel();

 private:
  [[nodiscard]] runtime::Task<Result<std::string>> post_or_get(std::string authorization, const std::string& body);
  [[nodiscard]] runtime::Task<Result<http::ClientResponse>> send(const http::ClientRequest& request);
  [[nodiscard]] Result<std::unique_ptr<http::Client>> make_client() const;

  const OAuthEndpoint& endpoint_;
  const SaslRuntime& runtime_;
  BlockingCalls blocking_;
  std::unique_ptr<http::Client> client_;
  runtime::StopSource stop_;
};

}  // namespace dohle::security
