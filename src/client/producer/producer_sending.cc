// The producer's sender: sends batches to their leaders, handles the responses, and retries.
#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include <base/backoff.h>
#include <protocol/messages/init_producer_id_request.h>

#include "producer/producer_impl.h"

namespace dohle::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr std::int16_t kFirstProduceById = 13;
// From the next version on a transactional batch adds its partition to the transaction.
constexpr std::int16_t kLastProduceOfOldKind = 11;
constexpr std::int64_t kLongestNapMs = 60'000;

// What may go better next time; also when a node has left the metadata in between.
bool may_go_better(ErrorCode code) { return protocol::is_retriable(code) || code == ErrorCode::kBrokerNotAvailable; }

bool says_metadata_is_wrong(ErrorCode code) {
  switch (code) {
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kLeaderNotAvailable:
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kUnknownTopicId:
    case ErrorCode::kInconsistentTopicId:
    case ErrorCode::kReplicaNotAvailable:
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kKafkaStorageError:
    case ErrorCode::kNetworkException:
    case ErrorCode::kRequestTimedOut:
      return true;
    default:
      return false;
  }
}

}  // namespace

Task<void> Producer::Impl::run() {
  const auto pass = gate_.enter();
  while (!stopped_) {
    const std::size_t unsettled = accumulator_.unsettled();
    accumulator_.expire(now_ms());
    if (accumulator_.unsettled() < unsettled) {
      (void)lose_record({ErrorCode::kRequestTimedOut, "Records were not stored within delivery.timeout.ms"});
      announce_room();  // flush() and close() may wait for the last of them
    }
    admit();
    if (transactions_) tend_transaction();
    if (accumulator_.wants_producer_id() && accumulator_.unsettled() > 0 && !asking_for_id_ &&
        now_ms() >= id_not_before_ms_) {
      asking_for_id_ = true;
      runtime::spawn(ask_for_producer_id());
    }
    dispatch();
    if (wants_refresh_ || (cluster_.metadata_is_old() && accumulator_.unsettled() > 0)) refresh_leaders();
    const std::int64_t now = now_ms();
    const std::int64_t next = accumulator_.next_event_ms(now);
    // What is due but cannot go waits for an answer or for metadata, which ring; or looks again a little later.
    constexpr std::int64_t kLookAgainMs = 10;
    const std::int64_t nap = next > now ? std::min(next - now, kLongestNapMs) : (blocked_ ? kLookAgainMs : 0);
    armed_ = next != std::numeric_limits<std::int64_t>::max();
    co_await alarm_->wait(cluster_.shard().executor(),
                          std::chrono::milliseconds(has_backlog() ? std::min(nap, kBacklogCheckMs) : nap));
  }
}

Task<void> Producer::Impl::ask_for_producer_id() {
  const auto pass = gate_.enter();
  protocol::InitProducerIdRequest request;
  request.transactional_id.reset();
  request.transaction_timeout_ms = std::numeric_limits<std::int32_t>::max();
  const auto reply = co_await cluster_.send_any(std::move(request));
  asking_for_id_ = false;
  const ErrorCode code = reply ? protocol::error_code_from(reply->body.error_code) : reply.error().code;
  if (code == ErrorCode::kNone) {
    accumulator_.set_producer_id(ProducerId(reply->body.producer_id), reply->body.producer_epoch);
    id_backoff_.reset();
  } else if (may_go_better(code)) {
    id_not_before_ms_ = now_ms() + id_backoff_.next_ms();
  } else {
    accumulator_.fail_all_waiting(lose_record(reply ? failure(code).error() : reply.error()).error());
    announce_room();
  }
  alarm_->ring();
}

// A batch leaves only where a connection is there to take it. What waits for one has not been tried, and goes to the
// next leader when there is one first.
bool Producer::Impl::reach(std::int32_t node) {
  if (cluster_.is_connected(node)) return true;
  if (cluster_.is_backing_off(node)) wants_refresh_ = true;  // it could not be reached: others may lead by now
  cluster_.connect_soon(node, [alarm = alarm_] { alarm->ring(); });
  return false;
}

// Adds the partition's next batch to the parcel for its leader. False if it cannot be sent now.
bool Producer::Impl::add_to_request(const TopicPartition& partition, std::map<std::int32_t, Parcel>& parcels) {
  if (transactions_ && !transactions_->manager().is_added(partition)) return false;
  const std::int32_t leader = cluster_.metadata().leader_of(partition);
  if (leader == kNoNode) {
    wants_refresh_ = true;
    return false;
  }
  if (!reach(leader) || in_flight_[leader] >= config_.max_in_flight_requests_per_connection) return false;
  Parcel& parcel = parcels[leader];
  if (!parcel.batches.empty() && parcel.bytes + config_.batch_size > config_.max_request_size) return false;
  const bool hurry = flushing_ > 0 || !room_waiters_.empty() || !backlog_.empty();
  const std::int32_t epoch = cluster_.metadata().partition(partition.topic, partition.partition)->leader_epoch;
  BatchPtr batch = accumulator_.take(partition, {now_ms(), hurry, epoch});
  if (batch == nullptr) return false;
  parcel.bytes += batch->bytes.size();
  parcel.batches.push_back(std::move(batch));
  return true;
}

// Gives every node that has a place free what is due for it: one batch of each partition in a request.
void Producer::Impl::dispatch() {
  blocked_ = !may_send_();
  if (blocked_) return;
  std::map<std::int32_t, Parcel> parcels;
  for (const auto& partition : accumulator_.waiting()) {
    if (!add_to_request(partition, parcels)) blocked_ = true;
  }
  for (auto& [node, parcel] : parcels) {
    if (!parcel.batches.empty()) runtime::spawn(send_batches(node, std::move(parcel.batches)));
  }
}

void Producer::Impl::refresh_leaders() {
  if (refreshing_ || now_ms() < refresh_not_before_ms_) return;
  std::set<std::string> topics;
  for (const auto& partition : accumulator_.waiting()) topics.insert(partition.topic);
  for (const auto& [topic, partitioner] : sticky_) {
    // A deleted topic is requested again only for a new record.
    const TopicInfo* known = cluster_.metadata().topic(topic);
    if (known != nullptr && known->error != ErrorCode::kUnknownTopicOrPartition) topics.insert(topic);
  }
  refreshing_ = true;
  wants_refresh_ = false;
  runtime::spawn(refresh({topics.begin(), topics.end()}));
}

Task<void> Producer::Impl::refresh(std::vector<std::string> topics) {
  const auto pass = gate_.enter();
  const auto refreshed = co_await cluster_.refresh_metadata(std::move(topics), true);
  refreshing_ = false;
  if (refreshed) {
    // As in Java, accepted records wait until delivery.timeout.ms, so only the log has the cause.
    TopicProblems::Topics waiting;
    for (const auto& partition : accumulator_.waiting()) waiting[partition.topic] = partition.partition;
    topic_problems_.review(cluster_.metadata(), waiting, now_ms());
  }
  if (refreshed && config_.missing_topic_timeout_ms && !transactions_) {
    accumulator_.fail_missing_topics(cluster_.metadata(), now_ms());
    announce_room();
  }
  // While there is no leader, or none that can be reached, it is asked for less and less often.
  const bool useful = refreshed && std::ranges::all_of(accumulator_.waiting(), [this](const TopicPartition& partition) {
                        const std::int32_t leader = cluster_.metadata().leader_of(partition);
                        return leader != kNoNode && !cluster_.is_backing_off(leader);
                      });
  if (useful) backoff_.reset();
  if (!refreshed) wants_refresh_ = true;
  refresh_not_before_ms_ = now_ms() + (useful ? cluster_.config().retry_backoff_ms : backoff_.next_ms());
  alarm_->ring();
}

// `batches` are sorted by partition. The version decides whether the names or the ids of the topics are sent.
protocol::ProduceRequest Producer::Impl::produce_request(const std::vector<BatchPtr>& batches, CallOptions& options) {
  protocol::ProduceRequest request;
  request.acks = config_.acks;
  request.transactional_id = config_.transactional_id;
  request.timeout_ms = static_cast<std::int32_t>(cluster_.config().request_timeout_ms);
  for (const auto& batch : batches) {
    auto& data = topic_entry(request.topic_data, batch->partition.topic).partition_data.emplace_back();
    data.index = batch->partition.partition;
    data.records = protocol::Records(runtime::Fragments{batch->bytes});
  }
  for (auto& topic : request.topic_data) {
    topic.topic_id = cluster_.metadata().topic_id(topic.name);
    if (topic.topic_id.is_zero()) options.max_version = kFirstProduceById - 1;
  }
  if (transactions_ && !transactions_->manager().adds_implicitly()) options.max_version = kLastProduceOfOldKind;
  return request;
}

Task<void> Producer::Impl::send_batches(std::int32_t node, std::vector<BatchPtr> batches) {
  const auto pass = gate_.enter();
  ++in_flight_[node];
  const auto connected = co_await cluster_.versions(node, protocol::ProduceRequest::kApiKey);
  if (!connected || !may_send_()) {
    for (auto& batch : batches) accumulator_.unsend(std::move(batch));
  } else {
    CallOptions options;
    protocol::ProduceRequest request = produce_request(batches, options);
    if (config_.acks == 0) {
      const auto sent = co_await cluster_.send_only(node, std::move(request), options);
      if (!sent)
        take_failure(std::move(batches), sent.error());
      else
        for (auto& batch : batches) accumulator_.settle(std::move(batch), -1, -1);
    } else {
      const runtime::MonotonicTime sent = cluster_.now();
      auto reply = co_await cluster_.send(node, std::move(request), options);
      if (reply) latency_ms_.add(std::chrono::duration<double, std::milli>(cluster_.now() - sent).count());
      if (reply)
        take_answers(std::move(batches), reply->body);
      else
        take_failure(std::move(batches), reply.error());
    }
  }
  --in_flight_[node];
  announce_room();
}

// KIP-467: each record of a rejected batch fails with its own reason.
static void attach_record_errors(ProducerBatch& batch, const auto& record_errors, const std::string& batch_message) {
  if (record_errors.empty()) return;
  std::map<std::int32_t, std::string> reasons;
  for (const auto& error : record_errors) {
    reasons[error.batch_index] = error.batch_index_error_message.value_or(Text(batch_message)).str();
  }
  for (std::int32_t index = 0; Producer::Callback& callback : batch.callbacks) {
    const auto own = reasons.find(index++);
    if (!callback) continue;
    std::string reason =
        own != reasons.end() ? own->second : "Another record of the same batch is invalid: " + batch_message;
    callback = [inner = std::move(callback), reason = std::move(reason)](const Answer<RecordMetadata>& result) mutable {
      inner(result ? result : failure(result.error().code, reason));
    };
  }
}

// If the broker does not name the invalid records, the batch is split until each is alone.
static void isolate_invalid_records(Accumulator& accumulator, BatchPtr batch, const auto& record_errors,
                                    const KafkaError& cause) {
  std::map<std::int32_t, KafkaError> errors;
  for (const auto& error : record_errors) {
    if (error.batch_index < 0 || error.batch_index >= batch->record_count()) continue;
    errors[error.batch_index] = {cause.code, error.batch_index_error_message.value_or(Text(cause.message)).str()};
  }
  if (errors.empty()) return accumulator.split(std::move(batch));
  accumulator.fail_records(std::move(batch), errors);
}

void Producer::Impl::take_answers(std::vector<BatchPtr> batches, const protocol::ProduceResponse& response) {
  cluster_.learn_nodes(response.node_endpoints);
  std::map<TopicPartition, const protocol::ProduceResponse::PartitionProduceResponse*> answers;
  for (const auto& topic : response.responses) {
    const TopicInfo* known = topic.topic_id == Uuid{} ? nullptr : cluster_.metadata().topic(topic.topic_id);
    const std::string name = known != nullptr ? known->name : topic.name.str();
    for (const auto& partition : topic.partition_responses) answers[{name, partition.index}] = &partition;
  }
  for (auto& batch : batches) {
    const auto found = answers.find(batch->partition);
    if (found == answers.end()) {
      retry_or_fail(std::move(batch), ErrorCode::kUnknownTopicOrPartition, "The response does not name the partition");
    } else if (found->second->error_code == 0) {
      accumulator_.settle(std::move(batch), found->second->base_offset, found->second->log_append_time_ms);
    } else {
      const std::string message = found->second->error_message ? found->second->error_message->str() : std::string();
      const auto& leader = found->second->current_leader;
      cluster_.learn_leader(batch->partition, leader.leader_id, leader.leader_epoch);
      const ErrorCode code = protocol::error_code_from(found->second->error_code);
      const bool is_invalid = code == ErrorCode::kInvalidRecord || code == ErrorCode::kInvalidTimestamp;
      if (is_invalid && config_.isolates_invalid_records && !batch->given_up && batch->record_count() > 1) {
        isolate_invalid_records(accumulator_, std::move(batch), found->second->record_errors,
                                failure(code, message).error());
        continue;
      }
      if (!protocol::is_retriable(code)) attach_record_errors(*batch, found->second->record_errors, message);
      take_verdict(std::move(batch), code, message);
    }
  }
}

void Producer::Impl::take_verdict(BatchPtr batch, ErrorCode code, const std::string& message) {
  if (batch->given_up) return give_up(std::move(batch), {code, message});
  switch (code) {
    case ErrorCode::kDuplicateSequenceNumber:
      // Stored before; the broker no longer knows where.
      accumulator_.settle(std::move(batch), -1, -1);
      return;
    case ErrorCode::kOutOfOrderSequenceNumber:
      if (!accumulator_.is_oldest_numbered(*batch)) {
        // An earlier one failed: this one comes after it again.
        const std::int64_t when_ms = retry_time_ms(*batch);
        accumulator_.retry(std::move(batch), when_ms);
        return;
      }
      [[fallthrough]];  // What came before is not in the log, because it was given up or because the log lost its tail.
    case ErrorCode::kUnknownProducerId: {
      // A transaction has one epoch: nothing can be numbered anew within it.
      if (transactions_) return give_up(std::move(batch), failure(code, message).error());
      // A backoff after each rejected batch would let one caller slow down the others.
      const bool is_expected = config_.isolates_invalid_records && accumulator_.needs_new_epoch(batch->partition);
      const std::int64_t when_ms = is_expected ? now_ms() : retry_time_ms(*batch);
      accumulator_.renumber(std::move(batch), when_ms);
      return;
    }
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
      if (batch->record_count() > 1) return accumulator_.split(std::move(batch));
      [[fallthrough]];
    default:
      retry_or_fail(std::move(batch), code, message);
  }
}

void Producer::Impl::take_failure(std::vector<BatchPtr> batches, const KafkaError& error) {
  // As in Java, records that were accepted outlast a failed authentication until delivery.timeout.ms.
  const ErrorCode code = error.is_authentication_failure() ? ErrorCode::kNetworkException : error.code;
  for (auto& batch : batches) retry_or_fail(std::move(batch), code, error.message);
}

// As long as Kafka's client waits, or a little longer: `retries` are to last through an election.
std::int64_t Producer::Impl::retry_time_ms(const ProducerBatch& batch) const {
  const ClientConfig& config = cluster_.config();
  const std::int64_t max_ms = std::max(config.retry_backoff_ms, config.retry_backoff_max_ms);
  const std::int64_t delay_ms = exponential_backoff(config.retry_backoff_ms, max_ms, batch.attempts - 1);
  const auto jitter_ms = cluster_.shard().random().below(static_cast<std::uint64_t>(delay_ms / 5 + 1));
  return now_ms() + delay_ms + static_cast<std::int64_t>(jitter_ms);
}

void Producer::Impl::retry_or_fail(BatchPtr batch, ErrorCode code, const std::string& message) {
  if (says_metadata_is_wrong(code)) wants_refresh_ = true;
  const bool in_time = !batch->given_up && now_ms() - batch->created_ms < config_.delivery_timeout_ms;
  if (may_go_better(code) && in_time && batch->attempts <= config_.retries && !stopped_) {
    // Markers of the transaction before are on their way: that takes no time worth backing off for.
    constexpr std::int64_t kSoonMs = 20;
    const bool is_soon = code == ErrorCode::kConcurrentTransactions;
    const std::int64_t when_ms = is_soon ? now_ms() + kSoonMs : retry_time_ms(*batch);
    accumulator_.retry(std::move(batch), when_ms);
    return;
  }
  give_up(std::move(batch), failure(code, message).error());
}

void Producer::Impl::give_up(BatchPtr batch, const KafkaError& error) {
  (void)lose_record(error);
  accumulator_.fail(std::move(batch), error);
}

}  // namespace dohle::client
