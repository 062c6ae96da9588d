// `dohle backup`: takes restore points, and lists, verifies and prunes them.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <optional>
#include <utility>

#include <backup/backup.h>
#include <backup/stored/maintenance.h>
#include <base/ascii.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <http/server.h>
#include <http/url.h>

#include "dohle/backup_commands.h"

namespace dohle::app {
namespace {

using runtime::Task;

constexpr int kExitWithDoubts = 2;

constexpr auto kBackupMetrics = std::to_array<prometheus::Definition>({
    {"dohle_backup_consistent_point_timestamp_seconds", prometheus::Type::kGauge, "",
     "The time of the newest consistent restore point; 0 if there is none."},
    {"dohle_backup_interval_seconds", prometheus::Type::kGauge, "", "The value of --every."},
    {"dohle_backup_copied_bytes_total", prometheus::Type::kCounter, "", "Bytes read from the source."},
    {"dohle_backup_failures_total", prometheus::Type::kCounter, "", "Runs and prunes that failed."},
    {"dohle_backup_missed_offsets_total", prometheus::Type::kCounter, "",
     "Offsets that the source deleted before they were copied."},
});

struct BackupSchedule {
  backup::BackupOptions options;
  std::optional<std::int64_t> every_ms;
  std::optional<std::int64_t> keep_ms;
  std::optional<runtime::Endpoint> metrics;
};

Checked<std::optional<std::int64_t>> duration_option(const ParsedOptions& options, std::string_view name) {
  constexpr auto kUnits = std::to_array<std::pair<std::string_view, std::int64_t>>(
      {{"ms", 1}, {"s", 1'000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}});
  constexpr std::int64_t kMaxMs = std::int64_t{36'500} * 86'400'000;
  const auto text = options.text(name);
  if (!text) return std::nullopt;
  for (const auto& [unit, unit_ms] : kUnits) {
    if (!text->ends_with(unit)) continue;
    const auto count = parse_number(std::string_view(*text).substr(0, text->size() - unit.size()));
    if (count && *count > 0 && *count <= kMaxMs / unit_ms) return *count * unit_ms;
  }
  return complain(fmt::format("--{} must be a positive number with the unit ms, s, m, h or d, such as 15m", name));
}

Checked<BackupSchedule> schedule_of(const ParsedOptions& options) {
  BackupSchedule schedule;
  DOHLE_ASSIGN(schedule.every_ms, duration_option(options, "every"));
  DOHLE_ASSIGN(schedule.keep_ms, duration_option(options, "keep"));
  DOHLE_ASSIGN(const auto topics, names_option(options, "topics"));
  DOHLE_ASSIGN(const auto excluded, names_option(options, "exclude-topics"));
  mirror::NameFilters& names = schedule.options.names;
  names.topic_patterns = list_items(options.text("topics", ".*"));
  names.group_patterns = list_items(options.text("groups", ".*"));
  names.copies_topic = [topics, excluded](std::string_view name) { return topics(name) && !excluded(name); };
  DOHLE_ASSIGN(names.copies_group, names_option(options, "groups"));
  schedule.options.schemas_topic = options.text("schemas-topic", schedule.options.schemas_topic);
  if (auto valid = validate_topic_name(schedule.options.schemas_topic); !valid) return complain(valid.error());
  schedule.options.is_full = options.has("full");
  if (const auto listener = options.text("metrics-listener")) {
    DOHLE_TRY(require(options, {"every"}));
    const auto url = http::parse_url("http://" + *listener, http::UrlForm::kListener);
    if (!url) return complain("--metrics-listener must be HOST:PORT: " + url.error().message);
    schedule.metrics = {url->host.empty() ? "0.0.0.0" : url->host, url->port};
  }
  return schedule;
}

Task<Result<int>> prune_archive(ArchiveSession session, std::int64_t keep_ms) {
  DOHLE_CO_ASSIGN(const auto pruned, co_await backup::prune(session.archive, session.shard.clock().wall_ms(), keep_ms));
  fmt::print("Removed {} restore points and {} other objects.\n", pruned.points, pruned.objects);
  co_return 0;
}

Task<Result<int>> list_archive(ArchiveSession session) {
  DOHLE_CO_ASSIGN(const auto names, co_await backup::list_points(session.archive));
  if (names.empty()) fmt::print(stderr, "{} has no restore point.\n", session.archive.name_of());
  int code = 0;
  for (const backup::ManifestName& name : names) {
    const auto summary = co_await session.archive.read_summary(name.key);
    if (summary) fmt::print("{}", summary_text(*summary));
    if (!summary && summary.error().code != Errc::kNotFound) code = exit_with(summary.error().message);
  }
  co_return code;
}

Task<Result<int>> verify_archive(ArchiveSession session, std::int64_t at_ms) {
  DOHLE_CO_ASSIGN(const auto point, co_await backup::load_point(session.archive, at_ms));
  const backup::Summary& summary = point.manifest.summary;
  fmt::print("{}{}", summary_text(summary), lacks_text(summary));
  for (const auto& [name, topic] : point.manifest.topics)
    fmt::print("  Topic {}: {} partitions\n", name, topic.logs.size());
  DOHLE_CO_TRY(co_await backup::verify_point(session.archive, point.manifest, session.meter));
  fmt::print("All its objects are intact: {} were read.\n", mebibytes_text(session.meter.bytes()));
  co_return summary.is_consistent() ? 0 : kExitWithDoubts;
}

class BackupLoop {
 public:
  BackupLoop(ArchiveSession session, BackupSchedule schedule) : session_(session), schedule_(std::move(schedule)) {}

  // With --every it returns only if it cannot start.
  Task<Result<int>> run() {
    if (!schedule_.every_ms) co_return co_await run_once();
    consistent_ms_ = (co_await backup::newest_consistent_ms(session_.archive)).value_or(std::nullopt).value_or(0);
    http::Routes routes;
    routes.add("GET", "/metrics", [this](const http::Request& /*request*/) { return metrics_page(); });
    http::Server server(session_.shard, std::move(routes), {.limits = {.body_bytes = 0}, .max_connections = 16});
    if (schedule_.metrics) {
      const auto port = server.listen(*schedule_.metrics);
      if (!port) {
        co_await server.stop();
        co_return fail(port.error());
      }
    }
    for (;;) {
      constexpr std::int64_t kMaxRetryPauseMs = 60'000;
      const runtime::MonotonicTime start = session_.shard.clock().now();
      const Result<int> code = co_await run_once();
      std::fflush(stdout);
      if (!code) fmt::print(stderr, "{}\n", code.error().message);
      failures_ += code ? 0 : 1;
      const std::chrono::milliseconds pause(code ? *schedule_.every_ms
                                                 : std::min(*schedule_.every_ms, kMaxRetryPauseMs));
      co_await runtime::sleep_for(std::max(start + pause - session_.shard.clock().now(), runtime::Duration(1)));
    }
  }

 private:
  Task<Result<int>> run_once() {
    // A prune reads every manifest and index.
    constexpr std::int64_t kPruneIntervalMs = 3'600'000;
    DOHLE_CO_ASSIGN(const auto summary, co_await backup::take_backup(*session_.cluster, session_.archive,
                                                                     session_.meter, schedule_.options));
    schedule_.options.is_full = false;
    if (summary.is_consistent()) consistent_ms_ = summary.time_ms;
    missed_offsets_ += summary.missed_offsets;
    fmt::print("{}{}", summary_text(summary), summary.lacks == lacks_ ? "" : lacks_text(summary));
    lacks_ = summary.lacks;
    if (schedule_.keep_ms && summary.time_ms - pruned_ms_ >= std::min(*schedule_.keep_ms, kPruneIntervalMs)) {
      pruned_ms_ = summary.time_ms;
      DOHLE_CO_TRY(co_await prune_archive(session_, *schedule_.keep_ms));
    }
    co_return summary.is_consistent() ? 0 : kExitWithDoubts;
  }

  Task<http::Response> metrics_page() const {
    const std::array<std::int64_t, kBackupMetrics.size()> values{consistent_ms_ / 1000,
                                                                 schedule_.every_ms.value_or(0) / 1000,
                                                                 session_.meter.bytes(), failures_, missed_offsets_};
    prometheus::Page page(prometheus::Naming::kNone);
    for (std::size_t i = 0; i < values.size(); ++i) page.add(kBackupMetrics[i], "", static_cast<double>(values[i]));
    co_return http::Response{.content_type = prometheus::kContentType, .body = {Slice::copy_of(as_bytes(page.text()))}};
  }

  ArchiveSession session_;
  BackupSchedule schedule_;
  std::vector<std::string> lacks_;  // as last printed
  std::int64_t consistent_ms_ = 0;
  std::int64_t pruned_ms_ = 0;
  std::int64_t failures_ = 0;
  std::int64_t missed_offsets_ = 0;
};

Task<Result<int>> run_backup_loop(ArchiveSession session, BackupSchedule schedule) {
  BackupLoop loop(session, std::move(schedule));
  co_return co_await loop.run();
}

Checked<int> backup_with(const ParsedOptions& options) {
  DOHLE_TRY(require_one(options, {"from", "list", "verify", "prune"}));
  for (const std::string_view name :
       {"from-config", "every", "topics", "exclude-topics", "groups", "schemas-topic", "full"})
    DOHLE_TRY(forbid(options, name, {"list", "verify", "prune"}));
  DOHLE_TRY(forbid(options, "at", {"from", "list", "prune"}));
  DOHLE_TRY(forbid(options, "keep", {"list", "verify"}));
  DOHLE_TRY(forbid(options, "throttle", {"list", "prune"}));
  if (options.has("prune")) DOHLE_TRY(require(options, {"keep"}));
  DOHLE_ASSIGN(const BackupSchedule schedule, schedule_of(options));
  DOHLE_ASSIGN(const std::int64_t at_ms, at_option(options));
  const bool copies = options.has("from");
  return with_archive(options, {"to", copies ? "from" : "", copies}, [&](ArchiveSession session) {
    if (options.has("list")) return list_archive(session);
    if (options.has("verify")) return verify_archive(session, at_ms);
    return copies ? run_backup_loop(session, schedule) : prune_archive(session, schedule.keep_ms.value_or(INT64_MAX));
  });
}

}  // namespace

std::vector<prometheus::Definition> backup_metric_definitions() {
  return {kBackupMetrics.begin(), kBackupMetrics.end()};
}

int run_backup(const Arguments& arguments) {
  const OptionParser parser(
      "Backs up a running cluster of Dohle or Apache Kafka, or lists, verifies or prunes the restore points. The exit "
      "code is 2 for a restore point that is not known to be consistent.",
      {{"from", Takes::kText, "host:port", "Take a restore point of this cluster."},
       {"to", Takes::kText, "location", "REQUIRED: a directory, or s3://bucket/prefix."},
       {"from-config", Takes::kText, "properties file", "Client settings for the cluster."},
       {"every", Takes::kText, "duration", "Keep running, and take a restore point at this interval, such as 15m."},
       {"keep", Takes::kText, "duration", "Remove the restore points that are older than this, such as 7d."},
       {"topics", Takes::kText, "regular expressions", "The topics to copy; all by default."},
       {"exclude-topics", Takes::kText, "regular expressions", "Topics not to copy."},
       {"groups", Takes::kText, "regular expressions", "The groups whose offsets are copied; all by default."},
       {"schemas-topic", Takes::kText, "topic", "The Schema Registry's topic; _schemas by default."},
       {"full", Takes::kNothing, "", "Copy everything again, without relying on earlier restore points."},
       {"throttle", Takes::kLong, "bytes per second", "Read no faster than this."},
       {"metrics-listener", Takes::kText, "host:port", "With --every: serve /metrics here."},
       {"list", Takes::kNothing, "", "List the restore points."},
       {"verify", Takes::kNothing, "", "Read all of the newest restore point, and check its checksums."},
       {"at", Takes::kText, "time", "With --verify: the newest restore point that is not later than this."},
       {"prune", Takes::kNothing, "", "Only apply --keep."}});
  return run_dohle_tool(parser, arguments, backup_with);
}

}  // namespace dohle::app
