#include <coordinator/transaction/transaction_coordinator.h>

#include <algorithm>
#include <set>
#include <utility>

#include <base/log.h>
#include <coordinator/core/operation_error.h>

#include "transaction/transaction_partition.h"

namespace dohle::coordinator {

using protocol::ErrorCode;
using runtime::Task;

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
  protocol::InitProducerIdResponse response;
  response.producer_id = -1;
  response.producer_epoch = -1;
  const auto found = partitions_.pin(partition);
  const bool fits = request.transaction_timeout_ms > 0 && request.transaction_timeout_ms <= config_.max_timeout_ms;
  const ErrorCode error = fits ? found.error : ErrorCode::kInvalidTransactionTimeout;
  if (error != ErrorCode::kNone) {
    response.error_code = number(error);
    co_return response;
  }
  InitProducer asked{.transactional_id = request.transactional_id->get(),
                     .timeout_ms = request.transaction_timeout_ms,
                     .known = std::nullopt,
                     .min_producer_id = parts_.min_producer_id()};
  if (request.producer_id != -1) {
    asked.known = {.producer_id = ProducerId(request.producer_id), .epoch = request.producer_epoch};
  }
  const auto done = co_await found->run_with_producer_id(
      [&](Turn& turn, std::optional<ProducerId> spare) { return found->machine().init(turn, asked, spare); });
  response.error_code = number(done.error);
  response.producer_id = done.producer_id.value();
  response.producer_epoch = done.epoch;
  co_return response;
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
    const auto own = error == ErrorCode::kNone ? unlike.find(each) : unlike.end();
    auto& row = topics.back().results_by_partition.emplace_back();
    row.partition_index = each.partition;
    row.partition_error_code = number(own == unlike.end() ? error : own->second);
  }
  co_return response;
}

Task<protocol::EndTxnResponse> TransactionCoordinator::end(std::int32_t partition, std::int16_t client_version,
                                                           const protocol::EndTxnRequest& request) {
  protocol::EndTxnResponse response;
  const auto found = partitions_.pin(partition);
  const ErrorCode error = request.transactional_id.empty() ? ErrorCode::kInvalidRequest : found.error;
  response.error_code = number(error);
  if (error != ErrorCode::kNone) co_return response;
  const EndTransaction asked{.transactional_id = request.transactional_id.get(),
                             .producer_id = ProducerId(request.producer_id),
                             .epoch = request.producer_epoch,
                             .commit = request.committed,
                             .client_version = client_version};
  const auto done = co_await found->run_with_producer_id(
      [&](Turn& turn, std::optional<ProducerId> spare) { return found->machine().end(turn, asked, spare); });
  response.error_code = number(done.error);
  response.producer_id = done.producer_id.value();
  response.producer_epoch = done.epoch;
  co_return response;
}

Task<DescribedTransaction> TransactionCoordinator::describe(std::int32_t partition, std::string transactional_id) {
  DescribedTransaction out;
  out.transactional_id = Text(transactional_id);
  const auto found = partitions_.pin(partition);
  ErrorCode error = transactional_id.empty() ? ErrorCode::kInvalidRequest : found.error;
  if (error == ErrorCode::kNone) {
    const auto done = co_await found.run([&](Turn&) -> Decision<std::optional<Transaction>> {
      const Transaction* known = found->machine().find(transactional_id);
      return known == nullptr ? std::nullopt : std::optional(*known);
    });
    error = !done ? done.error() : *done ? ErrorCode::kNone : ErrorCode::kTransactionalIdNotFound;
    if (done && *done) {
      const Transaction& known = **done;
      out.transaction_state = Text(to_string(known.status));
      out.transaction_timeout_ms = known.timeout_ms;
      out.transaction_start_time_ms = known.started_ms;
      out.producer_id = known.producer_id.value();
      out.producer_epoch = known.epoch;
      for (const auto& each : known.partitions) {
        if (out.topics.empty() || out.topics.back().topic.get() != each.topic) {
          out.topics.emplace_back().topic = Text(each.topic);
        }
        out.topics.back().partitions.push_back(each.partition);
      }
    }
  }
  out.error_code = number(error);
  co_return out;
}

Task<protocol::ListTransactionsResponse> TransactionCoordinator::list(const protocol::ListTransactionsRequest& request,
                                                                      std::function<bool(std::string_view)> matches) {
  const auto pass = partitions_.enter();
  protocol::ListTransactionsResponse response;
  if (partitions_.is_stopped()) {
    response.error_code = number(ErrorCode::kCoordinatorNotAvailable);
    co_return response;
  }
  const auto holds = [&](const std::string& id, const Transaction& known, std::int64_t now_ms) {
    const auto& ids = request.producer_id_filters;
    const auto& states = request.state_filters;
    if (!ids.empty() && std::ranges::find(ids, known.producer_id.value()) == ids.end()) return false;
    const auto is_state = [&](const Text& name) { return transaction_status(name.get()) == known.status; };
    if (!states.empty() && std::ranges::none_of(states, is_state)) return false;
    if (request.duration_filter >= 0 && now_ms - known.started_ms <= request.duration_filter) return false;
    return matches(id);
  };
  const auto partitions = partitions_.all();  // it may change while we wait
  for (const auto& [number_of, partition] : partitions) {
    const auto done = co_await partition->run([&](Turn& turn) -> Decision<runtime::Unit> {
      for (const auto& [id, known] : partition->machine().all()) {
        if (!holds(id, known, turn.wall_ms())) continue;
        auto& row = response.transaction_states.emplace_back();
        row.transactional_id = Text(id);
        row.producer_id = known.producer_id.value();
        row.transaction_state = Text(to_string(known.status));
      }
      return runtime::Unit{};
    });
    if (done || done.error() == ErrorCode::kNotCoordinator) continue;
    protocol::ListTransactionsResponse failed;
    failed.error_code = number(operation_error(done.error()));
    co_return failed;
  }
  co_return response;
}

}  // namespace dohle::coordinator
