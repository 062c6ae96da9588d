// MirrorVerifier: compares two clusters by reading both. What the copying tasks have stored can add a finding, and
// never removes one. docs/MIRRORING-REFERENCE.md lists what it checks.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <client/admin.h>
#include <runtime/shard.h>
#include <runtime/task.h>

namespace dohle::connect {

struct VerifierOptions {
  // The settings of a MirrorSourceConnector, with variables resolved: both clusters, the aliases, the replication
  // policy, and the filters on topics and groups.
  PropertyMap flow;
  // Each record, the end of each partition, and the position of each group and share group must have the same offset on
  // both clusters.
  bool requires_equal_offsets = false;
  // With equal offsets: records that only the target has are not a difference.
  bool allows_extra_records = false;
  // Records that have expired on the source are not required even if a group has not read them.
  bool ignores_expired_records = false;
  // The source has to stay unchanged for at least this long, also if the comparison is quicker.
  std::int64_t min_quiet_ms = 0;
  // kStore writes each partition's progress to the target, and kContinue reads only what is new since then.
  enum class Checkpoints : std::uint8_t { kNone, kStore, kContinue } checkpoints = Checkpoints::kNone;
  std::vector<std::string> accepted = {};  // the names of differences, or their first parts
  std::string tool_options = {};           // with which the commands that fix differences reach the target
};

// Each entry of the lists is one sentence that names the topic, partition and offsets, or the group. A
// difference may have a second line, with the command that fixes it.
struct Verification {
  std::vector<std::string> differences;
  std::vector<std::string> unknowns;  // what could not be checked, and why
  std::vector<std::string> notes;     // harmless findings, such as repeated records
  std::vector<std::string> warnings;  // of the mirror, about losses that have not been acknowledged
  std::set<std::string> topics = {};  // of the source that were selected
  // The settings that the copies can get only when the last record has been copied: by topic and key, and as sentences.
  std::map<std::string, std::map<std::string, std::optional<std::string>>> deferred_settings = {};
  std::vector<std::string> deferred = {};
  std::int64_t partitions = 0;
  std::int64_t records = 0;       // of the source that were found on the target
  std::int64_t read_records = 0;  // of the source, by this verifier
  std::int64_t groups = 0;
  // The source's topics, end offsets and group offsets were the same before and after the comparison.
  bool is_source_unchanged = false;

  [[nodiscard]] bool is_complete() const {
    return differences.empty() && unknowns.empty() && warnings.empty() && is_source_unchanged;
  }
};

// Lives on one shard, with its own connections. It writes nothing but its checkpoints.
class MirrorVerifier {
 public:
  // Fails with kInvalidConfig. It connects when it is first used.
  [[nodiscard]] static Result<std::unique_ptr<MirrorVerifier>> open(runtime::Shard& shard, VerifierOptions options);
  virtual ~MirrorVerifier() = default;

  // The first call reads every record. A later one reads what is new, and checks that what it compared earlier is still
  // there. One call at a time. A cluster that fails gives `unknowns`.
  [[nodiscard]] virtual runtime::Task<Verification> verify() = 0;
  // Makes a running verify() return soon, and all later ones fail.
  virtual void cancel() = 0;
  // Must be awaited before destruction, when no verify() is running.
  [[nodiscard]] virtual runtime::Task<void> close() = 0;
};

// One comparison, with connections of its own. Fails with kInvalidConfig.
[[nodiscard]] runtime::Task<Result<Verification>> verify_mirror(runtime::Shard& shard, VerifierOptions options);

// What a migration would do. `remaining` has the differences that it would leave.
struct MigrationPlan {
  std::vector<std::string> steps;
  std::optional<std::int64_t> bytes;  // that the selected topics have on their leaders' disks; nothing if unknown
  Verification remaining;
};
// Writes nothing.
[[nodiscard]] runtime::Task<Result<MigrationPlan>> plan_migration(runtime::Shard& shard, VerifierOptions options);

// Deletes the stored warnings about the topics that `flow` selects, and returns them. `flow` is as in VerifierOptions.
[[nodiscard]] runtime::Task<Result<std::vector<std::string>>> acknowledge_mirror_warnings(client::Admin& target,
                                                                                          PropertyMap flow);

}  // namespace dohle::connect
