// Connectors of one's own: a program in any language, which is asked line by line in JSON for records, or given some.
// docs/CUSTOM-CONNECTORS.md describes the protocol.
#pragma once

#include <connect/connector.h>

namespace dohle::connect {

[[nodiscard]] Plugin program_source();
[[nodiscard]] Plugin program_sink();

}  // namespace dohle::connect
