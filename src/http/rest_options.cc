#include <http/rest_options.h>

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <base/config_keys.h>
#include <base/property_lists.h>
#include <fmt/format.h>

namespace dohle::http {
namespace {

struct RestSettings {
  std::int32_t max_body_bytes = 16 << 20;
  BrowserGuard guard;
  std::vector<std::string> methods;

  ConfigKeys keys() {
    return {config_key("rest.max.body.bytes", max_body_bytes, 1, INT32_MAX, "Size limit of a request body."),
            config_key("rest.allowed.hosts", guard.allowed_hosts, "Names that the Host header may have."),
            config_key("access.control.allow.origin", guard.allowed_origins, "Origins allowed by CORS."),
            config_key("access.control.allow.methods", methods, "Methods allowed by CORS.")};
  }
};

}  // namespace

Result<ServerOptions> rest_options(const PropertyMap& settings, std::string_view own_name) {
  RestSettings rest;
  DOHLE_TRY(read_keys(settings, rest.keys(), kBlankIsUnset));
  if (!own_name.empty()) rest.guard.allowed_hosts.emplace_back(own_name);
  if (!rest.methods.empty()) rest.guard.allowed_methods = std::move(rest.methods);
  return ServerOptions{.limits = {.body_bytes = static_cast<std::uint64_t>(rest.max_body_bytes)},
                       .max_connections = 1000,
                       .evicts_idle_connections = true,
                       .request_timeout = std::chrono::seconds(30),
                       .guard = std::move(rest.guard)};
}

Result<std::vector<Url>> read_listener_urls(std::string_view text) {
  std::vector<Url> out;
  for (const std::string& item : list_items(text)) {
    auto url = parse_url(item, UrlForm::kListener);
    if (!url) return fail(Errc::kInvalidConfig, fmt::format("listeners: {} is not http://host:port", item));
    if (url->host.empty()) url->host = "0.0.0.0";
    out.push_back(std::move(*url));
  }
  if (out.empty()) return fail(Errc::kInvalidConfig, "listeners: it is empty; http://host:port is expected");
  return out;
}

bool is_rest_setting(std::string_view key) {
  return defines_key(RestSettings().keys(), key) || key == "rest.password.file";
}

}  // namespace dohle::http
