// GET /metrics of a worker.
#pragma once

#include <http/message.h>

#include "runtime/herder.h"

namespace dohle::connect {

[[nodiscard]] runtime::Task<http::Response> metrics_response(Herder& herder);

}  // namespace dohle::connect
