#include "shard/led_partitions.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <replication/read_verifier.h>
#include <runtime/contiguous.h>

namespace dohle::broker {
namespace {

// How soon a wait for the high watermark notices that the coordinator stops.
constexpr std::chrono::milliseconds kLookAgain{200};

storage::AppendOptions append_options(const coordinator::TransactionCheck& check) {
  return {.origin = storage::AppendOrigin::kCoordinator,
          .transaction = {.must_be_open = check.must_be_open, .guard = check.guard, .version = check.version}};
}

runtime::Task<bool> confirm_leadership(BrokerShard* home, TopicIdPartition id) {
  const auto leader = home->leader_of(id);
  if (!leader) co_return false;
  co_return co_await home->leadership_check().confirm(**leader, replication::LeadershipCheck::Response::kOrdinary);
}

runtime::Task<bool> still_leads(BrokerShard* here, std::string topic_name, std::int32_t partition) {
  const auto* topic = here->image()->topics().find(topic_name);
  if (topic == nullptr) co_return false;
  const TopicIdPartition id{topic->id, partition};
  BrokerShard* const home = &here->broker().at(here->broker().shard_of(id));
  co_return co_await runtime::submit_to(home->shard(), [home, id] { return confirm_leadership(home, id); });
}

}  // namespace

coordinator::Placement LedPartitions::placement() const {
  return {.partitions = [this] { return count(); },
          .shard_of = [this](std::int32_t partition) { return shard_of(partition); },
          .is_in_doubt = [this] { return here_.leadership_check().is_in_doubt(); },
          .still_leads = [this](std::int32_t partition) { return still_leads(&here_, topic_, partition); }};
}

bool LedPartitions::add(const PartitionRef& partition) {
  if (partition->topic() != topic_) return false;
  led_[partition->id().partition] = partition;
  return true;
}

std::int32_t LedPartitions::count() const {
  const auto* topic = here_.image()->topics().find(topic_);
  const auto known = topic == nullptr ? 0 : static_cast<std::int32_t>(topic->partitions.size());
  return known > 0 ? known : default_partitions_;
}

std::size_t LedPartitions::shard_of(std::int32_t partition) const {
  const auto* topic = here_.image()->topics().find(topic_);
  return topic == nullptr ? here_.shard().id() : here_.broker().shard_of({topic->id, partition});
}

Result<> LedPartitions::delete_records(std::int32_t partition, Offset offset) {
  DOHLE_ASSIGN(const PartitionRef leader, led(partition));
  DOHLE_TRY(leader->delete_records_before(offset));
  return {};
}

Result<> LedPartitions::check(std::int32_t partition, const Slice& batch, coordinator::TransactionCheck check) {
  DOHLE_ASSIGN(const PartitionRef leader, led(partition));
  return leader->log().check_producer(batch.bytes(), append_options(check));
}

Result<PartitionRef> LedPartitions::led(std::int32_t partition) const {
  const auto at = led_.find(partition);
  if (at == led_.end()) return fail(Errc::kNotLeader, "this broker does not lead the partition");
  return at->second;
}

runtime::Task<Result<Offset>> LedPartitions::append(std::int32_t partition, LeaderEpoch epoch, Slice batch,
                                                    coordinator::TransactionCheck check) {
  DOHLE_CO_ASSIGN(const PartitionRef leader, led(partition));
  if (leader->leader_epoch() != epoch) co_return fail(Errc::kFencedEpoch, "the partition has a different leader epoch");
  const storage::AppendOptions options = append_options(check);
  auto appended = leader->append(batch, true, options);
  if (!appended && appended.error().error.code == Errc::kWouldBlock) {
    appended = co_await leader->append_waiting(std::move(batch), true, options);
  }
  if (!appended) co_return fail(std::move(appended.error().error));
  here_.metrics().appended(leader->id().topic, appended->record_count, appended->bytes);
  co_return appended->last_offset;
}

runtime::Task<Result<>> LedPartitions::wait_committed(std::int32_t partition, Offset last) {
  // The coordinator has time-outs of its own; a high watermark that stands still must only not hold up its end.
  while (!stopping_) {
    DOHLE_CO_ASSIGN(const PartitionRef leader, led(partition));
    auto reached = co_await leader->wait_high_watermark(last.next(), kLookAgain);
    if (reached || reached.error().code != Errc::kTimedOut) co_return reached;
  }
  co_return fail(Errc::kClosed, "the coordinator is stopping");
}

runtime::Task<Result<coordinator::PartitionWriter::Chunk>> LedPartitions::read(std::int32_t partition, Offset from,
                                                                               std::size_t max_bytes) {
  for (;;) {
    DOHLE_CO_ASSIGN(const PartitionRef leader, led(partition));
    auto chunk = co_await read_once(leader, from, max_bytes);
    // Damage is repaired from other replicas, or one of them takes over.
    if (chunk || chunk.error().code != Errc::kCorrupt || !leader->in_sync().has_followers()) co_return chunk;
    co_await runtime::sleep_for(kLookAgain);
    if (stopping_) co_return fail(Errc::kClosed, "the coordinator is stopping");
  }
}

runtime::Task<Result<coordinator::PartitionWriter::Chunk>> LedPartitions::read_once(PartitionRef leader, Offset from,
                                                                                    std::size_t max_bytes) {
  storage::Log& log = leader->log();
  const Offset start = std::max(from, log.log_start());
  if (start >= log.log_end()) co_return Chunk{Slice(), log.log_end()};
  const Offset end = log.log_end();  // the log may have moved to another directory, or be gone, after the wait
  DOHLE_CO_ASSIGN(const auto read, co_await log.read_cold(start, {.max_bytes = static_cast<std::uint32_t>(max_bytes)}));
  DOHLE_CO_ASSIGN(Slice batches, runtime::contiguous(read.records));
  if (read.segment != kNoOffset && leader->in_sync().has_followers() && !leader->has_failed()) {
    replication::PartitionRead checked{.records = {batches}, .bytes = batches.size(), .segment = read.segment};
    DOHLE_CO_TRY(replication::keep_valid_batches(leader->log(), checked));
    batches = batches.sub(0, checked.bytes);
  }
  co_return Chunk{std::move(batches), end};
}

std::optional<std::size_t> LedPartitions::max_batch_bytes(std::int32_t partition) const {
  const auto leader = led(partition);
  if (!leader) return std::nullopt;
  return static_cast<std::size_t>((*leader)->log().config().max_message_bytes);
}

}  // namespace dohle::broker
