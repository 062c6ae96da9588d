// Lines of input as the keys, values and headers of MirrorMaker's topics.
#include <cstdint>

#include <base/bytes.h>
#include <base/check.h>
#include <connect/json_text.h>
#include <mirror/comparison_checkpoint.h>

#include "connectors/mirror/mirror_records.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::connect::mm2;
  std::string_view left = dohle::as_text({data, size});
  const auto line = [&left] {
    const std::string_view one = left.substr(0, left.find('\n'));
    left.remove_prefix(std::min(one.size() + 1, left.size()));
    return one;
  };
  dohle::mirror::OffsetMap map;
  while (!left.empty()) {
    const std::string_view key = line();
    const std::string_view value = line();
    if (const auto checkpoint = decode_checkpoint(key, value)) {
      DOHLE_CHECK(decode_checkpoint(encode(*checkpoint).key, encode(*checkpoint).value) == checkpoint);
    }
    if (const auto verified = dohle::mirror::ComparisonCheckpoint::decode(value))
      DOHLE_CHECK(verified->encode() == value);
    if (const auto json = dohle::connect::parse_json(key)) {
      if (const auto acl = decode_acl(*json)) DOHLE_CHECK(decode_acl(encode(*acl, "a")) == acl);
    }
    if (const auto sync = decode_offset_sync(key, value, line())) {
      map.add(sync->run);
      DOHLE_CHECK(map.translate(sync->run.upstream) <= sync->run.downstream);
    }
  }
  return 0;
}
