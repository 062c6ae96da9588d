// `dohle backup` and `dohle restore`, and what they share.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <backup/stored/maintenance.h>
#include <backup/stored/meter.h>
#include <base/metric_page.h>

#include "tools/cli/tool.h"

namespace dohle::app {

inline constexpr const char* kLocationHelp =
    "REQUIRED: a directory, s3://bucket/prefix, gs://bucket/prefix or azure://container/prefix.";
inline constexpr const char* kIncludeDeletedHelp =
    "In an S3 bucket with versioning or Object Lock: also use deleted and pruned restore points.";

int run_backup(const Arguments& arguments);
int run_restore(const Arguments& arguments);
[[nodiscard]] std::vector<prometheus::Definition> backup_metric_definitions();

struct ArchiveSession {
  runtime::Shard& shard;
  backup::Archive& archive;
  backup::Meter& meter;
  client::Cluster* cluster;  // null without a cluster option
};
struct ArchiveOptions {
  std::string_view location;      // the name of the option that has the directory or URL
  std::string_view cluster = {};  // the name of the option that has the brokers; empty if there is none
  bool takes_backups = false;     // so it creates the directory, and has --compression
  bool only_reads = false;        // so it has --at and --include-deleted
};
// Runs `work`, and prints its progress. An error becomes a message and the exit code 1.
[[nodiscard]] Checked<int> with_archive(const ParsedOptions& options, const ArchiveOptions& names,
                                        const std::function<runtime::Task<Result<int>>(ArchiveSession)>& work);

// Regular expressions, separated by commas.
[[nodiscard]] Checked<std::function<bool(std::string_view)>> names_option(const ParsedOptions& options,
                                                                          std::string_view name);
// The milliseconds that --at stands for, such as a whole second; the end of time without that option.
struct PointTime {
  std::int64_t first_ms = INT64_MAX;
  std::int64_t last_ms = INT64_MAX;

  [[nodiscard]] bool is_given() const { return last_ms != INT64_MAX; }
  [[nodiscard]] bool names(std::int64_t time_ms) const { return first_ms <= time_ms && time_ms <= last_ms; }
};
[[nodiscard]] Checked<PointTime> at_option(const ParsedOptions& options);
// One line, then one for each doubt, gap and loss. `points` are those of the archive. `damage` names an object that the
// point lacks.
[[nodiscard]] std::string summary_text(const backup::Summary& summary, const std::vector<backup::ManifestName>& points,
                                       std::string_view damage = {});
// A line about the points that are dated after `now_ms`, or nothing.
[[nodiscard]] std::string future_points_text(const std::vector<backup::ManifestName>& points, std::int64_t now_ms);
[[nodiscard]] std::string loss_text(const backup::TopicLoss& loss, const std::vector<backup::ManifestName>& points);
[[nodiscard]] std::string major_loss_text(const backup::MajorLoss& loss);
[[nodiscard]] std::string lacks_text(const backup::Summary& summary);

}  // namespace dohle::app
