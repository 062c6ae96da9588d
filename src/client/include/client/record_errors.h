// The errors of single records in a batch that a broker has rejected (KIP-467).
#pragma once

#include <string_view>

#include <client/kafka_error.h>

namespace dohle::client {

inline constexpr std::string_view kRejectedWithBatch = "Another record of the same batch is invalid: ";

// Whether the broker did not object to the record itself. It was not stored, and may be sent again.
[[nodiscard]] inline bool was_rejected_with_batch(const KafkaError& error) {
  return error.message.starts_with(kRejectedWithBatch);
}

}  // namespace dohle::client
