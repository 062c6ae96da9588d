// The server settings that the REST APIs of Connect and of the Schema Registry share.
#pragma once

#include <string_view>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <http/server.h>
#include <http/url.h>

namespace dohle::http {

// Reads rest.max.body.bytes, rest.allowed.hosts, access.control.allow.origin and access.control.allow.methods.
// `own_name` is a host name that is always allowed; it may be empty. Fails with kInvalidConfig.
[[nodiscard]] Result<ServerOptions> rest_options(const PropertyMap& settings, std::string_view own_name);
// The setting `listeners` of Confluent's servers: URLs such as http://0.0.0.0:8081. Without a host, a listener takes
// all addresses. Fails with kInvalidConfig.
[[nodiscard]] Result<std::vector<Url>> read_listener_urls(std::string_view text);
// Whether rest_options() reads the setting, or it is rest.password.file.
[[nodiscard]] bool is_rest_setting(std::string_view key);

}  // namespace dohle::http
