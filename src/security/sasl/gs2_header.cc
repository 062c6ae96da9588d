#include "sasl/gs2_header.h"

#include "ascii.h"

namespace dohle::security {

std::string escape_sasl_name(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (c == ',' || c == '=') {
      out += c == ',' ? "=2C" : "=3D";
    } else {
      out += c;
    }
  }
  return out;
}

std::optional<std::string> unescape_sasl_name(std::string_view escaped) {
  if (escaped.empty()) return std::nullopt;
  std::string out;
  while (!escaped.empty()) {
    if (take_prefix(escaped, "=2C")) {
      out += ',';
    } else if (take_prefix(escaped, "=3D")) {
      out += '=';
    } else if (escaped.front() == '=' || escaped.front() == '\0') {
      return std::nullopt;
    } else {
      out += escaped.front();
      escaped.remove_prefix(1);
    }
  }
  return out;
}

std::optional<std::string> consume_gs2_header(std::string_view& message) {
  if (take_prefix(message, "n,,")) return "";
  if (!take_prefix(message, "n,a=")) return std::nullopt;
  const auto name = consume_until(message, ',');
  return name ? unescape_sasl_name(*name) : std::nullopt;
}

}  // namespace dohle::security
