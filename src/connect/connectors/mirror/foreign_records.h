// Tells the records that a mirror wrote before a crash from those that another producer wrote to its copy.
#pragma once

#include <cstdint>

#include <client/admin.h>

#include "connectors/mirror/offset_map.h"

namespace dohle::connect::mirror {

struct LogRange {
  client::Cluster& cluster;
  TopicPartition partition;
  std::int64_t first = 0;
  std::int64_t end = 0;
};

// `copy` is what the target has beyond the mirror's stored position, and `original` what the source has. The mirror's
// own records repeat the beginning of `original`, once for each crash. Returns the range from the first other record
// on. With `excuses_gaps`, a record that compaction may have removed from the source counts as the mirror's.
[[nodiscard]] runtime::Task<client::Answer<ForeignRange>> find_foreign_records(LogRange original, LogRange copy,
                                                                               client::IsolationLevel isolation,
                                                                               bool excuses_gaps);

}  // namespace dohle::connect::mirror
