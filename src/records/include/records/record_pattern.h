// Compares all records of a batch with a pattern, several times faster than a RecordReader reads them.
#pragma once

#include <base/bytes.h>
#include <records/batch.h>
#include <records/record.h>

namespace dohle::records {

struct RecordPattern {
  Bytes key_prefix;  // a null key or value matches any prefix
  Bytes value_prefix;
  Headers headers;  // all of them, in this order
};

// False also if the batch is compressed or malformed, or has numbers that are unusually large: only true is conclusive.
[[nodiscard]] bool all_records_match(const BatchView& batch, const RecordPattern& pattern);

}  // namespace dohle::records
