// Any UTF-8 text is parsed, or rejected with a position.
#include <cstddef>
#include <cstdint>
#include <string>

#include <base/bytes.h>
#include <base/check.h>
#include <base/text_encoding.h>
#include <security/jaas.h>

namespace dohle::security {
namespace {

void check_input(std::string_view text) {
  const auto entry = parse_jaas_setting(text);
  DOHLE_CHECK(entry || entry.error().message.starts_with("line "));
  const auto file = parse_jaas_file(text, parse_system_properties(text));
  DOHLE_CHECK(file || !utf8_text(text) || file.error().message.starts_with("line "));
}

}  // namespace
}  // namespace dohle::security

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  dohle::security::check_input(dohle::as_text(dohle::Bytes(data, size)));
  return 0;
}
