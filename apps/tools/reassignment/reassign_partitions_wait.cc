#include "reassignment/reassign_partitions_wait.h"

#include <algorithm>
#include <chrono>

#include <base/quantity_text.h>
#include <fmt/core.h>
#include <placement/move_watch.h>
#include <protocol/admin_requests.h>
#include <protocol/messages/elect_leaders_response.h>

#include "reassignment/reassign_partitions_actions.h"

namespace dohle::app {

namespace {

constexpr std::int64_t kFirstLookMs = 250;
constexpr std::int64_t kLaterLooksMs = 5'000;

// A line with the progress, and one for each cause of stuck moves.
std::string progress_text(const std::vector<placement::RunningMove>& moves, const Ongoing& ongoing, std::size_t all) {
  std::int64_t bytes = 0;
  bool is_known = true;
  std::map<std::string, std::vector<std::string>> stuck;
  for (const placement::RunningMove& move : moves) {
    if (!ongoing.contains(move.partition->id)) continue;
    is_known &= move.bytes != placement::kUnknown;
    bytes += move.bytes - move.copied;
    if (!move.stuck_cause.empty()) stuck[move.stuck_cause].push_back(placement::partition_name(move.partition->id));
  }
  std::string text = fmt::format("{} of {} partitions reassigned, {} to copy", all - ongoing.size(), all,
                                 is_known ? size_text(bytes) : "an unknown amount");
  for (const auto& [cause, names] : stuck) {
    const std::string others = names.size() == 1 ? " is" : fmt::format(" and {} more are", names.size() - 1);
    text += fmt::format("\n  {}{} stuck: {}", names.front(), others, cause);
  }
  return text;
}

Task<Checked<>> wait_for_end(Admin& admin, const std::vector<TopicPartition>& partitions) {
  client::Backoff pause(kFirstLookMs, kLaterLooksMs, admin.cluster().shard().random());
  placement::MoveWatch watch;
  std::string shown;
  for (;;) {
    DOHLE_CO_ASSIGN(const auto ongoing, co_await admin.list_reassignments(partitions));
    if (ongoing.empty()) co_return Checked<>{};
    DOHLE_CO_ASSIGN(const auto cluster, co_await rebalance::read_cluster(admin));
    const std::string text =
        progress_text(watch.observe(cluster, admin.cluster().now().ms()), ongoing, partitions.size());
    if (text != shown) fmt::print("{}\n", text);
    std::fflush(stdout);
    shown = text;
    co_await runtime::sleep_for(std::chrono::milliseconds(pause.next_ms()), &admin.cluster().stop());
  }
}

}  // namespace

Checked<std::vector<placement::Move>> complete_plan(const placement::Cluster& cluster,
                                                    const placement::Options& options) {
  placement::Plan plan = placement::make_plan(cluster, options);
  for (const placement::Issue& issue : plan.issues) {
    if (issue.kind == placement::IssueKind::kRackUnavailable) {
      return failed(issue.summary() + " Try again when that has changed, or add --disable-rack-aware.");
    }
    if (issue.blocks_goal()) return failed(issue.summary());
    fmt::print(stderr, "Warning: {}\n", issue.summary());
  }
  return std::move(plan.moves);
}

Assignment assignment_of(const std::vector<placement::Move>& moves, placement::BrokerIds placement::Move::* side) {
  Assignment assignment;
  for (const placement::Move& move : moves) assignment[move.partition] = move.*side;
  return assignment;
}

Task<Checked<>> start_moves(Admin& admin, const std::vector<placement::Move>& moves,
                            bool allow_replication_factor_change) {
  std::map<client::Replica, std::string> directories;
  for (const placement::Move& move : moves) {
    for (const auto& [broker, path] : move.disks) directories[{broker, move.partition}] = path;
  }
  // Each is rejected, because the replica does not exist yet, and remembered by the broker.
  static_cast<void>(co_await admin.alter_replica_directories(std::move(directories)));
  const Assignment assignment = assignment_of(moves, &placement::Move::to);
  co_return co_await start_reassignment(admin, assignment, allow_replication_factor_change);
}

Task<Checked<>> finish_reassignment(Admin& admin, const ParsedOptions& options, const std::set<std::string>& topics,
                                    const std::vector<TopicPartition>& partitions) {
  if (!partitions.empty()) {
    DOHLE_CO_TRY(co_await wait_for_end(admin, partitions));
    // The plan says who should lead; the controller would come to it in some minutes.
    auto election = protocol::election_request(partitions, admin.cluster().config().request_timeout_ms);
    static_cast<void>(co_await admin.call(std::move(election)));
    fmt::print("{} of {} partitions reassigned\n", partitions.size(), partitions.size());
  }
  if (options.has("throttle")) co_return co_await clear_throttles(admin, {}, topics);
  co_return Checked<>{};
}

}  // namespace dohle::app
