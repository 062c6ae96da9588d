// MirrorCheckpointConnector: translates the committed offsets of the source's groups, writes them as checkpoints and,
// if asked to, commits them on the target.
#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include <client/consumer.h>
#include <fmt/format.h>

#include "connectors/mirror/mirror_clients.h"
#include "connectors/mirror/mirror_connectors.h"
#include "connectors/mirror/mirror_records.h"
#include "connectors/mirror/mirror_settings.h"
#include "connectors/mirror/topic_sync.h"

namespace dohle::connect::mirror {
namespace {

using protocol::ErrorCode;
using runtime::Task;
using Checkpoints = std::map<TopicPartition, Checkpoint>;  // of one group, by the partition on the target

std::string_view text_or_empty(const std::optional<Bytes>& bytes) {
  return bytes ? as_text(*bytes) : std::string_view();
}

// The state of one partition according to its offset syncs.
struct SyncedPartition {
  OffsetMap map;
  std::string target_id;       // of the copy that `map` describes; empty with Java's syncs
  std::int64_t first_copied = -1;  // the target offset of the first record that a sync describes
  bool was_recreated = false;  // earlier checkpoints may refer to a previous copy
};

// Reads the one partition of an internal topic from its beginning, and later what has been added.
class TopicReader {
 public:
  TopicReader(client::Cluster& cluster, std::string topic)
      : admin_(cluster), partition_{std::move(topic), 0}, consumer_(cluster, reader_config()) {
    consumer_.assign({partition_});
  }
  Task<Result<>> read_to_end(std::function<void(const client::ConsumerRecord&)> take) {
    const std::string action = "read " + partition_.topic;
    const auto end =
        (co_await admin_.list_offsets({{partition_, client::kLatestTimestamp}}, client::IsolationLevel::kReadCommitted))
            .at(partition_);
    if (!end) co_return failed_to(action, end.error());
    constexpr int kMaxEmptyPolls = 20;
    for (int empty_polls = 0; empty_polls < kMaxEmptyPolls;) {
      const auto position = co_await consumer_.position(partition_, 10'000);
      if (!position) co_return failed_to(action, position.error());
      if (*position >= end->offset) co_return Result<>{};
      const auto records = co_await consumer_.poll(500);
      if (!records) co_return failed_to(action, records.error());
      std::ranges::for_each(*records, take);
      empty_polls = records->empty() ? empty_polls + 1 : 0;
    }
    co_return failed_to(action, client::failure(ErrorCode::kRequestTimedOut).error());
  }
  Task<void> close() { return consumer_.close(); }
  [[nodiscard]] const std::string& topic() const { return partition_.topic; }

 private:
  static client::ConsumerConfig reader_config() {
    return {.auto_offset_reset = client::OffsetReset::kEarliest,
            .enable_auto_commit = false,
            .isolation_level = client::IsolationLevel::kReadCommitted,
            .allow_auto_create_topics = false};
  }
  client::Admin admin_;
  TopicPartition partition_;
  client::Consumer consumer_;
};

class MirrorCheckpointTask final : public SourceTask {
 public:
  MirrorCheckpointTask(TaskContext context, ReplicationPolicy policy)
      : context_(std::move(context)), policy_(std::move(policy)), clients_(context_) {}
  MirrorCheckpointTask(const MirrorCheckpointTask&) = delete;
  MirrorCheckpointTask& operator=(const MirrorCheckpointTask&) = delete;
  ~MirrorCheckpointTask() override {
    clients_.run([this] { return close(); });
  }

  Result<> open() {
    Result<> opened;
    clients_.on_shard([&] { opened = connect(); });
    return opened;
  }
  Result<std::vector<SourceRecord>> poll() override {
    return clients_.run([this] { return work(); });
  }
  [[nodiscard]] SourceHealth health() const override {
    const std::string& of_offsets = read_warning_.empty() ? commit_warning_ : read_warning_;
    return {.lag = changes_, .warning = of_offsets.empty() ? group_warning_ : of_offsets};
  }

 private:
  Result<> connect();
  Task<runtime::Unit> close();
  Task<Result<std::vector<SourceRecord>>> work();
  Task<Result<>> load_checkpoints();
  Task<Result<>> list_groups();
  void take_sync(const client::ConsumerRecord& record);
  [[nodiscard]] std::int64_t translate(const std::string& group, const TopicPartition& partition,
                                       const client::TopicInfo& copy, std::int64_t committed);
  Task<Result<>> translate_all();
  [[nodiscard]] bool is_own_commit(const std::string& group, const TopicPartition& partition, std::int64_t offset);
  Task<Result<bool>> is_copied(const std::string& topic, const client::TopicInfo& copy);
  Task<Result<std::int64_t>> effective_offset(const TopicPartition& partition, const client::CommittedOffset& commit);
  Task<Result<>> translate_group(const std::string& group,
                                 const client::PerPartition<client::CommittedOffset>& offsets);
  Task<Result<>> commit_on_target(const std::string& group, const Checkpoints& checkpoints);
  [[nodiscard]] std::vector<SourceRecord> changed_checkpoints();

  TaskContext context_;
  ReplicationPolicy policy_;
  MirrorClients clients_;
  std::optional<client::Admin> source_;
  std::optional<client::Admin> target_;
  std::optional<TopicReader> syncs_;
  std::optional<TopicReader> earlier_checkpoints_;  // until they are loaded
  Schedule group_refresh_{interval_ms(context_.config, "refresh.groups"), true};
  Schedule emission_{interval_ms(context_.config, "emit.checkpoints")};
  Schedule group_sync_{interval_ms(context_.config, "sync.group.offsets")};

  std::set<std::string> groups_;
  std::map<TopicPartition, SyncedPartition> synced_;
  std::map<TopicPartition, TopicPartition> origins_;  // of the partitions on the target
  // These two are cleared in each round.
  std::map<std::string, bool> copied_topics_;
  std::map<std::pair<TopicPartition, std::int32_t>, client::Answer<client::ListedOffset>> epoch_ends_;
  std::map<std::string, Checkpoints> latest_;
  std::map<std::string, Checkpoints> emitted_;
  std::map<std::string, client::Offsets> committed_;  // on the target, by this task
  std::map<std::string, client::Offsets> unstored_commits_;
  std::optional<std::int64_t> changes_;  // of translations, in the last round
  // Each is from the last round of its kind.
  std::string group_warning_;
  std::string read_warning_;
  std::string commit_warning_;
};

Result<> MirrorCheckpointTask::connect() {
  const bool is_on_target = context_.config.is("offset-syncs.topic.location", "target");
  DOHLE_ASSIGN(client::Cluster* const source, clients_.connect("source", "admin"));
  DOHLE_ASSIGN(client::Cluster* const target, clients_.connect("target", "admin"));
  DOHLE_ASSIGN(client::Cluster* const of_syncs, clients_.connect(is_on_target ? "target" : "source", "consumer"));
  DOHLE_ASSIGN(client::Cluster* const of_checkpoints, clients_.connect("target", "consumer"));
  source_.emplace(*source);
  target_.emplace(*target);
  syncs_.emplace(*of_syncs, policy_.offset_syncs_topic(is_on_target));
  earlier_checkpoints_.emplace(*of_checkpoints, policy_.checkpoints_topic());
  return {};
}

Task<runtime::Unit> MirrorCheckpointTask::close() {
  clients_.cut();
  for (std::optional<TopicReader>* reader : {&syncs_, &earlier_checkpoints_}) {
    if (*reader) co_await (*reader)->close();
    reader->reset();
  }
  co_return runtime::Unit{};
}

// They may be better than what the offset syncs that survive compaction give.
Task<Result<>> MirrorCheckpointTask::load_checkpoints() {
  DOHLE_CO_TRY(co_await create_internal_topic(*target_, policy_.checkpoints_topic(),
                                              context_.config.number("checkpoints.topic.replication.factor")));
  const auto take = [this](const client::ConsumerRecord& record) {
    const auto checkpoint = decode_checkpoint(text_or_empty(record.key), text_or_empty(record.value));
    if (checkpoint) emitted_[checkpoint->group][checkpoint->partition] = *checkpoint;
  };
  DOHLE_CO_TRY(co_await earlier_checkpoints_->read_to_end(take));
  co_await earlier_checkpoints_->close();
  earlier_checkpoints_.reset();
  co_return Result<>{};
}

Task<Result<>> MirrorCheckpointTask::list_groups() {
  std::set<std::string> groups;
  std::string warning;
  for (const auto& [broker, reply] : co_await source_->list_groups({})) {
    if (!reply) co_return failed_to("list the groups of " + policy_.source(), reply.error());
    for (const auto& group : reply->body.groups) {
      if (!policy_.copies_group(group.group_id)) continue;
      if (group.group_type.get() == "share") {
        warning = fmt::format("The offsets of the share group {} are not copied", group.group_id.get());
      } else {
        groups.insert(group.group_id.str());
      }
    }
  }
  if (const auto pattern = policy_.unmatched_group_pattern({groups.begin(), groups.end()}); pattern && warning.empty())
    warning = fmt::format("{} matches no group that can be copied from {}", *pattern, policy_.source());
  group_warning_ = std::move(warning);
  groups_ = std::move(groups);
  std::erase_if(latest_, [this](const auto& entry) { return !groups_.contains(entry.first); });
  std::erase_if(emitted_, [this](const auto& entry) { return !groups_.contains(entry.first); });
  std::erase_if(committed_, [this](const auto& entry) { return !groups_.contains(entry.first); });
  group_refresh_.done(clients_.now_ms());
  co_return Result<>{};
}

void MirrorCheckpointTask::take_sync(const client::ConsumerRecord& record) {
  const auto header = [&record](std::string_view key) -> std::optional<std::string_view> {
    const auto found = std::ranges::find(record.headers, key, &records::Header::key);
    return found == record.headers.end() ? std::nullopt : std::optional(text_or_empty(found->value));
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
  if (synced.first_copied < 0) synced.first_copied = sync->run.first_downstream();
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

// False for a topic that is left out, or whose first record is not copied yet, if both clusters have records in it.
Task<Result<bool>> MirrorCheckpointTask::is_copied(const std::string& topic, const client::TopicInfo& copy) {
  if (const auto known = copied_topics_.find(topic); known != copied_topics_.end()) co_return known->second;
  for (auto at = synced_.lower_bound({topic, 0}); at != synced_.end() && at->first.topic == topic; ++at) {
    const SyncedPartition& synced = at->second;
    if (synced.map.downstream_end() > 0 && (synced.target_id.empty() || synced.target_id == copy.id.to_string()))
      co_return copied_topics_[topic] = true;
  }
  const std::string remote = copy.name;
  for (client::Admin* admin : {&*target_, &*source_}) {
    const std::string& name = admin == &*source_ ? topic : remote;
    const client::TopicInfo* info = admin->cluster().metadata().topic(name);
    if (info == nullptr) continue;
    std::map<TopicPartition, std::int64_t> wanted;
    for (const auto& partition : info->partitions) wanted[{name, partition.index}] = client::kEarliestTimestamp;
    const auto starts = co_await admin->list_offsets(wanted);
    for (auto& [partition, timestamp] : wanted) timestamp = client::kLatestTimestamp;
    bool is_empty = true;
    for (const auto& [partition, end] : co_await admin->list_offsets(std::move(wanted))) {
      const auto& start = starts.at(partition);
      if (!start || !end) co_return failed_to("read the offsets of " + name, start ? end.error() : start.error());
      is_empty &= start->offset >= end->offset;
    }
    if (is_empty) co_return copied_topics_[topic] = true;
  }
  co_return copied_topics_[topic] = false;
}

// Where the group continues on the source. After a truncation that is the end of its commit's leader epoch (KIP-320).
Task<Result<std::int64_t>> MirrorCheckpointTask::effective_offset(const TopicPartition& partition,
                                                                  const client::CommittedOffset& commit) {
  if (commit.leader_epoch < 0) co_return commit.offset;
  const std::pair key(partition, commit.leader_epoch);
  if (!epoch_ends_.contains(key)) {
    std::map<TopicPartition, std::int32_t> epochs{{partition, commit.leader_epoch}};
    const auto ends = co_await find_epoch_ends(*source_, std::move(epochs));
    epoch_ends_.emplace(key, ends.at(partition));
  }
  const auto& end = epoch_ends_.at(key);
  if (end) co_return end->offset < 0 ? commit.offset : std::min(end->offset, commit.offset);
  if (end.error().code == ErrorCode::kUnsupportedVersion) co_return commit.offset;
  co_return failed_to(fmt::format("validate offsets of {}-{}", partition.topic, partition.partition), end.error());
}

Task<Result<>> MirrorCheckpointTask::translate_group(const std::string& group,
                                                     const client::PerPartition<client::CommittedOffset>& offsets) {
  Checkpoints checkpoints;
  std::map<TopicPartition, std::int64_t> unmapped;
  for (const auto& [partition, offset] : offsets) {
    if (!offset || offset->offset < 0 || !policy_.copies_topic(partition.topic)) continue;
    const TopicPartition remote{policy_.remote_topic(partition.topic), partition.partition};
    const client::TopicInfo* copy = target_->cluster().metadata().topic(remote.topic);
    if (copy == nullptr || copy->partition(remote.partition) == nullptr) continue;
    // The metadata can be replaced while this waits.
    const client::TopicInfo identity{.name = copy->name, .id = copy->id, .partitions = {}};
    const auto copied = co_await is_copied(partition.topic, identity);
    const auto committed = co_await effective_offset(partition, *offset);
    if (!copied || !committed) {
      read_warning_ = (copied ? committed.error() : copied.error()).message;
      if (latest_[group].contains(remote)) checkpoints[remote] = latest_[group][remote];
      continue;
    }
    if (!*copied) continue;
    origins_[remote] = partition;
    const std::int64_t downstream = translate(group, partition, identity, *committed);
    if (downstream < 0) unmapped[remote] = client::kEarliestTimestamp;
    checkpoints[remote] = {group, remote, offset->offset, downstream, offset->metadata};
  }
  // Without an offset the group would start where auto.offset.reset says, which is usually the end.
  if (!unmapped.empty()) {
    for (const auto& [remote, start] : co_await target_->list_offsets(std::move(unmapped))) {
      if (!start) co_return failed_to("read the offsets of " + remote.topic, start.error());
      checkpoints[remote].downstream = start->offset;
    }
  }
  *changes_ += checkpoints != latest_[group];
  latest_[group] = std::move(checkpoints);
  co_return Result<>{};
}

Task<Result<>> MirrorCheckpointTask::translate_all() {
  if (earlier_checkpoints_) DOHLE_CO_TRY(co_await load_checkpoints());
  if (group_refresh_.is_due(clients_.now_ms())) DOHLE_CO_TRY(co_await list_groups());
  const auto take = [this](const client::ConsumerRecord& record) { take_sync(record); };
  DOHLE_CO_TRY(co_await syncs_->read_to_end(take));
  if (const auto listed = co_await target_->refresh_metadata(); !listed)
    co_return failed_to("reach the cluster " + policy_.target(), listed.error());
  if (const auto listed = co_await source_->refresh_metadata(); !listed)
    co_return failed_to("reach the cluster " + policy_.source(), listed.error());
  changes_ = 0;
  read_warning_.clear();
  copied_topics_.clear();
  epoch_ends_.clear();
  for (const std::string& group : groups_) {
    const auto offsets = co_await source_->list_group_offsets(group, std::nullopt);
    if (!offsets && offsets.error().is_retriable())
      co_return failed_to("read the offsets of the group " + group, offsets.error());
    if (!offsets) read_warning_ = failed_to("read the offsets of the group " + group, offsets.error()).error().message;
    if (offsets) DOHLE_CO_TRY(co_await translate_group(group, *offsets));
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
  const client::Offsets& own = committed_[group];
  if (const auto found = own.find(partition); found != own.end()) return found->second.offset == offset;
  return integer_at(context_.stored_offset(commit_key(group, partition)), "committed") == offset;
}

// An offset that consumers have committed on the target is only moved forward. One that the mirror has committed also
// follows the source backward. The error says why the target's offsets differ from the checkpoints.
Task<Result<>> MirrorCheckpointTask::commit_on_target(const std::string& group, const Checkpoints& checkpoints) {
  const std::string action = fmt::format("commit the offsets of the group {} on {}", group, policy_.target());
  const auto present = co_await target_->list_group_offsets(group, std::nullopt);
  if (!present && present.error().code != ErrorCode::kGroupIdNotFound) co_return failed_to(action, present.error());
  Result<> outcome;
  client::Offsets changes;
  for (const auto& [partition, checkpoint] : checkpoints) {
    const bool has_offset = present && present->contains(partition) && present->at(partition);
    const std::int64_t there = has_offset ? present->at(partition)->offset : -1;
    const std::int64_t first_copied = synced_[origins_[partition]].first_copied;
    // Java's MirrorMaker leaves only the checkpoint as a trace of its commit.
    const auto earlier = emitted_[group].find(partition);
    const bool is_checkpoint = earlier != emitted_[group].end() && earlier->second.downstream == there;
    if (there >= 0 && there < first_copied && checkpoint.downstream > there && !is_checkpoint &&
        !is_own_commit(group, partition, there)) {
      outcome = fail(Errc::kWouldBlock,
                     fmt::format("The group {} keeps its offset {} of {}-{} on {}, because it has not read the records "
                                 "that precede the copy at offset {}",
                                 group, there, partition.topic, partition.partition, policy_.target(), first_copied));
    } else if (checkpoint.downstream > there || (checkpoint.downstream < there && is_own_commit(group, partition, there))) {
      changes[partition] = {checkpoint.downstream, -1, checkpoint.metadata};
    } else if (checkpoint.downstream < there) {
      outcome = fail(
          Errc::kWouldBlock,
          fmt::format("The group {} keeps its offset {} of {}-{} on {}, which is ahead of the translated offset {}",
                      group, there, partition.topic, partition.partition, policy_.target(), checkpoint.downstream));
    }
  }
  if (changes.empty()) co_return outcome;
  const auto results = co_await target_->alter_group_offsets(group, changes);
  if (!results) co_return failed_to(action, results.error());
  for (const auto& [partition, result] : *results) {
    if (result) {
      unstored_commits_[group][partition] = committed_[group][partition] = changes[partition];
    } else if (result.error().code == ErrorCode::kUnknownMemberId) {
      outcome = failed_to(action, {ErrorCode::kUnknownMemberId, "it has members there"});
    } else {
      outcome = failed_to(action, result.error());
    }
  }
  co_return outcome;
}

std::vector<SourceRecord> MirrorCheckpointTask::changed_checkpoints() {
  const SchemaRef bytes = schema_of(Type::kBytes);
  std::vector<SourceRecord> records;
  for (const auto& [group, checkpoints] : latest_) {
    for (const auto& [partition, checkpoint] : checkpoints) {
      if (std::exchange(emitted_[group][partition], checkpoint) == checkpoint) continue;
      KeyAndValue encoded = encode(checkpoint);
      records.push_back({.topic = policy_.checkpoints_topic(),
                         .timestamp_ms = context_.clock.wall_ms(),
                         .key = {bytes, Value::Octets{std::move(encoded.key)}},
                         .value = {bytes, Value::Octets{std::move(encoded.value)}},
                         .topic_partition = 0});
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
  if (group_sync_.is_due(now_ms) || (!translated && context_.config.flag("sync.group.offsets.enabled"))) {
    commit_warning_.clear();
    for (const auto& [group, checkpoints] : latest_) {
      if (const auto committed = co_await commit_on_target(group, checkpoints); !committed)
        commit_warning_ = committed.error().message;
    }
    if (translated) group_sync_.done(now_ms);
  }
  if (!translated) co_return fail(translated.error());
  std::vector<SourceRecord> records;
  if (emission_.is_due(now_ms)) {
    emission_.done(now_ms);
    records = changed_checkpoints();
  }
  for (const auto& [group, offsets] : std::exchange(unstored_commits_, {})) {
    for (const auto& [partition, committed] : offsets)
      records.push_back({commit_key(group, partition), object({{"offset", 0}, {"committed", committed.offset}}), {}});
  }
  co_return records;
}

Result<std::unique_ptr<SourceTask>> make_checkpoint_task(TaskContext context) {
  DOHLE_ASSIGN(ReplicationPolicy policy, ReplicationPolicy::from(context.config));
  auto task = std::make_unique<MirrorCheckpointTask>(std::move(context), std::move(policy));
  DOHLE_TRY(task->open());
  return task;
}

// One task, because each would hold the mapping of all partitions.
std::size_t checkpoint_tasks(const Config& config, std::size_t /*max*/) {
  const bool has_work = interval_ms(config, "emit.checkpoints") >= 0 || interval_ms(config, "sync.group.offsets") >= 0;
  return config.flag("enabled") && config.flag("emit.offset-syncs.enabled") && has_work ? 1 : 0;
}

}  // namespace
}  // namespace dohle::connect::mirror

dohle::connect::Plugin dohle::connect::mirror_checkpoint() {
  return {.class_name = "org.apache.kafka.connect.mirror.MirrorCheckpointConnector",
          .is_source = true,
          .keys = mirror::mirror_keys,
          .check = mirror::check_mirror,
          .tasks = mirror::checkpoint_tasks,
          .make_source = mirror::make_checkpoint_task,
          .takes_key = mirror::is_mirror_key};
}
