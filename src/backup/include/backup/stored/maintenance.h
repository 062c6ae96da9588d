// Lists, verifies and prunes restore points. None of this needs a cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <backup/stored/archive.h>
#include <backup/stored/losses.h>
#include <backup/stored/meter.h>
#include <backup/stored/retention.h>

namespace dohle::backup {

struct RestorePoint {
  ManifestName name;
  Manifest manifest;
};

// Oldest first.
[[nodiscard]] runtime::Task<Result<std::vector<ManifestName>>> list_points(Archive& archive);
// The one that point_at() chooses.
[[nodiscard]] runtime::Task<Result<RestorePoint>> load_point(Archive& archive, std::int64_t at_ms = INT64_MAX);
// Oldest first.
[[nodiscard]] runtime::Task<Result<std::vector<ListedPoint>>> list_summaries(Archive& archive);
// The last of `names` whose summary matches. Damaged and removed manifests do not count.
[[nodiscard]] runtime::Task<Result<std::optional<ManifestName>>> find_newest(
    Archive& archive, std::vector<ManifestName> names, std::function<bool(const Summary&)> matches);
// The time of the newest consistent point with this selection, unless it follows a major loss that was not accepted.
[[nodiscard]] runtime::Task<Result<std::optional<std::int64_t>>> newest_good_ms(Archive& archive,
                                                                                std::string selection);

// What cannot be read of a restore point.
struct Damage {
  struct Range {
    TopicPartition partition;  // as the source named it
    std::int64_t from = 0;
    std::int64_t to = 0;

    friend auto operator<=>(const Range&, const Range&) = default;
  };
  std::set<std::string> causes;  // a sentence for each object
  std::set<Range> ranges;
};
// One for each cause, then one for each range. None if no offsets are lost.
[[nodiscard]] std::vector<std::string> damage_sentences(const Damage& damage);

// Reads everything that a restore would, and checks its checksums. Fails with kCorrupt and a line for each sentence of
// the damage.
[[nodiscard]] runtime::Task<Result<>> verify_point(Archive& archive, const Manifest& manifest, Meter& meter);

// Visits the records that a restore would write to these topics of the point, until `visit` returns false. Skips those
// in damaged objects, which a restore does not write either.
[[nodiscard]] runtime::Task<Result<>> read_records(Archive& archive, const Manifest& manifest,
                                                   std::vector<std::string> topics, Meter& meter,
                                                   std::function<bool(const client::ConsumerRecord&)> visit);

struct Pruned {
  std::int64_t points = 0;
  std::int64_t objects = 0;                    // packs and indexes
  std::int64_t other_points = 0;               // of the series that the retention does not apply to
  std::int64_t locked = 0;                     // objects whose removal the store has denied
  std::string denial = {};                     // the message for one of them
  std::optional<MajorLoss> suspended_by = {};  // if it is set, nothing was removed
  // The times of points that are kept only as the last with a topic that newer points leave out, with one such topic.
  std::map<std::int64_t, std::string> last_copies = {};
  std::optional<TimeJump> jump = {};
  std::vector<ManifestName> kept = {};
  std::vector<ManifestName> expired = {};  // including locked points
  std::int64_t bytes = 0;                  // of the packs and indexes that no point needs
};
// Removes the restore points that are not retained, the progress of runs that have written nothing for a day, and then
// the objects that no manifest needs. Backups and other prunes may run meanwhile. With `only_plans` it removes nothing,
// and returns what it would.
[[nodiscard]] runtime::Task<Result<Pruned>> prune(Archive& archive, std::int64_t now_ms, Retention retention,
                                                  bool only_plans = false);

}  // namespace dohle::backup
