#include "monitor/monitor.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <base/json.h>
#include <fmt/format.h>

#include "monitor/collector.h"
#include "monitor/connector_status.h"
#include "monitor/connector_topics.h"
#include "monitor/mark_topic.h"
#include "monitor/metrics_page.h"
#include "monitor/problems.h"
#include "monitor/servers.h"

namespace dohle::console {

using runtime::Task;
using runtime::Unit;

namespace {

// A page waits this long for a newer snapshot before it takes the one that is there.
constexpr std::chrono::milliseconds kRefreshPatience{150};
constexpr std::chrono::seconds kMinSnapshotLife{1};
// A snapshot is used for this many times as long as it took, which bounds the load on a large cluster.
constexpr int kLifeFactor = 4;

}  // namespace

Monitor::Monitor(runtime::Shard& shard, const ClusterConfig& config, client::ClientConfig client_config,
                 Throttles& throttles)
    : config_(&config), cluster_(shard, std::move(client_config)), throttles_(&throttles) {}

void Monitor::start(History history) {
  history_ = std::move(history);
  runtime::spawn(run(gate_.enter()));
}

Task<void> Monitor::close() {
  is_closing_ = true;
  pause_->stop();
  for (RestClient* rest : {&connect_api_, &registry_api_, &metrics_pages_, &mirror_pages_, &backup_pages_})
    rest->cancel();
  cluster_.cut();
  co_await gate_.wait_empty();
  co_await cluster_.close();
}

registry::RegistryClient* Monitor::registry() {
  const ServiceConfig& service = config_->registry;
  if (!registry_ && !service.urls.empty()) {
    std::string urls;
    for (const http::Url& url : service.urls) urls += (urls.empty() ? "" : ",") + url.origin() + url.path;
    auto opened = registry::RegistryClient::open(cluster_.shard(), urls, service.user_info, service.ssl);
    if (opened) registry_.emplace(std::move(*opened));
  }
  return registry_ ? &*registry_ : nullptr;
}

Task<client::Answer<std::shared_ptr<const Snapshot>>> Monitor::snapshot() {
  const std::uint64_t wanted = changes_;
  if (changes_in_latest_ >= wanted && cluster_.now() > fresh_until_) {
    const auto refreshed = refreshed_;
    pause_->stop();
    co_await runtime::sleep_for(kRefreshPatience, refreshed.get());
  }
  while (changes_in_latest_ < wanted && !is_closing_) {
    const auto refreshed = refreshed_;
    pause_->stop();
    co_await runtime::sleep_for(std::chrono::seconds(1), refreshed.get());
  }
  co_return latest_;
}

Task<void> Monitor::run(runtime::Gate::Pass pass) {
  const auto inside = std::move(pass);
  while (!is_closing_) {
    const std::uint64_t changes = changes_;
    const runtime::MonotonicTime started = cluster_.now();
    co_await refresh();
    const runtime::Duration life =
        std::max<runtime::Duration>(kMinSnapshotLife, (cluster_.now() - started) * kLifeFactor);
    const std::chrono::milliseconds interval(config_->refresh_interval_ms);
    fresh_until_ = cluster_.now() + std::min<runtime::Duration>(life, interval);
    changes_in_latest_ = changes;
    pause_ = std::make_shared<runtime::StopSource>();
    std::exchange(refreshed_, std::make_shared<runtime::StopSource>())->stop();
    if (!is_closing_) co_await runtime::sleep_for(interval, pause_.get());
  }
}

// The probe comes first, so that the requests that any broker can serve go to one that has responded.
Task<client::Answer<client::SilentBrokers>> Monitor::reach_cluster(Snapshot& snapshot) {
  if (cluster_.metadata().nodes.empty())
    DOHLE_CO_TRY(co_await refresh_with_retry(cluster_, std::vector<std::string>()));
  client::SilentBrokers silent = co_await silence_probe_.run(collect_timeout_ms(cluster_));
  DOHLE_CO_TRY(co_await collect_metadata(cluster_, snapshot));
  co_return silent;
}

Task<void> Monitor::refresh() {
  auto snapshot = std::make_shared<Snapshot>();
  const auto reached = co_await reach_cluster(*snapshot);
  if (!reached) {
    history_.add_gap(cluster_.shard().clock().wall_ms());
    // A principal that can no longer authenticate sees nothing.
    if (!latest_ || !reached.error().is_retriable()) {
      latest_ = std::unexpected(reached.error());
      co_return;
    }
    *snapshot = **latest_;
    snapshot->gaps = {{"cluster", -1, reached.error().message}};
    latest_ = std::move(snapshot);
    co_return;
  }
  co_await collect_details(*reached, *snapshot);
  latest_ = snapshot;
  history_.add(std::move(snapshot));
  co_await throttles_->restore_if_finished(admin_);
}

Task<void> Monitor::collect_details(const client::SilentBrokers& silent, Snapshot& snapshot) {
  std::vector<std::int32_t> brokers = snapshot.live_brokers();
  for (const auto& [id, broker] : silent) {
    if (std::erase(brokers, id) == 0) continue;
    for (const char* part : {"groups", "offsets", "log_dirs", "clients"}) snapshot.add_gap(part, id, broker.error);
    if (config_->metrics.contains(id)) snapshot.add_gap("metrics", id, broker.error);
  }
  const std::shared_ptr<const Snapshot> previous = latest_.value_or(nullptr);
  const bool avoids_denials = config_->has_kafka_login && snapshot.denies(AclOperation::kClusterAction);
  if (avoids_denials) co_await collect_topic_operations(cluster_, snapshot);
  // Committed offsets come before end offsets, so that no group is ahead of its partition.
  std::vector<Task<Unit>> first;
  first.push_back(collect_quorum(cluster_, snapshot));
  const bool may_read_connect = !config_->has_kafka_login || snapshot.allows(AclOperation::kDescribeConfigs);
  Json connectors;
  if (!config_->connect.urls.empty() && may_read_connect) first.push_back(collect_connectors(snapshot, connectors));
  if (!config_->connect.urls.empty() && !may_read_connect) {
    snapshot.add_denial("connect", protocol::ErrorCode::kClusterAuthorizationFailed);
  }
  const auto add_servers = [&](ServerKind kind, const ServiceConfig& service, RestClient& rest) {
    for (const http::Url& url : service.urls) {
      if (may_read_connect) {
        first.push_back(collect_server(cluster_, rest, kind, url, config_->lag_warning_ms, snapshot));
      } else {
        snapshot.add_denial("servers", protocol::ErrorCode::kClusterAuthorizationFailed);
      }
    }
  };
  add_servers(ServerKind::kRegistry, config_->registry, registry_api_);
  add_servers(ServerKind::kConnect, config_->connect, connect_api_);
  add_servers(ServerKind::kMirror, config_->mirrors, mirror_pages_);
  add_servers(ServerKind::kBackup, config_->backups, backup_pages_);
  first.push_back(collect_clients(cluster_, silent, snapshot));
  for (const std::int32_t broker : brokers)
    first.push_back(collect_groups(cluster_, broker, previous.get(), avoids_denials, snapshot));
  co_await runtime::start_all(std::move(first));
  finish_servers(snapshot);
  add_unreported_members(snapshot);
  co_await collect_reassignments(cluster_, snapshot);

  snapshot.time_ms = cluster_.shard().clock().wall_ms();
  std::vector<Task<Unit>> second;
  for (const std::int32_t broker : brokers) {
    second.push_back(collect_logs(cluster_, broker, snapshot));
    if (config_->metrics.contains(broker)) second.push_back(collect_metrics(broker, snapshot));
  }
  co_await runtime::start_all(std::move(second));

  co_await collect_group_marks(cluster_, previous.get(), snapshot);
  co_await collect_retention(cluster_, previous.get(), snapshot);
  co_await lag_probe_.measure_all(snapshot);
  if (previous) co_await collect_hanging_transactions(cluster_, *previous, config_->hanging_transaction_ms, snapshot);
  add_connectors(connectors, snapshot);
  co_await collect_connector_topics(connect_api_, collect_timeout_ms(cluster_), previous.get(), snapshot);
  note_hidden_parts(previous.get(), snapshot);
  track_progress(previous.get(), config_->lag_warning_ms, snapshot);
}

Task<Unit> Monitor::collect_metrics(std::int32_t broker, Snapshot& snapshot) {
  auto page = co_await metrics_pages_.send({.server = config_->metrics.at(broker),
                                            .target = "",
                                            .timeout = std::chrono::milliseconds(collect_timeout_ms(cluster_)),
                                            .max_response_bytes = kMaxMetricsPageBytes});
  if (!page || page->status != 200) {
    snapshot.add_gap("metrics", broker, page ? fmt::format("HTTP status {}", page->status) : page.error().message);
    co_return Unit{};
  }
  auto counters = parse_metrics_page(page->body);
  std::erase_if(counters, [&](const auto& entry) { return !snapshot.topics.contains(entry.first); });
  snapshot.brokers[broker].counters = std::move(counters);
  snapshot.brokers[broker].has_truncated_records = sum_of_metric(page->body, "dohle_log_truncated_committed_files") > 0;
  co_return Unit{};
}

Task<Unit> Monitor::collect_connectors(Snapshot& snapshot, Json& statuses) {
  const std::string target = fmt::format("/connectors?expand=status{}", config_->masks.empty() ? "" : "&expand=info");
  const auto response = co_await connect_api_.send(
      {.target = target, .timeout = std::chrono::milliseconds(collect_timeout_ms(cluster_))});
  if (!response || response->status != 200) {
    snapshot.add_gap("connect", -1,
                     response ? fmt::format("HTTP status {}", response->status) : response.error().message);
    co_return Unit{};
  }
  statuses = with_masked_errors(parse_json(response->body).value_or(Json()), Json(), config_->masks);
  if (!statuses.is_object()) snapshot.add_gap("connect", -1, "The response is not a list of connectors.");
  co_return Unit{};
}

}  // namespace dohle::console
