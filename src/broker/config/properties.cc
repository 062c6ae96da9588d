#include <broker/config/properties.h>

#include <fmt/format.h>

namespace dohle::broker::config {

Result<> apply_override(TextMap& properties, std::string_view override_text) {
  const auto equals = override_text.find('=');
  if (equals == std::string_view::npos || equals == 0 || equals + 1 == override_text.size()) {
    return fail(Errc::kInvalidConfig, fmt::format("--override {} is not of the form key=value", override_text));
  }
  properties.insert_or_assign(std::string(override_text.substr(0, equals)),
                              std::string(override_text.substr(equals + 1)));
  return {};
}

}  // namespace dohle::broker::config
