// Debezium's single message transforms.
#pragma once

#include <connect/transform.h>

namespace dohle::connect {

// Replaces a change event with the row that it has left.
[[nodiscard]] TransformPlugin extract_new_record_state();
// Its name before Debezium 0.10.
[[nodiscard]] TransformPlugin unwrap_from_envelope();
// Turns each row that is inserted into an outbox table into the event that it describes.
[[nodiscard]] TransformPlugin outbox_event_router();
// Sends the changes of several tables to one topic, and keeps their keys apart.
[[nodiscard]] TransformPlugin by_logical_table_router();

}  // namespace dohle::connect
