// A node's properties from the command line. base/properties.h parses those of its file.
#pragma once

#include <string_view>

#include <base/result.h>
#include <broker/config/value.h>

namespace dohle::broker::config {

// One `--override key=value`; key and value must not be empty.
[[nodiscard]] Result<> apply_override(TextMap& properties, std::string_view override_text);

}  // namespace dohle::broker::config
