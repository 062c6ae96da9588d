// The metrics that a REST proxy exports, for tools.
#pragma once

#include <vector>

#include <base/metric_page.h>

namespace dohle::rest {

[[nodiscard]] std::vector<prometheus::Definition> metric_definitions();

}  // namespace dohle::rest
