// Reads and writes the topic of console/group_marks.h.
#pragma once

#include <optional>
#include <string_view>

#include <client/admin.h>
#include <console/group_marks.h>

#include "monitor/snapshot.h"

namespace dohle::console {

// Nothing if `value` is not a mark of a known version. The group is then judged like any other.
[[nodiscard]] std::optional<GroupMark> parse_group_mark(std::string_view value);

// Reads the marks that are newer than `previous`, which may be null, and gives each group the mark that applies to it.
// Comes after collect_groups() and collect_logs().
[[nodiscard]] runtime::Task<void> collect_group_marks(client::Cluster& cluster, const Snapshot* previous,
                                                      Snapshot& snapshot);

// mark_group() for a caller that has a current snapshot.
[[nodiscard]] runtime::Task<client::Answer<>> write_group_mark(client::Admin& admin, const Snapshot& snapshot,
                                                               MarkRequest request);

}  // namespace dohle::console
