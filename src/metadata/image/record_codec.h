// Records to bytes and back: the frame is unsigned varints of frame version (1), record type and record version, then
// the body.
#pragma once

#include <cstdint>

#include <base/bytes.h>
#include <base/reader.h>
#include <metadata/delta.h>
#include <protocol/metadata_record.h>
#include <protocol/writer.h>

namespace dohle::metadata {

// The type that the frame names. Neither the frame nor the record is validated.
[[nodiscard]] inline std::int64_t record_type(Bytes framed_record) {
  Reader reader(framed_record);
  reader.read_uvarint();  // frame version
  return reader.read_uvarint();
}

template <typename T>
EncodedRecord encode_record(const T& record, std::int16_t version) {
  protocol::Writer writer;
  protocol::encode_metadata_record(writer, record, version);
  const Bytes bytes = writer.bytes();
  return {bytes.begin(), bytes.end()};
}

}  // namespace dohle::metadata
