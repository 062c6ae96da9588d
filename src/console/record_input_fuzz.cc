// The input as a file of `dohle produce` in each format, which must give the same items in any chunks, and as a cell
// of an export, which must be read back.
#include <algorithm>
#include <cstdint>
#include <string>

#include <base/bytes.h>
#include <base/check.h>
#include <console/record_input.h>
#include <fmt/format.h>

#include "tables/csv_reader.h"
#include "tables/csv_writer.h"

namespace dohle::console {
namespace {

// Empty after an error.
std::string read_input_items(std::string_view bytes, const InputOptions& options, std::size_t chunk_bytes) {
  const auto input = RecordInput::open(options).value();
  std::string items;
  for (bool is_last = false; !is_last; bytes.remove_prefix(std::min(chunk_bytes, bytes.size()))) {
    is_last = bytes.empty();
    input->add(bytes.substr(0, chunk_bytes));
    for (auto item = input->next(); !item || *item; item = input->next()) {
      if (!item) return "";
      const CsvRow* row = (*item)->row;
      items += fmt::format("{} {}\n", (*item)->line, (*item)->text);
      for (std::size_t at = 0; row != nullptr && at < row->size(); ++at) items += fmt::format("<{}>", row->text(at));
    }
  }
  return items;
}

void check_exported_cell(std::string_view text) {
  std::string line;
  CsvRowWriter writer(line);
  writer.add_text("a");
  writer.add_text(text);
  writer.finish();
  for (const bool is_escaped : {false, true}) {
    CsvReader reader(',', false, is_escaped);
    reader.add(line);
    const CsvRow& row = *reader.next().value();
    DOHLE_CHECK(row.size() == 2 && (is_escaped ? row.text(1) == text : !row.text(1).starts_with('=')));
  }
}

}  // namespace
}  // namespace dohle::console

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::console;
  using enum InputFormat;
  const std::string_view text = dohle::as_text({data, size});
  for (const InputFormat format : {kLines, kJsonLines, kJson, kCsv}) {
    for (const char* encoding : {"", "cp949"}) {
      const InputOptions options{format, encoding};
      DOHLE_CHECK(read_input_items(text, options, 3) == read_input_items(text, options, size + 1));
    }
  }
  check_exported_cell(text);
  return 0;
}
