#include <metadata/controller.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include <base/log.h>
#include <controller/cluster/activation.h>
#include <controller/controller_state.h>
#include <metadata/restore.h>
#include <protocol/messages/no_op_record.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;
constexpr std::string_view kModule = "metadata";
constexpr std::size_t kMaxElectionsAtOnce = 1000;
// Between batches of preferred elections, so that the quorum and the brokers are served during a million of them.
constexpr std::chrono::milliseconds kElectionBatchPause{10};

}  // namespace

Controller::Controller(ControllerConfig config, Surroundings around)
    : config_(std::move(config)),
      shard_(around.shard),
      raft_(around.raft),
      loader_(around.loader),
      planner_thread_(around.planner_thread),
      authorizer_(
          config_.authorizer,
          {.acls =
               [this] { return is_active() || loader_.has_caught_up() ? &loader_.image()->security().acls : nullptr; },
           .now_ms = [this] { return shard_.clock().now().ms(); }}),
      managers_(std::make_unique<Managers>(config_, around.validator, around.shard.random())) {
  managers_->index.add_all(*loader_.image());
  if (!config_.restore_file.empty()) {
    managers_->restore_marker = runtime::read_file(shard_.files(), config_.restore_file).value_or("");
  }
  loader_.set_leadership_listener(this);
}

Controller::~Controller() { loader_.set_leadership_listener(nullptr); }

runtime::Task<void> Controller::close() {
  renounce();
  co_await gate_.wait_empty();
}

void Controller::on_leader_change(const raft::LeaderAndEpoch& leader) {
  if (term_ != nullptr && leader.leader == config_.node_id && term_->epoch == leader.epoch) return;
  renounce();
  if (leader.leader == config_.node_id) claim(leader.epoch);
}

void Controller::claim(LeaderEpoch epoch) {
  const ImageRef& committed = loader_.image();
  term_ = std::make_shared<Term>(epoch, committed, config_.broker_session_timeout, *managers_,
                                 BrokerCalls::Parts{shard_, gate_, fmt::format("node-{}", config_.node_id),
                                                    config_.inter_broker_listener, config_.broker_security});
  term_->next_write_offset = std::max(raft_.log_end(), committed->last_offset().next());
  for (const auto& [id, broker] : committed->cluster().brokers) {
    term_->registration_offsets[id] = committed->last_offset();
  }
  term_->heartbeats.reset(committed->cluster(), shard_.clock().now(), config_.node_id);
  log::info(kModule, "This node is the active controller of epoch {}, from offset {} on.", epoch.value(),
            term_->next_write_offset.value());
  if (ApiError error = write_activation_records(); error.failed()) {
    ++statistics_.errors;
    log::error(kModule, "The controller of epoch {} cannot start: {}", epoch.value(), error.message.value_or(""));
    renounce();
    raft_.resign(epoch);
    return;
  }
  runtime::spawn(run_periodic(config_.max_idle_interval, &Controller::write_no_op));
  const runtime::Duration min_interval = std::chrono::milliseconds(1);
  runtime::spawn(run_periodic(std::max(config_.broker_session_timeout / 8, min_interval),
                              &Controller::fence_stale_brokers));
  runtime::spawn(run_periodic(config_.leader_imbalance_check, &Controller::elect_preferred_leaders));
  runtime::spawn(run_periodic(config_.unclean_election_check, &Controller::elect_unclean_leaders));
  if (!config_.tokens.secret_key.empty()) {
    const std::chrono::milliseconds interval(config_.tokens.expiry_check_interval_ms);
    runtime::spawn(run_periodic(interval, &Controller::remove_expired_tokens));
  }
  start_recovery();
  start_balancer();
}

void Controller::renounce() {
  if (term_ == nullptr) return;
  term_->change_log.flush();
  log::info(kModule, "This node is no longer the active controller of epoch {}.", term_->epoch.value());
  const auto term = std::exchange(term_, nullptr);
  term->stop.stop();
  term->calls.close();
}

void Controller::close_broker_calls() {
  if (term_ != nullptr) term_->calls.close();
}

std::vector<std::int32_t> Controller::brokers_without_calls() const {
  std::vector<std::int32_t> ids;
  if (term_ == nullptr) return ids;
  for (const auto& [id, broker] : term_->image->cluster().brokers) {
    if (!broker->fenced && term_->calls.is_known_not_to_poll({id, broker->epoch})) ids.push_back(id);
  }
  return ids;
}

ApiError Controller::write_activation_records() {
  const auto& bootstrap =
      loader_.bootstrap_records().empty() ? config_.fallback_bootstrap_records : loader_.bootstrap_records();
  auto records = activation_records(*term_->image, loader_.open_transaction().has_value(), bootstrap,
                                    managers_->configs.static_min_insync_replicas());
  if (!records) return {ErrorCode::kUnknownServerError, records.error().message};
  auto appended = append(std::move(*records));
  if (appended && managers_->restore_marker == restore_marker(*term_->image)) {
    log::warn(kModule,
              "The disks were restored. Each partition gets a leader once all its replicas have been compared.");
    appended = append(restore_records(*term_->image, shard_.clock().wall_ms()));
  }
  return appended ? ApiError{} : appended.error();
}

// ---- the log --------------------------------------------------------------------------------------------------------

std::expected<Offset, ApiError> Controller::append(RecordList list, bool atomic) {
  std::vector<EncodedRecord> records = list.take();
  for (std::span rest(records); !rest.empty();) {
    const auto part = rest.first(atomic ? rest.size() : std::min(rest.size(), kMaxRecordsPerBatch));
    std::vector<EncodedRecord> batch(std::make_move_iterator(part.begin()), std::make_move_iterator(part.end()));
    if (ApiError error = append_batch(std::move(batch)); error.failed()) return std::unexpected(std::move(error));
    rest = rest.subspan(part.size());
  }
  return term_->next_write_offset.prev();
}

ApiError Controller::append_batch(std::vector<EncodedRecord> batch) {
  // Replayed first: a record that does not fit the state must never reach the log.
  MetadataDelta delta(term_->image);
  for (const EncodedRecord& record : batch) {
    if (const auto replayed = delta.replay(record); !replayed) {
      ++statistics_.errors;
      log::error(kModule, "The controller generated a record that cannot be replayed: {}", replayed.error().message);
      return ErrorCode::kUnknownServerError;
    }
  }
  const auto last = raft_.append(term_->epoch, std::move(batch));
  if (!last) {
    log::warn(kModule, "The metadata log rejected records of epoch {}: {}", term_->epoch.value(),
              last.error().message);
    if (last.error().code == Errc::kRecordTooLarge) {
      return batch_too_large();
    }
    // Earlier batches may be in the log: only a new epoch knows which.
    const LeaderEpoch epoch = term_->epoch;
    renounce();
    raft_.resign(epoch);
    return ErrorCode::kNotController;
  }
  const ImageRef before = term_->image;
  term_->next_write_offset = last->next();
  term_->image = delta.apply({*last, term_->epoch, shard_.clock().wall_ms(), raft_.kraft_version()});
  managers_->index.on_change(*before, *term_->image, delta.changes(), *loader_.image());
  note_brokers(delta.changes(), *before, *last);
  term_->change_log.on_change(*before, *term_->image, delta.changes(), shard_.clock().now());
  term_->recovery.on_change(*before, *term_->image, delta.changes());
  start_recovery();
  return {};
}

void Controller::note_brokers(const MetadataChanges& changes, const MetadataImage& before, Offset offset) {
  for (const std::int32_t id : changes.brokers) {
    const BrokerRegistration* now = term_->image->cluster().broker(id);
    const BrokerRegistration* then = before.cluster().broker(id);
    if (now == nullptr || now->fenced) term_->calls.cancel(id);
    if (now == nullptr) {
      term_->heartbeats.remove(id);
      term_->registration_offsets.erase(id);
      continue;
    }
    if (then == nullptr || then->epoch != now->epoch) {
      term_->heartbeats.remove(id);
      term_->registration_offsets[id] = offset;
    }
    // That would make the controlled shutdowns of other brokers wait for this one's next heartbeat.
    const bool is_only_new_list = then != nullptr && then->epoch == now->epoch && then->fenced == now->fenced && then->early_ack_topics != now->early_ack_topics;
    if (!is_only_new_list) term_->heartbeats.register_broker(id, now->fenced);
  }
}

// ---- periodic work --------------------------------------------------------------------------------------------------

runtime::Task<void> Controller::run_periodic(runtime::Duration interval, void (Controller::*task)()) {
  if (interval.count() <= 0) co_return;
  const auto pass = gate_.enter();
  const std::shared_ptr<Term> term = term_;
  while (co_await runtime::sleep_for(interval, &term->stop)) {
    if (term_ != term) co_return;
    const runtime::MonotonicTime start = shard_.clock().now();
    (this->*task)();
    note_processed(start);
  }
}

void Controller::note_processed(runtime::MonotonicTime start) {
  const runtime::MonotonicTime now = shard_.clock().now();
  statistics_.processing_ms.record(std::chrono::duration<double, std::milli>(now - start).count(), now.ms());
}

void Controller::write_no_op() {
  if (raft_.short_of_space()) return;
  RecordList records;
  records.add(protocol::NoOpRecord{}, 0);
  static_cast<void>(append(std::move(records)));
}

void Controller::fence_stale_brokers() {
  if (term_ != nullptr) term_->change_log.poll(shard_.clock().now());
  while (term_ != nullptr) {
    RecordList records;
    const bool more = managers_->cluster.fence_stale(term_->view(), shard_.clock().now(), term_->heartbeats, records);
    if (!append(std::move(records))) return;
    if (!more) return;
  }
}

void Controller::broker_has_ended(std::int32_t broker, std::int64_t epoch) {
  // A firewall can refuse connections too.
  if (term_ == nullptr || term_->calls.is_polling({broker, epoch})) return;
  RecordList records;
  managers_->cluster.fence_ended(term_->view(), {broker, epoch}, term_->heartbeats, records);
  static_cast<void>(append(std::move(records)));
}

void Controller::elect_preferred_leaders() {
  const auto elect_in_batches = [](runtime::Gate::Pass, Controller* self,
                                   std::shared_ptr<Term> term) -> runtime::Task<void> {
    std::optional<TopicIdPartition> next = TopicIdPartition{};
    do {
      RecordList records;
      next = self->managers_->partitions.elect_preferred(term->view(), *next, kMaxElectionsAtOnce, records);
      if (!self->append(std::move(records))) co_return;
      if (next) co_await runtime::sleep_for(kElectionBatchPause, &term->stop);
    } while (next && self->term_ == term);
  };
  runtime::spawn(elect_in_batches(gate_.enter(), this, term_));
}

void Controller::elect_unclean_leaders() {
  for (bool more = true; more && term_ != nullptr;) {
    RecordList records;
    more = managers_->partitions.elect_unclean(term_->view(), kMaxElectionsAtOnce, records);
    if (!append(std::move(records))) return;
  }
}

}  // namespace dohle::metadata
