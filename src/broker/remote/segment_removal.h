// Removing objects: those of recorded segments, and those that no metadata describes.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include <runtime/task.h>

#include "remote/remote_context.h"

namespace dohle::broker {

[[nodiscard]] runtime::Task<Result<>> remove_segment_objects(objects::ObjectStore* store, std::string stem);

// Takes the next step for a batch of `due`, which are of one partition. "Deletion started" is recorded for all of them
// before any object is removed, so that the decision outlasts an outage of the store and a change of the settings.
[[nodiscard]] runtime::Task<Result<>> delete_segments(RemoteContext* context, tiering::RemotePartition::Segments due,
                                                      TopicIdPartition partition, std::string topic);

// Nothing if the manifest is gone, is corrupt, or was copied from elsewhere.
[[nodiscard]] runtime::Task<Result<std::optional<tiering::RemoteSegment>>> download_description(
    RemoteContext* context, std::string key, TopicIdPartition partition, tiering::ObjectNames::Parsed name);

// Which segments without metadata may be removed. A complete one may be the only copy of its records.
struct SweepRules {
  bool removes_all = false;        // the topic was deleted
  std::set<Uuid> condemned = {};   // by an operator
  storage::LogConfig config = {};  // a complete segment expires by retention.ms
  // An incomplete segment is left by a write that took effect after its timeout.
  runtime::Duration min_age{0};
  Offset incomplete_below{0};
};

// Lists the partition's folder, and returns the complete segments that have no metadata and were kept. `rules` is
// called after a sync. The folder's name has the topic id, so only a clone of this cluster shares it.
[[nodiscard]] runtime::Task<Result<std::set<Uuid>>> sweep(RemoteContext* context, TopicIdPartition partition,
                                                          std::string topic, std::function<Result<SweepRules>()> rules);

}  // namespace dohle::broker
