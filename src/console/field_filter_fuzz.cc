// Field filters from the page, on records from a topic. The input is a filter, a line break, and a value.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include <base/check.h>
#include <base/json.h>
#include <base/text_encoding.h>

#include "records/field_filter.h"
#include "records/json_text.h"
#include "records/record_view.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::console;
  const std::string_view input = dohle::as_text({data, size});
  const std::string_view first_line = input.substr(0, input.find('\n'));
  const std::string_view value = input.substr(std::min(first_line.size() + 1, input.size()));
  const auto json = dohle::parse_json(value);
  if (json && looks_like_json(value) && !value.contains('\0'))
    DOHLE_CHECK(dohle::parse_json(indented_json(unescaped_json(value))).value() == *json);

  Search search{.filter = FieldFilter::parse(first_line).value_or(FieldFilter())};
  Masking masking;
  std::string_view rest = first_line;
  if (const auto path = take_field_path(rest, PathUse::kRead)) search.columns.push_back(*path);
  if (const auto path = parse_field_path(first_line, PathUse::kRead); path && path->root <= FieldPath::Root::kHeaders)
    masking.fields.push_back({*path});
  const RecordView view(search, masking, {});
  const dohle::records::Header header{"h", dohle::as_bytes(value)};
  for (const std::string_view topic : {"t", "__consumer_offsets"}) {
    const dohle::client::ConsumerRecord record{
        .topic = topic, .key = header.value, .value = header.value, .headers = {&header, 1}};
    (void)view.matches(record);
    DOHLE_CHECK(dohle::looks_like_utf8(view.describe(record).dump()));
  }
  return 0;
}
