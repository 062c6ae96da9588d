// Messages from the JVM. A record that was decoded can be converted, and crosses the pipe again unchanged.
#include <cstddef>
#include <cstdint>

#include <base/check.h>
#include <connect/json_text.h>
#include <connect/plugins.h>

#include "java/record_codec.h"

using namespace dohle;           // NOLINT
using namespace dohle::connect;  // NOLINT

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto message = connect::parse_json(as_text({data, size}));
  if (!message) return 0;
  static_cast<void>(settings_from_json(*message));
  RecordCodec first;
  const auto record = first.decode_record(first.unpack(*message));
  if (!record) return 0;
  static_cast<void>((*make_converter("JsonConverter", {}))->from_connect(record->value));
  const auto encoded = first.encode_record(*record);
  if (!encoded) return 0;
  RecordCodec second;
  const auto again = second.decode_record(second.unpack(first.pack(*encoded)));
  DOHLE_CHECK(again.has_value());
  const auto reencoded = second.encode_record(*again);
  DOHLE_CHECK(reencoded.has_value());
  for (const char* part : {"key", "value"}) {
    DOHLE_CHECK(*reencoded->find(part)->find("value") == *encoded->find(part)->find("value"));
  }
  return 0;
}
