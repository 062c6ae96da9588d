#include <mirror/forwarding/batch_forwarder.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <protocol/messages/init_producer_id_request.h>
#include <protocol/mirror_produce.h>
#include <records/batch.h>

namespace dohle::mirror {
namespace {

using protocol::ErrorCode;
using runtime::Task;

constexpr std::int16_t kLastProduceByName = 12;
// A broker recognizes a retry among a producer's last five batches.
constexpr std::size_t kMaxPendingBatches = 5;
// A broker that has forgotten a producer accepts any sequence number, so after a pause one batch goes alone.
constexpr std::int64_t kTrustedIdleMs = 10'000;
constexpr std::int64_t kAcksPerLargerLimit = 1'000;
constexpr std::size_t kMirrorAppendBytes = std::size_t{1} << 20U;
constexpr std::chrono::milliseconds kWatchInterval{10};

// A partition gets five whole batches per round trip, so on a long link they have to be large: 40 MB/s.
std::size_t min_whole_bytes(std::int64_t latency_ms) {
  constexpr std::size_t kBytesPerMs = std::size_t{8} << 10U;
  constexpr std::int64_t kMaxMs = 32;
  return kBytesPerMs *
         static_cast<std::size_t>(latency_ms == INT64_MAX ? 1 : std::clamp<std::int64_t>(latency_ms, 1, kMaxMs));
}

// These may be caused by one record, or by the size of a batch.
bool may_accept_less(ErrorCode code) {
  return code == ErrorCode::kMessageTooLarge || code == ErrorCode::kRecordListTooLarge ||
         code == ErrorCode::kInvalidRecord || code == ErrorCode::kInvalidTimestamp;
}

// The log is not where this forwarder believes it to be.
bool is_out_of_step(ErrorCode code) {
  return code == ErrorCode::kOutOfOrderSequenceNumber || code == ErrorCode::kUnknownProducerId ||
         code == ErrorCode::kInvalidProducerEpoch || code == ErrorCode::kOffsetOutOfRange;
}

}  // namespace

client::Answer<std::int64_t> response_for(const protocol::ProduceResponse& response, const Destination& destination) {
  for (const auto& topic : response.responses) {
    if (topic.topic_id.is_zero() ? topic.name.get() != destination.partition.topic
                                 : topic.topic_id != destination.topic_id) {
      continue;
    }
    for (const auto& partition : topic.partition_responses) {
      if (partition.index != destination.partition.partition) continue;
      const ErrorCode code = protocol::error_code_from(partition.error_code);
      if (code == ErrorCode::kNone) return partition.base_offset;
      if (code == ErrorCode::kDuplicateSequenceNumber) return -1;
      if (code == ErrorCode::kInvalidRequiredAcks && !destination.mirror_source.empty()) {
        return client::failure(code, "The leader cannot keep offsets: it is not Dohle, or an older version");
      }
      return client::failure(code, partition.error_message ? partition.error_message->str() : "");
    }
  }
  return client::failure(ErrorCode::kUnknownTopicOrPartition, "The response does not name the partition");
}

protocol::ProduceRequest::TopicProduceData topic_data_of(const Destination& destination) {
  protocol::ProduceRequest::TopicProduceData topic;
  topic.name = destination.partition.topic;
  topic.topic_id = destination.topic_id;
  if (!destination.mirror_source.empty()) {
    topic.unknown_tags.push_back({protocol::kMirrorSourceTag, Blob::copy_of(as_bytes(destination.mirror_source))});
  }
  return topic;
}

std::size_t BatchForwarder::Lane::bytes() const {
  std::size_t total = packer->bytes();
  for (const Pending& one : pending) total += one.batch.bytes;
  return total;
}

BatchForwarder::BatchForwarder(client::Cluster& cluster, client::ProducerConfig config, Listener listener)
    : cluster_(cluster), config_(std::move(config)), listener_(std::move(listener)) {}

void BatchForwarder::start(const TopicPartition& source, Destination destination, std::unique_ptr<BatchPacker> packer) {
  stop(source);
  lanes_[source] = std::make_shared<Lane>(Lane{source, std::move(destination), std::move(packer), &histories_[source]});
}

void BatchForwarder::stop(const TopicPartition& source) {
  const auto lane = lanes_.extract(source);
  if (lane.empty()) return;
  lane.mapped()->is_stopped = true;
  if (lane.mapped()->is_active) active_.remove(lane.mapped());
}

void BatchForwarder::add(client::FetchedBatches fetched) {
  const LaneRef& lane = lanes_.at(fetched.partition);
  lane->packer->add(std::move(fetched));
  if (std::exchange(lane->is_active, true)) return;
  lane->progressed_ms = now_ms();
  active_.push_back(lane);
}

std::size_t BatchForwarder::bytes() const {
  std::size_t total = 0;
  for (const LaneRef& lane : active_) total += lane->bytes();
  return total;
}

std::size_t BatchForwarder::bytes(const TopicPartition& source) const {
  const auto lane = lanes_.find(source);
  return lane == lanes_.end() ? 0 : lane->second->bytes();
}

std::optional<std::string> BatchForwarder::stall(std::int64_t limit_ms) const {
  const auto oldest = std::ranges::min_element(active_, {}, [](const LaneRef& lane) { return lane->progressed_ms; });
  if (oldest == active_.end() || now_ms() - (*oldest)->progressed_ms <= limit_ms) return std::nullopt;
  const std::string& cause = (*oldest)->last_error.empty() ? connection_error_ : (*oldest)->last_error;
  return fmt::format("{} (topic {})", cause.empty() ? "No response" : cause, (*oldest)->destination.partition.topic);
}

// kNoNode while the lane has to wait for metadata or a connection.
std::int32_t BatchForwarder::connected_leader(Lane& lane) {
  const Destination& to = lane.destination;
  const client::TopicInfo* topic = cluster_.metadata().topic(to.partition.topic);
  const bool is_known = topic != nullptr && (to.topic_id.is_zero() || topic->id == to.topic_id);
  const client::PartitionInfo* info = is_known ? topic->partition(to.partition.partition) : nullptr;
  const std::int32_t leader = info == nullptr ? client::kNoNode : cluster_.metadata().leader_of(*info);
  if (leader != client::kNoNode && cluster_.is_connected(leader)) return leader;
  if (topic != nullptr && topic->error != ErrorCode::kNone) lane.last_error = protocol::message(topic->error);
  if (leader == client::kNoNode || cluster_.is_backing_off(leader)) wants_leaders_ = true;
  if (leader != client::kNoNode) cluster_.connect_soon(leader, [] {});
  return client::kNoNode;
}

bool BatchForwarder::has_window(const Lane& lane) const {
  if (lane.has_failed || now_ms() < lane.not_before_ms) return false;
  if (lane.sent == 0) return true;
  const bool is_known = lane.acknowledged_ms && now_ms() - *lane.acknowledged_ms < kTrustedIdleMs;
  return lane.sent < kMaxPendingBatches && (lane.keeps_offsets() || (config_.enable_idempotence && is_known));
}

// Null if there is none. One that needs no request has its response already.
BatchForwarder::Pending* BatchForwarder::next_pending(Lane& lane) {
  if (lane.sent < lane.pending.size()) return &lane.pending[lane.sent];
  if (lane.packer->empty()) return nullptr;
  auto packed = lane.packer->next({.merged_bytes = lane.keeps_offsets() ? kMirrorAppendBytes : config_.batch_size,
                                   .min_whole_bytes = min_whole_bytes(min_latency_ms_),
                                   .max_bytes = std::min(lane.history->max_bytes, config_.max_request_size),
                                   .compression = config_.compression});
  Pending& pending = lane.pending.emplace_back();
  if (!packed) {
    pending.response = client::failure(ErrorCode::kUnknownServerError, packed.error().message);
    return &pending;
  }
  pending.batch = std::move(*packed);
  if (pending.batch.parts.empty()) pending.response = -1;
  if (!lane.keeps_offsets() && pending.batch.bytes > config_.max_request_size) {
    pending.response = client::failure(ErrorCode::kMessageTooLarge,
                                       fmt::format("The record has {} bytes, and is larger than max.request.size, {}",
                                                   pending.batch.bytes, config_.max_request_size));
  }
  return &pending;
}

// False while there is no producer ID. A lane begins a new epoch, which fences what its predecessor has in flight.
bool BatchForwarder::number(Lane& lane, Pending& pending) {
  if (lane.keeps_offsets() || pending.is_numbered) return true;
  History& history = *lane.history;
  if (config_.enable_idempotence && !lane.next_sequence) {
    const bool is_same_id = history.producer_id == producer_id_;
    if (is_same_id && history.producer_epoch == std::numeric_limits<std::int16_t>::max()) producer_id_ = kNoProducerId;
    wants_producer_id_ = producer_id_ == kNoProducerId;
    if (wants_producer_id_) return false;
    history.producer_epoch = is_same_id ? static_cast<std::int16_t>(history.producer_epoch + 1) : producer_epoch_;
    history.producer_id = producer_id_;
    lane.next_sequence = 0;
  }
  records::set_producer_state(pending.batch.parts.front().mutable_bytes(), history.producer_id, history.producer_epoch,
                              lane.next_sequence.value_or(records::kNoSequence));
  if (lane.next_sequence) {
    lane.next_sequence =
        records::increment_sequence(*lane.next_sequence, static_cast<std::int32_t>(pending.batch.records));
  }
  pending.is_numbered = true;
  return true;
}

// One request to each node that has room for one, with one batch of each partition. False if nothing has changed.
bool BatchForwarder::send_round() {
  std::map<std::int32_t, Request> requests;
  std::vector<LaneRef> without_request;
  std::list<LaneRef> served;
  for (auto at = active_.begin(); at != active_.end();) {
    const auto current = at++;
    Lane& lane = **current;
    const std::int32_t node = has_window(lane) ? connected_leader(lane) : client::kNoNode;
    if (node == client::kNoNode || (lane.in_flight > 0 && node != lane.node)) continue;
    if (in_flight_[node] >= config_.max_in_flight_requests_per_connection) continue;
    Pending* const pending = next_pending(lane);
    if (pending == nullptr) continue;
    if (pending->response) {
      ++lane.sent;
      lane.has_failed = !pending->response->has_value();
      without_request.push_back(*current);
      continue;
    }
    if (!number(lane, *pending)) continue;
    Request& request = requests[node];
    if (!request.batches.empty() && request.bytes + pending->batch.bytes > config_.max_request_size) continue;
    ++lane.sent;
    ++lane.in_flight;
    lane.node = node;
    request.bytes += pending->batch.bytes;
    request.batches.emplace_back(*current, pending);
    served.splice(served.end(), active_, current);
  }
  active_.splice(active_.end(), served);
  for (auto& [node, request] : requests) runtime::spawn(send(node, std::move(request)));
  for (const LaneRef& lane : without_request) settle(lane);
  return !requests.empty() || !without_request.empty();
}

void BatchForwarder::send_due() {
  if (stop_.stopped() || std::exchange(is_sending_, true)) return;
  while (send_round()) {
  }
  is_sending_ = false;
  if (!is_asking_ && (wants_leaders_ || wants_producer_id_)) runtime::spawn(prepare());
  if (!is_watching_ && !active_.empty()) runtime::spawn(watch());
}

protocol::ProduceRequest BatchForwarder::make_request(const Request& request) const {
  protocol::ProduceRequest out;
  // Without a response, a record's offset on the target would be unknown.
  out.acks = config_.acks == 0 ? std::int16_t{1} : config_.acks;
  if (request.batches.front().first->keeps_offsets()) out.acks = protocol::kMirrorAcks;
  out.timeout_ms = static_cast<std::int32_t>(cluster_.config().request_timeout_ms);
  std::map<std::string_view, std::size_t> topics;
  for (const auto& [lane, pending] : request.batches) {
    const auto [topic, is_new] = topics.try_emplace(lane->destination.partition.topic, out.topic_data.size());
    if (is_new) out.topic_data.push_back(topic_data_of(lane->destination));
    auto& partition = out.topic_data[topic->second].partition_data.emplace_back();
    partition.index = lane->destination.partition.partition;
    partition.records = protocol::Records(runtime::Fragments(pending->batch.parts.begin(), pending->batch.parts.end()));
    if (pending->batch.moves_log_start) partition.unknown_tags.push_back({protocol::kMovesLogStartTag, {}});
  }
  return out;
}

Task<void> BatchForwarder::send(std::int32_t node, Request request) {
  const auto pass = gate_.enter();
  ++in_flight_[node];
  client::CallOptions options;
  for (const auto& [lane, pending] : request.batches) {
    if (lane->destination.topic_id.is_zero()) options.max_version = kLastProduceByName;
    if (lane->keeps_offsets()) options.min_version = protocol::kFirstMirrorProduceVersion;
  }
  const std::int64_t sent_ms = now_ms();
  const auto reply = co_await cluster_.send(node, make_request(request), options);
  --in_flight_[node];
  if (reply) min_latency_ms_ = std::min(min_latency_ms_, now_ms() - sent_ms);
  for (const auto& [lane, pending] : request.batches) {
    --lane->in_flight;
    pending->response = reply ? response_for(reply->body, lane->destination) : std::unexpected(reply.error());
    lane->has_failed = lane->has_failed || !pending->response->has_value();
    settle(lane);
  }
  send_due();
}

void BatchForwarder::settle(const LaneRef& lane) {
  const auto is_stored = [](const Pending& pending) { return pending.response && pending.response->has_value(); };
  while (!lane->is_stopped && lane->sent > 0 && is_stored(lane->pending.front())) {
    const Pending pending = std::move(lane->pending.front());
    lane->pending.pop_front();
    --lane->sent;
    lane->progressed_ms = now_ms();
    lane->last_error.clear();
    History& history = *lane->history;
    if (!pending.batch.parts.empty()) lane->acknowledged_ms = now_ms();
    if (pending.batch.records > 0 && std::exchange(history.was_rejected, false)) history.max_bytes = SIZE_MAX;
    if (++history.acknowledged % kAcksPerLargerLimit == 0 && history.max_bytes < SIZE_MAX / 2) history.max_bytes *= 2;
    listener_.stored(lane->source, pending.batch, **pending.response);
  }
  if (lane->is_stopped) return;
  if (lane->has_failed && lane->in_flight == 0) {
    const client::KafkaError error = lane->pending.front().response->error();
    return recover(*lane, error);
  }
  if (!lane->pending.empty() || !lane->packer->empty()) return;
  lane->is_active = false;
  active_.remove(lane);
}

// `error` is that of the first pending batch. The errors of later ones follow from it.
void BatchForwarder::recover(Lane& lane, const client::KafkaError& error) {
  const OutgoingBatch& batch = lane.pending.front().batch;
  const bool is_retriable =
      error.is_retriable() || error.code == ErrorCode::kBrokerNotAvailable || error.is_authentication_failure();
  if (is_retriable) {
    for (Pending& pending : lane.pending) {
      const bool was_sent = !pending.batch.parts.empty() && (pending.is_numbered || lane.keeps_offsets());
      if (was_sent) pending.response.reset();
      pending.batch.may_be_repeated |= was_sent && !config_.enable_idempotence;
    }
    lane.sent = 0;
    lane.has_failed = false;
    lane.acknowledged_ms.reset();
    lane.last_error = error.message;
    lane.not_before_ms = now_ms() + cluster_.config().retry_backoff_ms;
    wants_leaders_ = true;
    return;
  }
  const bool tries_less = !lane.keeps_offsets() && may_accept_less(error.code) && batch.records > 1;
  History& history = *lane.history;
  if (tries_less) history.max_bytes = std::max<std::size_t>(std::min(history.max_bytes, batch.bytes) / 2, 1);
  history.acknowledged = 0;
  std::string rejection = tries_less || is_out_of_step(error.code)
                              ? ""
                              : fmt::format("{} (topic {})", error.message, lane.destination.partition.topic);
  if (!rejection.empty() && error.code == ErrorCode::kMessageTooLarge) {
    rejection += " (for dohle mirror, --to-config can set max.request.size and compression.type)";
  }
  history.was_rejected = history.was_rejected || !rejection.empty();
  stop(lane.source);
  listener_.dropped(lane.source, rejection, is_out_of_step(error.code));
}

// Nothing else notices that a connection is there, or that a backoff has ended.
Task<void> BatchForwarder::watch() {
  const auto pass = gate_.enter();
  is_watching_ = true;
  while (!active_.empty() && co_await runtime::sleep_for(kWatchInterval, &stop_)) send_due();
  is_watching_ = false;
}

// One round of requests for what is missing, and a pause before the next.
Task<void> BatchForwarder::prepare() {
  const auto pass = gate_.enter();
  is_asking_ = true;
  client::Answer<> outcome;
  if (std::exchange(wants_leaders_, false)) {
    std::set<std::string> topics;
    for (const auto& [source, lane] : lanes_) topics.insert(lane->destination.partition.topic);
    outcome = co_await cluster_.refresh_metadata(std::vector(topics.begin(), topics.end()));
  }
  if (outcome && wants_producer_id_) outcome = co_await ask_for_producer_id();
  connection_error_ = outcome ? "" : outcome.error().message;
  const client::ClientConfig& config = cluster_.config();
  co_await runtime::sleep_for(
      std::chrono::milliseconds(outcome ? config.retry_backoff_ms : config.retry_backoff_max_ms), &stop_);
  is_asking_ = false;
}

Task<client::Answer<>> BatchForwarder::ask_for_producer_id() {
  protocol::InitProducerIdRequest request;
  request.transactional_id.reset();
  request.transaction_timeout_ms = std::numeric_limits<std::int32_t>::max();
  const std::int64_t sent_ms = now_ms();
  DOHLE_CO_ASSIGN(const auto reply, co_await cluster_.send_any(std::move(request)));
  if (reply->error_code != 0) co_return client::failure(reply->error_code);
  producer_id_ = ProducerId(reply->producer_id);
  producer_epoch_ = reply->producer_epoch;
  min_latency_ms_ = std::min(min_latency_ms_, now_ms() - sent_ms);
  wants_producer_id_ = false;
  co_return client::Answer<>{};
}

bool BatchForwarder::has_requests() const {
  return std::ranges::any_of(in_flight_, [](const auto& node) { return node.second > 0; });
}

Task<void> BatchForwarder::close() {
  stop_.stop();
  while (!lanes_.empty()) stop(TopicPartition(lanes_.begin()->first));
  co_await gate_.wait_empty();
}

}  // namespace dohle::mirror
