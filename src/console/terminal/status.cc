#include <console/status.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "api/json_fields.h"
#include "monitor/monitor.h"
#include "monitor/problems.h"

namespace dohle::console {
namespace {

using client::Answer;
using runtime::Task;

Json status_json(const Snapshot& snapshot, const std::vector<Problem>& problems) {
  Json gaps = verdict_gaps_json(snapshot);
  const char* without_problems = gaps.items().empty() ? "healthy" : "unknown";
  Json marks = Json::array();
  for (const auto& [id, group] : snapshot.groups) {
    if (group.mark) marks.add(Json::object({{"group", id}, {"mark", group.mark->name()}}));
  }
  return Json::object({{"verdict", problems.empty() ? without_problems : "problems"},
                       {"cluster_id", snapshot.cluster_id},
                       {"brokers", std::ssize(snapshot.brokers)},
                       {"topics", std::ssize(snapshot.topics)},
                       {"groups", std::ssize(snapshot.groups)},
                       {"problems", Json::array_of(problems, problem_json)},
                       {"missing_topics", Json::array_of(find_missing_topics(snapshot))},
                       {"marked_groups", std::move(marks)},
                       {"gaps", std::move(gaps)}});
}

Task<Answer<Json>> observe_cluster(Monitor& monitor, runtime::Duration max_wait) {
  // Some of the bootstrap servers may be down.
  constexpr std::int64_t kFirstSampleMs = 3'000;
  const auto first = co_await monitor.cluster().retry(kFirstSampleMs, [&monitor] {
    monitor.invalidate();
    return monitor.snapshot();
  });
  if (!first) {
    if (!first.error().is_retriable()) co_return std::unexpected(first.error());
    co_return status_json(
        {}, {{.kind = "cluster_unreachable", .is_critical = true, .count = 1, .details = {first.error().message}}});
  }
  const std::int64_t lag_warning_ms = monitor.config().lag_warning_ms;
  for (const runtime::MonotonicTime deadline = monitor.cluster().now() + max_wait;;) {
    monitor.invalidate();
    DOHLE_CO_ASSIGN(const auto latest, co_await monitor.snapshot());
    const std::vector<Problem> problems = find_problems(*latest, lag_warning_ms);
    // Later samples may read more timestamps, or show that a group keeps up with records that have old ones.
    const bool is_decided = latest->is_complete("group_lag") && latest->is_complete("connector_wait") &&
                            std::ranges::count(problems, "groups_behind", &Problem::kind) == 0;
    // An outage makes the lag unknown, and is reported at once.
    const bool has_outage = std::ranges::any_of(problems, &Problem::is_critical);
    if (is_decided || has_outage || monitor.cluster().now() >= deadline) co_return status_json(*latest, problems);
    co_await runtime::sleep_for(std::chrono::seconds(1));
  }
}

}  // namespace

Task<Answer<Json>> read_status(runtime::Shard& shard, const ClusterConfig& config, runtime::Duration max_wait) {
  auto client_config = client::ClientConfig::from(config.client);
  if (!client_config) co_return client::failure(protocol::ErrorCode::kInvalidConfig, client_config.error().message);
  Throttles throttles;
  Monitor monitor(shard, config, std::move(*client_config), throttles);
  monitor.start();
  Answer<Json> status = co_await observe_cluster(monitor, max_wait);
  co_await monitor.close();
  co_return status;
}

}  // namespace dohle::console
