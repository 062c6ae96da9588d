// ExtractNewRecordState: makes the row that a change has left of the change.
#pragma once

#include <connect/transform.h>

namespace dohle::connect {

[[nodiscard]] TransformPlugin extract_new_record_state();

}  // namespace dohle::connect
