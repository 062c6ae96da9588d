// HTTPS and basic authentication of the REST APIs, from the settings of the Java servers that they stand in for.
// All block while they read files, and fail with kInvalidConfig rather than leave an API open that was meant not to be.
#pragma once

#include <base/properties.h>
#include <base/result.h>
#include <http/server_security.h>
#include <http/tls.h>
#include <runtime/file_system.h>

namespace dohle::security {

struct RestSecurityInput {
  const PropertyMap& settings;
  bool has_https_listener = false;
  runtime::FileSystem& files;
  bool has_grants = false;  // the server has read and applies authorization.*, which then needs a login
};

// listeners.https.ssl.* or else ssl.*; rest.password.file, or rest.extension.classes with the JAAS section KafkaConnect
// of the file that KAFKA_OPTS names.
[[nodiscard]] Result<http::ServerSecurity> connect_rest_security(const RestSecurityInput& input);
// ssl.* with ssl.client.authentication; rest.password.file, or authentication.* with the JAAS section of the realm in
// the file that SCHEMA_REGISTRY_OPTS names.
[[nodiscard]] Result<http::ServerSecurity> registry_rest_security(const RestSecurityInput& input);
// listener.name.metrics.ssl.* over ssl.*; metrics.password.file.
[[nodiscard]] Result<http::ServerSecurity> metrics_security(const RestSecurityInput& input);
// ssl.*; the console has its own login.
[[nodiscard]] Result<http::ServerSecurity> console_security(const RestSecurityInput& input);

// For a client of these APIs: `ssl` holds its ssl.* settings, and the JVM's trust store is the default.
[[nodiscard]] Result<http::TlsSettings> load_https_client_settings(const PropertyMap& ssl, runtime::FileSystem& files);

}  // namespace dohle::security
