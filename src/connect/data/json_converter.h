// org.apache.kafka.connect.json.JsonConverter: {"schema":...,"payload":...}, or the payload alone.
#pragma once

#include <memory>

#include <connect/converter.h>

#include "data/json_data.h"

namespace dohle::connect {

[[nodiscard]] Result<std::unique_ptr<Converter>> make_json_converter(const PropertyMap& settings, bool is_key);

}  // namespace dohle::connect
