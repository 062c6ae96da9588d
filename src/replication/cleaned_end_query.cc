#include <replication/cleaned_end_query.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <protocol/error_code.h>
#include <replication/broker_peers.h>
#include <replication/peer_calls.h>
#include <replication/replica_repair.h>
#include <transport/peer.h>

namespace dohle::replication {
namespace {

constexpr std::chrono::seconds kCleanedEndTimeout{2};

// The offset for one of Dohle's own timestamps. Nothing if the broker does not know that timestamp.
runtime::Task<Result<std::optional<Offset>>> compaction_offset_at(std::shared_ptr<transport::Peer> peer,
                                                                  TopicPartition partition, std::int64_t timestamp) {
  using protocol::ErrorCode;
  const OffsetQuery query{std::move(partition), timestamp, kRepairReplicaId};
  DOHLE_CO_ASSIGN(const auto row, co_await list_offset(std::move(peer), query, kCleanedEndTimeout));
  const auto error = protocol::error_code_from(row.error_code);
  if (error == ErrorCode::kNone && row.timestamp == timestamp) co_return Offset(row.offset);
  if (error == ErrorCode::kNone || error == ErrorCode::kUnsupportedVersion) co_return std::nullopt;
  const bool is_denied = error == ErrorCode::kTopicAuthorizationFailed;
  co_return fail(is_denied ? Errc::kPermissionDenied : Errc::kInvalidRequest, std::string(protocol::name(error)));
}

}  // namespace

runtime::Task<Result<Offset>> query_purged_end(std::shared_ptr<transport::Peer> leader, TopicPartition partition) {
  const auto end = co_await compaction_offset_at(std::move(leader), std::move(partition), kPurgedEndTimestamp);
  // Apache Kafka requires Describe on the topic, which a broker does not otherwise need to replicate it.
  if (!end && end.error().code != Errc::kPermissionDenied) co_return fail(end.error());
  co_return end.value_or(std::nullopt).value_or(Offset(0));
}

runtime::Task<Offset> query_cleaned_end(ShardReplicas* here, TopicIdPartition id,
                                        [[maybe_unused]] runtime::Gate::Pass pass) {
  const metadata::ImageRef image = here->image();
  const auto* registration = image->topics().find(id);
  const auto own = here->replica_of(id);
  if (registration == nullptr || !own) co_return Offset(0);
  const auto replica = (*own)->shared_from_this();
  if (registration->replicas.size() == 1) {
    replica->raise_purged_end(replica->high_watermark());
    co_return Offset(storage::kMaxLong);
  }
  if (registration->isr.size() < registration->replicas.size()) co_return Offset(0);
  const TopicPartition partition{replica->topic(), id.partition};
  Offset end = replica->log().cleaned_end();
  BrokerPeers peers(*here, "cleaner");
  for (const std::int32_t broker : registration->replicas) {
    if (broker == here->broker().id().value() || end <= Offset(0)) continue;
    const auto other = co_await compaction_offset_at(peers.to(broker), partition, kCleanedEndTimestamp);
    end = other ? std::min(end, other->value_or(end)) : Offset(0);
  }
  replica->raise_purged_end(end);
  co_await peers.close();
  co_return end;
}

}  // namespace dohle::replication
