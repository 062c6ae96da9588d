// One partition of a Produce request, on the shard where the partition lives: append now, answer when acks allows.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <base/buffer.h>
#include <base/ids.h>
#include <protocol/error_code.h>
#include <records/failed_batches.h>
#include <runtime/task.h>
#include <storage/log.h>

#include "produce/slow_appends.h"

namespace dohle::broker {

class BrokerShard;
class SchemaValidation;

// Of a mirror's append; see protocol/mirror_produce.h.
struct MirrorAppend {
  std::string source;
  bool moves_log_start = false;
};

struct AppendItem {
  TopicIdPartition id;
  ForeignSlice records;  // the records field; empty when it was null
  std::int16_t acks = 0;
  std::int32_t timeout_ms = 0;
  storage::TransactionCheck transaction;
  const void* connection = nullptr;  // whose requests keep their order; it lives as long as they do
  std::unique_ptr<const MirrorAppend> mirror = nullptr;
  records::BatchPosition position = {};  // set by append_on_partition()
};

struct AppendOutcome {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  Offset base_offset = kNoOffset;
  std::int64_t log_append_time_ms = -1;
  Offset log_start = kNoOffset;
  std::optional<std::string> error_message;
  std::vector<storage::RecordError> record_errors;
};

// Appends before it returns, or takes its place in the row when the task is started: calls that are made and started in
// order append in order. One that has to wait, for a slow disk, a schema or a long validation, holds up only what
// its connection sends to the partition afterwards.
[[nodiscard]] runtime::ValueTask<AppendOutcome> append_on_partition(BrokerShard& shard, AppendItem item,
                                                                    SlowAppends& slow, SchemaValidation& validation);

}  // namespace dohle::broker
