// Controller: drives unclean recovery. It asks brokers about their logs and appends the elections that follow.
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <base/log.h>
#include <controller/controller_state.h>
#include <controller/partitions/replica_log_client.h>
#include <metadata/restore.h>

namespace dohle::metadata {
namespace {

constexpr std::chrono::milliseconds kRecoveryPollInterval{100};
// Each poll visits every partition without a leader, and thousands of them may stay so for hours.
constexpr std::chrono::microseconds kRecoveryPollPerPartition{50};
constexpr std::chrono::milliseconds kLogQueryBackoff{400};

}  // namespace

void Controller::on_batch_committed(const MetadataUpdate& update) {
  managers_->index.on_change(*update.previous, *update.image, *update.changes,
                             term_ == nullptr ? *update.image : *term_->image);
  managers_->complete.on_change(*update.previous, *update.image, *update.changes);
  if (update.previous->cluster().brokers.empty() && !update.image->cluster().brokers.empty()) {
    managers_->first_registration_ms = update.image->provenance().last_append_ms;
  }
  std::string& marker = managers_->restore_marker;
  if (marker.empty() || update.image->provenance().last_epoch != raft_.leader_and_epoch().epoch) return;
  if (marker == restore_marker(*update.image)) {
    // An active controller applies a restore before it registers any node. If the file stayed, a failover could apply
    // it weeks later, and each partition would then wait for all its replicas.
    if (!update.changes->controllers && update.changes->brokers.empty()) return;
    log::error("metadata",
               "The restore is cancelled, because the active controller was not prepared for it. If the disks were "
               "restored, stop all nodes, and run dohle restore-disks on every one of them.");
  }
  marker.clear();
  static_cast<void>(shard_.files().remove_file(config_.restore_file));  // if this fails, the next start tries again
}

void Controller::on_snapshot_loaded() {
  managers_->index = {};
  managers_->index.add_all(*loader_.image());
  if (term_ != nullptr) managers_->index.add_all(*term_->image);  // the leader change is reported afterwards
  managers_->complete.clear();
}

bool Controller::needs_log() const { return !managers_->complete.empty(); }

void Controller::start_recovery() {
  if (term_->recovery.has_work() && !std::exchange(term_->recovering, true)) {
    runtime::spawn(run_recovery(gate_.enter(), term_));
  }
}

runtime::Task<void> Controller::run_recovery([[maybe_unused]] runtime::Gate::Pass pass, std::shared_ptr<Term> term) {
  while (term->recovery.has_work()) {
    const auto partitions = static_cast<std::int64_t>(term->recovery.partition_count());
    co_await runtime::sleep_for(kRecoveryPollInterval + partitions * kRecoveryPollPerPartition, &term->stop);
    if (term_ == term) elect_recovered_leaders();
    if (term_ != term) co_return;
    for (auto& [broker, queries] : term->recovery.queries(*term->image)) {
      if (!term->queried_brokers.insert(broker).second) continue;
      runtime::spawn(query_replica_logs(gate_.enter(), term, broker, std::move(queries)));
    }
  }
  term->recovering = false;
}

runtime::Task<void> Controller::query_replica_logs([[maybe_unused]] runtime::Gate::Pass pass,
                                                   std::shared_ptr<Term> term, std::int32_t id,
                                                   std::vector<ReplicaLogQuery> queries) {
  const BrokerRef broker = term->image->cluster().brokers.at(id);
  const ReplicaLogs logs = co_await fetch_replica_logs(&term->calls, broker, queries);
  if (term_ != term) co_return;
  std::size_t received = 0;
  for (std::size_t i = 0; i < queries.size(); ++i) {
    if (!logs[i]) continue;
    term->recovery.on_response(*term->image, {id, broker->epoch}, queries[i], *logs[i]);
    ++received;
  }
  if (received < queries.size()) co_await runtime::sleep_for(kLogQueryBackoff, &term->stop);
  term->queried_brokers.erase(id);
}

void Controller::elect_recovered_leaders() {
  const ControlView view = term_->view();
  const runtime::MonotonicTime now = shard_.clock().now();
  RecordList records;
  for (const auto& [id, choice, logs] : term_->recovery.decide(view, now)) {
    const std::string name = fmt::format("{}-{}", view.image.topics().find(id.topic)->name, id.partition);
    if (choice) {
      managers_->partitions.elect_recovered(view, id, *choice, records);
      term_->change_log.add(PartitionEvent::kLogComparison,
                            fmt::format("Comparing the logs of {} chose broker {}: {}.", name, choice->leader, logs),
                            now);
      continue;
    }
    term_->change_log.add(
        PartitionEvent::kRecoveryBlocked,
        fmt::format("{} still has no leader, because no available replica is known to have all committed records: {}. "
                    "Start the missing brokers, or accept the loss with kafka-leader-election.sh --election-type "
                    "unclean.",
                    name, logs),
        now);
  }
  static_cast<void>(append(std::move(records)));
}

}  // namespace dohle::metadata
