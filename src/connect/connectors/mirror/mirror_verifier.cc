#include <connect/mirror_verifier.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <client/share_admin.h>
#include <fmt/format.h>
#include <runtime/live/guest_shard.h>
#include <runtime/start_all.h>

#include "connectors/mirror/mirror_clients.h"
#include "connectors/mirror/mirror_records.h"
#include "connectors/mirror/mirror_settings.h"
#include "connectors/mirror/partition_comparison.h"
#include "connectors/mirror/topic_limits.h"
#include "connectors/mirror/topic_sync.h"

namespace dohle::connect::mirror {
namespace {

using runtime::Task;

struct GroupOffsets {
  bool is_share_group = false;
  std::map<TopicPartition, std::pair<std::int64_t, std::int32_t>> offsets;  // with their leader epochs
  friend bool operator==(const GroupOffsets&, const GroupOffsets&) = default;
};

// The selected topics and groups of one cluster.
struct ClusterState {
  std::map<std::string, GroupOffsets> groups;
  std::map<std::string, PropertyMap> settings;
  std::map<TopicPartition, LogState> logs;
  std::vector<std::string> unknowns;
};

std::string partition_name(const TopicPartition& key) { return fmt::format("{}-{}", key.topic, key.partition); }

Task<client::Answer<GroupOffsets>> read_group(client::Admin& admin, std::string name, bool is_share_group) {
  GroupOffsets group{.is_share_group = is_share_group, .offsets = {}};
  if (is_share_group) {
    DOHLE_CO_ASSIGN(const auto offsets, co_await client::list_share_group_offsets(admin, std::move(name)));
    for (const auto& [key, offset] : offsets) {
      if (!offset) co_return std::unexpected(offset.error());
      if (offset->start_offset >= 0) group.offsets[key] = {offset->start_offset, -1};
    }
    co_return group;
  }
  DOHLE_CO_ASSIGN(const auto offsets, co_await admin.list_group_offsets(std::move(name), std::nullopt));
  for (const auto& [key, offset] : offsets) {
    if (!offset) co_return std::unexpected(offset.error());
    if (offset->offset >= 0) group.offsets[key] = {offset->offset, offset->leader_epoch};
  }
  co_return group;
}

class ClusterVerifier final : public MirrorVerifier {
 public:
  ClusterVerifier(runtime::Shard& shard, VerifierOptions options, ReplicationPolicy policy, client::ClientConfig source,
                  client::ClientConfig target)
      : options_(std::move(options)),
        policy_(std::move(policy)),
        source_cluster_(shard, std::move(source)),
        target_cluster_(shard, std::move(target)) {}

  Task<Verification> verify() override;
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
  Task<Result<std::vector<std::string>>> list_topics();
  Task<void> read_groups(client::Admin& admin, ClusterState& state);
  Task<Result<>> read_logs(client::Admin& admin, std::vector<std::string> topics, ClusterState& state);
  void compare_settings();
  Task<runtime::Unit> compare_partitions(std::vector<TopicPartition>& queue);
  Task<client::Answer<>> compare_position(const std::string& group, const TopicPartition& key);
  Task<client::Answer<>> find_deleted_groups();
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
  client::Admin source_admin_{source_cluster_};
  client::Admin target_admin_{target_cluster_};
  std::map<TopicPartition, PartitionComparison> comparisons_;
  std::map<std::string, std::int64_t> checkpoint_positions_;        // by topic
  std::set<std::pair<std::string, TopicPartition>> copied_groups_;  // according to those checkpoints
  // Of the running verify().
  ClusterState source_;
  ClusterState target_;
  std::set<TopicPartition> equal_partitions_;
  Verification result_;
};

Task<Result<std::vector<std::string>>> ClusterVerifier::list_topics() {
  if (const auto listed = co_await source_admin_.refresh_metadata(); !listed)
    co_return failed_to("reach the source", listed.error());
  std::vector<std::string> names;
  for (const auto& [name, topic] : source_cluster_.metadata().topics) {
    if (policy_.copies_topic(name)) names.push_back(name);
  }
  co_return names;
}

Task<void> ClusterVerifier::read_groups(client::Admin& admin, ClusterState& state) {
  // No broker lists the groups of a partition that has no leader.
  if (const client::TopicInfo* topic = admin.cluster().metadata().topic("__consumer_offsets");
      topic != nullptr && std::ranges::count(topic->partitions, client::kNoNode, &client::PartitionInfo::leader) > 0) {
    state.unknowns.push_back(fmt::format("A group coordinator of {} is not available", side_of(admin)));
  }
  for (const auto& [broker, reply] : co_await admin.list_groups({})) {
    if (!reply || reply->body.error_code != 0) {
      const auto error = reply ? client::failure(reply->body.error_code).error() : reply.error();
      state.unknowns.push_back(fmt::format("Failed to list the groups of {}: {}", side_of(admin), error.message));
      continue;
    }
    for (const auto& listed : reply->body.groups) {
      const std::string name = listed.group_id.str();
      if (!policy_.copies_group(name)) continue;
      auto group = co_await read_group(admin, name, listed.group_type.get() == "share");
      if (!group) {
        state.unknowns.push_back(
            fmt::format("Failed to read the group {} on {}: {}", name, side_of(admin), group.error().message));
        break;
      }
      if (&admin == &source_admin_)
        std::erase_if(group->offsets, [this](const auto& entry) { return !policy_.copies_topic(entry.first.topic); });
      if (!group->offsets.empty()) state.groups[name] = std::move(*group);
    }
  }
}

Task<Result<>> ClusterVerifier::read_logs(client::Admin& admin, std::vector<std::string> topics, ClusterState& state) {
  std::map<TopicPartition, std::int64_t> wanted;
  std::erase_if(topics,
                [&admin](const std::string& name) { return admin.cluster().metadata().topic(name) == nullptr; });
  if (topics.empty()) co_return Result<>{};
  DOHLE_CO_ASSIGN(state.settings, co_await describe_effective_settings(admin, side_of(admin), topics));
  for (const std::string& name : topics) {
    const client::TopicInfo* topic = admin.cluster().metadata().topic(name);
    if (topic == nullptr || topic->partitions.empty() || !state.settings.contains(name))
      co_return fail(Errc::kWouldBlock, fmt::format("Failed to describe the topic {} on {}", name, side_of(admin)));
    for (const client::PartitionInfo& partition : topic->partitions) {
      wanted[{name, partition.index}] = client::kEarliestTimestamp;
      state.logs[{name, partition.index}] = {
          .topic_id = topic->id,
          .leader_epoch = partition.leader_epoch,
          .is_compacted = state.settings[name]["cleanup.policy"].contains("compact")};
    }
  }
  const auto starts = co_await admin.list_offsets(wanted);
  for (auto& [key, timestamp] : wanted) timestamp = client::kLatestTimestamp;
  const auto ends = co_await admin.list_offsets(wanted, client::IsolationLevel::kReadCommitted);
  for (const auto& [key, high_watermark] : co_await admin.list_offsets(wanted)) {
    for (const auto* offset : {&starts.at(key), &ends.at(key), &high_watermark}) {
      if (!*offset)
        co_return failed_to(fmt::format("read {} on {}", partition_name(key), side_of(admin)), offset->error());
    }
    LogState& log = state.logs.at(key);
    log.start = starts.at(key)->offset;
    log.end = ends.at(key)->offset;
    if (log.end < high_watermark->offset) {
      state.unknowns.push_back(fmt::format("{} on {} has an open transaction or new records at offset {}",
                                           partition_name(key), side_of(admin), log.end));
    }
  }
  co_return Result<>{};
}

void ClusterVerifier::compare_settings() {
  for (const auto& [name, source] : source_.settings) {
    const auto copy = target_.settings.find(policy_.remote_topic(name));
    if (copy == target_.settings.end()) continue;
    for (const auto& [key, value] : source) {
      if (!deletes_records(key) || keeps_as_much(key, copy->second, source)) continue;
      result_.differences.push_back(fmt::format("{}: the target's {}={} deletes records that the source's {} keeps",
                                                name, key, copy->second[key], value));
    }
  }
}

Task<runtime::Unit> ClusterVerifier::compare_partitions(std::vector<TopicPartition>& queue) {
  while (!queue.empty()) {
    const TopicPartition key = std::move(queue.back());
    queue.pop_back();
    const std::string name = partition_name(key);
    const auto copy = target_.logs.find(copy_of(key));
    if (copy == target_.logs.end()) {
      result_.differences.push_back(fmt::format("{}: the target has no {}", name, partition_name(copy_of(key))));
      continue;
    }
    const PartitionComparison::Options options{{source_cluster_, key},
                                               {target_cluster_, copy->first},
                                               options_.requires_equal_offsets,
                                               options_.allows_extra_records};
    PartitionComparison& comparison = comparisons_.try_emplace(key, options).first->second;
    const auto differences = co_await comparison.compare(source_.logs.at(key), copy->second);
    if (!differences) {
      result_.unknowns.push_back(fmt::format("Failed to compare {}: {}", name, differences.error().message));
      continue;
    }
    for (const std::string& text : *differences) result_.differences.push_back(fmt::format("{}: {}", name, text));
    result_.records += comparison.matched_records();
    if (!differences->empty()) continue;
    equal_partitions_.insert(key);
    if (const std::int64_t extra = comparison.extra_records(); extra > 0)
      result_.notes.push_back(
          fmt::format("{}: {} records on the target are repeated, or not on the source", name, extra));
  }
  co_return runtime::Unit{};
}

Task<client::Answer<>> ClusterVerifier::compare_position(const std::string& group, const TopicPartition& key) {
  const GroupOffsets& original = source_.groups.at(group);
  const auto report = [&](std::string_view text) {
    result_.differences.push_back(fmt::format("group {}, {}: {}", group, partition_name(key), text));
  };
  auto [committed, epoch] = original.offsets.at(key);
  const auto copy = target_.groups.find(group);
  if (copy == target_.groups.end() || copy->second.is_share_group != original.is_share_group ||
      !copy->second.offsets.contains(copy_of(key))) {
    if (target_.unknowns.empty())
      report(fmt::format("it has offset {} on the source, and none on the target", committed));
    co_return client::Answer<>{};
  }
  const std::int64_t position = copy->second.offsets.at(copy_of(key)).first;
  if (epoch >= 0 && epoch != source_.logs.at(key).leader_epoch) {
    std::map<TopicPartition, std::int32_t> epochs{{key, epoch}};
    const auto ends = co_await find_epoch_ends(source_admin_, std::move(epochs));
    if (!ends.at(key)) co_return std::unexpected(ends.at(key).error());
    if (ends.at(key)->offset >= 0) committed = std::min(committed, ends.at(key)->offset);
  }
  if (options_.requires_equal_offsets) {
    if (position != committed)
      report(fmt::format("it has offset {} on the source, and {} on the target", committed, position));
    co_return client::Answer<>{};
  }
  DOHLE_CO_ASSIGN(const bool is_safe, co_await comparisons_.at(key).skips_nothing(committed, position));
  if (!is_safe)
    report(
        fmt::format("offset {} on the target skips records that follow offset {} on the source", position, committed));
  co_return client::Answer<>{};
}

// Checkpoints tell a group that a mirror has copied from one that began on the target.
Task<client::Answer<>> ClusterVerifier::find_deleted_groups() {
  std::vector<std::string> topics;
  for (const auto& [name, topic] : target_cluster_.metadata().topics) {
    if (name.ends_with(".checkpoints.internal")) topics.push_back(name);
  }
  if (target_cluster_.metadata().topic(policy_.checkpoints_topic()) != nullptr) topics = {policy_.checkpoints_topic()};
  for (const std::string& topic : topics) {
    std::map<TopicPartition, std::int64_t> wanted{{{topic, 0}, client::kEarliestTimestamp}};
    const auto starts = co_await target_admin_.list_offsets(wanted);
    wanted.begin()->second = client::kLatestTimestamp;
    const auto ends = co_await target_admin_.list_offsets(wanted, client::IsolationLevel::kReadCommitted);
    DOHLE_CO_ASSIGN(const auto start, client::Answer<client::ListedOffset>(starts.begin()->second));
    DOHLE_CO_ASSIGN(const auto end, client::Answer<client::ListedOffset>(ends.begin()->second));
    std::int64_t& position = checkpoint_positions_[topic];
    RecordReader reader(target_cluster_, {topic, 0}, std::max(position, start.offset), end.offset);
    reader.on_record([this](const client::ConsumerRecord& record) {
      const auto checkpoint =
          decode_checkpoint(as_text(record.key.value_or(Bytes{})), as_text(record.value.value_or(Bytes{})));
      if (checkpoint) copied_groups_.emplace(checkpoint->group, checkpoint->partition);
    });
    for (bool has_more = true; has_more;) {
      DOHLE_CO_ASSIGN(const auto records, co_await reader.take(4'096));
      has_more = !records.empty();
    }
    position = end.offset;
  }
  std::map<TopicPartition, TopicPartition> origins;
  for (const auto& [key, log] : source_.logs) origins[copy_of(key)] = key;
  for (const auto& [group, copy] : copied_groups_) {
    const auto there = target_.groups.find(group);
    if (!origins.contains(copy) || there == target_.groups.end() || !there->second.offsets.contains(copy)) continue;
    const auto here = source_.groups.find(group);
    if (here != source_.groups.end() && here->second.offsets.contains(origins.at(copy))) continue;
    result_.differences.push_back(
        fmt::format("group {}, {}: the source has deleted its offset, but the target still has {}", group,
                    partition_name(origins.at(copy)), there->second.offsets.at(copy).first));
  }
  co_return client::Answer<>{};
}

// The target is read first, so that it has nothing that is newer than what is read of the source.
Task<Result<>> ClusterVerifier::compare_clusters() {
  constexpr int kConcurrentPartitions = 8;
  DOHLE_CO_ASSIGN(const std::vector<std::string> topics, co_await list_topics());
  if (const auto pattern = policy_.unmatched_topic_pattern(topics))
    result_.unknowns.push_back(*pattern + " matches no topic of the source");
  if (const auto listed = co_await target_admin_.refresh_metadata(); !listed)
    co_return failed_to("reach the target", listed.error());
  std::vector<std::string> copies;
  copies.reserve(topics.size());
  for (const std::string& name : topics) copies.push_back(policy_.remote_topic(name));
  co_await read_groups(target_admin_, target_);
  co_await read_groups(source_admin_, source_);
  DOHLE_CO_TRY(co_await read_logs(target_admin_, std::move(copies), target_));
  DOHLE_CO_TRY(co_await read_logs(source_admin_, topics, source_));
  compare_settings();

  std::erase_if(comparisons_, [this](const auto& entry) { return !source_.logs.contains(entry.first); });
  std::vector<TopicPartition> queue;
  queue.reserve(source_.logs.size());
  for (const auto& [key, log] : source_.logs) queue.push_back(key);
  std::vector<Task<runtime::Unit>> workers;
  workers.reserve(kConcurrentPartitions);
  for (int count = 0; count < kConcurrentPartitions; ++count) workers.push_back(compare_partitions(queue));
  static_cast<void>(co_await runtime::start_all(std::move(workers)));

  for (const auto& [name, group] : source_.groups) {
    for (const auto& [key, offset] : group.offsets) {
      if (!equal_partitions_.contains(key)) continue;
      if (const auto compared = co_await compare_position(name, key); !compared)
        result_.unknowns.push_back(fmt::format("Failed to compare the group {}: {}", name, compared.error().message));
    }
  }
  if (source_.unknowns.empty()) {
    if (const auto found = co_await find_deleted_groups(); !found)
      co_return failed_to("read the checkpoints on the target", found.error());
  }

  ClusterState after;
  DOHLE_CO_ASSIGN(std::vector<std::string> topics_after, co_await list_topics());
  co_await read_groups(source_admin_, after);
  DOHLE_CO_TRY(co_await read_logs(source_admin_, std::move(topics_after), after));
  result_.is_source_unchanged = after.groups == source_.groups && after.logs == source_.logs && after.unknowns.empty();
  co_return Result<>{};
}

Task<Verification> ClusterVerifier::verify() {
  source_ = target_ = {};
  equal_partitions_.clear();
  result_ = {};
  if (const auto compared = co_await compare_clusters(); !compared)
    result_.unknowns.push_back(compared.error().message);
  for (const ClusterState* state : {&source_, &target_})
    result_.unknowns.insert(result_.unknowns.end(), state->unknowns.begin(), state->unknowns.end());
  result_.partitions = std::ssize(source_.logs);
  result_.groups = std::ssize(source_.groups);
  for (auto* texts : {&result_.differences, &result_.unknowns, &result_.notes}) std::ranges::sort(*texts);
  co_return std::move(result_);
}

Task<void> verify_once(runtime::Shard& shard, VerifierOptions options, std::optional<Result<Verification>>* result) {
  auto verifier = MirrorVerifier::open(shard, std::move(options));
  if (!verifier) {
    result->emplace(fail(verifier.error()));
    co_return;
  }
  Verification verification = co_await (*verifier)->verify();
  co_await (*verifier)->close();
  verifier->reset();
  result->emplace(std::move(verification));
}

}  // namespace
}  // namespace dohle::connect::mirror

namespace dohle::connect {

Result<std::unique_ptr<MirrorVerifier>> MirrorVerifier::open(runtime::Shard& shard, VerifierOptions options) {
  const Config config(mirror::mirror_keys(), options.flow);
  DOHLE_ASSIGN(mirror::ReplicationPolicy policy, mirror::ReplicationPolicy::from(config));
  const auto client_config = [&config](std::string_view side) {
    PropertyMap properties = mirror::client_properties(config, side, "consumer");
    properties.try_emplace("default.api.timeout.ms", "10000");
    // With a rack, a leader may redirect a fetch to a follower.
    properties.erase("client.rack");
    return client::ClientConfig::from(properties);
  };
  DOHLE_ASSIGN(client::ClientConfig source, client_config("source"));
  DOHLE_ASSIGN(client::ClientConfig target, client_config("target"));
  return std::make_unique<mirror::ClusterVerifier>(shard, std::move(options), std::move(policy), std::move(source),
                                                   std::move(target));
}

Result<Verification> verify_mirror(VerifierOptions options) {
  runtime::GuestShard guest(runtime::GuestShard::Drive::kByCaller);
  std::optional<Result<Verification>> result;
  guest.run([&] { runtime::spawn(mirror::verify_once(guest.shard(), std::move(options), &result)); });
  guest.work_until([&result] { return result.has_value(); }, std::nullopt);
  return std::move(*result);
}

}  // namespace dohle::connect
