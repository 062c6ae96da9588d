#include "scrape/election_counts.h"

#include <algorithm>

namespace dohle::broker {

using metadata::PartitionRegistration;

namespace {

void count(const PartitionRegistration& before, const PartitionRegistration& after, ElectionCounts::Counts& out) {
  if (!after.has_leader() || after.leader == before.leader) return;
  ++out.all;
  if (before.is_in_sync(after.leader)) return;
  const bool eligible = std::ranges::find(before.elr, after.leader) != before.elr.end();
  if (eligible) ++out.eligible;
  // One that joined the set in the same breath has nothing to recover.
  if (!eligible && after.leader_recovery_state == metadata::LeaderRecoveryState::kRecovering) ++out.unclean;
}

}  // namespace

ElectionCounts::Counts elections_in(const metadata::MetadataUpdate& update, ElectionCounts::Counts out) {
  for (const auto& [topic, partitions] : update.changes->topics) {
    for (const std::int32_t partition : partitions) {
      const auto* before = update.previous->topics().find(TopicIdPartition{topic, partition});
      const auto* after = update.image->topics().find(TopicIdPartition{topic, partition});
      if (before != nullptr && after != nullptr) count(*before, *after, out);
    }
  }
  return out;
}

ElectionCounts::ElectionCounts(metadata::ShardMetadata& metadata, std::int64_t start_ms)
    : metadata_(metadata), start_ms_(start_ms) {
  metadata_.add_listener(this);
}

ElectionCounts::~ElectionCounts() { metadata_.remove_listener(this); }

void ElectionCounts::on_metadata_update(const metadata::MetadataUpdate& update) {
  if (update.image->provenance().last_append_ms < start_ms_) return;
  counts_ = elections_in(update, counts_);
}

}  // namespace dohle::broker
