#include "dohle/backup_pruning.h"

#include <string>
#include <vector>

#include <backup/stored/incomplete_points.h>
#include <base/collections.h>
#include <base/quantity_text.h>
#include <fmt/format.h>

namespace dohle::app {
namespace {

using runtime::Task;

void print_prune_plan(const backup::Pruned& plan) {
  for (const backup::ManifestName& point : plan.expired) fmt::print("Remove: {}\n", backup::time_text(point.time_ms));
  for (const backup::ManifestName& point : plan.kept) fmt::print("Keep: {}\n", backup::time_text(point.time_ms));
  fmt::print("The prune would remove {} restore points and {} other objects with {}. Nothing was changed.\n",
             plan.points, plan.objects, size_text(plan.bytes));
}

void print_exceptions(const backup::Pruned& pruned, std::int64_t now_ms) {
  if (pruned.other_points > 0)
    fmt::print("  Left {} points of other selections; --prune applies to all points\n", pruned.other_points);
  for (const auto& [time_ms, topic] : pruned.last_copies)
    fmt::print("  Kept {} as the last point with {}, which newer points leave out; --accept-loss releases it\n",
               backup::time_text(time_ms), topic);
  if (pruned.jump) {
    fmt::print(
        "  Kept {} more points, because the time jumps from {} to {} without a backup. If the clock is right, "
        "--prune --trust-clock removes them\n",
        pruned.jump->points, backup::time_text(pruned.jump->from_ms), backup::time_text(pruned.jump->to_ms));
  }
  fmt::print("{}", future_points_text(pruned.kept, now_ms));
}

Result<> report_locked(const backup::Pruned& pruned, const std::string& location) {
  if (pruned.locked == 0) return {};
  // Only these stores deny a removal because of a lock. S3 adds a delete marker instead.
  if (!location.starts_with("gs://") && !location.starts_with("azure://"))
    return fail(Errc::kPermissionDenied, fmt::format("Failed to remove {} objects: {}", pruned.locked, pruned.denial));
  fmt::print("  {} objects are locked or may not be removed, and are left for a later prune: {}\n", pruned.locked,
             pruned.denial);
  return {};
}

}  // namespace

Task<Result<PruneOutcome>> prune_and_print(ArchiveSession session, PruneCommand command) {
  const std::int64_t now_ms = session.shard.clock().wall_ms();
  DOHLE_CO_ASSIGN(const backup::Pruned pruned,
                  co_await backup::prune(session.archive, now_ms, command.retention, command.only_plans));
  if (command.only_plans) {
    print_prune_plan(pruned);
  } else {
    fmt::print("Removed {} restore points and {} other objects.\n", pruned.points, pruned.objects);
  }
  if (pruned.suspended_by) fmt::print("{}\n", major_loss_text(*pruned.suspended_by));
  print_exceptions(pruned, now_ms);
  DOHLE_CO_TRY(report_locked(pruned, session.archive.name_of()));
  DOHLE_CO_ASSIGN(const auto incomplete, co_await backup::find_incomplete_points(session.archive, pruned.kept));
  if (!incomplete.empty()) {
    fmt::print("  Damage: {} kept points are incomplete, and --list shows which. {}\n", incomplete.size(),
               incomplete.begin()->second);
  }
  co_return PruneOutcome{pruned.suspended_by.has_value(), pruned.locked, std::ssize(incomplete)};
}

}  // namespace dohle::app
