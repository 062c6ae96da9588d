// VersionConflicts: changes that the server rejected because their document has a higher offset as its version. No I/O.
//
// Such a record is either repeated, and a later record of its partition supersedes it, or its key has moved to a
// partition with lower offsets. The two cannot be told apart, so the change is held for a moment, and then written with
// the document's current version. That write follows a commit, which proves that the task still owns the partition.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <connect/connector.h>
#include <runtime/clock.h>

#include "connectors/elasticsearch/bulk_request.h"

namespace dohle::connect {

// A change, and the position of its record.
struct RecordChange {
  DocumentChange change;
  SinkPartition partition;
  std::int64_t offset = 0;
  std::int64_t timestamp_ms = -1;
  bool has_conflict = false;  // at its last write; change.version is then the document's
};

class VersionConflicts {
 public:
  // Takes changes that have been sent, in their order. Holds those with a conflict, and drops what they supersede.
  void update(std::vector<RecordChange> sent, runtime::MonotonicTime now);
  // Whether the held changes are to be written.
  [[nodiscard]] bool is_due(runtime::MonotonicTime now) const;
  [[nodiscard]] std::vector<RecordChange> held() const;
  // See SinkTask::first_buffered_offsets().
  [[nodiscard]] std::map<SinkPartition, std::int64_t> first_offsets() const;
  void drop(const SinkPartition& partition);

 private:
  std::map<std::pair<std::string, std::optional<std::string>>, RecordChange> held_;  // by index and id
  runtime::MonotonicTime deadline_;
};

}  // namespace dohle::connect
