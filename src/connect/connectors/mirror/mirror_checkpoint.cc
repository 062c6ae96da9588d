// MirrorCheckpointConnector: translates the committed offsets of the source's groups, writes them as checkpoints and,
// if asked to, commits them on the target.
#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <base/log.h>
#include <base/prometheus.h>
#include <fmt/format.h>
#include <mirror/foreign_records.h>
#include <mirror/log_bounds.h>
#include <mirror/preserving/topic_links.h>
#include <mirror/record_reader.h>

#include "api/sensors.h"
#include "connectors/mirror/copy_evidence.h"
#include "connectors/mirror/group_offsets.h"
#include "connectors/mirror/mirror_clients.h"
#include "connectors/mirror/mirror_connectors.h"
#include "connectors/mirror/mirror_records.h"
#include "connectors/mirror/mirror_settings.h"
#include "connectors/mirror/topic_sync.h"
#include "data/json_members.h"

namespace dohle::connect::mm2 {
namespace {

using protocol::ErrorCode;
using runtime::Task;
using Checkpoints = std::map<TopicPartition, Checkpoint>;  // of one group, by the partition on the target

// The state of one partition according to its offset syncs.
struct SyncedPartition {
  mirror::OffsetMap map;
  std::string target_id;  // of the copy that `map` describes; empty with Java's syncs
  mirror::ForeignRange foreign = {};
  bool was_recreated = false;  // earlier checkpoints may refer to a previous copy
  // What another mirror has written may include records of other producers. It is inspected backward, as far as groups
  // have to pass it.
  std::int64_t inherited_end = 0;
  std::int64_t uninspected_end = 0;

  [[nodiscard]] bool may_have_foreign_records() const { return !foreign.empty() || inherited_end > 0; }
  void inherit(std::int64_t end) {
    if (end > inherited_end) inherited_end = uninspected_end = end;
  }
};

class MirrorCheckpointTask final : public SourceTask {
 public:
  MirrorCheckpointTask(TaskContext context, ReplicationPolicy policy)
      : context_(std::move(context)), policy_(std::move(policy)), clients_(context_) {}

  Result<> open() {
    Result<> opened;
    clients_.on_shard([&] { opened = connect(); });
    return opened;
  }
  Result<std::vector<SourceRecord>> poll() override {
    return clients_.run([this] { return work(); });
  }
  void stored(std::span<const std::int64_t> /*offsets*/) override {
    for (const auto& [labels, created] : std::exchange(unacknowledged_, {})) {
      context_.sensors->record_time(Sensor::kCheckpointLatency, created, labels);
    }
  }
  [[nodiscard]] SourceHealth health() const override {
    const std::int64_t round_ms =
        std::max(interval_ms(context_.config, "emit.checkpoints"), interval_ms(context_.config, "sync.group.offsets"));
    return {.lag = changes_,
            .warning = warning_,
            .backlog = changes_ ? Backlog::kNone : Backlog::kUnknown,
            .measure_interval = std::chrono::milliseconds(std::max<std::int64_t>(round_ms, 0))};
  }

 private:
  Result<> connect();
  Task<Result<>> read_new(client::Admin& admin, std::string topic, mirror::RecordVisitor visit);
  Task<Result<std::vector<SourceRecord>>> work();
  Task<Result<>> load_checkpoints();
  Task<void> list_groups();
  void take_sync(const client::ConsumerRecord& record);
  [[nodiscard]] std::int64_t translate(const std::string& group, const TopicPartition& partition,
                                       const client::TopicInfo& copy, std::int64_t committed);
  Task<Result<>> translate_all();
  [[nodiscard]] bool is_own_commit(const std::string& group, const TopicPartition& partition, std::int64_t offset);
  [[nodiscard]] bool has_syncs(const std::string& topic);
  Task<std::set<std::string>> find_uncopied_topics(std::set<std::string> topics);
  Task<std::set<std::string>> find_unlinked_topics(std::set<std::string> topics);
  Task<void> find_truncations(const GroupOffsets& source);
  [[nodiscard]] Checkpoints translate_group(const std::string& group, const client::Offsets& offsets);
  Task<void> start_at_log_starts(std::map<std::string, Checkpoints>& translated);
  [[nodiscard]] std::int64_t first_unread(const TopicPartition& partition, const client::Offsets& present) const {
    return std::max(find_or(present, partition).offset, find_or(log_starts_, partition));
  }
  Task<void> inspect_inherited_records(const GroupOffsets& present);
  Task<GroupOffsets> inspect_target(bool commits);
  [[nodiscard]] std::int64_t safe_offset(const Checkpoint& checkpoint, const client::Offsets& present);
  [[nodiscard]] client::Offsets plan_commit(const std::string& group, const client::Offsets& present);
  Task<client::Answer<>> commit_group(std::string group, client::Offsets changes);
  Task<void> commit_on_target(GroupOffsets& present);
  void update_warning();
  [[nodiscard]] std::vector<SourceRecord> changed_checkpoints(const GroupOffsets& present);

  TaskContext context_;
  ReplicationPolicy policy_;
  MirrorClients clients_;
  std::optional<client::Admin> source_;
  std::optional<client::Admin> target_;
  // These two have the settings of the consumers.
  std::optional<client::Admin> syncs_cluster_;
  std::optional<client::Admin> earlier_checkpoints_cluster_;  // until they are loaded
  mirror::LogFollower follower_;
  const bool has_syncs_on_target_ = context_.config.is("offset-syncs.topic.location", "target");
  Schedule group_refresh_{interval_ms(context_.config, "refresh.groups"), true};
  Schedule emission_{interval_ms(context_.config, "emit.checkpoints")};
  Schedule group_sync_{interval_ms(context_.config, "sync.group.offsets")};

  Groups groups_;
  std::map<TopicPartition, SyncedPartition> synced_;
  std::map<TopicPartition, TopicPartition> origins_;  // of the partitions on the target
  // These two are cleared in each round.
  std::map<std::pair<TopicPartition, std::int32_t>, client::Answer<client::ListedOffset>> epoch_ends_;
  std::map<TopicPartition, std::int64_t> log_starts_;  // of some copies
  std::map<std::string, Checkpoints> latest_;
  std::map<std::string, Checkpoints> emitted_;
  std::map<std::string, runtime::MonotonicTime> unacknowledged_;           // checkpoints, by the labels of their metric
  std::map<std::string, client::Offsets> committed_;                       // on the target, by this task
  std::map<std::string, std::map<TopicPartition, std::int64_t>> reached_;  // the last checkpoints that groups had there
  std::map<std::string, client::Offsets> unstored_commits_;
  std::optional<std::int64_t> changes_;  // of translations, in the last round; nothing if it failed
  bool is_inspecting_ = false;           // the next round follows at once
  // Each is from the last round of its kind.
  std::vector<std::string> listing_problems_;
  std::vector<std::string> read_problems_;
  std::vector<std::string> commit_problems_;
  std::set<std::string> hold_problems_;  // why groups stay before their translated offsets
  std::string warning_;
};

Result<> MirrorCheckpointTask::connect() {
  DOHLE_ASSIGN(source_, clients_.connect("source", "admin"));
  DOHLE_ASSIGN(target_, clients_.connect("target", "admin"));
  DOHLE_ASSIGN(syncs_cluster_, clients_.connect(has_syncs_on_target_ ? "target" : "source", "consumer"));
  DOHLE_ASSIGN(earlier_checkpoints_cluster_, clients_.connect("target", "consumer"));
  return {};
}

// Of an internal topic, which has one partition.
Task<Result<>> MirrorCheckpointTask::read_new(client::Admin& admin, std::string topic, mirror::RecordVisitor visit) {
  const auto read = co_await follower_.read_new(admin, std::vector{TopicPartition{topic, 0}}, std::move(visit));
  co_return result_of(read, "read " + topic);
}

// They may be better than what the offset syncs that survive compaction give.
Task<Result<>> MirrorCheckpointTask::load_checkpoints() {
  DOHLE_CO_TRY(co_await create_internal_topic(*target_, policy_.checkpoints_topic(),
                                              context_.config.number("checkpoints.topic.replication.factor")));
  const auto take = [this](const client::ConsumerRecord& record) {
    const auto checkpoint = decode_checkpoint(text_or_empty(record.key), text_or_empty(record.value));
    if (checkpoint) emitted_[checkpoint->group][checkpoint->partition] = *checkpoint;
  };
  DOHLE_CO_TRY(co_await read_new(*earlier_checkpoints_cluster_, policy_.checkpoints_topic(), take));
  earlier_checkpoints_cluster_.reset();
  co_return Result<>{};
}

Task<void> MirrorCheckpointTask::list_groups() {
  GroupListing listing = co_await list_selected_groups(*source_, policy_, policy_.source());
  // The groups of an unavailable coordinator have not been deleted.
  if (!listing.problems.empty()) listing.groups.merge(groups_);
  if (listing.problems.empty()) group_refresh_.done(clients_.now_ms());
  listing_problems_ = std::move(listing.problems);
  groups_.clear();
  for (const auto& [name, kind] : listing.groups) {
    if (kind == GroupKind::kConsumer) {
      groups_[name] = kind;
    } else if (!context_.config.flag("offsets.preserved")) {
      listing_problems_.push_back(fmt::format("The offsets of the share group {} are not copied", name));
    }
  }
  if (const auto pattern = policy_.unmatched_group_pattern(map_keys(listing.groups)))
    listing_problems_.push_back(
        fmt::format("{} matches no group that can be copied from {}", *pattern, policy_.source()));
  std::erase_if(latest_, [this](const auto& entry) { return !groups_.contains(entry.first); });
  std::erase_if(emitted_, [this](const auto& entry) { return !groups_.contains(entry.first); });
  std::erase_if(reached_, [this](const auto& entry) { return !groups_.contains(entry.first); });
  std::erase_if(committed_, [this](const auto& entry) { return !groups_.contains(entry.first); });
}

void MirrorCheckpointTask::take_sync(const client::ConsumerRecord& record) {
  const auto header = [&record](std::string_view key) -> std::optional<std::string_view> {
    const auto* found = find_by(record.headers, &records::Header::key, key);
    return found == nullptr ? std::nullopt : std::optional(text_or_empty(found->value));
  };
  auto sync =
      decode_offset_sync(text_or_empty(record.key), text_or_empty(record.value), header(kRunLengthHeader).value_or(""));
  if (!sync) return;
  sync->run.replaces = header(kReplacesHeader).has_value();
  SyncedPartition& synced = synced_[sync->partition];
  const std::string_view target_id = header(kTargetIdHeader).value_or("");
  if (!target_id.empty() && !synced.target_id.empty() && target_id != synced.target_id)
    synced = {.map = {}, .target_id = {}, .was_recreated = true};
  synced.target_id = target_id;
  synced.map.add(sync->run);
  synced.foreign.add(decode_foreign_range(header(kForeignHeader).value_or("")));
  synced.inherit(decode_foreign_range(header(kInheritedHeader).value_or("")).end);
  if (!header(kForeignHeader)) synced.inherit(sync->run.downstream + 1);
}

// -1 if nothing is known about that offset.
std::int64_t MirrorCheckpointTask::translate(const std::string& group, const TopicPartition& partition,
                                             const client::TopicInfo& copy, std::int64_t committed) {
  const SyncedPartition& synced = synced_[partition];
  if (!synced.target_id.empty() && synced.target_id != copy.id.to_string()) return -1;
  if (const auto translated = synced.map.translate(committed)) return *translated;
  const auto earlier = emitted_[group].find({copy.name, partition.partition});
  const bool holds = earlier != emitted_[group].end() && !synced.was_recreated &&
                     earlier->second.upstream <= committed && earlier->second.downstream <= synced.map.downstream_end();
  return holds ? earlier->second.downstream : -1;
}

bool MirrorCheckpointTask::has_syncs(const std::string& topic) {
  const client::TopicInfo* copy = target_->cluster().metadata().topic(policy_.remote_topic(topic));
  for (auto at = synced_.lower_bound({topic, 0}); at != synced_.end() && at->first.topic == topic; ++at) {
    const SyncedPartition& synced = at->second;
    if (copy == nullptr || synced.map.downstream_end() == 0) continue;
    if (synced.target_id.empty() || synced.target_id == copy->id.to_string()) return true;
  }
  return false;
}

// If offsets are kept: the topics whose copies have been promoted, or are those of an earlier topic with that name.
Task<std::set<std::string>> MirrorCheckpointTask::find_unlinked_topics(std::set<std::string> topics) {
  const auto links = co_await mirror::describe_links(*target_, std::vector(topics.begin(), topics.end()));
  if (!links) {
    read_problems_.push_back(failed_to("read the settings of mirror topics", links.error()).error().message);
    co_return topics;
  }
  for (const auto& [name, link] : *links) {
    if (mirror::is_mirror_of(link, source_->cluster().metadata(), name)) topics.erase(name);
  }
  co_return topics;
}

// The source task may leave out a topic that has records on both clusters. Only an offset sync shows that it has not.
Task<std::set<std::string>> MirrorCheckpointTask::find_uncopied_topics(std::set<std::string> topics) {
  if (context_.config.flag("offsets.preserved")) co_return co_await find_unlinked_topics(std::move(topics));
  if (!context_.config.flag("duplicate.check.enabled")) topics.clear();
  std::erase_if(topics, [this](const std::string& topic) { return has_syncs(topic); });
  for (client::Admin* admin : {&*target_, &*source_}) {
    const auto name_of = [&](const std::string& topic) {
      return admin == &*source_ ? topic : policy_.remote_topic(topic);
    };
    std::vector<TopicPartition> partitions = mirror::partitions_of(admin->cluster(), to_vector(topics, name_of));
    std::set<std::string> used;
    const auto isolation = client::IsolationLevel::kReadUncommitted;
    for (const auto logs = co_await mirror::list_log_bounds(*admin, std::move(partitions), isolation);
         const auto& [key, bounds] : logs) {
      if (!bounds || bounds->start < bounds->end) used.insert(key.topic);
    }
    std::erase_if(topics, [&](const std::string& topic) { return !used.contains(name_of(topic)); });
  }
  co_return topics;
}

// After a truncation, a group continues at the end of its commit's leader epoch (KIP-320).
Task<void> MirrorCheckpointTask::find_truncations(const GroupOffsets& source) {
  epoch_ends_.clear();
  for (;;) {
    // A request has one epoch for each partition.
    std::map<TopicPartition, std::int32_t> epochs;
    for (const auto& [group, offsets] : source.offsets) {
      for (const auto& [key, commit] : offsets) {
        const client::PartitionInfo* info = source_->cluster().metadata().partition(key.topic, key.partition);
        if (commit.leader_epoch < 0 || info == nullptr || info->leader_epoch == commit.leader_epoch) continue;
        if (!epoch_ends_.contains({key, commit.leader_epoch})) epochs[key] = commit.leader_epoch;
      }
    }
    if (epochs.empty()) co_return;
    for (auto answers = co_await mirror::find_epoch_ends(*source_, epochs); auto& [key, end] : answers)
      epoch_ends_.emplace(std::pair(key, epochs.at(key)), std::move(end));
  }
}

Checkpoints MirrorCheckpointTask::translate_group(const std::string& group, const client::Offsets& offsets) {
  Checkpoints checkpoints;
  for (const auto& [partition, commit] : offsets) {
    const TopicPartition remote{policy_.remote_topic(partition.topic), partition.partition};
    const client::TopicInfo* copy = target_->cluster().metadata().topic(remote.topic);
    if (copy == nullptr || copy->partition(remote.partition) == nullptr) continue;
    std::int64_t position = commit.offset;
    if (const auto found = epoch_ends_.find({partition, commit.leader_epoch}); found != epoch_ends_.end()) {
      const auto& end = found->second;
      if (end && end->offset >= 0) position = std::min(position, end->offset);
      if (!end && end.error().code != ErrorCode::kUnsupportedVersion) {
        read_problems_.push_back(fmt::format("Failed to validate the offset of the group {} in {}-{}: {}", group,
                                             partition.topic, partition.partition, end.error().message));
        if (latest_[group].contains(remote)) checkpoints[remote] = latest_[group][remote];
        continue;
      }
    }
    origins_[remote] = partition;
    const client::TopicInfo* original = source_->cluster().metadata().topic(partition.topic);
    checkpoints[remote] = {
        group, remote, commit.offset, translate(group, partition, *copy, position),
        mirror::translate_metadata(commit.metadata, original == nullptr ? Uuid{} : original->id, copy->id)};
  }
  return checkpoints;
}

// For offsets without a mapping: a group without an offset would start where auto.offset.reset says, usually at the
// end.
Task<void> MirrorCheckpointTask::start_at_log_starts(std::map<std::string, Checkpoints>& translated) {
  std::map<TopicPartition, std::int64_t> wanted;
  for (const auto& [group, checkpoints] : translated) {
    for (const auto& [remote, checkpoint] : checkpoints) {
      const SyncedPartition& synced = synced_[origins_[remote]];
      if (checkpoint.downstream < 0 || synced.may_have_foreign_records()) wanted[remote] = client::kEarliestTimestamp;
    }
  }
  log_starts_.clear();
  if (wanted.empty()) co_return;
  for (const auto answers = co_await target_->list_offsets(std::move(wanted)); const auto& [remote, start] : answers) {
    if (start) log_starts_[remote] = start->offset;
    if (!start)
      read_problems_.push_back(failed_to("read the offsets of " + remote.topic, start.error()).error().message);
  }
  for (auto& [group, checkpoints] : translated) {
    for (auto& [remote, checkpoint] : checkpoints) {
      if (checkpoint.downstream < 0 && log_starts_.contains(remote)) checkpoint.downstream = log_starts_[remote];
    }
    std::erase_if(checkpoints, [](const auto& entry) { return entry.second.downstream < 0; });
  }
}

Task<Result<>> MirrorCheckpointTask::translate_all() {
  if (earlier_checkpoints_cluster_) DOHLE_CO_TRY(co_await load_checkpoints());
  DOHLE_CO_TRY(result_of(co_await source_->refresh_metadata(), "reach the cluster " + policy_.source()));
  if (group_refresh_.is_due(clients_.now_ms())) co_await list_groups();
  GroupOffsets source = co_await read_group_offsets(*source_, groups_, false);
  const auto take = [this](const client::ConsumerRecord& record) { take_sync(record); };
  DOHLE_CO_TRY(co_await read_new(*syncs_cluster_, policy_.offset_syncs_topic(has_syncs_on_target_), take));
  DOHLE_CO_TRY(result_of(co_await target_->refresh_metadata(), "reach the cluster " + policy_.target()));
  // After the syncs, so that its leader epochs show every truncation that they follow.
  DOHLE_CO_TRY(result_of(co_await source_->refresh_metadata(), "reach the cluster " + policy_.source()));
  read_problems_.clear();
  if (!source.errors.empty())
    read_problems_.push_back(describe_group_errors("read the offsets", policy_.source(), source.errors));
  std::set<std::string> topics;
  for (const auto& [group, offsets] : source.offsets) {
    for (const auto& [key, commit] : offsets) topics.insert(key.topic);
  }
  std::erase_if(topics, [this](const std::string& topic) { return !policy_.copies_topic(topic); });
  for (const auto answers = co_await find_uncopied_topics(topics); const std::string& topic : answers)
    topics.erase(topic);
  for (auto& [group, offsets] : source.offsets)
    std::erase_if(offsets, [&topics](const auto& entry) { return !topics.contains(entry.first.topic); });
  co_await find_truncations(source);
  std::map<std::string, Checkpoints> translated;
  for (const auto& [group, offsets] : source.offsets) translated[group] = translate_group(group, offsets);
  co_await start_at_log_starts(translated);
  changes_ = 0;
  for (auto& [group, checkpoints] : translated) {
    *changes_ += checkpoints != latest_[group];
    latest_[group] = std::move(checkpoints);
  }
  co_return Result<>{};
}

// The source partition under which a commit is stored. Java has the same one, and stores {"offset": 0}.
Value commit_key(const std::string& group, const TopicPartition& partition) {
  return object({{"group", group}, {"partition", partition.partition}, {"topic", partition.topic}});
}

// Whether that is the last offset that the mirror committed on the target, also before a restart.
bool MirrorCheckpointTask::is_own_commit(const std::string& group, const TopicPartition& partition,
                                         std::int64_t offset) {
  if (const auto* own = find_or_null(committed_[group], partition)) return own->offset == offset;
  return json_integer(context_.stored_offset(commit_key(group, partition)), "committed") == offset;
}

Task<void> MirrorCheckpointTask::inspect_inherited_records(const GroupOffsets& present) {
  constexpr std::int64_t kRoundMs = 10'000;
  std::map<TopicPartition, std::int64_t> starts;
  for (const auto& [group, checkpoints] : latest_) {
    const client::Offsets offsets = find_or(present.offsets, group);
    for (const auto& [partition, checkpoint] : checkpoints) {
      const std::int64_t from = first_unread(partition, offsets);
      if (from >= std::min(checkpoint.downstream, synced_[origins_[partition]].uninspected_end)) continue;
      starts[partition] = std::min(find_or(starts, partition, from), from);
    }
  }
  const std::int64_t deadline_ms = clients_.now_ms() + kRoundMs;
  for (const auto& [partition, start] : starts) {
    SyncedPartition& synced = synced_[origins_[partition]];
    while (start < synced.uninspected_end) {
      is_inspecting_ = clients_.now_ms() > deadline_ms;
      if (is_inspecting_) co_return;
      const mirror::LogRange copy{target_->cluster(), partition,
                                  std::max(start, synced.uninspected_end - mirror::kMaxInspectedOffsets),
                                  synced.uninspected_end};
      const auto foreign = co_await mirror::find_inherited_foreign_records(*source_, origins_[partition], copy);
      if (!foreign) {
        hold_problems_.insert(failed_to("inspect " + partition.topic, foreign.error()).error().message);
        break;
      }
      synced.foreign.add(*foreign);
      synced.uninspected_end = copy.first;
    }
  }
}

// Returns the offsets on the target of the groups that are to be committed, or that may have to be held.
Task<GroupOffsets> MirrorCheckpointTask::inspect_target(bool commits) {
  Groups groups;
  for (const auto& [group, checkpoints] : latest_) {
    for (const auto& [partition, checkpoint] : checkpoints) {
      if (commits || synced_[origins_[partition]].may_have_foreign_records()) groups[group] = GroupKind::kConsumer;
    }
  }
  GroupOffsets present = co_await read_group_offsets(*target_, std::move(groups), false);
  hold_problems_.clear();
  is_inspecting_ = false;
  if (changes_) co_await inspect_inherited_records(present);
  co_return present;
}

// The translated offset, or an earlier one if the group has yet to read records that another producer may have written.
std::int64_t MirrorCheckpointTask::safe_offset(const Checkpoint& checkpoint, const client::Offsets& present) {
  const TopicPartition& partition = checkpoint.partition;
  const SyncedPartition& synced = synced_[origins_[partition]];
  const std::int64_t from = first_unread(partition, present);
  const std::int64_t wanted = synced.foreign.limit(find_or(present, partition).offset, checkpoint.downstream, from);
  if (from < std::min(wanted, synced.uninspected_end)) {
    hold_problems_.insert(
        fmt::format("The group {} stays at offset {} of {}-{} on {} until the records that another mirror copied "
                    "have been inspected",
                    checkpoint.group, from, partition.topic, partition.partition, policy_.target()));
    return from;
  }
  if (wanted < checkpoint.downstream) {
    hold_problems_.insert(fmt::format(
        "The group {} stays at offset {} of {}-{} on {} and will repeat records, because it has not read "
        "records before offset {} that another producer may have written",
        checkpoint.group, wanted, partition.topic, partition.partition, policy_.target(), synced.foreign.end));
  }
  return wanted;
}

// An offset that consumers have committed on the target is only moved forward. One that the mirror has committed also
// follows the source backward.
client::Offsets MirrorCheckpointTask::plan_commit(const std::string& group, const client::Offsets& present) {
  const bool keeps_offsets = context_.config.flag("offsets.preserved");
  client::Offsets changes;
  for (const auto& [partition, checkpoint] : latest_.at(group)) {
    const std::int64_t there = find_or(present, partition).offset;
    // The group is not ahead of the source; the offset syncs are behind, as before mirroring back has begun.
    if (keeps_offsets && checkpoint.downstream < there && there <= checkpoint.upstream) continue;
    // Without the source there is nothing new, so a group that has been at its checkpoint and is behind it was reset.
    std::int64_t& reached = reached_[group].try_emplace(partition, -1).first->second;
    if (!changes_ && there >= 0 && reached == checkpoint.downstream) continue;
    if (there >= checkpoint.downstream) reached = checkpoint.downstream;
    const std::int64_t wanted = safe_offset(checkpoint, present);
    if (wanted > there || (wanted < there && is_own_commit(group, partition, there))) {
      changes[partition] = {wanted, -1, checkpoint.metadata};
    } else if (wanted < there) {
      commit_problems_.push_back(
          fmt::format("The group {} keeps its offset {} of {}-{} on {}, which is ahead of the translated offset {}",
                      group, there, partition.topic, partition.partition, policy_.target(), wanted));
    }
  }
  return changes;
}

Task<client::Answer<>> MirrorCheckpointTask::commit_group(std::string group, client::Offsets changes) {
  client::Answer<> outcome;
  if (changes.empty()) co_return outcome;
  DOHLE_CO_ASSIGN(const auto results, co_await target_->alter_group_offsets(group, changes));
  for (const auto& [partition, result] : results) {
    if (result) {
      unstored_commits_[group][partition] = committed_[group][partition] = changes[partition];
      reached_[group][partition] = changes[partition].offset;
      continue;
    }
    // Not retriable, since it says nothing about the coordinator's other groups.
    const bool has_members = result.error().code == ErrorCode::kUnknownMemberId;
    outcome =
        client::failure(ErrorCode::kUnknownServerError, has_members ? "it has members there" : result.error().message);
  }
  co_return outcome;
}

Task<void> MirrorCheckpointTask::commit_on_target(GroupOffsets& present) {
  commit_problems_.clear();
  const auto commit = [&](const std::string& group) {
    return commit_group(group, plan_commit(group, present.offsets.at(group)));
  };
  present.errors.merge(co_await for_each_group(*target_, map_keys(present.offsets), commit));
  std::ranges::sort(commit_problems_);
  if (present.errors.empty()) co_return;
  commit_problems_.insert(commit_problems_.begin(),
                          describe_group_errors("commit the offsets", policy_.target(), present.errors));
}

void MirrorCheckpointTask::update_warning() {
  std::string warning;
  std::vector<std::string> held = to_vector(hold_problems_);
  for (const auto* problems : {&read_problems_, &commit_problems_, &held, &listing_problems_}) {
    if (!problems->empty()) warning += (warning.empty() ? "" : ". ") + first_of(*problems, "problems");
  }
  if (!warning.empty() && warning != warning_) log::warn("mirror", "{}", warning);
  warning_ = std::move(warning);
}

std::vector<SourceRecord> MirrorCheckpointTask::changed_checkpoints(const GroupOffsets& present) {
  std::vector<SourceRecord> records;
  for (const auto& [group, checkpoints] : latest_) {
    const client::Offsets offsets = find_or(present.offsets, group);
    for (const auto& [partition, translated] : checkpoints) {
      Checkpoint checkpoint = translated;
      checkpoint.downstream = safe_offset(translated, offsets);
      if (std::exchange(emitted_[group][partition], checkpoint) == checkpoint) continue;
      const std::string labels = prometheus::label_text({{"source", policy_.source()},
                                                         {"target", policy_.target()},
                                                         {"group", group},
                                                         {"topic", partition.topic},
                                                         {"partition", std::to_string(partition.partition)}});
      unacknowledged_[labels] = context_.clock.now();
      records.push_back(internal_record(policy_.checkpoints_topic(), encode(checkpoint), context_.clock.wall_ms()));
    }
  }
  return records;
}

// Each poll is one round over all groups. `dohle mirror` counts them.
Task<Result<std::vector<SourceRecord>>> MirrorCheckpointTask::work() {
  std::int64_t now_ms = 0;
  do {
    co_await runtime::sleep_for(std::chrono::milliseconds(100));
    if (context_.interruption.is_cancelled()) co_return std::vector<SourceRecord>();
    now_ms = clients_.now_ms();
  } while (!emission_.is_due(now_ms) && !group_sync_.is_due(now_ms));
  Result<> translated = co_await translate_all();
  if (!translated) changes_.reset();
  // What is known is committed even when the source has just failed: that is when it is needed.
  const bool commits =
      group_sync_.is_due(now_ms) || (!translated && context_.config.flag("sync.group.offsets.enabled"));
  GroupOffsets present;
  if (commits || translated) present = co_await inspect_target(commits);
  if (commits) {
    co_await commit_on_target(present);
    if (translated && !is_inspecting_) group_sync_.done(now_ms);
  }
  std::vector<SourceRecord> records;
  if (translated && emission_.is_due(now_ms)) {
    if (!is_inspecting_) emission_.done(now_ms);
    records = changed_checkpoints(present);
  }
  if (!context_.interruption.is_cancelled()) update_warning();
  if (!translated) co_return fail(translated.error());
  for (const auto& [group, offsets] : std::exchange(unstored_commits_, {})) {
    for (const auto& [partition, committed] : offsets)
      records.push_back({commit_key(group, partition), object({{"offset", 0}, {"committed", committed.offset}}), {}});
  }
  co_return records;
}

// One task, because each would hold the mapping of all partitions.
std::size_t checkpoint_tasks(const Config& config, std::size_t /*max*/) {
  const bool has_work = interval_ms(config, "emit.checkpoints") >= 0 || interval_ms(config, "sync.group.offsets") >= 0;
  return config.flag("enabled") && config.flag("emit.offset-syncs.enabled") && has_work ? 1 : 0;
}

}  // namespace
}  // namespace dohle::connect::mm2

dohle::connect::Plugin dohle::connect::mirror_checkpoint() {
  return {.class_name = "org.apache.kafka.connect.mirror.MirrorCheckpointConnector",
          .is_source = true,
          .keys = mm2::mirror_keys,
          .check = mm2::check_mirror,
          .check_offline = mm2::check_mirror,
          .tasks = mm2::checkpoint_tasks,
          .make_source = mm2::make_task<mm2::MirrorCheckpointTask>,
          .takes_key = mm2::is_mirror_key};
}
