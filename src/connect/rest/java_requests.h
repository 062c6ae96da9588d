// The parts of the REST API that the JVM serves. They may block until it has started.
#pragma once

#include <string>

#include <connect/config.h>

#include "rest/reply.h"

namespace dohle::connect {

// The settings that the connector's class declares as passwords.
[[nodiscard]] const ConfigKeys& java_password_keys(const PropertyMap& config);

// Appends the classes of plugin.path to the body of GET /connector-plugins.
void append_java_plugins(Value::List& plugins, bool connectors_only);
// GET /connector-plugins/{name}/config
[[nodiscard]] Reply java_plugin_keys(const std::string& name);
// PUT /connector-plugins/{name}/config/validate
[[nodiscard]] Reply java_validation(const std::string& name, PropertyMap config, const ConfigLookup& look_up);
// The errors of that validation. A class or a JVM that is missing is an error of connector.class.
[[nodiscard]] ConfigErrors check_java_connector(const PropertyMap& config, const ConfigLookup& look_up);

// GET /connectors/{name}/offsets
[[nodiscard]] Reply list_java_offsets(const PropertyMap& config, const ConfigLookup& look_up);
// PATCH /connectors/{name}/offsets with its body, or DELETE with null. The connector is consulted first.
[[nodiscard]] Reply modify_java_offsets(const PropertyMap& config, const ConfigLookup& look_up, const Value& body);

}  // namespace dohle::connect
