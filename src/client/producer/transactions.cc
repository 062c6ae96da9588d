#include "producer/transactions.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include <client/requests.h>
#include <fmt/core.h>
#include <protocol/messages/add_offsets_to_txn_request.h>
#include <protocol/messages/add_offsets_to_txn_response.h>
#include <protocol/messages/end_txn_request.h>
#include <protocol/messages/end_txn_response.h>
#include <protocol/messages/init_producer_id_request.h>
#include <protocol/messages/init_producer_id_response.h>

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

// What waits for the markers of the transaction before does not wait long.
constexpr std::int64_t kSoonMs = 20;
constexpr std::int16_t kNewest = std::numeric_limits<std::int16_t>::max();
// From the next version on a request means transaction.version 2.
constexpr std::int16_t kLastEndOfOldKind = 4;
constexpr std::int16_t kLastOffsetsOfOldKind = 4;
constexpr std::int16_t kLastOffsetsByName = 5;
constexpr std::int16_t kLastAddOfClients = 3;
constexpr std::int16_t kFirstInitThatRaisesEpochs = 3;

KafkaError error_of(std::int16_t code) { return failure(code).error(); }

}  // namespace

template <typename Attempt>
Task<Answer<>> Transactions::repeat(std::int64_t deadline_ms, std::string_view what, Attempt attempt) {
  Backoff backoff = retry_backoff(cluster_);
  for (;;) {
    const Answer<Next> next = co_await attempt();
    if (!next) co_return std::unexpected(next.error());
    if (*next == Next::kDone) co_return Answer<>{};
    const std::int64_t wait_ms = *next == Next::kAgainSoon ? kSoonMs : backoff.next_ms();
    if (deadline_ms - cluster_.now().ms() <= wait_ms || stop_.stopped() || cluster_.closed()) {
      co_return failure(ErrorCode::kRequestTimedOut,
                        fmt::format("{} got no response within max.block.ms: retry it", what));
    }
    co_await runtime::sleep_for(std::chrono::milliseconds(wait_ms), &stop_);
  }
}

template <typename Message, typename Take>
Task<Answer<Transactions::Next>> Transactions::ask(Request kind, CoordinatorType type, std::string key, Message message,
                                                   CallOptions options, Take take) {
  KafkaError outcome{ErrorCode::kNone, ""};
  const auto coordinator = co_await cluster_.coordinator(type, key);
  if (!coordinator) {
    outcome = coordinator.error();
  } else {
    const auto reply = co_await cluster_.send(*coordinator, std::move(message), options);
    outcome = reply ? take(reply->body) : reply.error();
  }
  Answer<Next> next = manager_.take(kind, outcome);
  if (next && *next == Next::kFindCoordinator) cluster_.forget_coordinator(type, key);
  co_return next;
}

template <typename Message>
Message Transactions::with_identity(Message message) const {
  message.transactional_id = Text(manager_.transactional_id());
  message.producer_id = manager_.identity().id.value();
  message.producer_epoch = manager_.identity().epoch;
  return message;
}

CallOptions Transactions::until(std::int64_t deadline_ms, std::int16_t min_version, std::int16_t max_version) const {
  const std::int64_t left_ms = std::max<std::int64_t>(deadline_ms - cluster_.now().ms(), 1);
  return {.timeout_ms = std::min(left_ms, cluster_.config().request_timeout_ms),
          .min_version = min_version,
          .max_version = max_version};
}

Task<Answer<>> Transactions::initialize(std::int64_t deadline_ms) {
  co_return co_await repeat(deadline_ms, "InitProducerId", [this, deadline_ms]() -> Task<Answer<Next>> {
    auto request = with_identity(protocol::InitProducerIdRequest());
    request.transaction_timeout_ms = static_cast<std::int32_t>(config_.transaction_timeout_ms);
    std::optional<TransactionManager::Identity> given;
    const auto next = co_await ask(Request::kInitProducerId, CoordinatorType::kTransaction, manager_.transactional_id(),
                                   std::move(request), until(deadline_ms, kFirstInitThatRaisesEpochs, kNewest),
                                   [&given](const protocol::InitProducerIdResponse& response) {
                                     given = {ProducerId(response.producer_id), response.producer_epoch};
                                     return error_of(response.error_code);
                                   });
    if (next && *next == Next::kDone) {
      manager_.learn_version(cluster_.finalized_feature("transaction.version"));
      manager_.initialized(*given);
    }
    co_return next;
  });
}

// --- partitions

KafkaError Transactions::take_added(const protocol::AddPartitionsToTxnResponse& response) {
  std::vector<TopicPartition> added;
  KafkaError worst{ErrorCode::kNone, ""};
  for (const auto& topic : response.results_by_topic_v3_and_below) {
    for (const auto& partition : topic.results_by_partition) {
      if (partition.partition_error_code == 0) {
        added.push_back({topic.name.str(), partition.partition_index});
        continue;
      }
      // OPERATION_NOT_ATTEMPTED says that another one is the reason.
      if (worst.code != ErrorCode::kNone && worst.code != ErrorCode::kOperationNotAttempted) continue;
      worst = error_of(partition.partition_error_code);
      worst.message = fmt::format("{}-{} cannot be part of the transaction: {}", topic.name.get(),
                                  partition.partition_index, worst.message);
    }
  }
  if (worst.code == ErrorCode::kNone) manager_.added(added);
  return worst;
}

Task<void> Transactions::add_partitions() {
  constexpr std::int64_t kForever = std::numeric_limits<std::int64_t>::max();
  (void)co_await repeat(kForever, "AddPartitionsToTxn", [this]() -> Task<Answer<Next>> {
    protocol::AddPartitionsToTxnRequest request;
    request.v3_and_below_transactional_id = Text(manager_.transactional_id());
    request.v3_and_below_producer_id = manager_.identity().id.value();
    request.v3_and_below_producer_epoch = manager_.identity().epoch;
    for (const auto& partition : manager_.not_added()) {
      topic_entry(request.v3_and_below_topics, partition.topic).partitions.push_back(partition.partition);
    }
    return ask(Request::kAddPartitions, CoordinatorType::kTransaction, manager_.transactional_id(), std::move(request),
               {.max_version = kLastAddOfClients}, [this](const auto& response) { return take_added(response); });
  });
}

// --- offsets

Task<Answer<>> Transactions::add_group(std::string group, std::int64_t deadline_ms) {
  return repeat(deadline_ms, "AddOffsetsToTxn", [this, deadline_ms, group = std::move(group)]() {
    auto request = with_identity(protocol::AddOffsetsToTxnRequest());
    request.group_id = Text(group);
    return ask(Request::kAddOffsets, CoordinatorType::kTransaction, manager_.transactional_id(), std::move(request),
               until(deadline_ms, 0, kNewest), [](const auto& response) { return error_of(response.error_code); });
  });
}

Task<Answer<>> Transactions::send_offsets(Offsets offsets, GroupMetadata group, std::int64_t deadline_ms) {
  if (auto open = manager_.check_open(); !open || offsets.empty()) co_return open;
  if (!manager_.adds_implicitly()) {
    if (auto added = co_await add_group(group.group_id, deadline_ms); !added) co_return added;
  }
  manager_.add_offsets();
  // A member id says who commits; without one it is anybody, whom a rebalance does not stop.
  const std::int16_t min_version = group.member_id.empty() ? 0 : 3;
  const std::int16_t max_version = manager_.adds_implicitly() ? kLastOffsetsByName : kLastOffsetsOfOldKind;
  co_return co_await repeat(deadline_ms, "TxnOffsetCommit", [&]() {
    auto request = with_identity(commit_request<protocol::TxnOffsetCommitRequest>(group, offsets));
    return ask(Request::kCommitOffsets, CoordinatorType::kGroup, group.group_id, std::move(request),
               until(deadline_ms, min_version, max_version), [](const protocol::TxnOffsetCommitResponse& response) {
                 for (const auto& topic : response.topics) {
                   for (const auto& partition : topic.partitions) {
                     if (partition.error_code != 0) return error_of(partition.error_code);
                   }
                 }
                 return KafkaError{ErrorCode::kNone, ""};
               });
  });
}

// --- the end

Task<Answer<>> Transactions::end(std::int64_t deadline_ms) {
  const bool commit = manager_.state() == TransactionManager::State::kCommitting;
  if (manager_.is_started()) {
    const bool raises_epoch = manager_.adds_implicitly();
    std::optional<TransactionManager::Identity> next_identity;
    auto ended = co_await repeat(deadline_ms, "EndTxn", [&]() {
      auto request = with_identity(protocol::EndTxnRequest());
      request.committed = commit;
      return ask(Request::kEndTransaction, CoordinatorType::kTransaction, manager_.transactional_id(),
                 std::move(request), until(deadline_ms, 0, raises_epoch ? kNewest : kLastEndOfOldKind),
                 [&next_identity](const protocol::EndTxnResponse& response) {
                   if (response.producer_id >= 0) {
                     next_identity = {ProducerId(response.producer_id), response.producer_epoch};
                   }
                   return error_of(response.error_code);
                 });
    });
    if (!ended) co_return ended;
    manager_.learn_version(cluster_.finalized_feature("transaction.version"));
    manager_.ended(next_identity);
  } else {
    manager_.ended(std::nullopt);
  }
  if (manager_.needs_new_epoch()) co_return co_await initialize(deadline_ms);
  co_return Answer<>{};
}

}  // namespace dohle::client
