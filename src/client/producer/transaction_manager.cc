#include "producer/transaction_manager.h"

#include <utility>

#include <base/collections.h>
#include <fmt/core.h>

namespace dohle::client {

using protocol::ErrorCode;

std::unexpected<KafkaError> TransactionManager::refuse(std::string message) const {
  return failure(ErrorCode::kInvalidRequest, std::move(message));
}

std::unexpected<KafkaError> TransactionManager::earlier_error() const {
  KafkaError error = *last_error_;
  if (state_ == State::kAbortableError) error.message = "The transaction has to be aborted: " + error.message;
  return std::unexpected(std::move(error));
}

std::unexpected<KafkaError> TransactionManager::fail_for_good(KafkaError error) {
  error.is_fatal = true;
  state_ = State::kFatalError;
  last_error_ = error;
  return std::unexpected(std::move(error));
}

std::unexpected<KafkaError> TransactionManager::abort_is_needed(KafkaError error) {
  // With the rising epochs of version 2 the abort itself shuts out what may still be on its way.
  if (!adds_implicitly()) needs_new_epoch_ = true;
  if (state_ != State::kAborting) {
    state_ = State::kAbortableError;
    last_error_ = error;
  }
  return std::unexpected(std::move(error));
}

void TransactionManager::learn_version(std::int16_t version) {
  // An epoch of the old kind is not one that the next transaction can begin with.
  const bool rises = state_ != State::kInitializing && version_ < 2 && version >= 2;
  if (rises) needs_new_epoch_ = true;
  version_ = version;
}

Answer<> TransactionManager::start_initializing() {
  if (has_failed()) return earlier_error();
  if (state_ != State::kUninitialized && state_ != State::kInitializing) {
    return refuse("The producer is initialized for transactions already");
  }
  state_ = State::kInitializing;
  return {};
}

Answer<> TransactionManager::begin() {
  if (has_failed()) return earlier_error();
  switch (state_) {
    case State::kReady:
      state_ = State::kInTransaction;
      return {};
    case State::kUninitialized:
    case State::kInitializing:
      return refuse("A producer with a transactional.id must be initialized for transactions before it begins one");
    case State::kInTransaction:
      return refuse("A transaction is open already");
    default:
      return refuse("The outcome of the previous transaction is not known yet: retry the same commit or abort");
  }
}

Answer<> TransactionManager::check_open() const {
  if (has_failed()) return earlier_error();
  if (state_ == State::kInTransaction) return {};
  return refuse("There is no open transaction: a producer with a transactional.id must begin one first");
}

Answer<> TransactionManager::start_ending(bool commit) {
  const State wanted = commit ? State::kCommitting : State::kAborting;
  if (state_ == State::kFatalError || (commit && has_failed())) return earlier_error();
  if (state_ == wanted) return {};
  if (state_ == State::kCommitting || state_ == State::kAborting) {
    return refuse(fmt::format("The transaction is being {} already: retry the same call",
                              commit ? "aborted" : "committed"));
  }
  if (state_ != State::kInTransaction && state_ != State::kAbortableError)
    return refuse("There is no open transaction");
  state_ = wanted;
  return {};
}

// --- partitions

void TransactionManager::add(const TopicPartition& partition) {
  partitions_.try_emplace(partition, adds_implicitly());
  if (adds_implicitly()) started_ = true;
}

bool TransactionManager::is_added(const TopicPartition& partition) const { return find_or(partitions_, partition); }

std::vector<TopicPartition> TransactionManager::not_added() const {
  std::vector<TopicPartition> out;
  for (const auto& [partition, is_added] : partitions_) {
    if (!is_added) out.push_back(partition);
  }
  return out;
}

void TransactionManager::added(const std::vector<TopicPartition>& partitions) {
  for (const auto& partition : partitions) partitions_[partition] = true;
  started_ = true;
}

// --- answers

void TransactionManager::initialized(Identity identity) {
  needs_new_epoch_ = false;
  ended(identity);
}

void TransactionManager::ended(std::optional<Identity> identity) {
  if (identity) identity_ = *identity;
  partitions_.clear();
  started_ = false;
  // Until there is another epoch the end goes on: the program may have to ask for it again.
  if (needs_new_epoch_) return;
  last_error_.reset();
  state_ = State::kReady;
}

Answer<TransactionManager::Next> TransactionManager::take(Request request, const KafkaError& outcome) {
  const bool ends = request == Request::kEndTransaction;
  switch (outcome.code) {
    case ErrorCode::kNone:
      return Next::kDone;
    case ErrorCode::kNotCoordinator:
    case ErrorCode::kCoordinatorNotAvailable:
    case ErrorCode::kRequestTimedOut:
    case ErrorCode::kNetworkException:
    case ErrorCode::kBrokerNotAvailable:
      return Next::kFindCoordinator;
    case ErrorCode::kConcurrentTransactions:  // markers of the transaction before are on their way
      return Next::kAgainSoon;
    case ErrorCode::kInvalidProducerEpoch:
    case ErrorCode::kProducerFenced:
      return fail_for_good({ErrorCode::kProducerFenced,
                            fmt::format("The producer with transactional.id {} was fenced: another producer has "
                                        "started with the same id, or its transaction timed out",
                                        id_)});
    case ErrorCode::kTransactionalIdAuthorizationFailed:
    case ErrorCode::kClusterAuthorizationFailed:
      if (request != Request::kInitProducerId || state_ != State::kInitializing) return fail_for_good(outcome);
      state_ = State::kUninitialized;  // it may be allowed to by the next time
      return std::unexpected(outcome);
    case ErrorCode::kTransactionAbortable:
      if (state_ == State::kAborting) return fail_for_good(outcome);
      return abort_is_needed(outcome);
    case ErrorCode::kGroupAuthorizationFailed:
    case ErrorCode::kTopicAuthorizationFailed:
    case ErrorCode::kOperationNotAttempted:
    case ErrorCode::kUnknownProducerId:
      if (ends && state_ == State::kAborting) return fail_for_good(outcome);
      return abort_is_needed(outcome);
    case ErrorCode::kFencedInstanceId:
    case ErrorCode::kUnknownMemberId:
    case ErrorCode::kIllegalGeneration:
    case ErrorCode::kGroupIdNotFound:
    case ErrorCode::kStaleMemberEpoch:
      if (request != Request::kCommitOffsets) return fail_for_good(outcome);
      return abort_is_needed(
          {outcome.code, "The offsets are not from a current member of the group: " + outcome.message});
    default:
      break;
  }
  if (outcome.is_retriable()) return Next::kAgain;
  const bool is_final =
      outcome.code == ErrorCode::kInvalidTxnState || outcome.code == ErrorCode::kInvalidProducerIdMapping;
  if (request == Request::kAddPartitions && !is_final) return abort_is_needed(outcome);
  return fail_for_good(outcome);
}

void TransactionManager::lose_record(const KafkaError& error) {
  switch (error.code) {
    case ErrorCode::kClusterAuthorizationFailed:
    case ErrorCode::kTransactionalIdAuthorizationFailed:
    case ErrorCode::kProducerFenced:
    case ErrorCode::kUnsupportedVersion:
    case ErrorCode::kInvalidProducerIdMapping:
      (void)fail_for_good(error);
      return;
    default:
      break;
  }
  if (state_ == State::kAborting) {
    if (!adds_implicitly()) needs_new_epoch_ = true;
    return;
  }
  if (state_ != State::kInTransaction && state_ != State::kCommitting) return;
  // It was tried again for as long as it was allowed: that would make a promise that an abort alone can keep.
  const bool has_been_retried = error.is_retriable() || error.code == ErrorCode::kInvalidTxnState;
  const ErrorCode code = has_been_retried ? ErrorCode::kTransactionAbortable : error.code;
  (void)abort_is_needed({code, "A record was not stored: " + error.message});
}

}  // namespace dohle::client
