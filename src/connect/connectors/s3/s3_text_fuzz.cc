// The S3 sink's parsers of path.format and of the metadata of its offsets.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include <base/bytes.h>
#include <base/check.h>

#include "connectors/s3/object_partitioner.h"
#include "connectors/s3/partition_writer.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text = dohle::as_text(dohle::Bytes(data, size));
  const auto pattern = dohle::connect::DatePattern::parse(text, dohle::connect::kPathLetters);
  if (pattern.unknown_letter == 0) {
    DOHLE_CHECK(dohle::connect::format_path(pattern, 1'700'000'000'000).size() <= 4 * size);
  }
  DOHLE_CHECK(dohle::connect::parse_batch_ends(text).size() <= size);
  return 0;
}
