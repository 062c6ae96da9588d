#include "sql/dialects/postgres_quoting.h"

namespace dohle::connect {

std::string quoted_name(std::string_view name) {
  std::string out = "\"";
  for (const char c : name) out += c == '"' ? "\"\"" : std::string(1, c);
  return out + '"';
}

std::string quoted_text(std::string_view text) {
  std::string out = "E'";
  for (const char c : text) out += c == '\'' || c == '\\' ? std::string{'\\', c} : std::string(1, c);
  return out + '\'';
}

}  // namespace dohle::connect
