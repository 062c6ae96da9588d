// A metadata disk that stalls, and the health reports that travel with Fetch requests.
//
// With a stalled disk the node becomes passive, as with a full one (raft_node_full_disk.cc). It stops waiting for the
// writes that are running and starts no others, so that it still learns who leads and its broker stays up to date.
#include <algorithm>
#include <utility>

#include <base/mark.h>

#include "raft_node.h"

namespace dohle::raft {
namespace {

constexpr TimeMs kHealthReportRetentionMs = 10'000;
constexpr std::size_t kMaxHealthReports = 4096;
constexpr std::size_t kMaxHealthReportBytes = 64U << 10U;

}  // namespace

bool RaftNodeImpl::bypasses_disk() const {
  return is_disk_hung_ && !core_.history().voters().is_only_voter(core_.self());
}

void RaftNodeImpl::set_disk_hung(bool is_hung) {
  is_disk_hung_ = is_hung;
  if (failed_ || stopping_ || !bypasses_disk()) return;
  DOHLE_MARK("raft.passive_on_stalled_disk");
  become_passive();
  for (auto& write : running_writes_) write.try_set(std::nullopt);
}

runtime::Task<std::optional<Result<>>> RaftNodeImpl::unless_stalled(runtime::Task<Result<>> write) {
  if (bypasses_disk()) {
    become_passive();
    co_return std::nullopt;
  }
  runtime::Promise<std::optional<Result<>>> done;
  auto result = done.future();
  runtime::spawn(run_write(std::move(write), std::move(done)));
  co_return co_await result;
}

runtime::Task<void> RaftNodeImpl::run_write(runtime::Task<Result<>> write,
                                            runtime::Promise<std::optional<Result<>>> done) {
  const auto pass = gate_.enter();
  const auto entry = running_writes_.insert(running_writes_.end(), done);
  const Result<> result = co_await std::move(write);
  running_writes_.erase(entry);
  const bool is_awaited = done.try_set(result);
  if (!is_awaited && !result && result.error().code != Errc::kNoSpace) fail_stop(result.error());
}

// The report has its own node id, because a passive node fetches without one.
void RaftNodeImpl::add_health_report(protocol::FetchRequest& request) const {
  if (!health_source_) return;
  const protocol::HealthReport report{config_.node_id, 0, health_source_()};
  protocol::add_health_reports(request.unknown_tags, {&report, 1});
}

void RaftNodeImpl::note_health_report(const protocol::FetchRequest& request) {
  auto reports = protocol::read_health_reports(request.unknown_tags, kMaxHealthReportBytes);
  if (!reports || reports->size() != 1) return;
  const NodeId node = reports->front().node_id;
  if (health_reports_.size() == kMaxHealthReports && !health_reports_.contains(node)) {
    std::erase_if(health_reports_,
                  [this](const auto& entry) { return now() - entry.second.received_at > kHealthReportRetentionMs; });
    if (health_reports_.size() == kMaxHealthReports) return;
  }
  health_reports_[node] = {now(), std::move(reports->front().problems)};
}

std::vector<protocol::HealthReport> RaftNodeImpl::health_reports() const {
  std::vector<protocol::HealthReport> reports;
  if (health_source_) reports.push_back({config_.node_id, 0, health_source_()});
  for (const auto& [node, report] : health_reports_) {
    const TimeMs age_ms = now() - report.received_at;
    if (node == config_.node_id || age_ms > kHealthReportRetentionMs) continue;
    reports.push_back({node, age_ms, report.problems});
  }
  if (amend_health_) amend_health_(reports);
  return reports;
}

}  // namespace dohle::raft
