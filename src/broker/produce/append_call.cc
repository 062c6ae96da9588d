#include "produce/append_call.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <protocol/error_map.h>
#include <records/batch.h>
#include <runtime/turn.h>

#include "produce/mirrored_batches.h"
#include "produce/schema_validation.h"
#include "shard/broker_shard.h"
#include "shard/mirror_topics.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;

constexpr std::int16_t kAllReplicas = -1;

AppendOutcome refuse(ErrorCode error) { return {.error = error}; }

// Kafka tells where the log begins unless the error is one that clients bring about every day.
bool tells_log_start(ErrorCode error) {
  switch (error) {
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
    case ErrorCode::kCorruptMessage:
    case ErrorCode::kKafkaStorageError:
      return false;
    default:
      return true;
  }
}

// A log has one request that is invalid as such: records outside of their transaction.
ErrorCode code_of(const Error& error) {
  if (error.code == Errc::kInvalidRequest) return ErrorCode::kInvalidTxnState;
  return protocol::error_code_of(error, protocol::ErrorFamily::kPartition);
}

// If the cause of a retriable error ends before the producer's next batch arrives, as when this broker becomes the
// leader, that batch is out of order. librdkafka would then start a new epoch for all its partitions, and duplicate the
// batches whose outcome it does not know. So that batch gets the retriable error too, once.
ErrorCode error_for_producer(BrokerShard& shard, const records::BatchPosition& batch, ErrorCode error) {
  auto& rejected = shard.rejected_batches();
  const std::int64_t now_ms = shard.shard().clock().now().ms();
  if (error == ErrorCode::kOutOfOrderSequenceNumber) {
    error = rejected.failure_directly_before(batch, now_ms).value_or(error);
  }
  if (protocol::is_retriable(error)) rejected.add(batch, error, now_ms);
  return error;
}

// The producer may have continued with another leader. OUT_OF_ORDER_SEQUENCE_NUMBER would stop it.
runtime::Task<AppendOutcome> reject_as_leader(BrokerShard& shard, PartitionRef partition, AppendOutcome rejection) {
  const bool leads = co_await shard.leadership_check().confirm(*partition, replication::LeadershipCheck::Response::kFinal);
  co_return leads ? std::move(rejection) : refuse(ErrorCode::kNotLeaderOrFollower);
}

runtime::ValueTask<AppendOutcome> refuse(BrokerShard& shard, const AppendItem& item, replication::Partition& partition,
                                         storage::AppendFailure failure) {
  AppendOutcome out = refuse(error_for_producer(shard, item.position, code_of(failure.error)));
  if (tells_log_start(out.error)) out.log_start = partition.log().log_start();
  // In Kafka only what the validation of records says is told.
  if (!failure.record_errors.empty()) out.error_message = std::move(failure.error.message);
  out.record_errors = std::move(failure.record_errors);
  if (out.error != ErrorCode::kOutOfOrderSequenceNumber) return out;
  return reject_as_leader(shard, partition.shared_from_this(), std::move(out));
}

// What a batch may cost before other requests: about the time of a small fsync.
constexpr std::size_t kInlineBytes = std::size_t{2} << 20U;

using Appended = std::expected<storage::AppendInfo, storage::AppendFailure>;

// The caller has the turn of its connection at the partition.
runtime::Task<Appended> append_with_turn(replication::Partition& partition, Slice records, const AppendItem& item,
                                         bool must_wait) {
  const bool wait_for_all = item.acks == kAllReplicas;
  const auto transaction = item.transaction;
  if (!must_wait) {
    auto appended = partition.append(records, wait_for_all, {.inline_bytes = kInlineBytes, .transaction = transaction});
    if (appended || appended.error().error.code != Errc::kWouldBlock) co_return appended;
  }
  co_return co_await partition.append_waiting(std::move(records), wait_for_all, {.transaction = transaction});
}

runtime::Task<AppendOutcome> answer_when_reached(PartitionRef partition, Offset end, std::chrono::milliseconds timeout,
                                                 AppendOutcome out) {
  const auto replicated = co_await partition->wait_high_watermark(end, timeout);
  if (!replicated) {
    out.error = protocol::error_code_of(replicated.error(), protocol::ErrorFamily::kPartition);
  } else if (!partition->has_enough_in_sync()) {
    out.error = ErrorCode::kNotEnoughReplicasAfterAppend;
  }
  co_return out;
}

// For acks=1 and acks=0. After a pause or a reset connection, another broker may lead already, and would never get the record.
bool may_respond_early(BrokerShard& shard, replication::Partition& partition, bool expects_response) {
  if (!partition.may_acknowledge_early(expects_response)) return false;
  return partition.in_sync().isr_size() < 2 || !partition.has_enough_in_sync() ||
         !shard.broker().session().may_be_taken_for_dead(shard.shard().clock().now());
}

// Responds to acks=1 once the ISR has the records, or once it may respond without that.
runtime::Task<AppendOutcome> answer_when_safe(BrokerShard& shard, PartitionRef partition, Offset end,
                                              std::chrono::milliseconds timeout, AppendOutcome out) {
  constexpr std::chrono::milliseconds kCheckInterval{100};
  for (;; timeout -= kCheckInterval) {
    const auto replicated = co_await partition->wait_high_watermark(end, kCheckInterval);
    const bool is_pending = !replicated && replicated.error().code == Errc::kTimedOut;
    if (replicated || (is_pending && may_respond_early(shard, *partition, true))) co_return out;
    if (is_pending && timeout > kCheckInterval) continue;
    out.error = protocol::error_code_of(replicated.error(), protocol::ErrorFamily::kPartition);
    co_return out;
  }
}

runtime::ValueTask<AppendOutcome> answer(BrokerShard& shard, const AppendItem& item, replication::Partition& partition,
                                         Appended appended) {
  if (!appended) return refuse(shard, item, partition, std::move(appended).error());
  if (!appended->duplicate) shard.metrics().appended(item.id.topic, appended->record_count, appended->bytes);
  AppendOutcome out;
  out.base_offset = appended->first_offset;
  out.log_append_time_ms = appended->log_append_time;
  out.log_start = appended->log_start;
  const Offset end = appended->last_offset.next();
  const std::chrono::milliseconds timeout(std::max(item.timeout_ms, 0));
  if (item.acks != kAllReplicas) {
    if (may_respond_early(shard, partition, item.acks == 1) || item.acks == 0) return out;
    return answer_when_safe(shard, partition.shared_from_this(), end, timeout, std::move(out));
  }
  if (partition.has_reached(end)) return out;
  return answer_when_reached(partition.shared_from_this(), end, timeout, std::move(out));
}

using SchemaCheck = runtime::Task<SchemaValidation::Rejection>;

// Starts when it is awaited.
SchemaCheck check_schemas_later(SchemaValidation& validation, replication::Partition& partition, Bytes records) {
  auto rejection = validation.check(partition, records);
  if (rejection.is_ready()) co_return rejection.take_value();
  co_return co_await rejection.take_task();
}

// Such a batch can take milliseconds however small it is, and a request has many.
bool needs_codec(const replication::Partition& partition, Bytes batch) {
  if (batch.size() < records::kBatchHeaderBytes) return false;
  return partition.log().config().compression > storage::BrokerCompression::kUncompressed ||
         (batch[records::layout::kAttributes + 1] & records::attributes::kCompressionMask) != 0;
}

// One that the partition gave back, that waits for `check` or the next turn, or that comes behind one of these.
runtime::Task<AppendOutcome> append_later(BrokerShard& shard, SlowAppends& slow, AppendItem item,
                                          PartitionRef partition, Slice records, bool must_wait,
                                          std::optional<SchemaCheck> check = std::nullopt) {
  Appended appended;
  {
    const auto turn = co_await slow.turn({item.connection, item.id});
    if (check) {
      if (auto rejected = co_await std::move(*check)) co_return std::move(*rejected);
      check.reset();  // frees its buffers
    }
    co_await runtime::maybe_yield();
    appended = co_await append_with_turn(*partition, std::move(records), item, must_wait);
  }
  auto answered = answer(shard, item, *partition, std::move(appended));
  if (answered.is_ready()) co_return answered.take_value();
  co_return co_await answered.take_task();
}

// A mirror topic takes records only from the mirror of its source, and any other topic takes none from a mirror.
std::optional<AppendOutcome> check_writer(const metadata::ConfigMap& configs, const AppendItem& item,
                                          const std::string& topic) {
  const std::string_view source = mirror_source_of(configs);
  if (item.mirror ? !source.empty() && source == item.mirror->source : source.empty()) return std::nullopt;
  AppendOutcome out = refuse(ErrorCode::kPolicyViolation);
  out.error_message =
      item.mirror ? fmt::format("The topic {} is not a mirror of this source", topic)
                  : fmt::format("The topic {} is a mirror, and is read-only until `dohle mirror --promote`", topic);
  return out;
}

// Validates in slices, and appends after what the connection sent to the partition before.
runtime::Task<std::expected<storage::AppendInfo, AppendOutcome>> write_mirrored(BrokerShard& shard, SlowAppends& slow,
                                                                                const AppendItem& item,
                                                                                replication::Partition& partition,
                                                                                Slice records) {
  const auto rejected = [](const Error& error) {
    AppendOutcome out = refuse(code_of(error));
    out.error_message = error.message;
    return std::unexpected(std::move(out));
  };
  const auto turn = co_await slow.turn({item.connection, item.id});
  MirroredBatches batches(records.mutable_bytes());
  for (;;) {
    const auto is_done = batches.advance(kInlineBytes);
    if (!is_done) co_return rejected(is_done.error());
    if (*is_done) break;
    co_await runtime::maybe_yield();
  }
  const metadata::ConfigMap& configs = topic_configs_of(*shard.image(), partition.topic());
  if (auto outcome = check_writer(configs, item, partition.topic())) co_return std::unexpected(std::move(*outcome));
  batches.set_leader_epoch(partition.leader_epoch());
  const auto appended =
      co_await partition.append_waiting(std::move(records), true, {.origin = storage::AppendOrigin::kReplication});
  if (!appended) co_return rejected(appended.error().error);
  co_return *appended;
}

runtime::Task<AppendOutcome> append_mirrored(BrokerShard& shard, SlowAppends& slow, AppendItem item,
                                             PartitionRef partition, Slice records) {
  const auto appended = co_await write_mirrored(shard, slow, item, *partition, std::move(records));
  if (!appended) co_return appended.error();
  shard.metrics().appended(item.id.topic, appended->record_count, appended->bytes);
  const Offset end = appended->last_offset.next();
  AppendOutcome out;
  out.base_offset = appended->first_offset;
  out.log_start = appended->log_start;
  out = co_await answer_when_reached(partition, end, std::chrono::milliseconds(std::max(item.timeout_ms, 0)), out);
  const bool is_gap = out.error == ErrorCode::kNone && appended->record_count == 0;
  if (is_gap && item.mirror->moves_log_start && partition->check_leader(kNoLeaderEpoch) &&
      partition->log().log_start() == appended->first_offset) {
    out.log_start = partition->delete_records_before(end).value_or(out.log_start);
  }
  co_return out;
}

}  // namespace

runtime::ValueTask<AppendOutcome> append_on_partition(BrokerShard& shard, AppendItem item, SlowAppends& slow,
                                                      SchemaValidation& validation) {
  Slice records = Slice::adopt(std::move(item.records));
  item.position = records::BatchPosition::of(item.id, kNoLeaderEpoch, records.bytes());
  const auto found = shard.leader_of(item.id);
  if (!found) return refuse(error_for_producer(shard, item.position, found.error()));
  replication::Partition& partition = **found;
  if (item.mirror) {
    return append_mirrored(shard, slow, std::move(item), partition.shared_from_this(), std::move(records));
  }
  const metadata::ConfigMap& configs = topic_configs_of(*shard.image(), partition.topic());
  if (auto rejected = check_writer(configs, item, partition.topic())) return std::move(*rejected);
  if (may_validate_schemas(configs)) [[unlikely]] {
    auto checked = slow.has({item.connection, item.id}) ? check_schemas_later(validation, partition, records.bytes())
                                                        : validation.check(partition, records.bytes());
    if (!checked.is_ready()) {
      return append_later(shard, slow, std::move(item), partition.shared_from_this(), std::move(records), false,
                          checked.take_task());
    }
    if (auto rejected = checked.take_value()) return std::move(*rejected);
  }
  if (slow.has({item.connection, item.id}) || (needs_codec(partition, records.bytes()) && runtime::is_turn_over())) {
    return append_later(shard, slow, std::move(item), partition.shared_from_this(), std::move(records), false);
  }
  auto appended = partition.append(records, item.acks == kAllReplicas,
                                   {.inline_bytes = kInlineBytes, .transaction = item.transaction});
  if (!appended && appended.error().error.code == Errc::kWouldBlock) {
    return append_later(shard, slow, std::move(item), partition.shared_from_this(), std::move(records), true);
  }
  return answer(shard, item, partition, std::move(appended));
}

}  // namespace dohle::broker
