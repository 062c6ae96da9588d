// Quotes identifiers and string literals in PostgreSQL's syntax.
#pragma once

#include <string>
#include <string_view>

#include "data/text_syntax.h"

namespace dohle::connect {

// "a name" and 'a text', whatever they hold.
[[nodiscard]] inline std::string quoted_name(std::string_view name) { return enclosed(name, '"', '"'); }
[[nodiscard]] inline std::string quoted_text(std::string_view text) {
  std::string out = "E";
  append_backslash_quoted(out, text, '\'');
  return out;
}

}  // namespace dohle::connect
