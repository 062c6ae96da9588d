// Counts the records that a change to topics deletes, from their offsets, timestamps and sizes.
#pragma once

#include <apply/plan.h>
#include <client/admin.h>

namespace dohle::apply {

// Sets the consequence of a topic's deletion and of a change to retention. What cannot be read is reported as unknown.
// `admin` has the metadata of all topics, unless `may_hide_topics`. The arguments must outlive the task.
[[nodiscard]] runtime::Task<void> measure_consequence(client::Admin& admin, Change& change, bool may_hide_topics);

}  // namespace dohle::apply
