// MySQL's binary JSON, as it is in the binlog.
#pragma once

#include <string>
#include <string_view>

#include <base/result.h>

namespace dohle::connect::debezium::mysql {

// The document as compact text. kMalformed for bytes that are no document.
[[nodiscard]] Result<std::string> binary_json_text(std::string_view bytes);

}  // namespace dohle::connect::debezium::mysql
