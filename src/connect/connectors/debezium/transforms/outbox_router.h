// Debezium's outbox EventRouter: turns each row that is inserted into an outbox table into the event that it describes.
#pragma once

#include <connect/transform.h>

namespace dohle::connect {

[[nodiscard]] TransformPlugin outbox_event_router();

}  // namespace dohle::connect
