// A settings file in any encoding or format.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include <base/bytes.h>
#include <base/check.h>
#include <base/settings_file.h>
#include <base/text_encoding.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text = dohle::as_text({data, size});
  DOHLE_CHECK(dohle::resembles_setting(text, text));
  const auto settings = dohle::parse_settings_file(text);
  DOHLE_CHECK(settings || settings.error().code == dohle::Errc::kInvalidConfig);
  if (!settings) return 0;
  for (const auto& [key, value] : *settings) {
    DOHLE_CHECK(dohle::valid_utf8_size(value) == value.size());
    static_cast<void>(dohle::resembles_setting(key, value));
  }
  return 0;
}
