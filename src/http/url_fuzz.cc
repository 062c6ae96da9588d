// A URL that parses is printed and parsed again to the same parts, and percent-encoding can be reversed.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <base/bytes.h>
#include <base/check.h>
#include <base/percent.h>
#include <http/url.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using dohle::http::UrlForm;
  const std::string_view text = dohle::as_text(dohle::Bytes(data, size));
  DOHLE_CHECK(dohle::decode_percent(dohle::http::encode_percent(text)) == text);
  for (const UrlForm form : {UrlForm::kAbsolute, UrlForm::kSchemeOptional, UrlForm::kListener}) {
    auto url = dohle::http::parse_url(text, form);
    if (!url || url->host.empty()) continue;
    url->user_info.clear();
    const auto again = dohle::http::parse_url(url->origin() + url->path + "?" + url->query);
    DOHLE_CHECK(again && *again == *url);
  }
  return 0;
}
