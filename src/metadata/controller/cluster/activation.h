// What a new active controller writes first: the bootstrap records into an empty log, or the end of a metadata
// transaction that its predecessor left open (KIP-868). Sans-I/O.
#pragma once

#include <cstdint>
#include <span>

#include <base/result.h>
#include <controller/core/record_list.h>

namespace dohle::metadata {

[[nodiscard]] Result<RecordList> activation_records(const MetadataImage& image, bool transaction_is_open,
                                                    std::span<const EncodedRecord> bootstrap,
                                                    std::int32_t min_insync_replicas);
// What follows them after `dohle restore-disks`: new leader epochs and producer ids, and no leader, ISR or ELR for any
// replicated partition, so that unclean recovery compares all its logs. The last record marks the restore as applied.
[[nodiscard]] RecordList restore_records(const MetadataImage& image, std::int64_t wall_ms);

}  // namespace dohle::metadata
