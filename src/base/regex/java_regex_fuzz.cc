// The input is a pattern, a replacement and a text, separated by line feeds.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include <base/bytes.h>
#include <base/check.h>
#include <base/java_regex.h>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input = dohle::as_text({data, size});
  const std::size_t first = input.find('\n');
  const std::size_t second = input.find('\n', first + 1);
  if (second == std::string_view::npos) return 0;
  const auto regex = dohle::JavaRegex::compile(input.substr(0, first));
  if (!regex) return 0;
  const std::string_view text = input.substr(second + 1);
  const auto groups = regex->match(text);
  if (!groups) return 0;
  DOHLE_CHECK(groups->empty() || groups->front() == text);
  const auto unchanged = regex->replace_all(text, "$0");
  if (!unchanged) return 0;
  DOHLE_CHECK(*unchanged == text);
  static_cast<void>(regex->replace_first(text, input.substr(first + 1, second - first - 1)));
  return 0;
}
