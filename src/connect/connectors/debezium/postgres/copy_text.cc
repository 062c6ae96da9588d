#include "connectors/debezium/postgres/copy_text.h"

namespace dohle::connect::debezium {
namespace {

// Of what COPY writes behind a backslash; nothing else occurs.
char unescaped(char c) {
  constexpr std::string_view kLetters = "bfnrtv\\";
  constexpr std::string_view kCharacters = "\b\f\n\r\t\v\\";
  const std::size_t at = kLetters.find(c);
  return at == std::string_view::npos ? '\0' : kCharacters[at];
}

}  // namespace

Result<Row> read_copy_row(std::string& line) {
  if (line.ends_with('\n')) line.pop_back();
  Row out;
  // What is unescaped is never longer, and takes the place of what it was.
  std::size_t to = 0;
  std::size_t begin = 0;
  bool is_null = false;
  const auto end_cell = [&] {
    const std::string_view text(line.data() + begin, to - begin);
    out.push_back(is_null ? Cell{} : Cell{Cell::Kind::kText, text});
    is_null = false;
    begin = to;
  };
  for (std::size_t from = 0; from < line.size(); ++from) {
    if (line[from] == '\t') {
      end_cell();
    } else if (line[from] != '\\') {
      line[to++] = line[from];
    } else if (++from < line.size() && line[from] == 'N' && to == begin) {
      is_null = true;
    } else if (const char c = from < line.size() ? unescaped(line[from]) : '\0'; c != 0) {
      line[to++] = c;
    } else {
      return fail(Errc::kMalformed, "PostgreSQL has sent a malformed COPY row");
    }
  }
  end_cell();
  return out;
}

}  // namespace dohle::connect::debezium
