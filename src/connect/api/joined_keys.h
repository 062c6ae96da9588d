// Composes a connector's settings from several tables.
#pragma once

#include <initializer_list>

#include <base/config_keys.h>

namespace dohle::connect {

[[nodiscard]] inline ConfigKeys joined_keys(std::initializer_list<ConfigKeys> tables) {
  ConfigKeys out;
  for (const ConfigKeys& table : tables) out.insert(out.end(), table.begin(), table.end());
  return out;
}

}  // namespace dohle::connect
