#include "groups/offset_adjuster.h"

#include <chrono>
#include <cstdint>
#include <utility>

namespace dohle::broker {
namespace {

constexpr auto kVerifyInterval = std::chrono::milliseconds(200);

}  // namespace

OffsetAdjuster::OffsetAdjuster(BrokerShard& here, metadata::ShardMetadata& metadata, TopicHistory& history,
                               coordinator::GroupCoordinator& coordinator, EndOffsets& end_offsets)
    : here_(here), metadata_(metadata), history_(history), coordinator_(coordinator), end_offsets_(end_offsets) {
  metadata_.add_listener(this);
}

void OffsetAdjuster::on_metadata_update(const metadata::MetadataUpdate& update) {
  // A broker's epoch is the offset of its registration. What precedes it is replayed history.
  const std::int64_t registered_at = here_.broker().epoch();
  const bool is_replay = registered_at < 0 || update.previous->last_offset().value() < registered_at;
  const TopicHistory::Changes changes = history_.record(update, is_replay);
  for (const auto& growth : changes.growths) coordinator_.partitions_added(growth);
  if (changes.truncated.empty()) return;
  coordinator_.logs_truncated(changes.truncated);
  verify_offsets();
}

void OffsetAdjuster::verify_offsets() {
  const bool is_running = gate_.count() > 0;
  if (!is_running && history_.may_have_truncations(*metadata_.image()))
    runtime::spawn(verify_until_done(gate_.enter()));
}

runtime::Task<void> OffsetAdjuster::verify_until_done([[maybe_unused]] runtime::Gate::Pass pass) {
  while (co_await runtime::sleep_for(kVerifyInterval, &stop_)) {
    const auto unverified = coordinator_.unverified_partitions();
    if (!unverified) break;
    EndOffsets::Epochs epochs;
    for (const TopicIdPartition& id : *unverified) {
      if (const auto truncation = history_.truncation(*metadata_.image(), id)) epochs[id] = truncation->leader_epoch;
    }
    auto ends = co_await end_offsets_.look_up_epoch_starts(std::move(epochs));
    if (!ends.empty()) co_await coordinator_.verify_offsets(std::move(ends));
  }
}

runtime::Task<void> OffsetAdjuster::close() {
  metadata_.remove_listener(this);
  stop_.stop();
  co_await gate_.wait_empty();
}

}  // namespace dohle::broker
