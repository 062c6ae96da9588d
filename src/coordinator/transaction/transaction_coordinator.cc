#include <coordinator/transaction/transaction_coordinator.h>

#include <algorithm>
#include <set>
#include <utility>

#include <base/collections.h>
#include <base/log.h>

#include "transaction/transaction_partition.h"

namespace dohle::coordinator {

using protocol::ErrorCode;
using runtime::Task;

namespace {

// For InitProducerId and EndTxn.
template <typename Response>
Response response_of(const ProducerIdentity& done) {
  return {.error_code = number(done.error), .producer_id = done.producer_id.value(), .producer_epoch = done.epoch};
}

}  // namespace

TransactionCoordinator::TransactionCoordinator(Parts parts, TransactionConfig config)
    : parts_(std::move(parts)), config_(config) {}

void TransactionCoordinator::elected(std::int32_t partition, LeaderEpoch epoch) {
  partitions_.elect(partition, epoch, parts_, config_);
}

void TransactionCoordinator::resigned(std::int32_t partition) {
  if (partitions_.resign(partition)) log::debug("coordinator", "transactions of partition {}: unloaded", partition);
}

Task<void> TransactionCoordinator::stop() { return partitions_.stop(); }

std::vector<TransactionCoordinator::Open> TransactionCoordinator::open_transactions() const {
  std::vector<Open> out;
  for (const auto& [id, partition] : partitions_.all()) {
    if (!partitions_.is_active(id)) continue;
    Open& open = out.emplace_back();
    open.partition = id;
    for (const auto& [name, transaction] : partition->machine().all()) {
      if (transaction.status != TransactionStatus::kOngoing) continue;
      const bool is_older = open.count == 0 || transaction.started_ms < open.oldest_started_ms;
      if (is_older) open.oldest_started_ms = transaction.started_ms;
      ++open.count;
    }
  }
  return out;
}

Task<protocol::InitProducerIdResponse> TransactionCoordinator::init_producer(
    std::int32_t partition, const protocol::InitProducerIdRequest& request) {
  const auto found = partitions_.pin(partition);
  const bool fits = request.transaction_timeout_ms > 0 && request.transaction_timeout_ms <= config_.max_timeout_ms;
  const ErrorCode error = fits ? found.error : ErrorCode::kInvalidTransactionTimeout;
  if (error != ErrorCode::kNone) co_return response_of<protocol::InitProducerIdResponse>({.error = error});
  InitProducer asked{.transactional_id = request.transactional_id->get(),
                     .timeout_ms = request.transaction_timeout_ms,
                     .min_producer_id = parts_.min_producer_id()};
  if (request.producer_id != -1) {
    asked.known = {.producer_id = ProducerId(request.producer_id), .epoch = request.producer_epoch};
  }
  const auto done = co_await found->run_with_producer_id(
      [&](Turn& turn, std::optional<ProducerId> spare) { return found->machine().init(turn, asked, spare); });
  co_return response_of<protocol::InitProducerIdResponse>(done);
}

Task<AddedTransaction> TransactionCoordinator::add_partitions(std::int32_t partition, std::int16_t client_version,
                                                              const TransactionToAdd& request) {
  AddedTransaction response;
  response.transactional_id = Text(request.transactional_id.get());
  std::vector<TopicPartition> rows;  // of the answer
  for (const auto& topic : request.topics) {
    for (const std::int32_t number : topic.partitions) rows.push_back({topic.name.str(), number});
  }
  const std::set<TopicPartition> partitions(rows.begin(), rows.end());
  const auto found = partitions_.pin(partition);
  ErrorCode error = request.transactional_id.empty() ? ErrorCode::kInvalidRequest : found.error;
  const AddPartitions asked{.transactional_id = request.transactional_id.get(),
                            .producer_id = ProducerId(request.producer_id),
                            .epoch = request.producer_epoch,
                            .client_version = client_version};
  std::map<TopicPartition, ErrorCode> unlike;  // what concerns one partition alone
  if (error == ErrorCode::kNone) {
    const auto done = co_await found.run([&](Turn& turn) -> Decision<ErrorCode> {
      if (!request.verify_only) return found->machine().add(turn, asked, partitions);
      for (const auto& each : partitions) unlike[each] = found->machine().verify(asked, each);
      return ErrorCode::kNone;
    });
    error = done ? *done : done.error();
  }
  for (const auto& each : rows) {
    auto& topics = response.topic_results;
    if (topics.empty() || topics.back().name.get() != each.topic) topics.emplace_back().name = Text(each.topic);
    const ErrorCode own = error == ErrorCode::kNone ? find_or(unlike, each, error) : error;
    topics.back().results_by_partition.push_back({each.partition, number(own)});
  }
  co_return response;
}

Task<protocol::EndTxnResponse> TransactionCoordinator::end(std::int32_t partition, std::int16_t client_version,
                                                           const protocol::EndTxnRequest& request) {
  const auto found = partitions_.pin(partition);
  const ErrorCode error = request.transactional_id.empty() ? ErrorCode::kInvalidRequest : found.error;
  if (error != ErrorCode::kNone) co_return protocol::EndTxnResponse{.error_code = number(error)};
  const EndTransaction asked{.transactional_id = request.transactional_id.get(),
                             .producer_id = ProducerId(request.producer_id),
                             .epoch = request.producer_epoch,
                             .commit = request.committed,
                             .client_version = client_version};
  const auto done = co_await found->run_with_producer_id(
      [&](Turn& turn, std::optional<ProducerId> spare) { return found->machine().end(turn, asked, spare); });
  co_return response_of<protocol::EndTxnResponse>(done);
}

Task<DescribedTransaction> TransactionCoordinator::describe(std::int32_t partition, std::string transactional_id) {
  const auto failed = [&](ErrorCode error) {
    return DescribedTransaction{.error_code = number(error), .transactional_id = transactional_id};
  };
  if (transactional_id.empty()) co_return failed(ErrorCode::kInvalidRequest);
  const auto found = partitions_.pin(partition);
  auto done = co_await found.run([&](Turn&) -> Decision<DescribedTransaction> {
    const Transaction* known = found->machine().find(transactional_id);
    if (known == nullptr) return failed(ErrorCode::kTransactionalIdNotFound);
    DescribedTransaction out{.transactional_id = transactional_id,
                             .transaction_state = to_string(known->status),
                             .transaction_timeout_ms = known->timeout_ms,
                             .transaction_start_time_ms = known->started_ms,
                             .producer_id = known->producer_id.value(),
                             .producer_epoch = known->epoch};
    for (const auto& [topic, index] : known->partitions) {
      if (out.topics.empty() || out.topics.back().topic.get() != topic) out.topics.push_back({.topic = topic});
      out.topics.back().partitions.push_back(index);
    }
    return out;
  });
  co_return done ? std::move(*done) : failed(done.error());
}

Task<protocol::ListTransactionsResponse> TransactionCoordinator::list(const protocol::ListTransactionsRequest& request,
                                                                      std::function<bool(std::string_view)> matches) {
  const auto holds = [&](const std::string& id, const Transaction& known, std::int64_t now_ms) {
    const auto& ids = request.producer_id_filters;
    const auto& states = request.state_filters;
    if (!ids.empty() && std::ranges::find(ids, known.producer_id.value()) == ids.end()) return false;
    const auto is_state = [&](const Text& name) { return transaction_status(name.get()) == known.status; };
    if (!states.empty() && std::ranges::none_of(states, is_state)) return false;
    if (request.duration_filter >= 0 && now_ms - known.started_ms <= request.duration_filter) return false;
    return matches(id);
  };
  const auto add_rows = [&](Partition& partition, Turn& turn, auto& rows) {
    for (const auto& [id, known] : partition.machine().all()) {
      if (holds(id, known, turn.wall_ms())) rows.push_back({id, known.producer_id.value(), to_string(known.status)});
    }
  };
  co_return co_await partitions_.list(&protocol::ListTransactionsResponse::transaction_states, add_rows);
}

}  // namespace dohle::coordinator
