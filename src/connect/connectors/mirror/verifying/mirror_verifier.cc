#include <connect/mirror_verifier.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/log.h>
#include <fmt/format.h>
#include <mirror/log_bounds.h>
#include <mirror/partition_comparison.h>
#include <mirror/preserving/acl_probes.h>
#include <runtime/start_all.h>
#include <runtime/sync.h>

#include "connectors/mirror/group_offsets.h"
#include "connectors/mirror/mirror_clients.h"
#include "connectors/mirror/mirror_settings.h"
#include "connectors/mirror/topic_sync.h"
#include "connectors/mirror/verifying/migration_report.h"
#include "connectors/mirror/verifying/mirror_history.h"

namespace dohle::connect::mm2 {
namespace {

using runtime::Task;

struct GroupState {
  GroupKind kind = GroupKind::kConsumer;
  std::map<TopicPartition, std::pair<std::int64_t, std::int32_t>> offsets;  // with their leader epochs
  friend bool operator==(const GroupState&, const GroupState&) = default;
};

// The selected topics and groups of one cluster.
struct ClusterState {
  std::map<std::string, GroupState> groups;
  GroupOffsets all_offsets;  // also in topics that are not selected
  mirror::SettingsByName settings;
  std::map<TopicPartition, mirror::LogState> logs;
  std::vector<std::string> unknowns;
};

std::string partition_name(const TopicPartition& key) { return fmt::format("{}-{}", key.topic, key.partition); }

class ClusterVerifier final : public MirrorVerifier {
 public:
  ClusterVerifier(runtime::Shard& shard, VerifierOptions options, ReplicationPolicy policy, client::ClientConfig source,
                  client::ClientConfig target)
      : options_(std::move(options)),
        policy_(std::move(policy)),
        source_cluster_(shard, std::move(source)),
        target_cluster_(shard, std::move(target)) {}

  Task<Verification> verify() override;
  [[nodiscard]] MigrationReport report() { return {source_admin_, target_admin_, policy_, options_}; }
  void cancel() override {
    source_cluster_.cut();
    target_cluster_.cut();
  }
  Task<void> close() override {
    co_await source_cluster_.close();
    co_await target_cluster_.close();
  }

 private:
  Task<Result<>> compare_clusters();
  Task<void> read_groups(client::Admin& admin, ClusterState& state);
  Task<Result<>> read_logs(client::Admin& admin, std::vector<std::string> topics, ClusterState& state);
  void note_omitted_topics();
  Task<client::Answer<>> look_for_hidden_names();
  [[nodiscard]] std::map<std::string, std::int64_t> marker_leads_ms() const;
  void compare_settings();
  void compare_partition_counts();
  Task<void> prepare_comparisons();
  Task<client::Answer<>> refresh_log_starts(const TopicPartition& key);
  Task<client::Answer<std::vector<std::string>>> compare_partition(const TopicPartition& key);
  Task<void> compare_logs(std::vector<TopicPartition> partitions);
  Task<void> store_checkpoints();
  Task<runtime::Unit> compare_partitions(std::vector<TopicPartition>& queue);
  Task<client::Answer<>> compare_position(const std::string& group, const TopicPartition& key);
  Task<runtime::Unit> compare_positions(std::vector<std::string>& queue);
  void find_extra_offsets();
  void find_past_losses();
  Task<Result<>> look_for_changes_on_target(std::vector<std::string> copies);
  Task<Result<>> look_for_changes_on_source();
  [[nodiscard]] TopicPartition copy_of(const TopicPartition& key) const {
    return {policy_.remote_topic(key.topic), key.partition};
  }
  [[nodiscard]] const char* side_of(const client::Admin& admin) const {
    return &admin == &source_admin_ ? "the source" : "the target";
  }

  VerifierOptions options_;
  ReplicationPolicy policy_;
  client::Cluster source_cluster_;
  client::Cluster target_cluster_;
  runtime::Clock& clock_ = source_cluster_.shard().clock();
  client::Admin source_admin_{source_cluster_};
  client::Admin target_admin_{target_cluster_};
  std::map<TopicPartition, mirror::PartitionComparison> comparisons_;
  MirrorHistory history_{target_admin_, policy_};
  const Config config_{mirror_keys(), options_.flow};
  const bool is_migration_ = config_.flag("migration.enabled");
  std::string checkpoint_error_;
  // Of the running verify().
  ClusterState source_;
  ClusterState target_;
  std::map<TopicPartition, std::int64_t> sizes_;         // on the source, if retention.bytes matters
  std::map<TopicPartition, std::int64_t> first_unread_;  // by any group of the source
  std::set<TopicPartition> equal_partitions_;
  Verification result_;
};

void ClusterVerifier::note_omitted_topics() {
  for (const auto& [name, topic] : source_cluster_.metadata().topics) {
    const auto omission = policy_.omission(name, topics_of(target_admin_));
    if (omission) (omission->is_internal ? result_.notes : result_.unknowns).push_back(omission->text);
  }
}

// After the history has been read.
Task<client::Answer<>> ClusterVerifier::look_for_hidden_names() {
  std::set<std::string> unlisted;
  for (const auto& [key, position] : history_.positions()) unlisted.insert(key.topic);
  for (const auto& [name, topic] : target_cluster_.metadata().topics) {
    if (policy_.remote_topic(name) == name) unlisted.insert(name);
  }
  std::erase_if(unlisted, [this](const std::string& name) {
    return result_.topics.contains(name) || !policy_.copies_topic(name);
  });
  const mirror::NameFilters filters{policy_.topic_patterns(), policy_.group_patterns(),
                                    [this](std::string_view name) { return policy_.copies_topic(name); },
                                    [this](std::string_view name) { return policy_.copies_group(name); }};
  DOHLE_CO_ASSIGN(const auto hidden, co_await mirror::find_hidden_names(source_admin_, filters, unlisted));
  result_.unknowns.insert(result_.unknowns.end(), hidden.begin(), hidden.end());
  for (const std::string& name : unlisted) {
    if (hidden.empty() && history_.positions().contains({name, 0}))
      result_.notes.push_back(fmt::format("The source has deleted the topic {}, so its copy may be incomplete", name));
  }
  co_return client::Answer<>{};
}

Task<void> ClusterVerifier::read_groups(client::Admin& admin, ClusterState& state) {
  const bool is_source = &admin == &source_admin_;
  const GroupListing listing = co_await list_selected_groups(admin, policy_, side_of(admin));
  const GroupOffsets& read = state.all_offsets = co_await read_group_offsets(admin, listing.groups, true);
  state.unknowns = listing.problems;
  if (!read.errors.empty())
    state.unknowns.push_back(describe_group_errors("read the offsets", side_of(admin), read.errors));
  for (const auto& [name, offsets] : read.offsets) {
    GroupState group{listing.groups.at(name), {}};
    for (const auto& [key, commit] : offsets) {
      if (!is_source || policy_.copies_topic(key.topic)) group.offsets[key] = {commit.offset, commit.leader_epoch};
    }
    if (!group.offsets.empty()) state.groups[name] = std::move(group);
  }
  if (const auto pattern = policy_.unmatched_group_pattern(map_keys(read.offsets)); pattern && is_source)
    state.unknowns.push_back(*pattern + " matches no group of the source");
}

Task<Result<>> ClusterVerifier::read_logs(client::Admin& admin, std::vector<std::string> topics, ClusterState& state) {
  std::erase_if(topics,
                [&admin](const std::string& name) { return admin.cluster().metadata().topic(name) == nullptr; });
  // A migration reads and compares all settings at the end of the verification.
  std::vector<Text> keys;
  if (is_migration_) keys = {"cleanup.policy", "retention.ms", "retention.bytes"};
  auto settings = co_await mirror::describe_settings(admin, mirror::ConfigResource::kTopic, topics, {}, keys);
  if (!settings)
    co_return failed_to(fmt::format("read the settings of topics on {}", side_of(admin)), settings.error());
  state.settings = std::move(*settings);
  for (const std::string& name : topics) {
    const client::TopicInfo* topic = admin.cluster().metadata().topic(name);
    if (topic == nullptr || topic->partitions.empty() || !state.settings.contains(name))
      co_return fail(Errc::kWouldBlock, fmt::format("Failed to describe the topic {} on {}", name, side_of(admin)));
    PropertyMap& values = state.settings[name].values;
    const auto limit = [&values](const char* key) {
      return values["cleanup.policy"].contains("delete") ? parse_number<std::int64_t>(values[key]).value_or(-1) : -1;
    };
    for (const client::PartitionInfo& partition : topic->partitions) {
      state.logs[{name, partition.index}] = {.topic_id = topic->id,
                                             .leader_epoch = partition.leader_epoch,
                                             .is_compacted = values["cleanup.policy"].contains("compact"),
                                             .retention_ms = limit("retention.ms"),
                                             .retention_bytes = limit("retention.bytes")};
    }
  }
  for (const auto logs =
           co_await mirror::list_log_bounds(admin, map_keys(state.logs), client::IsolationLevel::kReadCommitted);
       const auto& [key, bounds] : logs) {
    if (!bounds) co_return failed_to(fmt::format("read {} on {}", partition_name(key), side_of(admin)), bounds.error());
    mirror::LogState& log = state.logs.at(key);
    log.start = bounds->start;
    log.end = bounds->end;
    if (log.end < bounds->high_watermark) {
      state.unknowns.push_back(fmt::format("{} on {} has an open transaction or new records at offset {}",
                                           partition_name(key), side_of(admin), log.end));
    }
  }
  co_return Result<>{};
}

// By topic, after the logs have been compared. A copy that keeps offsets has the times of the markers.
std::map<std::string, std::int64_t> ClusterVerifier::marker_leads_ms() const {
  std::map<std::string, std::int64_t> leads_ms;
  for (const auto& [key, comparison] : comparisons_) {
    if (!options_.requires_equal_offsets)
      leads_ms[key.topic] = std::max(leads_ms[key.topic], comparison.marker_lead_ms());
  }
  return leads_ms;
}

// For the copies of a MirrorMaker file, which are not meant to have the same settings.
void ClusterVerifier::compare_settings() {
  auto leads_ms = marker_leads_ms();
  for (const auto& [name, source] : source_.settings) {
    const auto copy = target_.settings.find(policy_.remote_topic(name));
    if (copy == target_.settings.end()) continue;
    std::vector<mirror::Shortfall> shortfalls = mirror::find_shortfalls(copy->second.values, source.values);
    if (auto early = mirror::find_early_expiry(copy->second.values, source.values, leads_ms[name]))
      shortfalls.push_back(std::move(*early));
    for (const mirror::Shortfall& shortfall : shortfalls) {
      // The other effects show in the records.
      auto& texts = shortfall.effect == mirror::Shortfall::Effect::kDeletes ? result_.differences : result_.notes;
      texts.push_back(fmt::format("{}: the target has {}", name, shortfall.describe()));
    }
  }
}

// With more partitions, producers place each key elsewhere after the switch. Only in some topics can that be accepted.
void ClusterVerifier::compare_partition_counts() {
  for (const auto& [key, log] : source_.logs) {
    const TopicPartition next{key.topic, key.partition + 1};
    if (source_.logs.contains(next) || !target_.logs.contains(copy_of(next))) continue;
    const auto last = std::prev(target_.logs.upper_bound({policy_.remote_topic(key.topic), INT32_MAX}));
    if (is_migration_ && !log.is_compacted && !options_.requires_equal_offsets) continue;
    auto& texts = log.is_compacted || options_.requires_equal_offsets ? result_.differences : result_.notes;
    texts.push_back(fmt::format("{}: the target has {} partitions and the source {}, so keys will change partitions",
                                key.topic, last->first.partition + 1, next.partition));
  }
}

Task<void> ClusterVerifier::prepare_comparisons() {
  std::map<std::string, mirror::ComparisonCheckpoint> checkpoints;
  if (options_.checkpoints == VerifierOptions::Checkpoints::kContinue) {
    auto stored = co_await history_.read_verified();
    if (stored) checkpoints = std::move(*stored);
    if (!stored) result_.notes.push_back("The earlier verification cannot be read: " + stored.error().message);
  }
  std::erase_if(comparisons_, [this](const auto& entry) { return !source_.logs.contains(entry.first); });
  bool needs_sizes = false;
  for (const auto& [key, log] : source_.logs) {
    const mirror::PartitionComparison::Options options{{source_cluster_, key},
                                                       {target_cluster_, copy_of(key)},
                                                       options_.requires_equal_offsets,
                                                       options_.allows_extra_records};
    const auto [entry, is_new] = comparisons_.try_emplace(key, options);
    if (is_new && checkpoints.contains(partition_name(key))) entry->second.restore(checkpoints.at(partition_name(key)));
    needs_sizes |= log.retention_bytes >= 0;
  }
  sizes_.clear();
  if (needs_sizes) sizes_ = co_await mirror::describe_partition_sizes(source_admin_);
  first_unread_.clear();
  if (options_.ignores_expired_records) co_return;
  for (const auto& [name, group] : source_.groups) {
    for (const auto& [key, commit] : group.offsets) {
      first_unread_[key] = std::min(find_or(first_unread_, key, INT64_MAX), commit.first);
    }
  }
}

Task<client::Answer<>> ClusterVerifier::refresh_log_starts(const TopicPartition& key) {
  for (const auto& [admin, partition] : {std::pair(&target_admin_, copy_of(key)), std::pair(&source_admin_, key)}) {
    const std::map<TopicPartition, std::int64_t> wanted{{partition, client::kEarliestTimestamp}};
    const auto starts = co_await admin->list_offsets(wanted);
    DOHLE_CO_ASSIGN(const client::ListedOffset start, starts.at(partition));
    mirror::LogState& log = (admin == &source_admin_ ? source_ : target_).logs.at(partition);
    log.start = std::min(start.offset, log.end);
  }
  if (sizes_.contains(key)) sizes_ = co_await mirror::describe_partition_sizes(source_admin_);
  co_return client::Answer<>{};
}

// Retention goes on during the comparison, which may take hours.
Task<client::Answer<std::vector<std::string>>> ClusterVerifier::compare_partition(const TopicPartition& key) {
  constexpr int kMaxAttempts = 5;
  const mirror::LogState& log = source_.logs.at(key);
  for (int attempt = 1;; ++attempt) {
    mirror::RetentionLimits limits;
    if (log.retention_ms >= 0) limits.cutoff_ms = clock_.wall_ms() - log.retention_ms;
    if (log.retention_bytes >= 0 && !log.is_compacted && sizes_.contains(key))
      limits.excess_bytes = sizes_.at(key) - log.retention_bytes;
    const std::int64_t first_unread = find_or(first_unread_, key, INT64_MAX);
    auto differences = co_await comparisons_.at(key).compare(log, target_.logs.at(copy_of(key)), limits, first_unread);
    if (differences || differences.error().code != protocol::ErrorCode::kOffsetOutOfRange || attempt == kMaxAttempts)
      co_return differences;
    DOHLE_CO_TRY(co_await refresh_log_starts(key));
  }
}

Task<runtime::Unit> ClusterVerifier::compare_partitions(std::vector<TopicPartition>& queue) {
  while (!queue.empty()) {
    const TopicPartition key = std::move(queue.back());
    queue.pop_back();
    const std::string name = partition_name(key);
    if (!target_.logs.contains(copy_of(key))) {
      result_.differences.push_back(fmt::format("{}: the target has no {}", name, partition_name(copy_of(key))));
      continue;
    }
    const auto differences = co_await compare_partition(key);
    if (!differences) {
      result_.unknowns.push_back(fmt::format("Failed to compare {}: {}", name, differences.error().message));
      continue;
    }
    const mirror::PartitionComparison& comparison = comparisons_.at(key);
    const bool has_unread = comparison.required_start() < comparison.expired_end();
    for (const std::string& text : *differences)
      result_.differences.push_back(fmt::format(
          "{}: {}{}", name, text, has_unread ? " (a group has not read expired records; see --ignore-expired)" : ""));
    if (!differences->empty()) continue;
    equal_partitions_.insert(key);
    const std::int64_t start = source_.logs.at(key).start;
    if (start < comparison.required_start())
      result_.notes.push_back(fmt::format("{}: offsets {} to {} have expired, and were not compared", name, start,
                                          comparison.required_start() - 1));
    if (options_.requires_equal_offsets && target_.logs.at(copy_of(key)).start < start)
      result_.notes.push_back(fmt::format("{}: only the source has deleted the offsets before {}", name, start));
    if (const std::int64_t extra = comparison.extra_records(); extra > 0)
      result_.notes.push_back(
          fmt::format("{}: {} records on the target are repeated, or not on the source", name, extra));
  }
  co_return runtime::Unit{};
}

// Their records, and then the positions of the groups in them.
Task<void> ClusterVerifier::compare_logs(std::vector<TopicPartition> partitions) {
  constexpr std::size_t kConcurrentComparisons = 8;
  equal_partitions_.clear();
  std::vector<Task<runtime::Unit>> workers;
  while (workers.size() < kConcurrentComparisons) workers.push_back(compare_partitions(partitions));
  static_cast<void>(co_await runtime::start_all(std::exchange(workers, {})));
  std::vector<std::string> groups = map_keys(source_.groups);
  while (workers.size() < kConcurrentComparisons) workers.push_back(compare_positions(groups));
  static_cast<void>(co_await runtime::start_all(std::move(workers)));
}

// A failure only makes --promote slower.
Task<void> ClusterVerifier::store_checkpoints() {
  std::map<std::string, std::string> checkpoints;
  for (const auto& [key, comparison] : comparisons_) {
    const auto checkpoint = comparison.checkpoint();
    checkpoints[partition_name(key)] = checkpoint ? checkpoint->encode() : "";
  }
  const auto stored =
      co_await history_.store_verified(std::move(checkpoints), config_.number("checkpoints.topic.replication.factor"));
  if (stored || target_cluster_.closed() ||
      std::exchange(checkpoint_error_, stored.error().message) == stored.error().message)
    co_return;
  log::warn("mirror", "--promote will read all records again. {}", checkpoint_error_);
}

Task<client::Answer<>> ClusterVerifier::compare_position(const std::string& group, const TopicPartition& key) {
  const GroupState& original = source_.groups.at(group);
  const auto report = [&](std::string_view text) {
    result_.differences.push_back(fmt::format("group {}, {}: {}", group, partition_name(key), text));
  };
  auto [committed, epoch] = original.offsets.at(key);
  const GroupState* copy = find_or_null(target_.groups, group);
  if (copy == nullptr || copy->kind != original.kind || !copy->offsets.contains(copy_of(key))) {
    if (target_.unknowns.empty())
      report(fmt::format("it has offset {} on the source, and none on the target", committed));
    co_return client::Answer<>{};
  }
  const std::int64_t position = copy->offsets.at(copy_of(key)).first;
  if (epoch >= 0 && epoch != source_.logs.at(key).leader_epoch) {
    std::map<TopicPartition, std::int32_t> epochs{{key, epoch}};
    const auto ends = co_await mirror::find_epoch_ends(source_admin_, std::move(epochs));
    if (!ends.at(key)) co_return std::unexpected(ends.at(key).error());
    if (ends.at(key)->offset >= 0) committed = std::min(committed, ends.at(key)->offset);
  }
  if (options_.requires_equal_offsets) {
    if (position != committed)
      report(fmt::format("it has offset {} on the source, and {} on the target", committed, position));
    // A compacted copy may lack a tombstone that the group has not read.
    if (position != committed || !source_.logs.at(key).is_compacted) co_return client::Answer<>{};
  }
  DOHLE_CO_ASSIGN(const bool is_safe, co_await comparisons_.at(key).skips_nothing(committed, position));
  if (!is_safe)
    report(
        fmt::format("offset {} on the target skips records that follow offset {} on the source", position, committed));
  co_return client::Answer<>{};
}

Task<runtime::Unit> ClusterVerifier::compare_positions(std::vector<std::string>& queue) {
  while (!queue.empty()) {
    const std::string name = std::move(queue.back());
    queue.pop_back();
    for (const auto& [key, offset] : source_.groups.at(name).offsets) {
      if (!equal_partitions_.contains(key)) continue;
      if (const auto compared = co_await compare_position(name, key); !compared)
        result_.unknowns.push_back(fmt::format("Failed to compare the group {}: {}", name, compared.error().message));
    }
  }
  co_return runtime::Unit{};
}

// Offsets that only the target has. Checkpoints tell a consumer group that a mirror has copied from one that began on
// the target. Share groups have none.
void ClusterVerifier::find_extra_offsets() {
  std::map<TopicPartition, TopicPartition> origins;
  for (const auto& [key, log] : source_.logs) origins[copy_of(key)] = key;
  for (const auto& [name, group] : target_.groups) {
    const GroupState* original = find_or_null(source_.groups, name);
    for (const auto& [copy, commit] : group.offsets) {
      if (!origins.contains(copy) || (original != nullptr && original->offsets.contains(origins.at(copy)))) continue;
      const bool was_copied = group.kind == GroupKind::kShare ? options_.requires_equal_offsets
                                                              : history_.copied_groups().contains({name, copy});
      const mirror::LogState& log = source_.logs.at(origins.at(copy));
      const bool may_skip = original != nullptr && log.start < log.end && target_.logs.contains(copy) &&
                            commit.first > target_.logs.at(copy).start;
      if (!was_copied && !may_skip) continue;
      result_.differences.push_back(fmt::format(
          "group {}, {}: {}, but the target still has {}", name, partition_name(origins.at(copy)),
          was_copied ? "the source has deleted its offset" : "it has no offset on the source", commit.first));
    }
  }
}

// Records that are on neither cluster.
void ClusterVerifier::find_past_losses() {
  for (const auto& [warning, location] : history_.warnings()) result_.warnings.push_back(warning.text);
  for (const auto& [key, position] : history_.positions()) {
    const auto log = source_.logs.find(key);
    if (log == source_.logs.end() || log->second.topic_id != position.source_id) continue;
    if (position.next < 0 || position.next >= log->second.start) continue;
    result_.unknowns.push_back(
        fmt::format("{}: the mirror's stored position is {}, and the source has deleted the offsets before {}",
                    partition_name(key), position.next, log->second.start));
  }
}

// The comparison may have taken hours.
Task<Result<>> ClusterVerifier::look_for_changes_on_target(std::vector<std::string> copies) {
  const auto report = [this](const std::string& what) {
    result_.unknowns.push_back(what + " changed on the target during the comparison");
  };
  ClusterState target;
  DOHLE_CO_TRY(result_of(co_await target_admin_.refresh_metadata(), "reach the target"));
  co_await read_groups(target_admin_, target);
  DOHLE_CO_TRY(co_await read_logs(target_admin_, std::move(copies), target));
  std::vector<TopicPartition> shortened;
  for (const auto& [key, log] : source_.logs) {
    if (!target_.logs.contains(copy_of(key))) continue;
    mirror::LogState& before = target_.logs.at(copy_of(key));
    mirror::LogState now = target.logs[copy_of(key)];
    now.end = std::min(now.end, before.end);
    if (now.start > before.start) shortened.push_back(key);
    before.start = std::max(before.start, std::min(now.start, before.end));
    if (now != before) report(partition_name(copy_of(key)));
  }
  // Usually by retention, which is harmless if the records have expired on the source too.
  if (result_.differences.empty() && !shortened.empty()) {
    for (const TopicPartition& key : shortened) static_cast<void>(co_await refresh_log_starts(key));
    co_await compare_logs(std::move(shortened));
  }
  for (const auto& [name, before] : target_.settings) {
    if (target.settings[name].values != before.values) report("The settings of " + name);
  }
  // The group may be consuming other topics there.
  for (const auto& [name, group] : source_.groups) {
    const auto has_moved = [&](const auto& entry) {
      return target.groups[name].offsets[copy_of(entry.first)] != target_.groups[name].offsets[copy_of(entry.first)];
    };
    if (std::ranges::any_of(group.offsets, has_moved)) report("The group " + name);
  }
  co_return Result<>{};
}

Task<Result<>> ClusterVerifier::look_for_changes_on_source() {
  ClusterState source;
  DOHLE_CO_ASSIGN(std::vector<std::string> topics, co_await list_selected_topics(source_admin_, policy_, "the source"));
  co_await read_groups(source_admin_, source);
  DOHLE_CO_TRY(co_await read_logs(source_admin_, std::move(topics), source));
  // Retention takes nothing from the copy.
  for (auto& [key, log] : source.logs) {
    if (source_.logs.contains(key)) log.start = std::min(log.start, source_.logs.at(key).start);
  }
  const auto has_same_settings = [&source](const auto& before) {
    return source.settings[before.first].values == before.second.values;
  };
  result_.is_source_unchanged = source.groups == source_.groups && source.logs == source_.logs &&
                                source.unknowns.empty() && std::ranges::all_of(source_.settings, has_same_settings);
  co_return Result<>{};
}

// The target is read first, so that it has nothing that is newer than what is read of the source.
Task<Result<>> ClusterVerifier::compare_clusters() {
  DOHLE_CO_ASSIGN(const std::vector<std::string> topics,
                  co_await list_selected_topics(source_admin_, policy_, "the source"));
  if (const auto pattern = policy_.unmatched_topic_pattern(topics); pattern || topics.empty())
    result_.unknowns.push_back(pattern.value_or("The empty filter") + " matches no topic of the source");
  DOHLE_CO_TRY(result_of(co_await target_admin_.refresh_metadata(), "reach the target"));
  if (!is_migration_) note_omitted_topics();
  result_.topics.insert(topics.begin(), topics.end());
  auto copies = to_vector(topics, [this](const std::string& name) { return policy_.remote_topic(name); });
  co_await read_groups(target_admin_, target_);
  co_await read_groups(source_admin_, source_);
  DOHLE_CO_TRY(co_await read_logs(target_admin_, copies, target_));
  DOHLE_CO_TRY(co_await read_logs(source_admin_, topics, source_));
  const std::int64_t quiet_until_ms = runtime::deadline_ms(clock_.now().ms(), options_.min_quiet_ms);
  compare_partition_counts();

  co_await prepare_comparisons();
  co_await compare_logs(map_keys(source_.logs));
  // An incomplete copy has another end offset, even if its records keep theirs.
  std::set<std::string> renumbered_topics;
  for (const TopicPartition& key : equal_partitions_) {
    if (!comparisons_.at(key).has_equal_offsets()) renumbered_topics.insert(key.topic);
  }
  if (!is_migration_) compare_settings();
  if (options_.checkpoints == VerifierOptions::Checkpoints::kStore) co_await store_checkpoints();

  DOHLE_CO_TRY(result_of(co_await history_.catch_up(), "read the mirror's topics on the target"));
  if (source_.unknowns.empty()) find_extra_offsets();
  find_past_losses();
  DOHLE_CO_TRY(result_of(co_await look_for_hidden_names(), "check the mirror's permissions on the source"));
  const std::int64_t wait_ms = quiet_until_ms - clock_.now().ms();
  if (wait_ms > 0 && result_.differences.empty()) co_await runtime::sleep_for(std::chrono::milliseconds(wait_ms));
  DOHLE_CO_TRY(co_await look_for_changes_on_target(std::move(copies)));
  DOHLE_CO_TRY(co_await look_for_changes_on_source());
  if (!is_migration_) co_return Result<>{};
  const MigrationReport migration = report();
  DOHLE_CO_ASSIGN(mirror::MigrationState state, co_await migration.read(topics));
  state.source.marker_leads_ms = marker_leads_ms();
  state.source.renumbered_topics = std::move(renumbered_topics);
  migration.add_differences(state, source_.all_offsets, result_);
  co_return Result<>{};
}

Task<Verification> ClusterVerifier::verify() {
  source_ = target_ = {};
  result_ = {};
  if (const auto compared = co_await compare_clusters(); !compared)
    result_.unknowns.push_back(compared.error().message);
  for (const ClusterState* state : {&source_, &target_})
    result_.unknowns.insert(result_.unknowns.end(), state->unknowns.begin(), state->unknowns.end());
  result_.partitions = std::ssize(source_.logs);
  result_.groups = std::ssize(source_.groups);
  for (const auto& [key, comparison] : comparisons_) {
    result_.records += comparison.matched_records();
    result_.read_records += comparison.read_records();
  }
  for (auto* texts : {&result_.differences, &result_.unknowns, &result_.notes}) {
    std::ranges::sort(*texts);
    texts->erase(std::unique(texts->begin(), texts->end()), texts->end());
  }
  co_return std::move(result_);
}

}  // namespace
}  // namespace dohle::connect::mm2

namespace dohle::connect {

Result<std::unique_ptr<MirrorVerifier>> MirrorVerifier::open(runtime::Shard& shard, VerifierOptions options) {
  const Config config(mm2::mirror_keys(), options.flow);
  DOHLE_ASSIGN(mm2::ReplicationPolicy policy, mm2::ReplicationPolicy::from(config));
  const auto client_config = [&config](std::string_view side) {
    PropertyMap properties = mm2::client_properties(config, side, "consumer");
    properties.try_emplace("default.api.timeout.ms", "10000");
    return client::ClientConfig::from(properties);
  };
  DOHLE_ASSIGN(client::ClientConfig source, client_config("source"));
  DOHLE_ASSIGN(client::ClientConfig target, client_config("target"));
  return std::make_unique<mm2::ClusterVerifier>(shard, std::move(options), std::move(policy), std::move(source),
                                                std::move(target));
}

runtime::Task<Result<Verification>> verify_mirror(runtime::Shard& shard, VerifierOptions options) {
  DOHLE_CO_ASSIGN(const auto verifier, MirrorVerifier::open(shard, std::move(options)));
  Verification result = co_await verifier->verify();
  co_await verifier->close();
  co_return result;
}

runtime::Task<Result<MigrationPlan>> plan_migration(runtime::Shard& shard, VerifierOptions options) {
  DOHLE_CO_ASSIGN(const auto verifier, MirrorVerifier::open(shard, std::move(options)));
  const mm2::MigrationReport report = static_cast<mm2::ClusterVerifier&>(*verifier).report();
  Result<MigrationPlan> plan = co_await report.plan();
  co_await verifier->close();
  co_return plan;
}

}  // namespace dohle::connect
