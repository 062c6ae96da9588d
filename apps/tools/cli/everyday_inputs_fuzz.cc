// A profile's file, a time, and a command line with operands, whose arguments are separated by spaces.
#include <cstddef>
#include <cstdint>

#include <base/bytes.h>
#include <base/check.h>

#include "cli/completion.h"
#include "cli/profile.h"
#include "cli/time_options.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::app;
  const std::string_view text = dohle::as_text({data, size});
  if (const auto settings = parse_profile(text)) {
    const auto saved = parse_profile(format_profile(*settings)).value();
    DOHLE_CHECK(parse_profile(format_profile(saved)).value() == saved);
  }
  DOHLE_CHECK(parse_point_in_time_ms(text, 1).value_or(0) >= 0);
  DOHLE_CHECK(without_unit("retention.bytes", text).starts_with('-') == text.starts_with('-'));

  OptionParser parser("About.", {{"topic", Takes::kText}, {"type", Takes::kText, "a|b"}, {"json"}});
  parser.with_forms("fuzz", {{"show", "SUBJECT [VERSION]", "", {"json"}}, {"set", "CONNECTOR [SETTING...]"}});
  const Arguments arguments = split(text, ' ');
  if (const auto parsed = parser.parse(arguments); !parsed) static_cast<void>(parser.usage_error(parsed.error()));
  if (!arguments.empty()) static_cast<void>(complete_arguments(parser.syntax(), arguments));
  return 0;
}
