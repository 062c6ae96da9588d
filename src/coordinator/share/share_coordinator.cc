#include <coordinator/share/share_coordinator.h>

#include <type_traits>
#include <utility>

#include <base/log.h>

#include "share/share_machine.h"

namespace dohle::coordinator {
namespace {

using protocol::ErrorCode;
using runtime::Task;

ShareMachine& share_machine_of(PartitionRuntime& partition) { return static_cast<ShareMachine&>(partition.machine()); }

// If this fails, the machine tries again when it has loaded, or with its next round of cold snapshots.
Task<void> remove_deleted_share_topics(PartitionTable<PartitionRuntime>::Pin led) {
  (void)co_await led.run([&](Turn& turn) { share_machine_of(*led.partition).remove_deleted_topics(turn); });
}

}  // namespace

ShareCoordinator::ShareCoordinator(Parts parts, const ShareCoordinatorConfig& config)
    : parts_(std::move(parts)), config_(config) {}

void ShareCoordinator::elected(std::int32_t partition, LeaderEpoch epoch) {
  auto machine = std::make_unique<ShareMachine>(config_, parts_.metadata,
                                                [this, partition](Offset offset) { prune(partition, offset); });
  const RuntimeConfig config{.load_buffer_bytes = static_cast<std::size_t>(config_.load_buffer_bytes),
                             .max_batch_bytes = static_cast<std::size_t>(config_.max_batch_bytes),
                             .append_linger_ms = config_.append_linger_ms,
                             .commit_timeout_ms = config_.write_timeout_ms,
                             .compression = config_.compression};
  partitions_.elect(partition, epoch, std::move(machine), parts_.writer, parts_.clock, config);
}

void ShareCoordinator::resigned(std::int32_t partition) {
  metrics_.pruned_offsets.erase(partition);
  partitions_.resign(partition);
}

void ShareCoordinator::topics_deleted(std::span<const Uuid> topic_ids) {
  for (const auto& [number, partition] : partitions_.all()) {
    share_machine_of(*partition).topics_deleted(topic_ids);
    runtime::spawn(remove_deleted_share_topics(partitions_.pin(number)));
  }
}

Task<void> ShareCoordinator::stop() { return partitions_.stop(); }

void ShareCoordinator::prune(std::int32_t partition, Offset offset) {
  const auto last = metrics_.pruned_offsets.find(partition);
  if (last != metrics_.pruned_offsets.end() && last->second >= offset) return;
  if (const auto deleted = parts_.delete_records(partition, offset); !deleted) {
    log::warn("coordinator", "Cannot prune partition {} of __share_group_state before offset {}: {}", partition,
              offset.value(), deleted.error().message);
    return;
  }
  metrics_.pruned_offsets.insert_or_assign(partition, offset);
}

Task<Decision<void>> ShareCoordinator::follow_truncation(const PartitionTable<PartitionRuntime>::Pin& led,
                                                         const SharePartitionKey& key) {
  ShareMachine& machine = share_machine_of(*led.partition);
  const auto truncation = machine.pending_truncation(key);
  if (!truncation) co_return Decision<void>{};
  const auto end = co_await parts_.find_epoch_start({TopicId{key.topic_id}, key.partition}, truncation->leader_epoch);
  if (!end) co_return std::unexpected(ErrorCode::kCoordinatorLoadInProgress);
  co_return co_await led.run([&](Turn& turn) { machine.truncate(turn, key, *end); });
}

template <typename Request>
Task<StateResult<Request>> ShareCoordinator::execute(std::int32_t partition, const SharePartitionKey& key,
                                                     const StateInput<Request>& input) {
  const auto led = partitions_.pin(partition);
  if (led.error != ErrorCode::kNone) co_return state_error<Request>(key.partition, led.error);
  if constexpr (std::is_same_v<Request, ShareMachine::Read>) {
    const auto followed = co_await follow_truncation(led, key);
    if (!followed) co_return state_error<Request>(key.partition, followed.error());
  }
  const auto started = parts_.shard.clock().now();
  auto result = co_await led.run([&](Turn& turn) -> Decision<StateResult<Request>> {
    return share_machine_of(*led.partition).decide(turn, key, input);
  });
  if constexpr (std::is_same_v<Request, ShareMachine::Write>) {
    ++metrics_.writes;
    metrics_.write_time += parts_.shard.clock().now() - started;
  }
  if (!result) co_return state_error<Request>(key.partition, result.error());
  co_return std::move(*result);
}

#define DOHLE_X(name)                                                                           \
  template Task<StateResult<ShareMachine::name>> ShareCoordinator::execute<ShareMachine::name>( \
      std::int32_t, const SharePartitionKey&, const StateInput<ShareMachine::name>&);
DOHLE_X(Initialize)
DOHLE_X(Read)
DOHLE_X(Write)
DOHLE_X(Delete)
DOHLE_X(ReadSummary)
#undef DOHLE_X

std::vector<ShareProgress> ShareCoordinator::progress() const {
  std::vector<ShareProgress> out;
  for (const auto& [number, partition] : partitions_.all()) {
    if (partition->state() != PartitionRuntime::State::kActive) continue;
    for (ShareProgress& each : share_machine_of(*partition).progress()) out.push_back(std::move(each));
  }
  return out;
}

ShareCoordinator::Metrics ShareCoordinator::metrics() const {
  Metrics out = metrics_;
  for (const auto& [number, partition] : partitions_.all()) {
    if (partition->state() != PartitionRuntime::State::kActive) continue;
    out.share_partitions += share_machine_of(*partition).size();
  }
  return out;
}

}  // namespace dohle::coordinator
