// Sends the records of one request, and waits for their acknowledgements.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "clients/identities.h"
#include "core/produce_request.h"

namespace dohle::rest {

struct StoredRecord {
  std::int32_t partition = -1;
  std::int64_t offset = -1;
  std::int64_t timestamp_ms = -1;
};

struct OutgoingRecord {
  RecordInput input;
  // Unset for null, and for JSON that is stored as the request has it.
  std::optional<std::string> converted_key;
  std::optional<std::string> converted_value;
  Outcome<StoredRecord> result;  // a record that has failed already is not sent

  [[nodiscard]] Outcome<> encode(const Encoding& key_encoding, const Encoding& value_encoding);
  // The bytes to store, after encode().
  [[nodiscard]] std::optional<Bytes> key() const;
  [[nodiscard]] std::optional<Bytes> value() const;
};

// Sets the result of each record. Those that are stored keep their order within a partition.
[[nodiscard]] runtime::Task<void> send_records(Identity& identity, const std::string& topic,
                                               std::vector<OutgoingRecord>& records);

}  // namespace dohle::rest
