// What the records of a transaction need before they are appended: their coordinator's word that the partition is part
// of the transaction (KIP-890).
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include <runtime/task.h>

#include "produce/append_call.h"
#include "transactions/shard_transactions.h"

namespace dohle::broker {

// Prepares the items whose records are transactional (their `transaction`), and tells of each why it may not be
// appended, or kNone. `version` of Produce. Nobody is asked about partitions where the transaction is open already.
[[nodiscard]] runtime::Task<std::vector<AppendOutcome>> confirm_transaction(BrokerShard& here,
                                                                            ShardTransactions& transactions,
                                                                            std::string_view transactional_id,
                                                                            std::int16_t version,
                                                                            std::span<AppendItem> items);

}  // namespace dohle::broker
