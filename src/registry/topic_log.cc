#include "topic_log.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <base/log.h>
#include <fmt/format.h>
#include <protocol/admin_requests.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/describe_producers_request.h>
#include <protocol/messages/init_producer_id_request.h>
#include <protocol/messages/list_offsets_request.h>
#include <protocol/messages/produce_request.h>
#include <records/builder.h>

namespace dohle::registry {

using client::Answer;
using client::failure;
using protocol::ErrorCode;
using runtime::Task;

namespace {

// Names the batch of a registry, so that it knows its own again when the answer was lost.
constexpr std::string_view kMarkHeader = "dohle.append";
constexpr std::int16_t kFirstProduceById = 13;
constexpr std::int16_t kLastEpoch = std::numeric_limits<std::int16_t>::max();
// A partition forgets an idle producer after producer.id.expiration.ms, and the next writer could then not fence it.
constexpr std::int64_t kUncoordinatedTurnMs = 60'000;

client::ConsumerConfig consumer_config() {
  client::ConsumerConfig out;
  out.auto_offset_reset = client::OffsetReset::kNone;
  out.enable_auto_commit = false;
  out.allow_auto_create_topics = false;
  return out;
}

// Returns the replication factor that the controller reports, which is -1 without the right to describe the topic's
// settings. A `factor` of -1 asks for the cluster's default.
Task<Answer<std::int16_t>> request_creation(client::Admin& admin, std::string name, std::int16_t factor,
                                            bool validate_only) {
  protocol::CreateTopicsRequest request;
  request.validate_only = validate_only;
  auto& topic = request.topics.emplace_back();
  topic.name = Text(name);
  topic.num_partitions = 1;
  topic.replication_factor = factor;
  auto& cleanup = topic.configs.emplace_back();
  cleanup.name = "cleanup.policy";
  cleanup.value = Text("compact");
  auto& size = topic.configs.emplace_back();  // the broker's default of 1 MiB is too small for large schemas
  size.name = "max.message.bytes";
  size.value = Text("33554432");
  DOHLE_CO_ASSIGN(const auto created, co_await admin.call(std::move(request)));
  if (created.body.topics.empty()) co_return failure(ErrorCode::kUnknownServerError);
  const auto& result = created.body.topics.front();
  const ErrorCode code = protocol::error_code_from(result.error_code);
  if (code == ErrorCode::kNone) co_return result.replication_factor;
  co_return failure(
      code, fmt::format("the topic {} cannot be created: {}", name,
                        result.error_message ? result.error_message->str() : std::string(protocol::message(code))));
}

bool lacks_brokers(const Answer<std::int16_t>& creation) {
  return !creation && creation.error().code == ErrorCode::kInvalidReplicationFactor;
}

void warn_of_missing_replicas(const RegistryConfig& config, std::int64_t replicas) {
  if (replicas >= config.topic_replication_factor) return;
  log::warn("registry",
            "the topic {0} has {1} of the {2} replicas in kafkastore.topic.replication.factor, so schemas are "
            "less durable than configured. When {2} brokers are up, run: dohle reassign-partitions "
            "--bootstrap-server {3} --set-replication-factor {2} --topics {0} --wait",
            config.topic, replicas, config.topic_replication_factor,
            config.client.bootstrap_servers.front().to_string());
}

}  // namespace

bool is_lost_turn(ErrorCode code) {
  return code == ErrorCode::kInvalidProducerEpoch || code == ErrorCode::kProducerFenced ||
         code == ErrorCode::kOutOfOrderSequenceNumber || code == ErrorCode::kUnknownProducerId;
}

TopicLog::TopicLog(client::Cluster& cluster, const RegistryConfig& config, Apply apply, std::function<void()> restart)
    : cluster_(cluster),
      admin_(cluster),
      config_(config),
      partition_{config.topic, 0},
      transactional_id_(fmt::format("{}-{}", config.group_id, config.topic)),
      apply_(std::move(apply)),
      restart_(std::move(restart)),
      reading_(cluster.shard(), config.client),
      consumer_(reading_, consumer_config()) {}

Task<Answer<>> TopicLog::open(bool waits_for_default_factor) {
  if (const auto found = co_await find_or_create_topic(waits_for_default_factor); !found) co_return found;
  consumer_.assign({partition_});
  consumer_.seek_to_beginning({partition_});
  runtime::spawn(follow(gate_.enter()));
  DOHLE_CO_ASSIGN(const auto end, co_await end_offset(config_.timeout_ms));
  co_return co_await wait_for(end, std::numeric_limits<std::int32_t>::max());
}

Task<Answer<>> TopicLog::find_or_create_topic(bool waits_for_default_factor) {
  DOHLE_CO_ASSIGN(const auto described, co_await admin_.describe_topics(std::vector{config_.topic}));
  for (const auto& topic : described.body.topics) {
    const ErrorCode code = protocol::error_code_from(topic.error_code);
    if (code == ErrorCode::kUnknownTopicOrPartition) co_return co_await create_topic(waits_for_default_factor);
    if (code != ErrorCode::kNone) {
      co_return failure(code, fmt::format("the topic {} cannot be read: {}", config_.topic, protocol::message(code)));
    }
    if (topic.partitions.size() != 1) {
      co_return failure(
          ErrorCode::kInvalidConfig,
          fmt::format("the topic {} has {} partitions, but must have one: kafkastore.topic may name another",
                      config_.topic, topic.partitions.size()));
    }
    warn_of_missing_replicas(config_, std::ssize(topic.partitions.front().replica_nodes));
  }
  co_return co_await check_compacted();
}

// A cluster that is too small for the configured factor gets a lower one, as with Confluent's registry. A cluster that
// is too small even for its own default.replication.factor is probably still starting, so the registry waits.
Task<Answer<>> TopicLog::create_topic(bool waits_for_default_factor) {
  const std::int16_t wanted = config_.topic_replication_factor;
  // First, so that a broker that registers between the two requests cannot make the cluster look complete and small.
  const auto by_default = co_await request_creation(admin_, config_.topic, -1, true);
  std::int16_t factor = wanted;
  auto created = co_await request_creation(admin_, config_.topic, factor, false);
  if (lacks_brokers(created)) {
    if (config_.is_replication_factor_strict || (waits_for_default_factor && lacks_brokers(by_default))) {
      co_return failure(ErrorCode::kNotEnoughReplicas,
                        fmt::format("too few brokers for {}: start the others, or lower "
                                    "kafkastore.topic.replication.factor; {}",
                                    config_.is_replication_factor_strict ? "a strict replication factor"
                                                                         : "the cluster's default.replication.factor",
                                    created.error().message));
    }
    if (!by_default && by_default.error().is_retriable()) co_return std::unexpected(by_default.error());
    DOHLE_CO_ASSIGN(const auto brokers, co_await admin_.brokers());
    const auto available = std::max<std::int64_t>(std::ssize(brokers), by_default.value_or(1));
    factor = static_cast<std::int16_t>(std::clamp<std::int64_t>(available, 1, wanted));
    created = co_await request_creation(admin_, config_.topic, factor, false);
  }
  if (!created) {
    // Another registry may have started at the same time. The next attempt checks its topic.
    const bool may_succeed = lacks_brokers(created) || created.error().code == ErrorCode::kTopicAlreadyExists;
    co_return failure(may_succeed ? ErrorCode::kLeaderNotAvailable : created.error().code, created.error().message);
  }
  log::info("registry", "created the topic {} with {} replicas", config_.topic, factor);
  warn_of_missing_replicas(config_, factor);
  co_return Answer<>{};
}

Task<Answer<>> TopicLog::check_compacted() {
  protocol::DescribeConfigsRequest request;
  add_resource(request, protocol::ConfigScope::kTopic, config_.topic, {"cleanup.policy"});
  DOHLE_CO_ASSIGN(const auto answers, co_await admin_.describe_configs(std::move(request)));
  for (const auto& answer : answers) {
    for (const auto& result : answer.body.results) {
      for (const auto& config : result.configs) {
        if (config.name.get() != "cleanup.policy" || !config.value || config.value->get() == "compact") continue;
        co_return failure(
            ErrorCode::kInvalidConfig,
            fmt::format("the topic {} would lose schemas: its cleanup.policy is {}, and has to be compact",
                        config_.topic, config.value->get()));
      }
    }
  }
  co_return Answer<>{};
}

Task<void> TopicLog::follow(runtime::Gate::Pass /*pass*/) {
  constexpr std::int64_t kPollMs = 1000;
  while (!stop_.stopped()) {
    const auto records = co_await consumer_.poll(kPollMs);
    if (stop_.stopped()) break;
    if (records) {
      take(*records);
      continue;
    }
    if (records.error().code == ErrorCode::kOffsetOutOfRange) {
      log::warn("registry", "the topic {} was reset: reading it from the beginning", config_.topic);
      restart_();
      applied_ = 0;
      turn_.reset();
      consumer_.seek_to_beginning({partition_});
      continue;
    }
    log::warn("registry", "the topic {} cannot be read: {}", config_.topic, records.error().message);
    co_await runtime::sleep_for(std::chrono::seconds(1), &stop_);
  }
}

void TopicLog::take(const client::ConsumerRecords& records) {
  for (const client::ConsumerRecord& record : records) {
    const auto mark = std::ranges::find(record.headers, kMarkHeader, &records::Header::key);
    const bool own = !mark_.empty() && mark != record.headers.end() && mark->value && as_text(*mark->value) == mark_;
    mark_seen_ |= own;
    // What comes after the end that this registry has seen to is somebody else's.
    if (turn_ && !own && record.offset >= turn_->end) turn_.reset();
    const bool is_turn = mark != record.headers.end() && mark->value && mark->value->empty();
    foreign_noop_ = is_turn ? record.offset : -1;
    if (record.key) apply_(*record.key, record.value);
    applied_ = record.offset + 1;
  }
  // Records that compaction took away, and marks of transactions, are passed too.
  const auto positions = consumer_.positions();
  if (const auto found = positions.find(partition_); found != positions.end()) {
    applied_ = std::max(applied_, found->second.offset);
  }
  for (runtime::StopSource* one : std::exchange(waiting_, {})) one->stop();
}

Task<Answer<>> TopicLog::wait_for(std::int64_t offset, std::int64_t timeout_ms) {
  const std::int64_t deadline_ms = runtime::deadline_ms(cluster_.now().ms(), timeout_ms);
  while (applied_ < offset) {
    const std::int64_t left_ms = deadline_ms - cluster_.now().ms();
    if (left_ms <= 0) co_return failure(ErrorCode::kRequestTimedOut, "the topic was not read up to its end in time");
    if (stop_.stopped()) co_return failure(ErrorCode::kNetworkException, "the registry is stopping");
    runtime::StopSource moved;
    waiting_.push_back(&moved);
    co_await runtime::sleep_for(std::chrono::milliseconds(left_ms), &moved);
    std::erase(waiting_, &moved);
  }
  co_return Answer<>{};
}

Task<Answer<std::int64_t>> TopicLog::end_offset(std::int64_t timeout_ms) {
  DOHLE_CO_ASSIGN(const auto known, co_await cluster_.topic(config_.topic, timeout_ms));
  const std::int32_t leader = cluster_.metadata().leader_of(known->partitions.front());
  protocol::ListOffsetsRequest request;
  request.replica_id = -1;
  auto& topic = request.topics.emplace_back();
  topic.name = Text(config_.topic);
  topic.partitions.emplace_back().timestamp = client::kLatestTimestamp;
  const auto reply = co_await cluster_.send(leader, std::move(request), {.timeout_ms = timeout_ms});
  if (!reply) {
    cluster_.forget_topic(config_.topic);
    co_return std::unexpected(reply.error());
  }
  if (reply->body.topics.empty() || reply->body.topics.front().partitions.empty()) {
    co_return failure(ErrorCode::kUnknownServerError);
  }
  const auto& answer = reply->body.topics.front().partitions.front();
  if (answer.error_code != 0) {
    cluster_.forget_topic(config_.topic);
    co_return failure(answer.error_code);
  }
  co_return answer.offset;
}

Task<Answer<>> TopicLog::catch_up(std::int64_t timeout_ms) {
  DOHLE_CO_ASSIGN(const auto end, co_await end_offset(timeout_ms));
  co_return co_await wait_for(end, timeout_ms);
}

Slice TopicLog::make_batch(const Turn& turn, const std::vector<TopicRecord>& records, std::string_view mark) const {
  records::BatchBuilder builder(
      {.producer_id = turn.producer_id, .producer_epoch = turn.epoch, .base_sequence = turn.next_sequence});
  const std::int64_t now_ms = cluster_.shard().clock().wall_ms();
  const records::Header header{kMarkHeader, as_bytes(mark)};
  for (const TopicRecord& record : records) {
    builder.append(now_ms, as_bytes(record.key), record.value ? std::optional(as_bytes(*record.value)) : std::nullopt,
                   std::span(&header, 1));
  }
  return builder.build();
}

Task<Answer<std::int64_t>> TopicLog::produce_once(Slice batch, std::int64_t timeout_ms) {
  DOHLE_CO_ASSIGN(const auto known, co_await cluster_.topic(config_.topic, timeout_ms));
  const std::int32_t leader = cluster_.metadata().leader_of(known->partitions.front());
  const Uuid id = known->id;
  protocol::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = static_cast<std::int32_t>(timeout_ms);
  auto& topic = request.topic_data.emplace_back();
  topic.name = Text(config_.topic);
  topic.topic_id = id;
  topic.partition_data.emplace_back().records = protocol::Records(runtime::Fragments{std::move(batch)});
  client::CallOptions options{.timeout_ms = timeout_ms};
  if (id == Uuid{}) options.max_version = kFirstProduceById - 1;
  const auto reply = co_await cluster_.send(leader, std::move(request), options);
  if (!reply) {
    cluster_.forget_topic(config_.topic);
    co_return std::unexpected(reply.error());
  }
  if (reply->body.responses.empty() || reply->body.responses.front().partition_responses.empty()) {
    co_return failure(ErrorCode::kUnknownServerError);
  }
  const auto& answer = reply->body.responses.front().partition_responses.front();
  if (answer.error_code == 0) co_return answer.base_offset;
  cluster_.forget_topic(config_.topic);
  co_return failure(answer.error_code, answer.error_message ? answer.error_message->str() : "");
}

Task<Answer<std::int64_t>> TopicLog::produce(Slice batch, std::int64_t timeout_ms) {
  const std::int64_t deadline_ms = runtime::deadline_ms(cluster_.now().ms(), timeout_ms);
  co_return co_await cluster_.retry(timeout_ms, [&]() -> Task<Answer<std::int64_t>> {
    co_return co_await produce_once(batch, std::max<std::int64_t>(deadline_ms - cluster_.now().ms(), 1));
  });
}

Task<Answer<std::vector<TopicLog::Turn>>> TopicLog::others(Turn own, std::int64_t timeout_ms) {
  DOHLE_CO_ASSIGN(const auto known, co_await cluster_.topic(config_.topic, timeout_ms));
  protocol::DescribeProducersRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = Text(config_.topic);
  topic.partition_indexes = {0};
  const std::int32_t leader = cluster_.metadata().leader_of(known->partitions.front());
  DOHLE_CO_ASSIGN(const auto reply, co_await cluster_.send(leader, std::move(request), {.timeout_ms = timeout_ms}));
  std::vector<Turn> out;
  bool has_own_noop = false;
  for (const auto& answer : reply.body.topics) {
    for (const auto& partition : answer.partitions) {
      if (partition.error_code != 0) {
        cluster_.forget_topic(config_.topic);
        co_return failure(partition.error_code);
      }
      for (const auto& producer : partition.active_producers) {
        const ProducerId id(producer.producer_id);
        const auto epoch = static_cast<std::int16_t>(producer.producer_epoch);
        if (id == own.producer_id) has_own_noop = epoch >= own.epoch;
        if (id != own.producer_id && epoch != kLastEpoch) out.push_back({id, epoch});
      }
    }
  }
  if (!has_own_noop) {  // a former leader, which may lack the NOOPs of others too
    cluster_.forget_topic(config_.topic);
    co_return failure(ErrorCode::kNotLeaderOrFollower);
  }
  co_return out;
}

Task<Answer<TopicLog::Turn>> TopicLog::next_epoch(std::optional<Turn> current) {
  protocol::InitProducerIdRequest request;
  request.transactional_id = Text(transactional_id_);
  request.transaction_timeout_ms = 60'000;
  if (current) {
    request.producer_id = current->producer_id.value();
    request.producer_epoch = current->epoch;
  }
  const auto reply =
      co_await admin_.call_coordinator(client::CoordinatorType::kTransaction, transactional_id_, std::move(request),
                                       [](const auto& body) { return body.error_code; });
  const ErrorCode code = reply ? protocol::error_code_from(reply->body.error_code) : reply.error().code;
  if (code == ErrorCode::kTransactionalIdAuthorizationFailed) {
    co_return failure(code,
                      fmt::format("the registry needs the Write ACL on the transactional id {}", transactional_id_));
  }
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->body.error_code != 0) co_return failure(reply->body.error_code);
  co_return Turn{ProducerId(reply->body.producer_id), reply->body.producer_epoch, 0, 0};
}

Task<Answer<TopicLog::Turn>> TopicLog::new_producer() {
  const auto coordinator = co_await cluster_.coordinator(client::CoordinatorType::kTransaction, transactional_id_);
  if (coordinator || coordinator.error().code != ErrorCode::kCoordinatorNotAvailable) co_return co_await next_epoch({});
  protocol::InitProducerIdRequest request;
  request.transactional_id.reset();
  DOHLE_CO_ASSIGN(const auto reply, co_await admin_.call(std::move(request)));
  if (reply.body.error_code != 0) co_return failure(reply.body.error_code);
  // Its next epoch is the last, so it needs to be fenced only once.
  co_return Turn{.producer_id = ProducerId(reply.body.producer_id),
                 .epoch = kLastEpoch - 1,
                 .is_coordinated = false,
                 .expires_ms = cluster_.now().ms() + kUncoordinatedTurnMs};
}

Task<Answer<TopicLog::Turn>> TopicLog::fence(std::vector<Turn> producers, Turn own, std::int64_t timeout_ms) {
  std::vector<TopicRecord> noops{noop_record()};
  if (own.is_coordinated) {
    const auto next = co_await next_epoch(own);
    if (!next) co_return next;
    // A new id has no NOOP yet by which other writers would find it.
    if (next->producer_id != own.producer_id) co_return failure(ErrorCode::kInvalidProducerEpoch);
    own = *next;
  } else {
    // The coordinator may give out the epoch that is used up here. The single NOOP of its holder must then be rejected,
    // and not be acknowledged as a duplicate of this batch.
    noops.push_back(noop_record());
    own.next_sequence = 1;  // after its own first NOOP
  }
  for (Turn& other : producers) {
    // Only the coordinator knows that an id will not be given out again.
    other.epoch = own.is_coordinated ? kLastEpoch : static_cast<std::int16_t>(other.epoch + 1);
    DOHLE_CO_TRY(co_await produce(make_batch(other, noops, ""), timeout_ms));
  }
  co_return own;
}

Task<Answer<std::int64_t>> TopicLog::append_noop(const Turn& turn, std::int64_t timeout_ms) {
  return produce(make_batch(turn, {noop_record()}, ""), timeout_ms);
}

Task<Answer<>> TopicLog::take_turn(std::int64_t timeout_ms) {
  // A registry that has just appended its NOOP writes first. If it has died, this wait happens once.
  constexpr std::int64_t kPatienceMs = 500;
  if (foreign_noop_ >= 0) static_cast<void>(co_await wait_for(foreign_noop_ + 2, kPatienceMs));
  DOHLE_CO_ASSIGN(Turn turn, co_await new_producer());
  DOHLE_CO_ASSIGN(std::int64_t offset, co_await append_noop(turn, timeout_ms));
  DOHLE_CO_ASSIGN(const auto left, co_await others(turn, timeout_ms));
  if (!left.empty()) {
    DOHLE_CO_ASSIGN(turn, co_await fence(left, turn, timeout_ms));
    DOHLE_CO_ASSIGN(offset, co_await append_noop(turn, timeout_ms));
  }
  DOHLE_CO_TRY(co_await wait_for(offset + 1, timeout_ms));
  if (foreign_noop_ == offset) foreign_noop_ = -1;
  ++turn.next_sequence;
  turn.end = applied_;
  // Whatever came behind the NOOP already is somebody else's turn.
  if (applied_ == offset + 1) turn_ = turn;
  co_return Answer<>{};
}

Task<Answer<bool>> TopicLog::append(const std::vector<TopicRecord>& records, std::int64_t timeout_ms) {
  mark_ = cluster_.shard().random().uuid().to_string();
  mark_seen_ = false;
  const Turn turn = *turn_;
  const auto count = static_cast<std::int32_t>(records.size());
  const auto offset = co_await produce(make_batch(turn, records, mark_), timeout_ms);
  if (!offset) {
    turn_.reset();
    if (!is_lost_turn(offset.error().code)) co_return std::unexpected(offset.error());
    // It may be stored all the same, if the answer to an earlier try was lost.
    DOHLE_CO_TRY(co_await catch_up(timeout_ms));
    co_return mark_seen_;
  }
  if (turn_) {
    turn_->next_sequence += count;
    turn_->end = *offset + count;
  }
  DOHLE_CO_TRY(co_await wait_for(*offset + count, timeout_ms));
  co_return true;
}

void TopicLog::cut() {
  stop_.stop();
  for (runtime::StopSource* one : std::exchange(waiting_, {})) one->stop();
  reading_.cut();
}

Task<void> TopicLog::close() {
  cut();
  consumer_.wakeup();
  co_await gate_.wait_empty();
  co_await consumer_.close();
  co_await reading_.close();
}

}  // namespace dohle::registry
