// `dohle backup`: takes restore points, and lists, verifies and prunes them.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <optional>
#include <utility>

#include <backup/backup.h>
#include <backup/stored/incomplete_points.h>
#include <backup/stored/maintenance.h>
#include <backup/stored/succession.h>
#include <backup/stored/topic_history.h>
#include <base/ascii.h>
#include <base/collections.h>
#include <base/crc32c.h>
#include <base/json.h>
#include <base/property_lists.h>
#include <base/quantity_text.h>
#include <console/secrets.h>
#include <fmt/format.h>
#include <http/server.h>
#include <http/url.h>
#include <security/rest_security.h>

#include "dohle/backup_commands.h"
#include "dohle/backup_pruning.h"
#include "tools/cli/time_options.h"

namespace dohle::app {
namespace {

using runtime::Task;

constexpr int kExitWithDoubts = 2;
constexpr int kExitAfterMajorLoss = 3;

constexpr auto kBackupMetrics = std::to_array<prometheus::Definition>({
    {"dohle_backup_consistent_point_timestamp_seconds", prometheus::Type::kGauge, "",
     "The time of the newest consistent restore point, except after an unaccepted loss; 0 if there is none."},
    {"dohle_backup_interval_seconds", prometheus::Type::kGauge, "", "The value of --every."},
    {"dohle_backup_copied_bytes_total", prometheus::Type::kCounter, "", "Bytes read from the source."},
    {"dohle_backup_failures_total", prometheus::Type::kCounter, "", "Runs and prunes that failed."},
    {"dohle_backup_missed_offsets_total", prometheus::Type::kCounter, "",
     "Offsets that the source deleted before they were copied."},
    {"dohle_backup_lost_topics_total", prometheus::Type::kCounter, "",
     "Topics that vanished, were replaced or were rewound."},
    {"dohle_backup_last_point_before_loss_timestamp_seconds", prometheus::Type::kGauge, "",
     "The time of the last restore point before the unaccepted or else the latest loss; 0 if none was seen."},
    {"dohle_backup_pruning_suspended", prometheus::Type::kGauge, "",
     "1 after a loss of most of the data, until --accept-loss."},
    {"dohle_backup_locked_objects", prometheus::Type::kGauge, "",
     "Objects that the last prune was not allowed to remove."},
    {"dohle_backup_incomplete_points", prometheus::Type::kGauge, "",
     "Restore points that lacked an object at the last prune."},
});

struct BackupSchedule {
  backup::BackupOptions options;
  std::optional<std::int64_t> every_ms;
  std::optional<PruneCommand> prune;
  std::optional<runtime::Endpoint> metrics;
  bool metrics_use_https = false;
  PropertyMap metrics_settings;
};

Checked<std::optional<std::int64_t>> duration_option(const ParsedOptions& options, std::string_view name) {
  const auto text = options.text(name);
  if (!text) return std::nullopt;
  if (const auto duration_ms = parse_short_duration_ms(*text); duration_ms > 0) return duration_ms;
  return complain(fmt::format("--{} must be a positive number with a unit, such as 90s, 12h or 7d", name));
}

Checked<std::optional<PruneCommand>> prune_command_of(const ParsedOptions& options) {
  if (const std::string keep = options.text("keep", ""); keep.ends_with('m')) {
    if (const auto keep_ms = parse_short_duration_ms(keep); keep_ms > 0)
      return complain(
          fmt::format("--keep {} is ambiguous: write --keep-monthly {} for months, or --keep {}s for minutes", keep,
                      *keep_ms / 60'000, *keep_ms / 1000));
  }
  DOHLE_ASSIGN(const auto keep_ms, duration_option(options, "keep"));
  bool is_given = keep_ms.has_value();
  for (const std::string_view name : {"keep-daily", "keep-weekly", "keep-monthly"}) {
    if (options.number(name, 1) < 1) return complain(fmt::format("--{} must be at least 1", name));
    is_given = is_given || options.has(name);
  }
  if (!is_given) return std::nullopt;
  return PruneCommand{.retention = {.keep_ms = keep_ms.value_or(0),
                                    .days = options.number("keep-daily", 0),
                                    .weeks = options.number("keep-weekly", 0),
                                    .months = options.number("keep-monthly", 0),
                                    .trusts_clock = options.has("trust-clock")},
                      .only_plans = options.has("plan")};
}

// The same for the same patterns in any order.
std::string selection_of(const ParsedOptions& options) {
  constexpr std::size_t kMaxBytes = 800;
  std::vector<std::string> parts;
  for (const auto& [name, default_value] : {std::pair("topics", ".*"), {"exclude-topics", ""}, {"groups", ".*"}}) {
    std::vector<std::string> patterns = list_items(options.text(name, default_value));
    std::ranges::sort(patterns);
    if (const std::string value = join(patterns, ","); value != default_value)
      parts.push_back(fmt::format("--{} '{}'", name, value));
  }
  const std::string text = join(parts, " ");
  return text.size() <= kMaxBytes ? text
                                  : fmt::format("{}... ({:08x})", text.substr(0, kMaxBytes), crc32c(as_bytes(text)));
}

// Fails for a connector's or task's configuration that has a secret, other than through a config provider.
Result<> reject_connector_secret(std::string_view topic, std::string_view key, std::string_view value) {
  if (!key.starts_with("connector-") && !key.starts_with("task-")) return {};
  const Json record = parse_json(value).value_or(Json());
  const Json& settings = record.member("properties");
  if (settings.find("connector.class") == nullptr && settings.find("task.class") == nullptr) return {};
  for (const auto& [name, setting] : settings.members()) {
    if (!console::holds_plain_secret(name, setting.as_string())) continue;
    return fail(Errc::kInvalidConfig,
                fmt::format("The bucket would hold a secret in the clear: {:?} of {:?} in the topic {}. Encrypt the "
                            "backup with --key-file, in a new location, leave the topic out with --exclude-topics, or "
                            "accept that with --allow-plaintext-secrets",
                            name, key, topic));
  }
  return {};
}

Checked<BackupSchedule> schedule_of(const ParsedOptions& options) {
  BackupSchedule schedule;
  DOHLE_ASSIGN(schedule.every_ms, duration_option(options, "every"));
  DOHLE_ASSIGN(schedule.prune, prune_command_of(options));
  schedule.options.every_ms = schedule.every_ms.value_or(0);
  schedule.options.yields_to_prune = schedule.prune.has_value();
  DOHLE_ASSIGN(const auto purge_ms, duration_option(options, "purge-every"));
  schedule.options.purge_ms = purge_ms.value_or(schedule.options.purge_ms);
  schedule.options.selection = selection_of(options);
  if (schedule.prune && options.has("from")) schedule.prune->retention.selection = schedule.options.selection;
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
  // The files in a directory are private to their owner.
  const std::string location = options.text("to", "");
  const bool is_bucket = location.contains("://") && !location.starts_with("file://");
  if (is_bucket && !options.has("key-file") && !options.has("allow-plaintext-secrets"))
    schedule.options.check_record = reject_connector_secret;
  if (const auto listener = options.text("metrics-listener")) {
    DOHLE_TRY(require(options, {"every"}));
    const auto url =
        http::parse_url(listener->contains("://") ? *listener : "http://" + *listener, http::UrlForm::kListener);
    if (!url) return complain("--metrics-listener must be HOST:PORT: " + url.error().message);
    schedule.metrics = {url->host.empty() ? "0.0.0.0" : url->host, url->port};
    schedule.metrics_use_https = ascii_lower(*listener).starts_with("https://");
  }
  if (options.has("metrics-config")) DOHLE_TRY(require(options, {"metrics-listener"}));
  DOHLE_ASSIGN(schedule.metrics_settings, file_properties(options, "metrics-config"));
  return schedule;
}

Task<Result<int>> prune_archive(ArchiveSession session, PruneCommand command) {
  DOHLE_CO_ASSIGN(const PruneOutcome outcome, co_await prune_and_print(session, std::move(command)));
  co_return outcome.is_suspended ? kExitAfterMajorLoss : 0;
}

Task<Result<int>> accept_loss(ArchiveSession session) {
  // This also checks the location and the key.
  DOHLE_CO_ASSIGN(const auto newest, co_await backup::load_point(session.archive));
  DOHLE_CO_TRY(co_await backup::accept_losses(session.archive));
  fmt::print("Accepted the losses up to {}. The next prune may remove the points before them.\n",
             backup::time_text(newest.name.time_ms));
  co_return 0;
}

Task<Result<int>> list_archive(ArchiveSession session) {
  DOHLE_CO_ASSIGN(const auto points, co_await backup::list_summaries(session.archive));
  if (points.empty()) fmt::print(stderr, "{} has no restore point.\n", session.archive.name_of());
  const auto names = to_vector(points, &backup::ListedPoint::name);
  DOHLE_CO_ASSIGN(auto incomplete, co_await backup::find_incomplete_points(session.archive, names));
  int code = incomplete.empty() ? 0 : 1;
  for (const auto& [name, summary] : points) {
    if (summary) fmt::print("{}", summary_text(*summary, names, incomplete[name.key]));
    if (!summary) code = exit_with(summary.error().message);
  }
  fmt::print("{}", future_points_text(names, session.shard.clock().wall_ms()));
  DOHLE_CO_ASSIGN(const auto losses, co_await backup::read_loss_state(session.archive));
  if (losses.unaccepted) fmt::print("{}\n", major_loss_text(*losses.unaccepted));
  co_return code;
}

Task<Result<int>> print_topic_history(ArchiveSession session, std::string topic) {
  DOHLE_CO_ASSIGN(const auto history, co_await backup::topic_history(session.archive, topic));
  if (std::ranges::all_of(history, [](const auto& version) { return version.records && !version.id; }))
    co_return exit_with(fmt::format("No restore point in {} has the topic {}", session.archive.name_of(), topic));
  int code = 0;
  for (const backup::TopicVersion& version : history) {
    const std::string time = backup::time_text(version.point_ms);
    if (!version.records) {
      fmt::print("{} unknown: {}\n", time, version.records.error().message);
      code = 1;
    } else if (version.id) {
      fmt::print("{} {} records in {} partitions, topic id {}\n", time, *version.records, version.partitions,
                 version.id->to_string());
    } else {
      fmt::print("{} {}\n", time, version.is_selected ? "absent" : "not selected");
    }
  }
  co_return code;
}

Task<Result<int>> verify_point_at(ArchiveSession session, std::int64_t at_ms) {
  DOHLE_CO_ASSIGN(const auto point, co_await backup::load_point(session.archive, at_ms));
  const backup::Summary& summary = point.manifest.summary;
  DOHLE_CO_ASSIGN(const auto points, co_await backup::list_points(session.archive));
  fmt::print("{}{}", summary_text(summary, points), lacks_text(summary));
  for (const auto& [name, topic] : point.manifest.topics)
    fmt::print("  Topic {}: {} partitions\n", name, topic.logs.size());
  DOHLE_CO_TRY(co_await backup::verify_point(session.archive, point.manifest, session.meter));
  fmt::print("All its objects are intact: {} were read.\n", size_text(session.meter.bytes()));
  co_return summary.is_consistent() ? 0 : kExitWithDoubts;
}

Task<Result<int>> verify_archive(ArchiveSession session, std::int64_t at_ms, bool includes_deleted) {
  Result<int> code = co_await verify_point_at(session, at_ms);
  if (code || includes_deleted || !session.archive.name_of().starts_with("s3://")) co_return code;
  const auto points = co_await backup::list_points(session.archive);
  // Without --at, that option could choose a later point that was deleted.
  if (const backup::ManifestName* point = points ? backup::point_at(*points, at_ms) : nullptr) {
    code.error().message +=
        fmt::format("\nIf the bucket keeps noncurrent versions, verify them with --include-deleted --at {}",
                    backup::time_text(point->time_ms));
  }
  co_return code;
}

class BackupLoop {
 public:
  BackupLoop(ArchiveSession session, BackupSchedule schedule) : session_(session), schedule_(std::move(schedule)) {}

  // With --every it returns only if it cannot start.
  Task<Result<int>> run() {
    if (!schedule_.every_ms) co_return co_await run_once();
    const auto good_ms = co_await backup::newest_good_ms(session_.archive, schedule_.options.selection);
    // Unlike an outage of the store, a wrong key or location does not pass.
    if (!good_ms && good_ms.error().code == Errc::kInvalidConfig) co_return fail(good_ms.error());
    consistent_ms_ = good_ms.value_or(std::nullopt).value_or(0);
    losses_ = (co_await backup::read_loss_state(session_.archive)).value_or(backup::LossState{});
    http::Routes routes;
    routes.add("GET", "/metrics", [this](const http::Request& /*request*/) { return metrics_page(); });
    http::ServerOptions options{.limits = {.body_bytes = 0}, .max_connections = 16};
    DOHLE_CO_ASSIGN(
        options.security,
        security::metrics_security({schedule_.metrics_settings, schedule_.metrics_use_https, session_.shard.files()}));
    http::Server server(session_.shard, std::move(routes), std::move(options));
    if (schedule_.metrics) {
      const auto port = server.listen(*schedule_.metrics, schedule_.metrics_use_https);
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
    auto taken = co_await backup::take_backup(*session_.cluster, session_.archive, session_.meter, schedule_.options);
    if (!taken && taken.error().code == Errc::kNoSpace && schedule_.prune) {
      fmt::print(stderr, "{}\nThe store is full. Pruning it, and trying again.\n", taken.error().message);
      DOHLE_CO_TRY(co_await prune_now());
      taken = co_await backup::take_backup(*session_.cluster, session_.archive, session_.meter, schedule_.options);
    }
    DOHLE_CO_ASSIGN(const backup::Summary summary, std::move(taken));
    no_point_since_ = session_.shard.clock().now();
    schedule_.options.is_full = false;
    missed_offsets_ += summary.missed_offsets;
    lost_topics_ += summary.lost_topics;
    std::vector<backup::ManifestName> points;
    if (!summary.losses.empty()) {
      before_loss_ms_ = summary.losses.front().last_point_ms;
      DOHLE_CO_ASSIGN(points, co_await backup::list_points(session_.archive));
    }
    fmt::print("{}{}", summary_text(summary, points), summary.lacks == lacks_ ? "" : lacks_text(summary));
    lacks_ = summary.lacks;
    DOHLE_CO_ASSIGN(losses_, co_await backup::read_loss_state(session_.archive));
    if (losses_.unaccepted) {
      fmt::print("{}\n", major_loss_text(*losses_.unaccepted));
      co_return kExitAfterMajorLoss;
    }
    if (summary.is_consistent()) consistent_ms_ = summary.time_ms;
    if (is_prune_due()) DOHLE_CO_TRY(co_await prune_now());
    co_return summary.is_consistent() ? 0 : kExitWithDoubts;
  }

  Task<Result<>> prune_now() {
    pruned_at_ = session_.shard.clock().now();
    schedule_.prune->retention.elapsed_ms = (*pruned_at_ - no_point_since_).ms();
    DOHLE_CO_ASSIGN(pruned_, co_await prune_and_print(session_, *schedule_.prune));
    co_return Result<>{};
  }

  [[nodiscard]] bool is_prune_due() const {
    // A prune reads every manifest and index.
    constexpr std::int64_t kPruneIntervalMs = 3'600'000;
    if (!schedule_.prune || !pruned_at_) return schedule_.prune.has_value();
    const std::int64_t keep_ms = schedule_.prune->retention.keep_ms;
    return (session_.shard.clock().now() - *pruned_at_).ms() >=
           (keep_ms > 0 ? std::min(keep_ms, kPruneIntervalMs) : kPruneIntervalMs);
  }

  Task<http::Response> metrics_page() const {
    const std::array<std::int64_t, kBackupMetrics.size()> values{
        consistent_ms_ / 1000,
        schedule_.every_ms.value_or(0) / 1000,
        session_.meter.bytes(),
        failures_,
        missed_offsets_,
        lost_topics_,
        (losses_.unaccepted ? losses_.unaccepted->last_point_ms : before_loss_ms_) / 1000,
        losses_.unaccepted ? 1 : 0,
        pruned_.locked_objects,
        pruned_.incomplete_points};
    prometheus::Page page(prometheus::Naming::kNone);
    for (std::size_t i = 0; i < values.size(); ++i) page.add(kBackupMetrics[i], "", static_cast<double>(values[i]));
    co_return http::Response{.content_type = prometheus::kContentType, .body = {Slice::copy_of(as_bytes(page.text()))}};
  }

  ArchiveSession session_;
  BackupSchedule schedule_;
  std::vector<std::string> lacks_;  // as last printed
  std::int64_t consistent_ms_ = 0;
  runtime::MonotonicTime no_point_since_ = session_.shard.clock().now();
  std::optional<runtime::MonotonicTime> pruned_at_;
  std::int64_t failures_ = 0;
  std::int64_t missed_offsets_ = 0;
  std::int64_t lost_topics_ = 0;
  std::int64_t before_loss_ms_ = 0;
  PruneOutcome pruned_;
  backup::LossState losses_;
};

Task<Result<int>> run_backup_loop(ArchiveSession session, BackupSchedule schedule) {
  BackupLoop loop(session, std::move(schedule));
  co_return co_await loop.run();
}

Checked<int> backup_with(const ParsedOptions& options) {
  DOHLE_TRY(require_one(options, {"from", "list", "history", "verify", "prune", "accept-loss"}));
  for (const std::string_view name : {"from-config", "every", "topics", "exclude-topics", "groups", "schemas-topic",
                                      "full", "compression", "purge-every", "allow-plaintext-secrets"})
    DOHLE_TRY(forbid(options, name, {"list", "history", "verify", "prune", "accept-loss"}));
  for (const std::string_view name : {"keep", "keep-daily", "keep-weekly", "keep-monthly"})
    DOHLE_TRY(forbid(options, name, {"list", "history", "verify", "accept-loss"}));
  DOHLE_TRY(forbid(options, "at", {"from", "list", "history", "prune", "accept-loss"}));
  DOHLE_TRY(forbid(options, "throttle", {"list", "history", "prune", "accept-loss"}));
  DOHLE_TRY(forbid(options, "include-deleted", {"from", "prune", "accept-loss"}));
  for (const std::string_view name : {"plan", "trust-clock"}) {
    if (options.has(name) && !options.has("prune")) return complain(fmt::format("--{} needs --prune", name));
  }
  DOHLE_ASSIGN(const BackupSchedule schedule, schedule_of(options));
  if (options.has("prune") && !schedule.prune)
    return complain("--prune needs --keep, --keep-daily, --keep-weekly or --keep-monthly");
  DOHLE_ASSIGN(const PointTime at, at_option(options));
  const bool copies = options.has("from");
  const bool only_reads = options.has("list") || options.has("history") || options.has("verify");
  return with_archive(options, {"to", copies ? "from" : "", copies, only_reads}, [&](ArchiveSession session) {
    if (options.has("list")) return list_archive(session);
    if (options.has("history")) return print_topic_history(session, options.text("history", ""));
    if (options.has("accept-loss")) return accept_loss(session);
    if (options.has("verify")) return verify_archive(session, at.last_ms, options.has("include-deleted"));
    return copies ? run_backup_loop(session, schedule) : prune_archive(session, *schedule.prune);
  });
}

}  // namespace

std::vector<prometheus::Definition> backup_metric_definitions() {
  return {kBackupMetrics.begin(), kBackupMetrics.end()};
}

int run_backup(const Arguments& arguments) {
  const OptionParser parser(
      "Backs up a running cluster of Dohle or Apache Kafka, or lists, verifies or prunes the restore points. The exit "
      "code is 2 for a restore point that is not known to be consistent, and 3 after a loss of most of the data.",
      {{"from", Takes::kText, "host:port or profile", "Take a restore point of this cluster."},
       {"to", Takes::kText, "location", kLocationHelp},
       {"from-config", Takes::kText, "properties file", "Client settings for the cluster."},
       {"every", Takes::kText, "duration", "Keep running, and take a restore point at this interval, such as 15m."},
       {"keep", Takes::kText, "duration",
        "Prune, and keep the restore points up to this age, in d, h, s or ms, such as 7d."},
       {"keep-daily", Takes::kInt, "days", "Prune, and keep the last point of each of this many days."},
       {"keep-weekly", Takes::kInt, "weeks", "The same for weeks."},
       {"keep-monthly", Takes::kInt, "months", "The same for months."},
       {"purge-every", Takes::kText, "duration",
        "How long new points may hold what the source has removed; 7d by default."},
       {"compression", Takes::kText, "zstd or none", "For batches that are not compressed; zstd by default."},
       {"key-file", Takes::kText, "file", "Encrypt and decrypt with this key of at least 32 random bytes."},
       {"allow-plaintext-secrets", Takes::kNothing, "", "Store the secrets of connectors in a bucket without a key."},
       {"topics", Takes::kText, "regular expressions", "The topics to copy; all by default."},
       {"exclude-topics", Takes::kText, "regular expressions", "Topics not to copy."},
       {"groups", Takes::kText, "regular expressions", "The groups whose offsets are copied; all by default."},
       {"schemas-topic", Takes::kText, "topic", "The Schema Registry's topic; _schemas by default."},
       {"full", Takes::kNothing, "", "Copy everything again, without relying on earlier restore points."},
       {"throttle", Takes::kLong, "bytes per second", "Read no faster than this."},
       {"metrics-listener", Takes::kText, "host:port", "With --every: serve /metrics here. May begin with https://."},
       {"metrics-config", Takes::kText, "file", "The listener's ssl.* settings and metrics.password.file."},
       {"list", Takes::kNothing, "", "List the restore points."},
       {"history", Takes::kText, "topic", "List how many records of this topic each restore point has."},
       {"verify", Takes::kNothing, "", "Read all of the newest restore point, and check its checksums."},
       {"at", Takes::kText, "time", "With --verify: the newest restore point that is not later than this."},
       {"prune", Takes::kNothing, "", "Only apply the --keep options, to the points of all selections."},
       {"plan", Takes::kNothing, "", "With --prune: only show which points would be removed and kept."},
       {"trust-clock", Takes::kNothing, "", "With --prune: apply the rules even across a jump in time."},
       {"include-deleted", Takes::kNothing, "", kIncludeDeletedHelp},
       {"accept-loss", Takes::kNothing, "", "Resume pruning after a loss of most of the data."}});
  return run_dohle_tool(parser, arguments, backup_with);
}

}  // namespace dohle::app
