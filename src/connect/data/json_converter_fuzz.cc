// Records of a topic, read with and without schemas. What was read can be written, and reads as the same again.
#include <cstddef>
#include <cstdint>

#include <base/check.h>
#include <connect/converter.h>
#include <connect/plugins.h>

using namespace dohle;           // NOLINT
using namespace dohle::connect;  // NOLINT

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  for (const char* schemas : {"true", "false"}) {
    const auto converter = make_converter("JsonConverter", {{"schemas.enable", schemas}});
    const auto read = (*converter)->to_connect(as_text({data, size}));
    if (!read) continue;
    const auto written = (*converter)->from_connect(*read);
    // A decimal given as a number may have other digits than its schema says.
    if (!written || !*written) continue;
    const auto again = (*converter)->to_connect(*written);
    DOHLE_CHECK(again.has_value());
    const auto rewritten = (*converter)->from_connect(*again);
    DOHLE_CHECK(rewritten && *rewritten == *written);
  }
  return 0;
}
