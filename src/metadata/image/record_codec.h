// Records to bytes and back: the frame is unsigned varints of frame version (1), record type and record version, then
// the body.
#pragma once

#include <cstdint>

#include <base/bytes.h>
#include <base/result.h>
#include <metadata/delta.h>
#include <protocol/metadata_record.h>
#include <protocol/writer.h>

namespace dohle::metadata {

// RecordType and version as the frame says; `body` views the record.
struct RecordFrame {
  std::int16_t type = 0;
  std::int16_t version = 0;
  Bytes body;
};

[[nodiscard]] Result<RecordFrame> parse_frame(Bytes framed_record);

template <typename T>
EncodedRecord encode_record(const T& record, std::int16_t version) {
  protocol::Writer writer;
  protocol::encode_metadata_record(writer, record, version);
  const Bytes bytes = writer.bytes();
  return {bytes.begin(), bytes.end()};
}

}  // namespace dohle::metadata
