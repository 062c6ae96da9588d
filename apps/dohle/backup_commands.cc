#include "dohle/backup_commands.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>
#include <utility>

#include <absl/time/time.h>
#include <base/log_text.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <objects/directory_store.h>
#include <objects/s3_store.h>
#include <runtime/live/allocator.h>
#include <runtime/live/live_shards.h>

#include "tools/cli/name_matcher.h"

namespace dohle::app {
namespace {

struct OpenedStore {
  std::unique_ptr<runtime::IoThread> thread;  // of a directory
  std::unique_ptr<objects::ObjectStore> store;
  std::string prefix;
};

Result<OpenedStore> open_backup_store(runtime::Shards& shards, std::string_view location, bool creates_directory) {
  constexpr std::size_t kStoreThreads = 4;
  constexpr std::string_view kS3 = "s3://";
  runtime::Shard& shard = shards.at(0);
  OpenedStore opened;
  if (location.starts_with("file:///")) location.remove_prefix(std::string_view("file://").size());
  if (!location.contains("://") && !location.empty()) {
    if (creates_directory) DOHLE_TRY(shard.files().create_directories(std::string(location)));
    opened.thread = shards.make_io_thread("backup-store");
    opened.store =
        objects::make_directory_store({std::string(location)}, shard.files(), *opened.thread, shard.random());
    return opened;
  }
  const std::string_view path = location.starts_with(kS3) ? location.substr(kS3.size()) : "";
  const std::string bucket(path.substr(0, path.find('/')));
  if (bucket.empty() || bucket.find_first_of("@:?") != std::string::npos)
    return fail(Errc::kInvalidConfig, "The location must be a directory or s3://bucket/prefix");
  opened.prefix = path.substr(std::min(bucket.size() + 1, path.size()));
  if (!opened.prefix.empty() && !opened.prefix.ends_with('/')) opened.prefix += '/';
  std::vector<std::unique_ptr<runtime::IoThread>> threads(kStoreThreads);
  for (auto& thread : threads) thread = shards.make_io_thread("backup-store");
  DOHLE_ASSIGN(opened.store,
               objects::make_s3_store({.bucket = bucket}, std::move(threads), shard.files(), shard.clock()));
  return opened;
}

runtime::Task<void> print_archive_progress(const backup::Meter& meter, runtime::StopSource& stop,
                                           runtime::Gate::Pass pass) {
  constexpr std::chrono::seconds kInterval{2};
  const auto inside = std::move(pass);
  for (std::int64_t before = 0; co_await runtime::sleep_for(kInterval, &stop); before = meter.bytes()) {
    if (meter.bytes() == before) continue;
    fmt::print(stderr, "{}: {} so far, {}/s, {} offsets left\n", meter.phase(), mebibytes_text(meter.bytes()),
               mebibytes_text((meter.bytes() - before) / kInterval.count()), meter.offsets_left());
  }
}

runtime::Task<int> run_on_archive(runtime::Shards& shards, client::Cluster* cluster, const ParsedOptions& options,
                                  const ArchiveOptions& names,
                                  const std::function<runtime::Task<Result<int>>(ArchiveSession)>& work) {
  const auto opened = open_backup_store(shards, options.text(names.location, ""), names.creates_directory);
  if (!opened) co_return exit_with(opened.error().message);
  backup::Archive archive(*opened->store, opened->prefix);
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
  runtime::retain_free_memory(std::chrono::seconds(1));
  if (names.cluster.empty()) {
    runtime::LiveShards shards;
    return shards.run([&] { return run_on_archive(shards, nullptr, options, names, work); });
  }
  DOHLE_TRY(require(options, {names.cluster}));
  DOHLE_ASSIGN(PropertyMap settings, file_properties(options, fmt::format("{}-config", names.cluster)));
  settings["bootstrap.servers"] = options.text(names.cluster, "");
  return with_cluster(settings, [&](Session session) {
    return run_on_archive(session.shards, &session.cluster, options, names, work);
  });
}

Checked<std::function<bool(std::string_view)>> names_option(const ParsedOptions& options, std::string_view name) {
  return name_matcher(join(list_items(options.text(name, name.starts_with("exclude") ? "" : ".*")), "|"));
}

Checked<std::int64_t> at_option(const ParsedOptions& options) {
  absl::Time time;
  if (!options.has("at")) return INT64_MAX;
  if (absl::ParseTime(absl::RFC3339_full, options.text("at", ""), &time, nullptr)) return absl::ToUnixMillis(time);
  return complain("--at must be a time with its zone, such as 2027-01-31T09:30:00Z or 2027-01-31T18:30:00+09:00");
}

std::string mebibytes_text(std::int64_t bytes) {
  return fmt::format("{:.1f} MiB", static_cast<double>(bytes) / 0x1p20);
}

std::string summary_text(const backup::Summary& summary) {
  std::string text = fmt::format("{} {}: {} topics, {} groups, {} new\n", backup::time_text(summary.time_ms),
                                 summary.is_consistent() ? "consistent" : "not known to be consistent", summary.topics,
                                 summary.groups, mebibytes_text(summary.copied_bytes));
  for (const std::string& doubt : summary.doubts) text += fmt::format("  Doubt: {}\n", log::single_line(doubt));
  for (const std::string& gap : summary.gaps) text += fmt::format("  Gap: {}\n", log::single_line(gap));
  return text;
}

std::string lacks_text(const backup::Summary& summary) {
  std::string text;
  for (const std::string& part : summary.lacks) text += fmt::format("  It lacks {}\n", log::single_line(part));
  return text;
}

}  // namespace dohle::app
