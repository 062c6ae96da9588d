#include <client/producer.h>

#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include <base/log.h>
#include <client/partitioner.h>
#include <fmt/core.h>
#include <protocol/messages/init_producer_id_request.h>
#include <protocol/messages/init_producer_id_response.h>
#include <protocol/messages/produce_request.h>
#include <protocol/messages/produce_response.h>
#include <runtime/sync.h>

#include "core/alarm.h"
#include "producer/accumulator.h"
#include "producer/transactions.h"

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

std::string message_of(ErrorCode code, const std::string& message) {
  return message.empty() ? std::string(protocol::message(code)) : message;
}

// A request is this much of what is due for a node.
struct Parcel {
  std::vector<BatchPtr> batches;
  std::size_t bytes = 0;
};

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

class Producer::Impl {
 public:
  Impl(Cluster& cluster, ProducerConfig config)
      : cluster_(cluster),
        config_(config),
        accumulator_(config_),
        backoff_(cluster.config().retry_backoff_ms, cluster.config().retry_backoff_max_ms, cluster.shard().random()),
        id_backoff_(backoff_) {
    if (config_.transactional_id) transactions_.emplace(cluster_, config_);
    runtime::spawn(run());
  }
  ~Impl() { DOHLE_CHECK(gate_.count() == 0); }

  Task<Answer<>> send(ProducerRecord record, Callback callback);
  std::optional<Answer<>> send_now(const ProducerRecord& record, Callback& callback);
  Task<Answer<>> wait_to_send(ProducerRecord record, std::int64_t timeout_ms);
  Task<Answer<>> wait_for_room(ProducerRecord record, std::int64_t timeout_ms);
  void set_partitioner(Partitioner partitioner) { partitioner_ = std::move(partitioner); }
  Task<void> flush();
  Task<void> close(std::int64_t timeout_ms);
  Task<Answer<>> init_transactions();
  Answer<> begin_transaction();
  Task<Answer<>> send_offsets(Offsets offsets, GroupMetadata group);
  Task<Answer<>> end_transaction(bool commit, std::int64_t timeout_ms);
  [[nodiscard]] const ProducerConfig& config() const { return config_; }
  [[nodiscard]] const Accumulator& accumulator() const { return accumulator_; }
  [[nodiscard]] Metrics metrics() const;

 private:
  [[nodiscard]] std::int64_t now_ms() const { return cluster_.now().ms(); }
  struct Choice {
    std::int32_t partition;
    bool exists = true;
    StickyPartitioner* sticky = nullptr;  // to be told of the record
  };
  [[nodiscard]] Choice choose_partition(const TopicInfo& topic, const ProducerRecord& record);
  [[nodiscard]] std::int32_t next_in_turn(const TopicInfo& topic);
  [[nodiscard]] const TopicInfo* topic_of(const ProducerRecord& record) const;
  [[nodiscard]] StickyPartitioner& sticky(const std::string& topic);
  [[nodiscard]] Answer<> check(const ProducerRecord& record) const;
  std::unexpected<KafkaError> lose_record(KafkaError error);
  void tend_transaction();
  Task<void> add_partitions();
  template <typename Open>
  Task<void> wait_while(Open open, std::int64_t deadline_ms);
  Task<void> leave_transaction(std::int64_t timeout_ms);
  Task<bool> wait_for_bytes(std::size_t bytes, std::int64_t deadline_ms);
  void announce_room();
  Task<void> run();
  Task<void> ask_for_producer_id();
  void dispatch();
  [[nodiscard]] std::int32_t leader_of(const TopicPartition& partition) const;
  [[nodiscard]] bool reach(std::int32_t node);
  void refresh_leaders();
  Task<void> refresh(std::vector<std::string> topics);
  Task<void> send_batches(std::int32_t node, std::vector<BatchPtr> batches);
  Task<Answer<bool>> uses_topic_ids(std::int32_t node);
  void take_answers(std::vector<BatchPtr> batches, const protocol::ProduceResponse& response);
  void take_verdict(BatchPtr batch, ErrorCode code, const std::string& message);
  void take_failure(std::vector<BatchPtr> batches, const KafkaError& error);
  void retry_or_fail(BatchPtr batch, ErrorCode code, const std::string& message);
  void give_up(BatchPtr batch, const KafkaError& error);
  [[nodiscard]] std::int64_t retry_time_ms(const ProducerBatch& batch) const;

  Cluster& cluster_;
  ProducerConfig config_;
  Accumulator accumulator_;
  std::optional<Transactions> transactions_;  // with transactional.id
  bool adding_partitions_ = false;
  bool ending_ = false;
  Partitioner partitioner_;
  std::map<std::string, StickyPartitioner, std::less<>> sticky_;
  std::map<std::string, std::size_t, std::less<>> turns_;  // of round robin, by topic
  std::map<std::int32_t, std::int32_t> in_flight_;         // requests by node
  Average latency_ms_;                                     // of requests that were answered
  Backoff backoff_;
  std::shared_ptr<Alarm> alarm_ = std::make_shared<Alarm>();  // connections that are being made may outlive this
  std::deque<runtime::Promise<runtime::Unit>*> room_waiters_;
  runtime::Event settled_;
  int flushing_ = 0;
  bool blocked_ = false;  // something waits that the last dispatch could not send
  bool armed_ = false;    // the sender sleeps towards a batch's time
  bool refreshing_ = false;
  std::int64_t refresh_not_before_ms_ = 0;
  bool wants_refresh_ = false;
  bool asking_for_id_ = false;
  Backoff id_backoff_;
  std::int64_t id_not_before_ms_ = 0;
  bool closing_ = false;
  bool stopped_ = false;
  runtime::Gate gate_;
};

StickyPartitioner& Producer::Impl::sticky(const std::string& topic) {
  return sticky_.try_emplace(topic, config_.batch_size, cluster_.shard().random()).first->second;
}

Producer::Impl::Choice Producer::Impl::choose_partition(const TopicInfo& topic, const ProducerRecord& record) {
  if (record.partition) return {*record.partition};
  if (partitioner_) {
    if (const auto chosen = partitioner_(record, topic)) return {*chosen, topic.partition(*chosen) != nullptr};
  }
  if (config_.partitioner_round_robin) return {next_in_turn(topic)};
  if (record.key && !config_.partitioner_ignore_keys) return {partition_for_key(*record.key, topic.partitions.size())};
  StickyPartitioner& stays = sticky(topic.name);
  return {stays.partition(topic), true, &stays};
}

// Each partition that has a leader after the other; any where none has.
std::int32_t Producer::Impl::next_in_turn(const TopicInfo& topic) {
  std::size_t& turn = turns_[topic.name];
  const std::size_t count = topic.partitions.size();
  for (std::size_t tried = 0; tried < count; ++tried) {
    const PartitionInfo& partition = topic.partitions[turn++ % count];
    if (partition.leader != kNoNode) return partition.index;
  }
  return topic.partitions[turn++ % count].index;
}

// Nothing where its partition is not known.
const TopicInfo* Producer::Impl::topic_of(const ProducerRecord& record) const {
  const TopicInfo* topic = cluster_.metadata().topic(record.topic);
  // One that was just added may not be known yet.
  const bool is_there =
      topic != nullptr && topic->error == ErrorCode::kNone && topic->partition(record.partition.value_or(0)) != nullptr;
  return is_there ? topic : nullptr;
}

// What is wrong with a record, whatever the cluster says.
Answer<> Producer::Impl::check(const ProducerRecord& record) const {
  const std::size_t bytes = Accumulator::charge_of(record) + records::kBatchHeaderBytes;
  if (bytes > config_.max_request_size) {
    return failure(ErrorCode::kMessageTooLarge,
                   fmt::format("The message is {} bytes when serialized which is larger than {}, the value of the "
                               "max.request.size configuration",
                               bytes, config_.max_request_size));
  }
  if (record.partition.value_or(0) < 0) {
    return failure(ErrorCode::kUnknownTopicOrPartition,
                   fmt::format("Invalid partition {}: it must not be negative", *record.partition));
  }
  return {};
}

std::optional<Answer<>> Producer::Impl::send_now(const ProducerRecord& record, Callback& callback) {
  if (closing_) return failure(ErrorCode::kUnknownServerError, "The producer is closed");
  if (transactions_) {
    if (auto open = transactions_->manager().check_open(); !open) return open;
  }
  if (auto checked = check(record); !checked) return lose_record(std::move(checked).error());
  const std::size_t charge = Accumulator::charge_of(record);
  const TopicInfo* topic = topic_of(record);
  if (topic == nullptr || !accumulator_.has_room(charge)) return std::nullopt;
  const Choice choice = choose_partition(*topic, record);
  if (!choice.exists) {
    return lose_record({ErrorCode::kUnknownTopicOrPartition,
                        fmt::format("The partitioner chose partition {}, which topic {} does not have",
                                    choice.partition, record.topic)});
  }
  const TopicPartition to{std::string(record.topic), choice.partition};
  const std::int64_t timestamp_ms = record.timestamp_ms ? *record.timestamp_ms : cluster_.shard().clock().wall_ms();
  const bool closed_one = accumulator_.append(to, record, timestamp_ms, now_ms(), std::move(callback));
  if (transactions_) transactions_->manager().add(to);
  if (choice.sticky != nullptr) choice.sticky->count(charge, closed_one);
  if (closed_one || config_.linger_ms == 0 || flushing_ > 0 || !armed_) alarm_->ring();
  return Answer<>{};
}

Task<Answer<>> Producer::Impl::wait_to_send(ProducerRecord record, std::int64_t timeout_ms) {
  const auto pass = gate_.enter();
  const std::int64_t deadline_ms = now_ms() + timeout_ms;
  if (topic_of(record) == nullptr) {
    const auto found =
        co_await cluster_.topic(std::string(record.topic), timeout_ms, true, record.partition.value_or(0));
    if (!found) co_return lose_record(found.error());
  }
  co_return co_await wait_for_room(record, std::max<std::int64_t>(deadline_ms - now_ms(), 0));
}

Task<Answer<>> Producer::Impl::wait_for_room(ProducerRecord record, std::int64_t timeout_ms) {
  const auto pass = gate_.enter();
  const std::size_t charge = Accumulator::charge_of(record);
  if (!accumulator_.has_room(charge) && !co_await wait_for_bytes(charge, now_ms() + timeout_ms)) {
    co_return lose_record(
        {ErrorCode::kRequestTimedOut, "No room for the record within max.block.ms: buffer.memory is exhausted"});
  }
  co_return Answer<>{};
}

Task<Answer<>> Producer::Impl::send(ProducerRecord record, Callback callback) {
  const auto pass = gate_.enter();
  const std::int64_t deadline_ms = now_ms() + config_.max_block_ms;
  for (;;) {
    if (auto sent = send_now(record, callback)) co_return std::move(*sent);
    auto may_go = co_await wait_to_send(record, std::max<std::int64_t>(deadline_ms - now_ms(), 0));
    if (!may_go) co_return may_go;
  }
}

Task<bool> Producer::Impl::wait_for_bytes(std::size_t bytes, std::int64_t deadline_ms) {
  while (!accumulator_.has_room(bytes) && !closing_) {
    const std::int64_t left_ms = deadline_ms - now_ms();
    if (left_ms <= 0) co_return false;
    alarm_->ring();
    runtime::Promise<runtime::Unit> promise;
    auto future = promise.future();
    room_waiters_.push_back(&promise);
    const auto timer =
        cluster_.shard().executor().start_timer(std::chrono::milliseconds(left_ms), [&promise] { promise.try_set(); });
    co_await future;
    cluster_.shard().executor().cancel_timer(timer);
    std::erase(room_waiters_, &promise);
  }
  co_return true;
}

void Producer::Impl::announce_room() {
  for (auto* waiter : std::exchange(room_waiters_, {})) waiter->try_set();
  settled_.set();
  settled_.reset();
  alarm_->ring();
}

Task<void> Producer::Impl::flush() {
  const auto pass = gate_.enter();
  ++flushing_;
  alarm_->ring();
  while (accumulator_.unsettled() > 0 && !stopped_) co_await settled_.wait();
  --flushing_;
}

// `open` is asked again whenever the fate of records is known.
template <typename Open>
Task<void> Producer::Impl::wait_while(Open open, std::int64_t deadline_ms) {
  const bool unlimited = deadline_ms == INT64_MAX;
  while (open() && now_ms() < deadline_ms) {
    runtime::TimerId timer = runtime::kNoTimer;
    if (!unlimited) {
      timer = cluster_.shard().executor().start_timer(std::chrono::milliseconds(deadline_ms - now_ms()),
                                                      [this] { announce_room(); });
    }
    co_await settled_.wait();
    cluster_.shard().executor().cancel_timer(timer);
  }
}

Task<void> Producer::Impl::close(std::int64_t timeout_ms) {
  const KafkaError closed{ErrorCode::kUnknownServerError, "The producer was closed before the record was sent"};
  {
    const auto pass = gate_.enter();
    closing_ = true;
    ++flushing_;
    alarm_->ring();
    const std::int64_t deadline_ms = timeout_ms == INT64_MAX ? INT64_MAX : now_ms() + timeout_ms;
    if (transactions_) co_await leave_transaction(std::min(timeout_ms, config_.max_block_ms));
    co_await wait_while([this] { return accumulator_.unsettled() > 0; }, deadline_ms);
    stopped_ = true;
    if (transactions_) transactions_->stop();
    accumulator_.fail_all_waiting(closed);
    announce_room();
  }
  co_await gate_.wait_empty();
  accumulator_.fail_all_waiting(closed);  // what came back meanwhile
}

// --- transactions

// A record that is lost takes its transaction with it.
std::unexpected<KafkaError> Producer::Impl::lose_record(KafkaError error) {
  if (transactions_) {
    transactions_->manager().lose_record(error);
    alarm_->ring();
  }
  return std::unexpected(std::move(error));
}

// Gives up what need not be sent any more, and has the coordinator told of new partitions.
void Producer::Impl::tend_transaction() {
  const TransactionManager& manager = transactions_->manager();
  const bool is_over = manager.has_failed() || manager.state() == TransactionManager::State::kAborting;
  const std::size_t unsettled = accumulator_.unsettled();
  if (is_over && unsettled > 0) {
    const KafkaError aborted{ErrorCode::kTransactionAbortable, "The record was not sent: its transaction is aborted"};
    if (manager.state() == TransactionManager::State::kFatalError) {
      accumulator_.fail_all_waiting(*manager.last_error());
    } else {
      accumulator_.fail_unsent(aborted);
    }
    if (accumulator_.unsettled() < unsettled) announce_room();
  }
  if (is_over || adding_partitions_ || manager.not_added().empty()) return;
  adding_partitions_ = true;
  runtime::spawn(add_partitions());
}

Task<void> Producer::Impl::add_partitions() {
  const auto pass = gate_.enter();
  co_await transactions_->add_partitions();
  adding_partitions_ = false;
  announce_room();
}

namespace {
std::unexpected<KafkaError> not_transactional() {
  return failure(ErrorCode::kInvalidRequest, "A producer without transactional.id has no transactions");
}
}  // namespace

Task<Answer<>> Producer::Impl::init_transactions() {
  const auto pass = gate_.enter();
  if (!transactions_) co_return not_transactional();
  TransactionManager& manager = transactions_->manager();
  if (auto started = manager.start_initializing(); !started) co_return started;
  auto initialized = co_await transactions_->initialize(now_ms() + config_.max_block_ms);
  if (initialized) accumulator_.set_producer_id(manager.identity().id, manager.identity().epoch);
  co_return initialized;
}

Answer<> Producer::Impl::begin_transaction() {
  if (!transactions_) return not_transactional();
  return transactions_->manager().begin();
}

Task<Answer<>> Producer::Impl::send_offsets(Offsets offsets, GroupMetadata group) {
  const auto pass = gate_.enter();
  if (!transactions_) co_return not_transactional();
  co_return co_await transactions_->send_offsets(std::move(offsets), std::move(group), now_ms() + config_.max_block_ms);
}

Task<Answer<>> Producer::Impl::end_transaction(bool commit, std::int64_t timeout_ms) {
  const auto pass = gate_.enter();
  if (!transactions_) co_return not_transactional();
  TransactionManager& manager = transactions_->manager();
  if (ending_) co_return failure(ErrorCode::kInvalidRequest, "The transaction is being ended by another call");
  if (auto started = manager.start_ending(commit); !started) co_return started;
  const std::int64_t deadline_ms = now_ms() + timeout_ms;
  const auto is_unknown = [this] {
    return accumulator_.unsettled() > 0 || accumulator_.under_way() > 0 || adding_partitions_;
  };
  ending_ = true;
  ++flushing_;
  alarm_->ring();
  co_await wait_while(is_unknown, deadline_ms);
  --flushing_;
  Answer<> ended;
  if (manager.has_failed()) {
    ended = std::unexpected(*manager.last_error());
  } else if (is_unknown()) {
    ended = failure(ErrorCode::kRequestTimedOut,
                    "Not all sends completed within max.block.ms: retry the same commit or abort");
  } else {
    ended = co_await transactions_->end(deadline_ms);
  }
  if (ended) accumulator_.set_producer_id(manager.identity().id, manager.identity().epoch);
  ending_ = false;
  co_return ended;
}

// What is open when the producer closes is aborted; an end that was asked for is brought about.
Task<void> Producer::Impl::leave_transaction(std::int64_t timeout_ms) {
  using State = TransactionManager::State;
  const State state = transactions_->manager().state();
  const bool is_open = state >= State::kInTransaction && state != State::kFatalError;
  if (!is_open || ending_ || timeout_ms <= 0) co_return;
  const auto left = co_await end_transaction(state == State::kCommitting, timeout_ms);
  if (!left) log::warn("client", "The open transaction was not ended at close: {}", left.error().message);
}

Task<void> Producer::Impl::run() {
  const auto pass = gate_.enter();
  while (!stopped_) {
    const std::size_t unsettled = accumulator_.unsettled();
    accumulator_.expire(now_ms());
    if (accumulator_.unsettled() < unsettled) {
      (void)lose_record({ErrorCode::kRequestTimedOut, "Records were not stored within delivery.timeout.ms"});
      announce_room();  // flush() and close() may wait for the last of them
    }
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
    co_await alarm_->wait(cluster_.shard().executor(), std::chrono::milliseconds(nap));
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
    accumulator_.fail_all_waiting(reply ? KafkaError{code, std::string(protocol::message(code))} : reply.error());
    announce_room();
  }
  alarm_->ring();
}

std::int32_t Producer::Impl::leader_of(const TopicPartition& partition) const {
  const PartitionInfo* info = cluster_.metadata().partition(partition.topic, partition.partition);
  return info == nullptr ? kNoNode : cluster_.metadata().leader_of(*info);
}

// A batch leaves only where a connection is there to take it. What waits for one has not been tried, and goes to the
// next leader when there is one first.
bool Producer::Impl::reach(std::int32_t node) {
  if (cluster_.is_connected(node)) return true;
  if (cluster_.is_backing_off(node)) wants_refresh_ = true;  // it could not be reached: others may lead by now
  cluster_.connect_soon(node, [alarm = alarm_] { alarm->ring(); });
  return false;
}

// Gives every node that has a place free what is due for it: one batch of each partition in a request.
void Producer::Impl::dispatch() {
  blocked_ = false;
  std::map<std::int32_t, Parcel> parcels;
  for (const auto& partition : accumulator_.waiting()) {
    if (transactions_ && !transactions_->manager().is_added(partition)) {
      blocked_ = true;
      continue;
    }
    const std::int32_t leader = leader_of(partition);
    if (leader == kNoNode) {
      wants_refresh_ = blocked_ = true;
      continue;
    }
    if (!reach(leader) || in_flight_[leader] >= config_.max_in_flight_requests_per_connection) {
      blocked_ = true;
      continue;
    }
    Parcel& parcel = parcels[leader];
    if (!parcel.batches.empty() && parcel.bytes + config_.batch_size > config_.max_request_size) {
      blocked_ = true;
      continue;
    }
    const bool hurry = flushing_ > 0 || !room_waiters_.empty();
    const std::int32_t epoch = cluster_.metadata().partition(partition.topic, partition.partition)->leader_epoch;
    BatchPtr batch = accumulator_.take(partition, {now_ms(), hurry, epoch});
    if (batch == nullptr) {
      blocked_ = true;
      continue;
    }
    parcel.bytes += batch->bytes.size();
    parcel.batches.push_back(std::move(batch));
  }
  for (auto& [node, parcel] : parcels) {
    if (!parcel.batches.empty()) runtime::spawn(send_batches(node, std::move(parcel.batches)));
  }
}

void Producer::Impl::refresh_leaders() {
  if (refreshing_ || now_ms() < refresh_not_before_ms_) return;
  std::set<std::string> topics;
  for (const auto& partition : accumulator_.waiting()) topics.insert(partition.topic);
  for (const auto& [topic, partitioner] : sticky_) topics.insert(topic);
  refreshing_ = true;
  wants_refresh_ = false;
  runtime::spawn(refresh({topics.begin(), topics.end()}));
}

Task<void> Producer::Impl::refresh(std::vector<std::string> topics) {
  const auto pass = gate_.enter();
  const auto refreshed = co_await cluster_.refresh_metadata(std::move(topics), true);
  refreshing_ = false;
  // While there is no leader, or none that can be reached, it is asked for less and less often.
  const bool useful = refreshed && std::ranges::all_of(accumulator_.waiting(), [this](const TopicPartition& partition) {
                        const std::int32_t leader = leader_of(partition);
                        return leader != kNoNode && !cluster_.is_backing_off(leader);
                      });
  if (useful) backoff_.reset();
  if (!refreshed) wants_refresh_ = true;
  refresh_not_before_ms_ = now_ms() + (useful ? cluster_.config().retry_backoff_ms : backoff_.next_ms());
  alarm_->ring();
}

Task<Answer<bool>> Producer::Impl::uses_topic_ids(std::int32_t node) {
  const auto range = co_await cluster_.versions(node, protocol::ProduceRequest::kApiKey);
  if (!range) co_return std::unexpected(range.error());
  co_return *range && (*range)->max >= kFirstProduceById;
}

Task<void> Producer::Impl::send_batches(std::int32_t node, std::vector<BatchPtr> batches) {
  const auto pass = gate_.enter();
  ++in_flight_[node];
  auto by_id = co_await uses_topic_ids(node);
  if (!by_id) {
    for (auto& batch : batches) accumulator_.unsend(std::move(batch));
  } else {
    protocol::ProduceRequest request;
    request.acks = config_.acks;
    if (transactions_) request.transactional_id = Text(*config_.transactional_id);
    request.timeout_ms = static_cast<std::int32_t>(cluster_.config().request_timeout_ms);
    const bool adds_partitions = !transactions_ || transactions_->manager().adds_implicitly();
    bool all_ids = *by_id && adds_partitions;
    std::map<std::string, protocol::ProduceRequest::TopicProduceData> topics;
    for (const auto& batch : batches) {
      auto& topic = topics[batch->partition.topic];
      auto& data = topic.partition_data.emplace_back();
      data.index = batch->partition.partition;
      data.records = protocol::Records(runtime::Fragments{batch->bytes});
    }
    for (auto& [name, topic] : topics) {
      const TopicInfo* known = cluster_.metadata().topic(name);
      all_ids = all_ids && known != nullptr && known->id != Uuid{};
      if (all_ids) topic.topic_id = known->id;
    }
    for (auto& [name, topic] : topics) {
      topic.name = Text(name);
      if (!all_ids) topic.topic_id = Uuid{};
      request.topic_data.push_back(std::move(topic));
    }
    CallOptions options;
    options.max_version = all_ids ? std::int16_t{32767} : static_cast<std::int16_t>(kFirstProduceById - 1);
    if (!adds_partitions) options.max_version = kLastProduceOfOldKind;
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
      take_verdict(std::move(batch), protocol::error_code_from(found->second->error_code), message);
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
      if (transactions_) return give_up(std::move(batch), {code, message_of(code, message)});
      const std::int64_t when_ms = retry_time_ms(*batch);
      accumulator_.renumber(std::move(batch), when_ms);
      return;
    }
    case ErrorCode::kMessageTooLarge:
    case ErrorCode::kRecordListTooLarge:
      if (batch->record_count() > 1) return accumulator_.split(std::move(batch));
      retry_or_fail(std::move(batch), code, message);
      return;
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
  constexpr int kMaxDoublings = 20;
  const ClientConfig& config = cluster_.config();
  const std::int64_t doubled = config.retry_backoff_ms << std::clamp(batch.attempts - 1, 0, kMaxDoublings);
  const std::int64_t delay_ms = std::min(doubled, std::max(config.retry_backoff_ms, config.retry_backoff_max_ms));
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
  give_up(std::move(batch), {code, message_of(code, message)});
}

void Producer::Impl::give_up(BatchPtr batch, const KafkaError& error) {
  (void)lose_record(error);
  accumulator_.fail(std::move(batch), error);
}

Metrics Producer::Impl::metrics() const {
  const Accumulator::Counts& counts = accumulator_.counts();
  const double uncompressed = counts.uncompressed_bytes;
  const auto number = [](auto value) { return static_cast<double>(value); };
  std::int32_t in_flight = 0;
  for (const auto& [node, requests] : in_flight_) in_flight += requests;
  return {{"record-send-total", number(counts.sent)},
          {"record-error-total", number(counts.failed)},
          {"record-retry-total", number(counts.retried)},
          {"batch-split-total", number(counts.split)},
          {"batch-size-avg", counts.batch_bytes.average()},
          {"batch-size-max", counts.batch_bytes.max()},
          {"records-per-batch-avg", counts.batch_records.average()},
          {"compression-rate-avg", uncompressed > 0 ? counts.batch_bytes.sum() / uncompressed : 1},
          {"request-total", latency_ms_.count()},
          {"request-latency-avg", latency_ms_.average()},
          {"request-latency-max", latency_ms_.max()},
          {"requests-in-flight", in_flight},
          {"buffer-total-bytes", number(config_.buffer_memory)},
          {"buffer-available-bytes",
           number(config_.buffer_memory - std::min(accumulator_.held_bytes(), config_.buffer_memory))},
          {"waiting-threads", number(room_waiters_.size())}};
}

Producer::Producer(Cluster& cluster, ProducerConfig config)
    : impl_(std::make_unique<Impl>(cluster, std::move(config))) {}
Producer::~Producer() = default;

Task<Answer<>> Producer::send(ProducerRecord record, Callback callback) {
  return impl_->send(record, std::move(callback));
}

std::optional<Answer<>> Producer::send_now(const ProducerRecord& record, Callback& callback) {
  return impl_->send_now(record, callback);
}
Task<Answer<>> Producer::wait_to_send(ProducerRecord record, std::int64_t timeout_ms) {
  return impl_->wait_to_send(record, timeout_ms);
}
bool Producer::has_room(const ProducerRecord& record) const {
  return impl_->accumulator().has_room(Accumulator::charge_of(record));
}
Task<Answer<>> Producer::wait_for_room(ProducerRecord record, std::int64_t timeout_ms) {
  return impl_->wait_for_room(record, timeout_ms);
}
void Producer::set_partitioner(Partitioner partitioner) { impl_->set_partitioner(std::move(partitioner)); }

Task<Answer<RecordMetadata>> Producer::send_and_wait(ProducerRecord record) {
  runtime::Promise<Answer<RecordMetadata>> promise;
  auto fate = promise.future();
  auto taken =
      co_await impl_->send(record, [promise = std::move(promise)](const auto& answer) mutable { promise.set(answer); });
  if (!taken) co_return std::unexpected(std::move(taken).error());
  co_return co_await fate;
}

Task<void> Producer::flush() { return impl_->flush(); }
Task<void> Producer::close(std::int64_t timeout_ms) { return impl_->close(timeout_ms); }
Task<Answer<>> Producer::init_transactions() { return impl_->init_transactions(); }
Answer<> Producer::begin_transaction() { return impl_->begin_transaction(); }
Task<Answer<>> Producer::send_offsets(Offsets offsets, GroupMetadata group) {
  return impl_->send_offsets(std::move(offsets), std::move(group));
}
Task<Answer<>> Producer::commit_transaction() { return impl_->end_transaction(true, impl_->config().max_block_ms); }
Task<Answer<>> Producer::abort_transaction() { return impl_->end_transaction(false, impl_->config().max_block_ms); }
Metrics Producer::metrics() const { return impl_->metrics(); }
std::size_t Producer::unsettled() const { return impl_->accumulator().unsettled(); }
std::size_t Producer::buffered_bytes() const { return impl_->accumulator().held_bytes(); }

}  // namespace dohle::client
