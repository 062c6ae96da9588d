#include "worker/listeners.h"

#include <fmt/format.h>

#include <connect/config.h>
#include <http/rest_options.h>
#include <http/url.h>

namespace dohle::connect {
namespace {

constexpr std::uint16_t kPort = 8083;

}  // namespace

Result<RestListeners> rest_listeners(const PropertyMap& worker, const std::string& host) {
  const Config config({}, worker);
  RestListeners out;
  for (const std::string& text : config.list("listeners")) {
    auto url = http::parse_url(text, http::UrlForm::kListener);
    if (!url) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("listeners has '{}'; expected a list of http://HOST:PORT and https://HOST:PORT", text));
    }
    out.urls.push_back(std::move(*url));
  }
  const std::string& advertised = config.text("rest.advertised.host.name");
  if (out.urls.empty()) {
    out.is_local_only = advertised.empty();
    out.urls.push_back({.host = out.is_local_only ? "127.0.0.1" : "", .port = kPort});
  }
  const http::Url& first = out.urls.front();
  const bool is_any = first.host.empty() || first.host == "0.0.0.0" || first.host == "::";
  const std::string name = !advertised.empty() ? advertised : (is_any ? host : first.host);
  const std::string& port = config.text("rest.advertised.port");
  out.advertised = fmt::format("{}:{}", name, port.empty() ? std::to_string(first.port) : port);
  DOHLE_ASSIGN(out.options, http::rest_options(worker, name));
  return out;
}

}  // namespace dohle::connect
