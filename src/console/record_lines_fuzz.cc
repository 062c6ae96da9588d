// The input as a line of `dohle produce`, and as the bytes of a record, which must survive `consume --json | produce`.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include <base/check.h>
#include <base/text_encoding.h>
#include <console/record_parser.h>

#include "tables/record_printer.h"

namespace dohle::console {
namespace {

// Without a registry, it never suspends.
runtime::Task<void> check_record_lines(Bytes bytes, bool& is_done) {
  const std::string_view text = as_text(bytes);
  RecordParser parser = RecordParser::make(nullptr, {.topic = "t"}).value();
  static_cast<void>(co_await parser.parse_json_line(text));

  const RecordView view({}, {}, {});
  const records::Header header{text, bytes};
  std::string line;
  for (const LineLayout layout : {LineLayout::kVerbose, LineLayout::kJson}) {
    line.clear();
    RecordPrinter(view, layout).append({.topic = "t", .key = bytes, .value = bytes, .headers = {&header, 1}}, line);
    line.pop_back();
    DOHLE_CHECK(valid_utf8_size(line) == line.size());
    DOHLE_CHECK(std::ranges::none_of(line, [](unsigned char c) { return (c < ' ' && c != '\t') || c == 0x7F; }));
  }
  DOHLE_CHECK(is_record_line(line));
  const ParsedRecord record = (co_await parser.parse_json_line(line)).value();
  DOHLE_CHECK(record.key == text && record.value == text);
  DOHLE_CHECK(record.headers.at(0).first == text && record.headers.at(0).second == text);
  is_done = true;
}

}  // namespace
}  // namespace dohle::console

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  bool is_done = false;
  dohle::runtime::spawn(dohle::console::check_record_lines({data, size}, is_done));
  DOHLE_CHECK(is_done);
  return 0;
}
