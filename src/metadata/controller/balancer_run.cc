#include <controller/balancer_run.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include <base/log.h>
#include <base/topic_name.h>
#include <controller/balancing/balancer_input.h>
#include <controller/balancing/disk_client.h>
#include <controller/controller_state.h>
#include <fmt/format.h>
#include <protocol/messages/describe_quorum_request.h>
#include <runtime/io_thread.h>
#include <runtime/start_all.h>

namespace dohle::metadata {
namespace {

constexpr std::chrono::seconds kBalancerTick{1};
// Nodes report their health to a new controller with their next fetch.
constexpr std::chrono::seconds kBalancerFirstDelay{1};
constexpr std::chrono::seconds kBalancerStatusTimeout{12};
// What happened in a longer gap between observations is unknown, so the timers start again.
constexpr std::chrono::minutes kBalancerMaxGap{5};
constexpr int kBalancerRestFactor = 4;

bool has_several_disks(const ClusterImage& cluster) {
  return cluster.brokers.size() > 1 ||
         (!cluster.brokers.empty() && cluster.brokers.begin()->second->directories.size() > 1);
}

// Whether the partition and the destinations are still as the move's plan saw them.
bool can_start(const MetadataImage& image, const placement::Move& move) {
  const PartitionRegistration* partition = image.topics().find(move.partition.topic, move.partition.partition);
  return partition != nullptr && partition->has_leader() && !partition->is_reassigning() &&
         partition->replicas == move.from && std::ranges::all_of(move.to, [&](std::int32_t broker) {
           return partition->is_replica(broker) || image.cluster().is_active(broker);
         });
}

}  // namespace

void Controller::start_balancer() {
  if (planner_thread_ == nullptr) return;
  term_->balancer = std::make_shared<BalancerRun>(*this, *term_);
  runtime::spawn(term_->balancer->run(gate_.enter(), term_));
}

const placement::Totals* Controller::balancer_totals() const {
  return term_ == nullptr || term_->balancer == nullptr ? nullptr : term_->balancer->totals();
}

Controller::BalancerRun::BalancerRun(Controller& controller, Term& term)
    : controller_(controller),
      term_(term),
      looked_at_(controller.shard_.clock().now()),
      rest_(kBalancerTick),
      checked_at_(looked_at_) {}

placement::Settings Controller::BalancerRun::current_settings() const {
  return placement::Settings::from(controller_.config_.balancer_settings,
                                   term_.image->configs().of(ConfigResourceType::kBroker, ""));
}

runtime::Task<void> Controller::BalancerRun::run([[maybe_unused]] runtime::Gate::Pass pass,
                                                 std::shared_ptr<Term> term) {
  const runtime::Clock& clock = controller_.shard_.clock();
  co_await runtime::sleep_for(kBalancerFirstDelay, &term->stop);
  if (term->stop.stopped()) co_return;
  const auto& topics = term->image->topics().by_name();
  if (current_settings().is_acting() && topics.begin() != topics.end()) took_over_at_ms_ = looked_at_.ms();
  const auto wakeup = term->stop.on_stop([this] {
    pause_->stop();
    looked_->stop();
  });
  while (!term->stop.stopped()) {
    if (is_due()) {
      Look result = co_await look();
      if (term->stop.stopped()) break;
      co_await carry_out(result.decision);
      settings_ = std::move(result.decision.status.settings);
      is_busy_ = result.decision.is_busy;
      totals_ = result.decision.status.totals;
      status_ = std::move(result.status);
      looked_at_ = checked_at_ = clock.now();
      is_asked_ = false;
      std::exchange(looked_, std::make_shared<runtime::StopSource>())->stop();
    }
    if (term->stop.stopped()) break;
    pause_ = std::make_shared<runtime::StopSource>();
    const std::chrono::milliseconds interval(current_settings().interval_ms);
    co_await runtime::sleep_for(std::min<runtime::Duration>(kBalancerTick, interval), pause_.get());
  }
}

bool Controller::BalancerRun::is_due() {
  const runtime::MonotonicTime now = controller_.shard_.clock().now();
  const placement::Settings settings = current_settings();
  const ClusterImage& cluster = term_.image->cluster();
  if (is_asked_) return true;
  if (rest_ > kBalancerTick && now - looked_at_ < rest_) return false;
  const bool has_work = settings.is_acting() || settings.request != placement::Request::kNone;
  if (is_busy_ || (has_work && settings != settings_)) return true;
  if ((has_work || !settings.drained_brokers.empty()) && cluster.brokers != brokers_) return true;
  const bool is_time = now - checked_at_ >= std::chrono::milliseconds(settings.interval_ms);
  if (!std::exchange(is_first_check_, false) && !is_time) return false;
  checked_at_ = now;
  if (is_time && settings.mode != placement::Mode::kOff && has_several_disks(cluster)) return true;
  return has_work || throttle_configs_of(*term_.image).has_own_values();  // whatever the mode
}

runtime::Task<Controller::BalancerRun::Look> Controller::BalancerRun::look() {
  const runtime::Clock& clock = controller_.shard_.clock();
  const ImageRef image = term_.image;
  placement::Observation observation{.settings = current_settings(), .failures = std::exchange(failures_, {})};
  const std::chrono::milliseconds interval(observation.settings.interval_ms);
  if (clock.now() - looked_at_ > interval + kBalancerMaxGap) balancer_ = std::make_unique<placement::Balancer>();
  brokers_ = image->cluster().brokers;
  std::vector<std::int32_t> asked;
  std::vector<runtime::Task<Result<Blob>>> requests;
  for (const auto& [id, broker] : brokers_) {
    if (!broker->is_active()) continue;
    asked.push_back(id);
    requests.push_back(describe_disks(&term_.calls, broker));
  }
  const auto descriptions = co_await runtime::start_all(std::move(requests));
  if (term_.stop.stopped()) co_return Look{};
  protocol::DescribeQuorumRequest describe;
  describe.topics.emplace_back().topic_name = Text(kClusterMetadataTopic);
  describe.topics.back().partitions.emplace_back().partition_index = 0;
  const auto quorum = co_await controller_.raft_.handle(
      describe, {.version = protocol::DescribeQuorumRequest::kMaxVersion, .listener = {}});
  const auto reports = controller_.raft_.health_reports();
  observation.wall_ms = clock.wall_ms();
  observation.took_over_at_ms = took_over_at_ms_;
  observation.voter_without_balancer = voter_without_balancer(quorum, reports, observation.wall_ms);
  const runtime::MonotonicTime began = clock.now();
  observation.now_ms = began.ms();
  Look result = co_await runtime::run_on(*controller_.planner_thread_, [&] {
    placement::Cluster& cluster = observation.cluster = placement_cluster_of(*image);
    for (std::size_t i = 0; i < asked.size(); ++i) {
      add_disks(cluster, asked[i], descriptions[i]);
      cluster.broker(asked[i])->unlisted_replicas = 0;  // of topics that were just created or deleted
    }
    cluster.add_health(reports);
    observation.throttles = throttle_configs_of(*image);
    Look made{.decision = balancer_->step(std::move(observation))};
    made.status = made.decision.status.to_json().dump();
    made.decision.status.moves = {};
    return made;
  });
  rest_ = std::max<runtime::Duration>(kBalancerTick, (clock.now() - began) * kBalancerRestFactor);
  co_return result;
}

runtime::Task<void> Controller::BalancerRun::carry_out(const placement::Decision& decision) {
  for (const std::string& line : decision.events) log::info("balancer", "{}", line);
  for (const std::string& line : decision.warnings) log::warn("balancer", "{}", line);
  const auto throttled = co_await controller_.write<ApiError>([&](Term& term) -> Decided<ApiError> {
    Decision<ApiError> out{.atomic = false};
    out.response =
        add_edits(placement::throttle_edits(throttle_configs_of(*term.image), decision.throttles), out.records);
    return out;
  });
  if (!throttled || term_.stop.stopped()) co_return;
  const placement::Settings settings = current_settings();
  const bool is_withdrawn = decision.status.settings.is_acting() && !decision.status.settings.is_paused &&
                            (!settings.is_acting() || settings.is_paused);
  if (throttled->failed() || is_withdrawn) {
    const std::string cause = throttled->message.value_or("");
    for (const placement::Move& move : decision.reassignments) failures_[move.partition] = cause;
    for (const placement::DiskMove& move : decision.disk_moves) failures_[move.partition] = cause;
  } else {
    co_await move_between_disks(decision.disk_moves);
  }
  if (term_.stop.stopped()) co_return;
  static_cast<void>(co_await controller_.write<ApiError>([&](Term& /*term*/) -> Decided<ApiError> {
    Decision<ApiError> out{.atomic = false};
    add_reassignments(decision, out.records);
    if (!is_withdrawn) add_elections(decision.elections, out.records);
    if (current_settings() == decision.status.settings) out.response = add_edits(decision.setting_edits, out.records);
    return out;
  }));
}

runtime::Task<void> Controller::BalancerRun::move_between_disks(const std::vector<placement::DiskMove>& moves) {
  std::map<std::int32_t, std::vector<placement::DiskMove>> by_broker;
  for (const placement::DiskMove& move : moves) by_broker[move.destination.broker].push_back(move);
  std::vector<runtime::Task<std::map<TopicPartition, std::string>>> requests;
  requests.reserve(by_broker.size());
  for (auto& [id, own] : by_broker) requests.push_back(start_disk_moves(&term_.calls, brokers_.at(id), std::move(own)));
  for (auto results = co_await runtime::start_all(std::move(requests)); auto& failures : results)
    failures_.merge(failures);
}

// Adds what it can, and returns the first error.
ApiError Controller::BalancerRun::add_edits(const std::vector<placement::ConfigEdit>& edits, RecordList& out) const {
  std::map<ConfigResource, ConfigChanges> changes;
  for (const auto& [topic, name, value] : edits) {
    if (!topic.empty() && term_.image->topics().find(topic) == nullptr) continue;
    const ConfigResource resource{topic.empty() ? ConfigResourceType::kBroker : ConfigResourceType::kTopic, topic};
    changes[resource][name] = {value ? ConfigOperation::kSet : ConfigOperation::kDelete, value};
  }
  ApiError first;
  for (const auto& [resource, own] : changes) {
    ApiError error =
        controller_.managers_->configs.alter(term_.view(), resource, own, AlterMode::kIncremental, true, out);
    if (!first.failed()) first = std::move(error);
  }
  return first;
}

void Controller::BalancerRun::add_reassignments(const placement::Decision& decision, RecordList& out) {
  protocol::AlterPartitionReassignmentsRequest request;
  request.allow_replication_factor_change = false;
  const auto add = [&request](const TopicPartition& id, std::optional<std::vector<std::int32_t>> replicas) {
    request.topics.emplace_back().name = Text(id.topic);
    request.topics.back().partitions.emplace_back().partition_index = id.partition;
    request.topics.back().partitions.back().replicas = std::move(replicas);
  };
  for (const placement::Move& move : decision.reassignments) {
    if (!can_start(*term_.image, move)) failures_[move.partition];
    if (!failures_.contains(move.partition)) add(move.partition, move.to);
  }
  for (const TopicPartition& id : decision.cancellations) {
    const PartitionRegistration* now = term_.image->topics().find(id.topic, id.partition);
    if (now == nullptr || !now->is_reassigning()) continue;
    if (placement::is_safe_to_cancel(placement_partition_of(id, *now))) add(id, std::nullopt);
  }
  auto decided = controller_.managers_->partitions.alter_reassignments(term_.view(), request);
  if (!decided) return;
  out.append(std::move(decided->records));
  for (const auto& topic : decided->response.responses) {
    const auto& result = topic.partitions.front();
    if (result.error_code == 0) continue;
    failures_[{topic.name.str(), result.partition_index}] =
        result.error_message ? result.error_message->str() : "no cause was given";
  }
}

void Controller::BalancerRun::add_elections(const std::vector<TopicPartition>& partitions, RecordList& out) {
  protocol::ElectLeadersRequest request;
  request.topic_partitions.emplace();
  for (const TopicPartition& id : partitions) {
    request.topic_partitions->emplace_back().topic = Text(id.topic);
    request.topic_partitions->back().partitions = {id.partition};
  }
  auto decided = controller_.managers_->partitions.elect_leaders(term_.view(), request);
  if (!decided) return;
  out.append(std::move(decided->records));
  for (const auto& topic : decided->response.replica_election_results) {
    for (const auto& result : topic.partition_result) {
      const protocol::ErrorCode error = protocol::error_code_from(result.error_code);
      if (error == protocol::ErrorCode::kNone || error == protocol::ErrorCode::kElectionNotNeeded) continue;
      failures_[{topic.topic.str(), result.partition_id}] = protocol::message(error);
    }
  }
}

bool Controller::BalancerRun::has_recent_status() const {
  return totals_ && controller_.shard_.clock().now() - looked_at_ <= rest_ && settings_ == current_settings() &&
         brokers_ == term_.image->cluster().brokers;
}

runtime::Task<std::string> Controller::BalancerRun::status() {
  const runtime::Clock& clock = controller_.shard_.clock();
  const runtime::MonotonicTime deadline = clock.now() + kBalancerStatusTimeout;
  while (!has_recent_status() && !term_.stop.stopped() && clock.now() < deadline) {
    const auto looked = looked_;
    is_asked_ = true;
    pause_->stop();
    co_await runtime::sleep_for(std::min<runtime::Duration>(kBalancerTick, deadline - clock.now()), looked.get());
  }
  if (has_recent_status()) co_return status_;
  const placement::Status unknown{
      .totals = {.bytes_left = placement::kUnknown},
      .summary = "The balance is unknown. The controller has not finished looking at the cluster.",
      .settings = current_settings()};
  co_return unknown.to_json().dump();
}

const placement::Totals* Controller::BalancerRun::totals() const {
  const std::chrono::milliseconds interval(settings_.interval_ms);
  const bool is_recent = controller_.shard_.clock().now() - looked_at_ <= interval + rest_ + std::chrono::minutes(1);
  return totals_ && is_recent ? &*totals_ : nullptr;
}

}  // namespace dohle::metadata
