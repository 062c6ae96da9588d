// How the JVM's system properties affect HTTP requests: its default key store and its proxies. No I/O.
#pragma once

#include <optional>

#include <base/properties.h>
#include <http/url.h>

namespace dohle::security {

// The ssl.* settings for javax.net.ssl.keyStore. The JVM presents it only for requests without TLS options of their
// own.
[[nodiscard]] PropertyMap jvm_key_store(const PropertyMap& system_properties);

// The HTTP proxy for `server`, from http.proxyHost, https.proxyHost, their ports and http.nonProxyHosts.
[[nodiscard]] std::optional<http::Url> jvm_proxy_for(const http::Url& server, const PropertyMap& system_properties);

}  // namespace dohle::security
