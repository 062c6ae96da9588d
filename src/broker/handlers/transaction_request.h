// What the handlers of transactional requests share.
#pragma once

#include <cstdint>

#include <base/topic_name.h>
#include <protocol/error_code.h>

#include "handlers/handlers.h"
#include "transactions/shard_transactions.h"

namespace dohle::broker {

// Clients of versions before `first` do not know PRODUCER_FENCED.
[[nodiscard]] inline std::int16_t fenced_error(std::int16_t error, std::int16_t version, std::int16_t first) {
  const bool is_unknown = version < first && error == number(protocol::ErrorCode::kProducerFenced);
  return is_unknown ? number(protocol::ErrorCode::kInvalidProducerEpoch) : error;
}

// A partition of __consumer_offsets, for the transaction of `request`.
[[nodiscard]] coordinator::TransactionToAdd offsets_to_add(const auto& request, std::int32_t partition) {
  return {.transactional_id = request.transactional_id,
          .producer_id = request.producer_id,
          .producer_epoch = request.producer_epoch,
          .topics = {{.name = kConsumerOffsetsTopic, .partitions = {partition}}}};
}

}  // namespace dohle::broker
