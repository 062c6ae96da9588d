#include "data/converter_rows.h"

namespace dohle::connect {

ConfigKey decimal_format_key() {
  return {.name = "decimal.format",
          .otherwise = "BASE64",
          .about = "Decimals as the bytes of their digits, or as numbers.",
          .allowed = {"BASE64", "NUMERIC"}};
}

ConfigKey decimal_format_key(std::string& variable) {
  const ConfigKey listed = decimal_format_key();
  ConfigKey key = choice_key(listed.name, variable, listed.allowed, listed.about);
  key.expected = "BASE64 or NUMERIC";
  return key;
}

ConfigKey converter_number_key(std::string_view name, std::int64_t& variable) {
  ConfigKey key = config_key(name, variable, INT64_MIN, INT64_MAX, {});
  key.expected = "a number";
  key.rules = kLenient;
  return key;
}

}  // namespace dohle::connect
