// The forms in which `dohle consume` prints records. docs/COMMAND-LINE.md describes them.
#pragma once

#include <cstdint>

namespace dohle::console {

enum class LineLayout : std::uint8_t { kValue, kKeyAndValue, kVerbose, kJson, kCsv, kParquet };

}  // namespace dohle::console
