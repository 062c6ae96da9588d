// The metrics that a node can export, for tools.
#pragma once

#include <vector>

#include <base/metric_page.h>

namespace dohle::broker {

[[nodiscard]] std::vector<prometheus::Definition> metric_definitions();

}  // namespace dohle::broker
