#include <replication/replica_repair.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <base/log.h>
#include <base/mark.h>
#include <protocol/messages/fetch_request.h>
#include <replication/peer_calls.h>

namespace dohle::replication {

using runtime::Task;

namespace {

constexpr std::int16_t kRepairFetchVersion = 13;  // has topic ids, and still the replica id
constexpr std::int32_t kRepairFetchBytes = 1 << 20;
constexpr std::chrono::seconds kRepairFetchTimeout{5};

// With `uncommitted_in`, a replica that is in that leader epoch also returns records above its high watermark.
protocol::FetchRequest repair_request(const TopicIdPartition& id, const RepairFetch& fetch,
                                      LeaderEpoch uncommitted_in) {
  protocol::FetchRequest request;
  request.replica_id = uncommitted_in == kNoLeaderEpoch ? kRepairReplicaId : kUncommittedRepairReplicaId;
  request.max_wait_ms = 0;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = id.topic.uuid;
  auto& row = topic.partitions.emplace_back();
  row.partition = id.partition;
  row.current_leader_epoch = uncommitted_in.value();
  row.fetch_offset = fetch.from.value();
  row.partition_max_bytes = fetch.range.is_one_batch ? 1 : kRepairFetchBytes;  // the first batch always comes whole
  return request;
}

Task<void> close_repair_peer(std::shared_ptr<transport::Peer> peer) { co_await peer->close(); }

}  // namespace

Result<> ReplicaRepair::check_wanted() const {
  if (stop_.stopped() || partition_->has_failed() || &partition_->log() != log_) {
    return fail(Errc::kClosed, "the log is closed");
  }
  return {};
}

Task<Result<>> ReplicaRepair::run(std::vector<storage::DamagedRange> ranges) {
  auto on_stop = stop_.on_stop([this] {
    for (const auto& [broker, peer] : peers_) runtime::spawn(close_repair_peer(peer));
  });
  std::set<Offset> segments;
  for (const auto& range : ranges) segments.insert(range.segment);
  Result<> result;
  for (const Offset base : segments) {
    auto done = co_await repair_segment(base, ranges);
    if (result) result = std::move(done);
  }
  on_stop.reset();
  for (const auto& [broker, peer] : peers_) co_await peer->close();
  co_return result;
}

Task<Result<>> ReplicaRepair::repair_segment(Offset base, const std::vector<storage::DamagedRange>& ranges) {
  // A whole segment is not copied only to find that a replica does not respond.
  for (const auto& range : ranges) {
    if (range.segment == base && range.first < range.end) DOHLE_CO_TRY(co_await fetch_replacement(range));
  }
  DOHLE_CO_TRY(check_wanted());
  const storage::ReplacementSource source = [this](storage::DamagedRange rest) { return fetch_replacement(rest); };
  DOHLE_CO_ASSIGN(const auto done, co_await log_->repair_segment(base, source, stop_));
  report(done);
  co_return Result<>{};
}

Task<Result<storage::Replacement>> ReplicaRepair::fetch_replacement(storage::DamagedRange range) {
  DOHLE_CO_TRY(check_wanted());
  if (range.end <= log_->log_start()) co_return storage::Replacement{.end = range.end};
  const metadata::ImageRef image = here_.image();
  const auto* registration = image->topics().find(partition_->id());
  if (registration == nullptr) co_return fail(Errc::kClosed, "the topic was deleted");
  const RepairFetch fetch{
      .range = range, .from = std::max(range.first, log_->log_start()), .is_compacted = log_->config().cleanup_compact};
  const LeaderEpoch epoch = partition_->leader_epoch();
  std::vector<std::int32_t> replicas = registration->replicas;
  std::erase(replicas, here_.broker().id().value());
  std::ranges::sort(replicas, {}, [&](std::int32_t id) { return std::pair(!registration->is_in_sync(id), id); });
  std::vector<PeerCopy> copies;
  std::vector<std::int32_t> unknown;
  for (const std::int32_t id : replicas) {
    std::vector<std::uint8_t> batches;
    PeerCopy copy = co_await ask(BrokerId(id), fetch, batches);
    DOHLE_CO_TRY(check_wanted());
    if (copy.kind == PeerCopy::Kind::kRecords) co_return storage::Replacement{std::move(batches), copy.end};
    if (copy.kind == PeerCopy::Kind::kUnknown) unknown.push_back(id);
    copy.is_leader = id == registration->leader;
    copies.push_back(copy);
  }
  if (const auto start = deleted_elsewhere(copies, fetch); start && fetch.from <= log_->local_log_start()) {
    DOHLE_MARK("replication.damage_was_deleted_elsewhere");
    DOHLE_CO_TRY(log_->delete_records_before(*start));
    co_return storage::Replacement{.end = *start};
  }
  const bool still_leads = partition_->is_leader() && partition_->leader_epoch() == epoch;
  auto decided = replacement_without_records(copies, still_leads, fetch.is_compacted);
  if (decided && decided->is_lost) partition_->fail_appends_in({fetch.from, decided->end});
  if (decided) co_return std::move(*decided);
  if (unknown.empty())
    co_return fail(Errc::kCorrupt, fmt::format("the leader lacks offset {} too", fetch.from.value()));
  co_return fail(Errc::kCorrupt, fmt::format("waiting for broker {}, which may have offset {}",
                                             fmt::join(unknown, " and "), fetch.from.value()));
}

Task<PeerCopy> ReplicaRepair::ask(BrokerId broker, RepairFetch fetch, std::vector<std::uint8_t>& batches) {
  const LeaderEpoch epoch = partition_->leader_epoch();
  if (partition_->is_leader()) {
    fetch.known_log_end = partition_->in_sync().end_of(broker);
    // A follower that has not fetched under this epoch has none of its records.
    if (fetch.known_log_end == kNoOffset && fetch.from >= partition_->in_sync().epoch_start()) {
      co_return PeerCopy{.kind = PeerCopy::Kind::kMissing, .end = fetch.range.end};
    }
  }
  const auto endpoint = here_.endpoint_of(*here_.image(), broker);
  if (!endpoint || !here_.live(broker)) co_return PeerCopy{};
  auto& peer = peers_[broker];
  if (peer == nullptr) {
    transport::ClientOptions options;
    options.client_id = fmt::format("broker-{}-repair", here_.broker().id().value());
    options.security = here_.broker().peer_security();
    peer = std::make_shared<transport::Peer>(here_.shard(), *endpoint, std::move(options));
  }
  const PeerCopy copy = co_await fetch_copy(peer, fetch, kNoLeaderEpoch, batches);
  if (copy.kind != PeerCopy::Kind::kUnknown || fetch.known_log_end <= fetch.from) co_return copy;
  // A follower whose fetches fail at the damage learns no new high watermark. They have shown that its log matches.
  fetch.range.end = std::min(fetch.range.end, fetch.known_log_end);
  const PeerCopy uncommitted = co_await fetch_copy(peer, fetch, epoch, batches);
  co_return uncommitted.kind == PeerCopy::Kind::kRecords ? uncommitted : copy;
}

Task<PeerCopy> ReplicaRepair::fetch_copy(std::shared_ptr<transport::Peer> peer, RepairFetch fetch,
                                         LeaderEpoch uncommitted_in, std::vector<std::uint8_t>& batches) {
  const auto request = repair_request(partition_->id(), fetch, uncommitted_in);
  const auto reply = co_await peer->call(request, kRepairFetchTimeout, kRepairFetchVersion);
  if (!reply || reply->message.responses.size() != 1 || reply->message.responses[0].partitions.size() != 1) {
    co_return PeerCopy{};
  }
  const auto& row = reply->message.responses[0].partitions[0];
  fetch.error = protocol::error_code_from(row.error_code);
  fetch.high_watermark = Offset(row.high_watermark);
  if (row.records && !row.records->empty()) fetch.records = row.records->bytes();
  PeerCopy copy = classify_copy(fetch);
  const Bytes usable = fetch.records.first(copy.bytes);
  batches.assign(usable.begin(), usable.end());
  if (fetch.error == protocol::ErrorCode::kOffsetOutOfRange) {
    // Apache Kafka does not return its log start offset with this error.
    const OffsetQuery query{partition_->name(), storage::kEarliestTimestamp, kRepairReplicaId};
    const auto start = co_await list_offset(peer, query, kRepairFetchTimeout);
    if (!start || start->error_code != 0 || start->offset < 0) co_return PeerCopy{};
    copy.log_start = Offset(start->offset);
    // It may have the offsets from its log start on.
    if (copy.log_start > fetch.from) copy.end = std::min(copy.end, copy.log_start);
  }
  co_return copy;
}

void ReplicaRepair::report(const storage::RepairReport& done) {
  const std::string name = fmt::format("{}-{}", partition_->topic(), partition_->id().partition);
  for (const storage::OffsetSpan& damaged : done.damaged) {
    std::int64_t lost_offsets = 0;
    for (const storage::OffsetSpan& lost : done.lost) {
      if (lost.first < damaged.first || lost.end > damaged.end) continue;
      DOHLE_MARK("replication.stood_in_for_damage");
      lost_offsets += lost.end - lost.first;
      log::error("replication", "{}: offsets {} to {} are lost: they are damaged here, and no other replica has them",
                 name, lost.first.value(), lost.end.prev().value());
    }
    const std::int64_t repaired_offsets = (damaged.end - damaged.first) - lost_offsets;
    here_.traffic().repaired_offsets += static_cast<std::uint64_t>(repaired_offsets);
    here_.traffic().lost_offsets += static_cast<std::uint64_t>(lost_offsets);
    if (repaired_offsets == 0) continue;
    log::info("replication", "{}: repaired {} offsets between {} and {} from other replicas", name, repaired_offsets,
              damaged.first.value(), damaged.end.prev().value());
  }
}

}  // namespace dohle::replication
