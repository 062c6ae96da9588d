// Headers of records, read as what their text says, and times by a pattern: anything may stand there.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include <base/check.h>

#include "data/simple_date_format.h"
#include "data/text_values.h"

using namespace dohle;           // NOLINT
using namespace dohle::connect;  // NOLINT

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text = as_text({data, size});
  static_cast<void>(text_value(parse_text_value(text)));
  // The first line is a pattern, the rest a time.
  const std::size_t end = text.find('\n');
  const auto format = SimpleDateFormat::make(text.substr(0, end));
  if (!format || end == std::string_view::npos) return 0;
  if (const auto ms = format->parse(text.substr(end + 1))) static_cast<void>(format->format(*ms));
  if (const auto time = format->parse_strictly(text.substr(end + 1), 0)) {
    static_cast<void>(format->format_with_fraction(*time));
  }
  return 0;
}
