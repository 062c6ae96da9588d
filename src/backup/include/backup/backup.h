// Takes a restore point of a running cluster: docs/BACKUP.md.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include <backup/stored/archive.h>
#include <backup/stored/meter.h>
#include <client/cluster.h>
#include <mirror/preserving/acl_probes.h>

namespace dohle::backup {

struct BackupOptions {
  mirror::NameFilters names;
  // Copied last, so that it has the schemas of all records, and even if `names` does not select it.
  std::string schemas_topic = "_schemas";
  bool is_full = false;  // uses nothing that the archive has
  std::int64_t checkpoint_ms = 10'000;
  // Names what `names` selects, in at most 1 KiB; empty for everything. A run continues the last one with its
  // selection.
  std::string selection = {};
  // A restore point refers to no batch that the source has deleted or compacted away longer ago than this.
  std::int64_t purge_ms = std::int64_t{7} * 86'400'000;
  std::int64_t every_ms = 0;  // the interval of the schedule, if it is known
  // If the store is full, a run that follows an earlier point discards its progress, which would hinder a prune.
  bool yields_to_prune = false;
  // For an archive that must not hold secrets. Gets the records of each topic that could be Connect's configuration
  // topic, and fails the run before one is stored.
  std::function<Result<>(std::string_view topic, std::string_view key, std::string_view value)> check_record = {};
};

// After a failure or a kill, the next call continues from the last checkpoint. A partition that stays unreadable for
// default.api.timeout.ms is no failure, but a doubt.
[[nodiscard]] runtime::Task<Result<Summary>> take_backup(client::Cluster& source, Archive& archive, Meter& meter,
                                                         BackupOptions options);

}  // namespace dohle::backup
