// Lists, verifies and prunes restore points. None of this needs a cluster.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <backup/stored/archive.h>
#include <backup/stored/meter.h>

namespace dohle::backup {

struct RestorePoint {
  ManifestName name;
  Manifest manifest;
};

// Oldest first.
[[nodiscard]] runtime::Task<Result<std::vector<ManifestName>>> list_points(Archive& archive);
// The newest that is not later than `at_ms`.
[[nodiscard]] runtime::Task<Result<RestorePoint>> load_point(Archive& archive, std::int64_t at_ms = INT64_MAX);
// The time of the newest consistent one. Those that cannot be read do not count.
[[nodiscard]] runtime::Task<Result<std::optional<std::int64_t>>> newest_consistent_ms(Archive& archive);

// Reads everything that a restore would, and checks its checksums.
[[nodiscard]] runtime::Task<Result<>> verify_point(Archive& archive, const Manifest& manifest, Meter& meter);

struct Pruned {
  std::int64_t points = 0;
  std::int64_t objects = 0;  // packs and indexes
};
// Removes the restore points that are older than `keep_ms`, except the newest and the newest consistent one; the
// progress of runs that have written nothing for a day; and then the objects that no manifest needs. Backups and other
// prunes may run meanwhile.
[[nodiscard]] runtime::Task<Result<Pruned>> prune(Archive& archive, std::int64_t now_ms, std::int64_t keep_ms);

}  // namespace dohle::backup
