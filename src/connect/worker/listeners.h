// Where a worker's REST face listens, and by which name others know it.
#pragma once

#include <string>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <http/server.h>
#include <http/url.h>

namespace dohle::connect {

struct RestListeners {
  std::vector<http::Url> urls;
  std::string advertised;      // host:port
  bool is_local_only = false;  // nobody has said otherwise
  http::ServerOptions options = {};
};
// listeners, rest.advertised.host.name and rest.advertised.port. `host` is this machine's name.
[[nodiscard]] Result<RestListeners> rest_listeners(const PropertyMap& worker, const std::string& host);

}  // namespace dohle::connect
