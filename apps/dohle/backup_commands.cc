#include "dohle/backup_commands.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>
#include <utility>

#include <absl/time/time.h>
#include <backup/stored/succession.h>
#include <base/collections.h>
#include <base/log_text.h>
#include <base/property_lists.h>
#include <base/quantity_text.h>
#include <fmt/format.h>
#include <objects/azure_store.h>
#include <objects/directory_store.h>
#include <objects/gcs_store.h>
#include <objects/s3_store.h>
#include <runtime/live/allocator.h>
#include <runtime/live/live_shards.h>
#include <runtime/live/private_files.h>

#include "dohle/backup_versions.h"
#include "tools/cli/name_matcher.h"

namespace dohle::app {
namespace {

struct OpenedStore {
  std::unique_ptr<runtime::IoThread> thread;  // of a directory
  std::unique_ptr<objects::ObjectStore> store;
  std::string prefix;
  std::unique_ptr<objects::ObjectStore> versions;  // for reading S3: the first version of each object
};

std::vector<std::unique_ptr<runtime::IoThread>> make_io_threads(runtime::Shards& shards, std::size_t count,
                                                                const std::string& name) {
  std::vector<std::unique_ptr<runtime::IoThread>> threads(count);
  for (auto& thread : threads) thread = shards.make_io_thread(name);
  return threads;
}

Result<std::unique_ptr<objects::ObjectStore>> open_bucket(runtime::Shards& shards, std::string_view scheme,
                                                          const std::string& bucket, bool reads_versions = false) {
  constexpr std::size_t kStoreThreads = 4;
  if (bucket.empty() || bucket.find_first_of("@:?") != std::string::npos ||
      (scheme != "s3" && scheme != "gs" && scheme != "azure"))
    return fail(Errc::kInvalidConfig,
                "The location must be a directory, s3://bucket/prefix, gs://bucket/prefix or azure://container/prefix");
  runtime::Shard& shard = shards.at(0);
  auto threads = make_io_threads(shards, kStoreThreads, "backup-store");
  // A bucket with Object Lock requires the MD5.
  if (scheme == "s3")
    return objects::make_s3_store({.bucket = bucket, .sends_md5 = true, .reads_first_versions = reads_versions},
                                  std::move(threads), shard.files(), shard.clock());
  const security::Environment variable = security::process_environment();
  if (scheme == "gs") {
    const std::string emulator = variable("STORAGE_EMULATOR_HOST");
    const objects::GcsOptions options{
        .bucket = bucket,
        .endpoint = emulator.empty() || emulator.contains("://") ? emulator : "http://" + emulator,
        .uses_default_credentials = emulator.empty()};
    return objects::make_gcs_store(options, std::move(threads), shard.files(), shard.clock());
  }
  const objects::AzureOptions options{.container = bucket,
                                      .account = variable("AZURE_STORAGE_ACCOUNT"),
                                      .account_key = variable("AZURE_STORAGE_KEY"),
                                      .sas_token = variable("AZURE_STORAGE_SAS_TOKEN"),
                                      .connection_string = variable("AZURE_STORAGE_CONNECTION_STRING")};
  if (options.account.empty() && options.connection_string.empty())
    return fail(Errc::kInvalidConfig,
                "An azure:// location needs AZURE_STORAGE_ACCOUNT or AZURE_STORAGE_CONNECTION_STRING");
  return objects::make_azure_store(options, std::move(threads), shard.files(), shard.clock());
}

Result<backup::Codec> archive_codec(const ParsedOptions& options, bool writes_packs, runtime::FileSystem& files) {
  const std::string compression = writes_packs ? options.text("compression", "zstd") : "none";
  if (compression != "zstd" && compression != "none")
    return fail(Errc::kInvalidConfig, "--compression must be zstd or none");
  if (!options.has("key-file")) return backup::Codec(compression == "zstd");
  const auto content = runtime::read_file(files, options.text("key-file", ""));
  if (!content) return fail(content.error().code, "Failed to read --key-file: " + content.error().message);
  return backup::Codec::encrypting(compression == "zstd", *content);
}

Result<OpenedStore> open_backup_store(runtime::Shards& shards, std::string_view location, const ArchiveOptions& names) {
  runtime::Shard& shard = shards.at(0);
  OpenedStore opened;
  if (location.starts_with("file:///")) location.remove_prefix(std::string_view("file://").size());
  if (!location.contains("://") && !location.empty()) {
    if (names.takes_backups) DOHLE_TRY(shard.files().create_directories(std::string(location)));
    opened.thread = shards.make_io_thread("backup-store");
    opened.store =
        objects::make_directory_store({std::string(location)}, shard.files(), *opened.thread, shard.random());
    return opened;
  }
  const std::string_view scheme = location.substr(0, location.find("://"));
  const std::string_view path = location.substr(std::min(scheme.size() + 3, location.size()));
  const std::string bucket(path.substr(0, path.find('/')));
  opened.prefix = path.substr(std::min(bucket.size() + 1, path.size()));
  if (!opened.prefix.empty() && !opened.prefix.ends_with('/')) opened.prefix += '/';
  DOHLE_ASSIGN(opened.store, open_bucket(shards, scheme, bucket));
  if (scheme == "s3" && names.only_reads) {
    DOHLE_ASSIGN(opened.versions, open_bucket(shards, scheme, bucket, true));
  }
  return opened;
}

runtime::Task<void> print_archive_progress(const backup::Meter& meter, runtime::StopSource& stop,
                                           runtime::Gate::Pass pass) {
  constexpr std::chrono::seconds kInterval{2};
  const auto inside = std::move(pass);
  for (std::int64_t before = 0; co_await runtime::sleep_for(kInterval, &stop); before = meter.bytes()) {
    if (meter.bytes() == before) continue;
    fmt::print(stderr, "{}: {} so far, {}/s, {} offsets left\n", meter.phase(), size_text(meter.bytes()),
               size_text((meter.bytes() - before) / kInterval.count()), meter.offsets_left());
  }
}

runtime::Task<int> run_on_archive(runtime::Shards& shards, client::Cluster* cluster, const ParsedOptions& options,
                                  const ArchiveOptions& names,
                                  const std::function<runtime::Task<Result<int>>(ArchiveSession)>& work) {
  constexpr std::size_t kEncoderThreads = 2;
  const auto codec = archive_codec(options, names.takes_backups, shards.at(0).files());
  if (!codec) co_return exit_with(codec.error().message);
  const auto opened = open_backup_store(shards, options.text(names.location, ""), names);
  if (!opened) co_return exit_with(opened.error().message);
  backup::Archive archive(*opened->store, opened->prefix, *codec,
                          make_io_threads(shards, names.takes_backups ? kEncoderThreads : 0, "backup-encoder"));
  if (opened->versions) {
    backup::Archive all(*opened->versions, opened->prefix, *codec);
    const VersionUse use{at_option(options).value_or(PointTime{}), options.has("include-deleted"), cluster != nullptr,
                         options.has("verify")};
    if (const auto used = co_await use_versions(archive, all, *opened->versions, use); !used)
      co_return exit_with(used.error().message);
  } else if (options.has("include-deleted")) {
    co_return exit_with("--include-deleted needs an s3:// location");
  }
  backup::Meter meter(shards.at(0).clock(), options.number("throttle", 0));
  runtime::StopSource stop;
  runtime::Gate gate;
  runtime::spawn(print_archive_progress(meter, stop, gate.enter()));
  const Result<int> code = co_await work({shards.at(0), archive, meter, cluster});
  stop.stop();
  co_await gate.wait_empty();
  std::fflush(stdout);
  co_return code ? *code : exit_with(code.error().message);
}

}  // namespace

Checked<int> with_archive(const ParsedOptions& options, const ArchiveOptions& names,
                          const std::function<runtime::Task<Result<int>>(ArchiveSession)>& work) {
  DOHLE_TRY(require(options, {names.location}));
  if (options.number("throttle", 1) <= 0) return complain("--throttle must be a positive number of bytes per second");
  // A backup has all records, whatever their ACLs.
  runtime::make_new_files_private();
  runtime::retain_free_memory(std::chrono::seconds(1));
  if (names.cluster.empty()) {
    runtime::LiveShards shards;
    return shards.run([&] { return run_on_archive(shards, nullptr, options, names, work); });
  }
  DOHLE_TRY(require(options, {names.cluster}));
  DOHLE_ASSIGN(PropertyMap settings, file_properties(options, fmt::format("{}-config", names.cluster)));
  settings["bootstrap.servers"] = options.text(names.cluster, "");
  settings.try_emplace("client.id", "dohle-backup");
  return with_cluster(settings, [&](Session session) {
    return run_on_archive(session.shards, &session.cluster, options, names, work);
  });
}

Checked<std::function<bool(std::string_view)>> names_option(const ParsedOptions& options, std::string_view name) {
  return name_matcher(join(list_items(options.text(name, name.starts_with("exclude") ? "" : ".*")), "|"));
}

Checked<PointTime> at_option(const ParsedOptions& options) {
  if (!options.has("at")) return PointTime{};
  const std::string text = options.text("at", "");
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, text, &time, nullptr) || time == absl::InfiniteFuture())
    return complain("--at must be a time with its zone, such as 2027-01-31T09:30:00Z or 2027-01-31T18:30:00+09:00");
  const std::int64_t first_ms = absl::ToUnixMillis(time);
  return PointTime{first_ms, first_ms + (text.contains('.') ? 0 : 999)};
}

std::string loss_text(const backup::TopicLoss& loss, const std::vector<backup::ManifestName>& points) {
  const auto event = [&loss] {
    switch (loss.kind) {
      case backup::LossKind::kVanished:
        return "vanished";
      case backup::LossKind::kReplaced:
        return "was replaced";
      case backup::LossKind::kRewound:
        return "was rewound";
    }
    std::unreachable();
  };
  const bool is_kept = find_by(points, &backup::ManifestName::time_ms, loss.last_point_ms) != nullptr;
  return fmt::format("The topic {} {}; the last point with its records is {}{}", loss.topic, event(),
                     backup::time_text(loss.last_point_ms), is_kept ? "" : ", which has been pruned");
}

std::string major_loss_text(const backup::MajorLoss& loss) {
  return fmt::format(
      "The source lost most of its data after the restore point {0}. If that was an accident, restore it with --at "
      "{0}. Pruning is suspended until `dohle backup --accept-loss`, which is all that you need to run after an "
      "intended deletion or a return to an earlier point.",
      backup::time_text(loss.last_point_ms));
}

std::string future_points_text(const std::vector<backup::ManifestName>& points, std::int64_t now_ms) {
  const auto is_future = [now_ms](const auto& point) { return backup::is_in_future(point.time_ms, now_ms); };
  const auto first = std::ranges::find_if(points, is_future);
  if (first == points.end()) return {};
  return fmt::format(
      "  Warning: {} of the points are dated in the future, such as {}. Check this machine's clock. If it is right, "
      "--prune --trust-clock lets them expire\n",
      std::ranges::count_if(points, is_future), backup::time_text(first->time_ms));
}

std::string summary_text(const backup::Summary& summary, const std::vector<backup::ManifestName>& points,
                         std::string_view damage) {
  const char* const verdict = summary.is_consistent() ? "consistent" : "not known to be consistent";
  std::string text =
      fmt::format("{} {}{}: {} topics, {} groups, {} new\n", backup::time_text(summary.time_ms),
                  damage.empty() ? verdict : "incomplete", summary.has_lost_most ? ", but most data is lost" : "",
                  summary.topics, summary.groups, size_text(summary.copied_bytes));
  if (!summary.selection.empty()) text += fmt::format("  Selection: {}\n", log::single_line(summary.selection));
  if (!damage.empty()) text += fmt::format("  Damage: {}\n", damage);
  for (const std::string& doubt : summary.doubts) text += fmt::format("  Doubt: {}\n", log::single_line(doubt));
  for (const std::string& gap : summary.gaps) text += fmt::format("  Gap: {}\n", log::single_line(gap));
  for (const backup::TopicLoss& loss : summary.losses) text += fmt::format("  Loss: {}\n", loss_text(loss, points));
  if (const std::int64_t more = summary.lost_topics - std::ssize(summary.losses); more > 0)
    text += fmt::format("  Loss: {} smaller topics too\n", more);
  return text;
}

std::string lacks_text(const backup::Summary& summary) {
  std::string text;
  for (const std::string& part : summary.lacks) text += fmt::format("  It lacks {}\n", log::single_line(part));
  return text;
}

}  // namespace dohle::app
