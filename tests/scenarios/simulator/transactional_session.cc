#include "transactional_session.h"

#include <algorithm>
#include <utility>

#include <client/admin.h>
#include <protocol/messages/add_offsets_to_txn_request.h>
#include <protocol/messages/add_partitions_to_txn_request.h>
#include <protocol/messages/end_txn_request.h>
#include <protocol/messages/init_producer_id_request.h>
#include <protocol/messages/produce_request.h>
#include <protocol/messages/txn_offset_commit_request.h>
#include <records/builder.h>

namespace dohle::scenarios {

using client::CoordinatorType;
using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr std::int64_t kPatienceMs = 15'000;
constexpr auto kPause = std::chrono::milliseconds(50);

// What may go better the next time, as transactional producers see it.
bool may_go_better(ErrorCode error) {
  return protocol::is_retriable(error) || error == ErrorCode::kConcurrentTransactions;
}

// What says that nothing was done, and never will be.
bool is_final(ErrorCode error) {
  switch (error) {
    case ErrorCode::kProducerFenced:
    case ErrorCode::kInvalidProducerEpoch:
    case ErrorCode::kInvalidTxnState:
    case ErrorCode::kInvalidProducerIdMapping:
      return true;
    default:
      return false;
  }
}

}  // namespace

// Until there is an answer that stands, or for kPatienceMs. `offset` counts attempts.
template <typename Request, typename ErrorOf>
Task<TransactionalSession::Verdict> TransactionalSession::ask_coordinator(CoordinatorType type, std::string key,
                                                                          Request request, std::int16_t version,
                                                                          ErrorOf error_of) {
  const std::int64_t until_ms = cluster_.now().ms() + kPatienceMs;
  Verdict out{ErrorCode::kRequestTimedOut, 0};
  while (cluster_.now().ms() < until_ms && !cluster_.closed()) {
    ++out.offset;
    const auto node = co_await cluster_.coordinator(type, key);
    if (node) {
      const auto answer = co_await cluster_.send(*node, request, {.min_version = version, .max_version = version});
      out.error = answer ? protocol::error_code_from(error_of(answer->body)) : answer.error().code;
      if (!may_go_better(out.error)) co_return out;
      if (out.error != ErrorCode::kConcurrentTransactions) cluster_.forget_coordinator(type, key);
    } else {
      out.error = node.error().code;
    }
    co_await runtime::sleep_for(kPause);
  }
  co_return out;
}

Task<bool> TransactionalSession::begin() {
  protocol::InitProducerIdRequest request;
  request.transactional_id = Text(id_);
  request.transaction_timeout_ms = timeout_ms_;
  Producer next;
  const auto done = co_await ask_coordinator(CoordinatorType::kTransaction, id_, std::move(request),
                                             raises_epoch_ ? 5 : 4, [&](const auto& body) {
                                               next = {body.producer_id, body.producer_epoch};
                                               return body.error_code;
                                             });
  if (done.error != ErrorCode::kNone) co_return false;
  now_ = next;
  before_.reset();
  added_.clear();
  sequences_.clear();
  co_return true;
}

Task<bool> TransactionalSession::add(TopicPartition partition) {
  if (raises_epoch_ || !added_.insert(partition).second) co_return true;
  protocol::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = Text(id_);
  request.v3_and_below_producer_id = now_.id;
  request.v3_and_below_producer_epoch = now_.epoch;
  auto& topic = request.v3_and_below_topics.emplace_back();
  topic.name = Text(partition.topic);
  topic.partitions = {partition.partition};
  const auto done =
      co_await ask_coordinator(CoordinatorType::kTransaction, id_, std::move(request), 3, [](const auto& body) {
        return body.results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code;
      });
  co_return done.error == ErrorCode::kNone;
}

Task<TransactionalSession::Verdict> TransactionalSession::produce(TopicPartition target, Bytes batch) {
  const auto topic = co_await cluster_.topic(target.topic, kPatienceMs, false, target.partition);
  if (!topic) co_return Verdict{topic.error().code, -1};
  const auto* partition = cluster_.metadata().partition(target.topic, target.partition);
  if (partition == nullptr || partition->leader == client::kNoNode)
    co_return Verdict{ErrorCode::kLeaderNotAvailable, -1};
  protocol::ProduceRequest request;
  request.transactional_id = Text(id_);
  request.acks = -1;
  request.timeout_ms = 3'000;
  auto& row = request.topic_data.emplace_back();
  row.name = Text(target.topic);
  auto& data = row.partition_data.emplace_back();
  data.index = target.partition;
  data.records = protocol::Records::view(batch);
  const std::int16_t version = raises_epoch_ ? 12 : 11;
  const auto answer =
      co_await cluster_.send(partition->leader, std::move(request), {.min_version = version, .max_version = version});
  if (!answer) co_return Verdict{answer.error().code, -1};
  const auto& result = answer->body.responses.at(0).partition_responses.at(0);
  co_return Verdict{protocol::error_code_from(result.error_code), result.base_offset};
}

Task<std::optional<std::int64_t>> TransactionalSession::write(TopicPartition target, std::vector<Value> values) {
  if (!co_await add(target)) co_return std::nullopt;
  std::int32_t& sequence = sequences_[target];
  records::BatchBuilder builder({.producer_id = ProducerId(now_.id),
                                 .producer_epoch = now_.epoch,
                                 .base_sequence = sequence,
                                 .transactional = true});
  const std::int64_t now_ms = cluster_.shard().clock().wall_ms();
  for (const auto& [text, keyed] : values) {
    const auto key = keyed.key ? std::optional(as_bytes(*keyed.key)) : std::nullopt;
    const auto name = name_header(text);
    if (keyed.is_tombstone) {
      builder.append(now_ms, key, std::nullopt, {&name, 1});
    } else {
      builder.append(now_ms, key, as_bytes(text));
    }
  }
  const Slice batch = builder.build();
  const std::int64_t until_ms = cluster_.now().ms() + kPatienceMs;
  while (cluster_.now().ms() < until_ms && !cluster_.closed()) {
    const Verdict done = co_await produce(target, batch.bytes());
    if (done.error == ErrorCode::kNone) {
      sequence += static_cast<std::int32_t>(values.size());
      co_return done.offset;
    }
    if (!may_go_better(done.error)) co_return std::nullopt;
    cluster_.forget_topic(target.topic);
    co_await runtime::sleep_for(kPause);
  }
  co_return std::nullopt;
}

Task<bool> TransactionalSession::commit_offsets(std::string group, std::map<TopicPartition, std::int64_t> offsets) {
  if (!raises_epoch_) {
    protocol::AddOffsetsToTxnRequest request;
    request.transactional_id = Text(id_);
    request.producer_id = now_.id;
    request.producer_epoch = now_.epoch;
    request.group_id = Text(group);
    const auto added = co_await ask_coordinator(CoordinatorType::kTransaction, id_, std::move(request), 3,
                                                [](const auto& body) { return body.error_code; });
    if (added.error != ErrorCode::kNone) co_return false;
  }
  protocol::TxnOffsetCommitRequest request;
  request.transactional_id = Text(id_);
  request.group_id = Text(group);
  request.producer_id = now_.id;
  request.producer_epoch = now_.epoch;
  for (const auto& [partition, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().name.get() != partition.topic) {
      request.topics.emplace_back().name = Text(partition.topic);
    }
    auto& row = request.topics.back().partitions.emplace_back();
    row.partition_index = partition.partition;
    row.committed_offset = offset;
  }
  const auto done =
      co_await ask_coordinator(CoordinatorType::kGroup, group, std::move(request), raises_epoch_ ? 5 : 4,
                               [](const auto& body) { return body.topics.at(0).partitions.at(0).error_code; });
  co_return done.error == ErrorCode::kNone;
}

Task<TransactionalSession::Outcome> TransactionalSession::end(bool commit) {
  protocol::EndTxnRequest request;
  request.transactional_id = Text(id_);
  request.producer_id = now_.id;
  request.producer_epoch = now_.epoch;
  request.committed = commit;
  Producer next = now_;
  const auto done = co_await ask_coordinator(CoordinatorType::kTransaction, id_, std::move(request),
                                             raises_epoch_ ? 5 : 4, [&](const auto& body) {
                                               if (raises_epoch_) next = {body.producer_id, body.producer_epoch};
                                               return body.error_code;
                                             });
  // A refusal of a second attempt may be about what the first one has done.
  if (done.error != ErrorCode::kNone) {
    co_return is_final(done.error) && done.offset == 1 ? Outcome::kRefused : Outcome::kUnknown;
  }
  if (raises_epoch_) {
    before_ = std::exchange(now_, next);
    sequences_.clear();
  }
  added_.clear();
  co_return Outcome::kDone;
}

Task<bool> TransactionalSession::end_before(bool commit) {
  if (!before_) co_return false;
  const auto node = co_await cluster_.coordinator(CoordinatorType::kTransaction, id_);
  if (!node) co_return false;
  protocol::EndTxnRequest request;
  request.transactional_id = Text(id_);
  request.producer_id = before_->id;
  request.producer_epoch = before_->epoch;
  request.committed = commit;
  const auto answer = co_await cluster_.send(*node, std::move(request), {.min_version = 5, .max_version = 5});
  co_return answer && answer->body.error_code == 0;
}

}  // namespace dohle::scenarios
