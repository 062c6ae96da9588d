// Whether a connector can work with its settings, and which of them do nothing.
#pragma once

#include <string>
#include <vector>

#include <connect/connector.h>

#include "config/resolved_config.h"

namespace dohle::connect {

// Whether the converters that a worker or a connector names can be made.
[[nodiscard]] ConfigErrors check_converters(const PropertyMap& config);
// What the settings say by themselves.
[[nodiscard]] ConfigErrors check_settings(const Plugin& plugin, const PropertyMap& config);
// And, where that is right, whether the worker allows it, and the plug-in's own look, which may ask the other side for
// some seconds. With what the settings refer to, of which nothing is told.
[[nodiscard]] ConfigErrors validate(const Plugin& plugin, const PropertyMap& config, const PropertyMap& worker,
                                    const ConfigLookup& look_up);
// Settings that have no effect here.
[[nodiscard]] std::vector<std::string> without_effect(const Plugin& plugin, const PropertyMap& config);
// "mode is 'x'; it is one of ...; topic.prefix is missing"
[[nodiscard]] std::string sentence(const ConfigErrors& errors);

// For a new or edited connector, also one from a jar: converter settings that the worker's converter would ignore, and
// client overrides that would redirect the worker's login. Stored connectors are not checked. No I/O.
[[nodiscard]] ConfigErrors check_inherited_settings(const PropertyMap& config, const PropertyMap& worker);

}  // namespace dohle::connect
