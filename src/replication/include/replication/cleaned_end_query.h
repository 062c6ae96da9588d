// Asks the other replicas of a partition how far they have compacted it.
//
// A repair copies a range of one replica's log into another's. If one of the two had removed a tombstone while the
// other still had the key's value, the result could be the value without its tombstone. So no replica removes a
// tombstone before all have compacted past it.
#pragma once

#include <cstdint>

#include <base/ids.h>
#include <replication/shard_replicas.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::replication {

// A ListOffsets timestamp of Dohle's own, for replica id -2: where the compacted part of the log ends. The response
// repeats the timestamp. Apache Kafka rejects it with UNSUPPORTED_VERSION.
inline constexpr std::int64_t kCleanedEndTimestamp = -1000;

// The offset up to which all replicas are compacted, this one included; 0 when one does not respond. Replicas on Apache
// Kafka are left out, and a partition with one replica has no limit. On the replica's shard; `pass` keeps `here` alive.
[[nodiscard]] runtime::Task<Offset> query_cleaned_end(ShardReplicas* here, TopicIdPartition id,
                                                      runtime::Gate::Pass pass);

}  // namespace dohle::replication
