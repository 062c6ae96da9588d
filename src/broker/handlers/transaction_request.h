// What the handlers of transactional requests share.
#pragma once

#include <cstdint>

#include <protocol/error_code.h>

#include "handlers/handlers.h"
#include "transactions/shard_transactions.h"

namespace dohle::broker {

// Clients of versions before `first` do not know PRODUCER_FENCED.
[[nodiscard]] inline std::int16_t fenced_error(std::int16_t error, std::int16_t version, std::int16_t first) {
  const bool is_unknown = version < first && error == number(protocol::ErrorCode::kProducerFenced);
  return is_unknown ? number(protocol::ErrorCode::kInvalidProducerEpoch) : error;
}

}  // namespace dohle::broker
