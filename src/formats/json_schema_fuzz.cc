// Two JSON Schemas with a new line between them: they are refused, or can be compared, and each reads what it has
// written itself.
#include <cstddef>
#include <cstdint>

#include <base/check.h>
#include <formats/parsed_schema.h>
#include <formats/schema_parser.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle;            // NOLINT
  using namespace dohle::registry;  // NOLINT
  const std::string_view text = as_text({data, size});
  const auto line = std::min(text.find('\n'), text.size());
  const auto one = parse_schema("JSON", text.substr(0, line));
  if (!one) return 0;
  const auto conflicts = (*one)->find_conflicts(**one);
  DOHLE_CHECK(!conflicts || conflicts->empty());
  const auto again = parse_schema("JSON", (*one)->text(true));
  DOHLE_CHECK(again.has_value() && (*again)->text(false) == (*one)->text(true));
  const auto other = parse_schema("JSON", text.substr(std::min(line + 1, text.size())));
  if (!other) return 0;
  static_cast<void>((*one)->find_conflicts(**other));
  static_cast<void>((*other)->encode(*parse_json((*one)->text(false))));
  return 0;
}
