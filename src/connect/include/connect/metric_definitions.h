// The metrics that a worker can export, for tools.
#pragma once

#include <vector>

#include <base/metric_page.h>

namespace dohle::connect {

[[nodiscard]] std::vector<prometheus::Definition> metric_definitions();

}  // namespace dohle::connect
