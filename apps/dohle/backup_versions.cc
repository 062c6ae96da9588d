#include "dohle/backup_versions.h"

#include <algorithm>
#include <cstdio>
#include <vector>

#include <backup/stored/maintenance.h>
#include <backup/stored/succession.h>
#include <fmt/format.h>

namespace dohle::app {
namespace {

// A prune or an operator may have had a reason to delete these points, so they are only mentioned.
void mention_deleted_points(const std::vector<backup::ManifestName>& points,
                            const std::vector<backup::ManifestName>& all, std::int64_t at_ms) {
  if (const auto* wanted = backup::point_at(all, at_ms); wanted->key != backup::point_at(points, at_ms)->key) {
    fmt::print(stderr, "The later restore point {} was deleted, but the bucket still has it; see --include-deleted.\n",
               backup::time_text(wanted->time_ms));
  }
  // A schedule that continues after the deletions starts a new history, which does not mention the old one.
  if (all.front().key != points.front().key) {
    fmt::print(stderr, "The bucket still has {} deleted or pruned restore points, from {}; see --include-deleted.\n",
               all.size() - std::min(all.size(), points.size()), backup::time_text(all.front().time_ms));
  }
}

void report_first_read() {
  fmt::print(stderr, "Objects were deleted or overwritten. Reading the bucket's noncurrent versions.\n");
}

}  // namespace

runtime::Task<Result<>> use_versions(backup::Archive& archive, backup::Archive& all, objects::ObjectStore& versions,
                                     VersionUse use) {
  if (use.includes_deleted) {
    archive.fall_back_to({&versions, true, report_first_read});
    co_return Result<>{};
  }
  DOHLE_CO_ASSIGN(const auto points, co_await backup::list_points(archive));
  const backup::ManifestName* chosen = backup::point_at(points, use.at.last_ms);
  const auto all_points = co_await backup::list_points(all);
  if (!all_points && chosen == nullptr) {
    fmt::print(stderr, "Deleted restore points cannot be listed, which needs s3:ListBucketVersions: {}\n",
               all_points.error().message);
  }
  const backup::ManifestName* wanted = all_points ? backup::point_at(*all_points, use.at.last_ms) : nullptr;
  if (wanted == nullptr) co_return Result<>{};
  const bool is_deleted = chosen == nullptr || (use.at.names(wanted->time_ms) && wanted->key != chosen->key);
  if (is_deleted) {
    fmt::print(stderr, "The restore point {} was deleted{}.\n", backup::time_text(wanted->time_ms),
               use.verifies ? "; add --include-deleted to verify it" : "");
  } else if (use.restores && !use.at.is_given() && wanted->key != chosen->key) {
    // No prune removes the newest point, so either an operator has rejected it, or this is damage.
    co_return fail(Errc::kInvalidRequest,
                   fmt::format("The newest restore point was deleted, but the bucket still has it. Choose it with --at "
                               "{}, or the newest remaining one with --at {}.",
                               backup::time_text(wanted->time_ms), backup::time_text(chosen->time_ms)));
  } else {
    mention_deleted_points(points, *all_points, use.at.last_ms);
  }
  if (!use.verifies) archive.fall_back_to({&versions, is_deleted, report_first_read});
  co_return Result<>{};
}

}  // namespace dohle::app
