// The metrics that a registry can export, for tools.
#pragma once

#include <vector>

#include <base/metric_page.h>

namespace dohle::registry {

[[nodiscard]] std::vector<prometheus::Definition> metric_definitions();

}  // namespace dohle::registry
