#include "producer/transactions.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <type_traits>
#include <utility>

#include <client/requests.h>
#include <fmt/core.h>
#include <protocol/api_table.h>
#include <protocol/messages/add_offsets_to_txn_request.h>
#include <protocol/messages/end_txn_request.h>
#include <protocol/messages/init_producer_id_request.h>

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

// What waits for the markers of the transaction before does not wait long.
constexpr std::int64_t kSoonMs = 20;
// From the next version on a request means transaction.version 2.
constexpr std::int16_t kLastEndOfOldKind = 4;
constexpr std::int16_t kLastOffsetsOfOldKind = 4;
constexpr std::int16_t kLastOffsetsByName = 5;
constexpr std::int16_t kLastAddOfClients = 3;
constexpr std::int16_t kFirstInitThatRaisesEpochs = 3;

KafkaError error_of(std::int16_t code) { return failure(code).error(); }

}  // namespace

template <typename Make, typename Take>
Task<Answer<>> Transactions::ask(Request kind, std::int64_t deadline_ms, CallOptions options, Make make, Take take) {
  using Message = std::invoke_result_t<Make>;
  constexpr bool kToGroup = std::is_same_v<Message, protocol::TxnOffsetCommitRequest>;
  constexpr CoordinatorType kType = kToGroup ? CoordinatorType::kGroup : CoordinatorType::kTransaction;
  Backoff backoff = retry_backoff(cluster_);
  for (;;) {
    Message message = make();
    std::string key = manager_.transactional_id();
    if constexpr (kToGroup) key = message.group_id.str();
    const std::int64_t left_ms = std::max<std::int64_t>(deadline_ms - cluster_.now().ms(), 1);
    options.timeout_ms = std::min(left_ms, cluster_.config().request_timeout_ms);
    KafkaError outcome;
    if (const auto coordinator = co_await cluster_.coordinator(kType, key)) {
      const auto reply = co_await cluster_.send(*coordinator, std::move(message), options);
      outcome = reply ? take(reply->body) : reply.error();
    } else {
      outcome = coordinator.error();
    }
    DOHLE_CO_ASSIGN(const Next next, manager_.take(kind, outcome));
    if (next == Next::kDone) co_return Answer<>{};
    if (next == Next::kFindCoordinator) cluster_.forget_coordinator(kType, key);
    const std::int64_t wait_ms = next == Next::kAgainSoon ? kSoonMs : backoff.next_ms();
    if (deadline_ms - cluster_.now().ms() <= wait_ms || stop_.stopped() || cluster_.closed()) {
      co_return failure(ErrorCode::kRequestTimedOut, fmt::format("{} got no response within max.block.ms: retry it",
                                                                 protocol::find_api(Message::kApiKey)->name));
    }
    co_await runtime::sleep_for(std::chrono::milliseconds(wait_ms), &stop_);
  }
}

template <typename Message>
Message Transactions::with_identity(Message message) const {
  message.transactional_id = Text(manager_.transactional_id());
  message.producer_id = manager_.identity().id.value();
  message.producer_epoch = manager_.identity().epoch;
  return message;
}

Task<Answer<>> Transactions::initialize(std::int64_t deadline_ms) {
  const auto timeout_ms = static_cast<std::int32_t>(config_.transaction_timeout_ms);
  const auto make = [&] {
    return with_identity(protocol::InitProducerIdRequest{.transaction_timeout_ms = timeout_ms});
  };
  TransactionManager::Identity given;
  const auto take = [&given](const protocol::InitProducerIdResponse& response) {
    given = {ProducerId(response.producer_id), response.producer_epoch};
    return error_of(response.error_code);
  };
  const CallOptions options{.min_version = kFirstInitThatRaisesEpochs};
  DOHLE_CO_TRY(co_await ask(Request::kInitProducerId, deadline_ms, options, make, take));
  manager_.learn_version(cluster_.finalized_feature("transaction.version"));
  manager_.initialized(given);
  co_return Answer<>{};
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
  const auto make = [this] {
    protocol::AddPartitionsToTxnRequest request;
    request.v3_and_below_transactional_id = Text(manager_.transactional_id());
    request.v3_and_below_producer_id = manager_.identity().id.value();
    request.v3_and_below_producer_epoch = manager_.identity().epoch;
    for (const auto& partition : manager_.not_added()) {
      topic_entry(request.v3_and_below_topics, partition.topic).partitions.push_back(partition.partition);
    }
    return request;
  };
  const auto take = [this](const auto& response) { return take_added(response); };
  (void)co_await ask(Request::kAddPartitions, kForever, {.max_version = kLastAddOfClients}, make, take);
}

// --- offsets

Task<Answer<>> Transactions::send_offsets(Offsets offsets, GroupMetadata group, std::int64_t deadline_ms) {
  if (auto open = manager_.check_open(); !open || offsets.empty()) co_return open;
  if (!manager_.adds_implicitly()) {
    const auto make = [&] { return with_identity(protocol::AddOffsetsToTxnRequest{.group_id = group.group_id}); };
    const auto take = [](const auto& response) { return error_of(response.error_code); };
    DOHLE_CO_TRY(co_await ask(Request::kAddOffsets, deadline_ms, {}, make, take));
  }
  manager_.add_offsets();
  // A member id says who commits; without one it is anybody, whom a rebalance does not stop.
  const std::int16_t min_version = group.member_id.empty() ? 0 : 3;
  const std::int16_t max_version = manager_.adds_implicitly() ? kLastOffsetsByName : kLastOffsetsOfOldKind;
  const CallOptions options{.min_version = min_version, .max_version = max_version};
  const auto make = [&] { return with_identity(commit_request<protocol::TxnOffsetCommitRequest>(group, offsets)); };
  const auto take = [](const auto& response) { return error_of(first_commit_error(response)); };
  co_return co_await ask(Request::kCommitOffsets, deadline_ms, options, make, take);
}

// --- the end

Task<Answer<>> Transactions::end(std::int64_t deadline_ms) {
  const bool commit = manager_.state() == TransactionManager::State::kCommitting;
  std::optional<TransactionManager::Identity> next_identity;
  if (manager_.is_started()) {
    CallOptions options;
    if (!manager_.adds_implicitly()) options.max_version = kLastEndOfOldKind;
    const auto make = [&] { return with_identity(protocol::EndTxnRequest{.committed = commit}); };
    const auto take = [&next_identity](const protocol::EndTxnResponse& response) {
      if (response.producer_id >= 0) next_identity = {ProducerId(response.producer_id), response.producer_epoch};
      return error_of(response.error_code);
    };
    DOHLE_CO_TRY(co_await ask(Request::kEndTransaction, deadline_ms, options, make, take));
    manager_.learn_version(cluster_.finalized_feature("transaction.version"));
  }
  manager_.ended(next_identity);
  if (manager_.needs_new_epoch()) co_return co_await initialize(deadline_ms);
  co_return Answer<>{};
}

}  // namespace dohle::client
