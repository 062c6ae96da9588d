#include "connectors/mirror/duplicate_check.h"

#include <algorithm>
#include <set>

#include <base/log.h>
#include <fmt/format.h>
#include <mirror/log_bounds.h>
#include <mirror/record_reader.h>

#include "connectors/mirror/mirror_clients.h"

namespace dohle::connect::mm2 {
namespace {

using protocol::ErrorCode;
using runtime::Task;

// Bounds of the comparison of one topic. A chunk has at most the records of one fetch.
constexpr std::size_t kMaxComparedPartitions = 3;
constexpr int kMaxComparedChunks = 20;
constexpr auto kAllRecords = client::IsolationLevel::kReadUncommitted;

// Receives the next records, and returns whether to read more.
using ChunkVisitor = std::function<bool(std::vector<RecordContent>)>;

Task<client::Answer<>> read_from_timestamp(DuplicateCheck::Side side, TopicPartition partition, std::int64_t timestamp,
                                           const ChunkVisitor& visit) {
  const auto text = [](const std::optional<Bytes>& bytes) {
    return bytes ? std::optional(std::string(as_text(*bytes))) : std::nullopt;
  };
  const auto logs = co_await mirror::list_log_bounds(side.admin, std::vector{partition}, kAllRecords, timestamp);
  DOHLE_CO_ASSIGN(const mirror::LogBounds log, logs.at(partition));
  mirror::RecordReader reader(side.reader, partition, log.start, log.end, kAllRecords);
  std::vector<RecordContent> records;
  reader.on_record([&](const client::ConsumerRecord& record) {
    records.push_back({record.timestamp_ms, text(record.key), text(record.value)});
  });
  do {
    DOHLE_CO_TRY(co_await reader.refill());
  } while (!records.empty() && visit(std::exchange(records, {})));
  co_return client::Answer<>{};
}

// Looks up the oldest records of one partition in another, by their timestamps.
Task<client::Answer<bool>> is_start_found(DuplicateCheck::Side side, TopicPartition partition,
                                          DuplicateCheck::Side other_side, TopicPartition other_partition) {
  std::vector<RecordContent> oldest;
  const ChunkVisitor take = [&oldest](std::vector<RecordContent> records) {
    oldest = std::move(records);
    return false;
  };
  DOHLE_CO_TRY(co_await read_from_timestamp(side, std::move(partition), client::kEarliestTimestamp, take));
  if (oldest.empty()) co_return false;
  const std::int64_t first_ms = std::max<std::int64_t>(oldest.front().timestamp_ms, 0);
  const std::int64_t last_ms = std::ranges::max_element(oldest, {}, &RecordContent::timestamp_ms)->timestamp_ms;
  bool is_found = false;
  int chunks = 0;
  const ChunkVisitor compare = [&](const std::vector<RecordContent>& records) {
    is_found = share_a_record(oldest, records);
    return !is_found && records.back().timestamp_ms <= last_ms && ++chunks < kMaxComparedChunks;
  };
  DOHLE_CO_TRY(co_await read_from_timestamp(other_side, std::move(other_partition), first_ms, compare));
  co_return is_found;
}

client::Answer<std::vector<std::int32_t>> partitions_with_records(const client::PerPartition<mirror::LogBounds>& ranges,
                                                                  const std::string& topic, std::int32_t count) {
  std::vector<std::int32_t> partitions;
  for (std::int32_t index = 0; index < count; ++index) {
    const auto& range = ranges.at({topic, index});
    if (!range) return std::unexpected(range.error());
    if (range->start < range->end) partitions.push_back(index);
  }
  return partitions;
}

}  // namespace

Task<Result<DuplicateCheck::Verdict>> DuplicateCheck::filter(TopicSync::Topics& topics) {
  DOHLE_CO_TRY(result_of(co_await options_.target.admin.refresh_metadata(), "reach the cluster " + policy_.target()));
  DOHLE_CO_TRY(co_await refresh_flows());
  Verdict verdict = remove_looping(topics);
  co_await remove_duplicated(topics, verdict);
  co_return verdict;
}

// A flow from ALIAS has the topic mm2-configs.ALIAS.internal on its target, and runs while ALIAS-mm2 has members.
Task<Result<>> DuplicateCheck::refresh_flows() {
  client::Admin& source = options_.source.admin;
  const auto is_config_topic = [](const auto& entry) { return entry.first.starts_with("mm2-configs."); };
  std::set<std::string> running;
  if (std::ranges::any_of(source.cluster().metadata().topics, is_config_topic)) {
    const mirror::GroupList listed = co_await mirror::list_groups(source);
    if (!listed.errors.empty())
      co_return failed_to("list the groups of " + policy_.source(), listed.errors.begin()->second);
    for (const auto& [id, group] : listed.groups) {
      constexpr std::string_view kSuffix = "-mm2";
      if (!id.ends_with(kSuffix) || !group.has_members) continue;
      std::string topic = fmt::format("mm2-configs.{}.internal", id.substr(0, id.size() - kSuffix.size()));
      if (source.cluster().metadata().partition(topic, 0) != nullptr) running.insert(std::move(topic));
    }
  }
  std::erase_if(flows_, [&running](const auto& entry) { return !running.contains(entry.first); });
  for (const std::string& topic : running) DOHLE_CO_TRY(co_await read_flow(topic, flows_[topic]));
  co_return Result<>{};
}

Task<Result<>> DuplicateCheck::read_flow(const std::string& config_topic, KnownFlow& known) {
  const TopicPartition partition{config_topic, 0};
  const std::string action = fmt::format("read {} on {}", config_topic, policy_.source());
  const auto range =
      (co_await mirror::list_log_bounds(options_.source.admin, std::vector{partition}, kAllRecords)).at(partition);
  if (!range) co_return failed_to(action, range.error());
  if (range->end == known.end_offset) co_return Result<>{};
  std::string latest;
  const ChunkVisitor take = [&latest](const std::vector<RecordContent>& records) {
    for (const RecordContent& record : records) {
      if (record.key == kFlowConfigKey) latest = record.value.value_or("");
    }
    return true;
  };
  const auto outcome = co_await read_from_timestamp(options_.source, partition, client::kEarliestTimestamp, take);
  if (!outcome) {
    // The topic holds another mirror's credentials, so a migration must not depend on the right to read it.
    if (outcome.error().code != ErrorCode::kTopicAuthorizationFailed) co_return failed_to(action, outcome.error());
    log::warn("mirror", "No permission to {}; a loop with that mirror cannot be detected", action);
  }
  known = {range->end, StoredFlow::parse(latest)};
  co_return Result<>{};
}

DuplicateCheck::Verdict DuplicateCheck::remove_looping(TopicSync::Topics& topics) {
  const client::Cluster& target = options_.target.admin.cluster();
  std::vector<runtime::Endpoint> addresses = target.config().bootstrap_servers;
  for (const auto& [id, node] : target.metadata().nodes) addresses.push_back(node.endpoint);
  Verdict verdict;
  for (const auto& [config_topic, known] : flows_) {
    if (!known.flow || !known.flow->reads_from(target.metadata().cluster_id, addresses)) continue;
    std::vector<std::string> names;
    for (const auto& [name, topic] : topics) {
      if (!known.flow->writes(name)) continue;
      names.push_back(name);
      if (options_.history(name, topic) == History::kCopied) verdict.interrupted.push_back(name);
    }
    if (names.empty()) continue;
    for (const std::string& name : names) topics.erase(name);
    verdict.outcome =
        fail(Errc::kWouldBlock,
             fmt::format("Not copying {}: the mirror {} is running in the other direction, so records would be "
                         "copied back to where they came from. Stop that mirror, or exclude these topics "
                         "(for dohle mirror, see --exclude-topics and --allow-duplicates)",
                         abbreviated_list(names), known.flow->name()));
  }
  return verdict;
}

Task<void> DuplicateCheck::remove_duplicated(TopicSync::Topics& topics, Verdict& verdict) {
  TopicSync::Topics unchecked;
  std::vector<TopicPartition> keys;
  for (const auto& [name, topic] : topics) {
    if (const auto found = passed_.find(name); found != passed_.end() && found->second == topic.id) continue;
    if (options_.history(name, topic) == History::kCopied) {
      passed_[name] = topic.id;
      continue;
    }
    unchecked[name] = topic;
    for (std::int32_t at = 0; at < topic.partitions; ++at) keys.push_back({name, at});
  }
  const auto ranges = co_await mirror::list_log_bounds(options_.source.admin, std::move(keys), kAllRecords);
  std::vector<std::string> duplicated;
  for (const auto& [name, topic] : unchecked) {
    const auto filled = partitions_with_records(ranges, name, topic.partitions);
    // A re-created topic starts at once, so that the warning about it is not delayed.
    if (filled && filled->empty() && options_.starts_at_earliest && options_.history(name, topic) == History::kNone) {
      verdict.deferred.push_back(name);
      continue;
    }
    client::Answer<bool> is_there = false;
    if (filled) is_there = co_await is_on_target(name, topic, *filled);
    if (!filled || !is_there) {
      const client::KafkaError& cause = filled ? is_there.error() : filled.error();
      if (verdict.outcome) verdict.outcome = failed_to(fmt::format("compare {} with the target", name), cause);
      topics.erase(name);
      continue;
    }
    // Another task may have begun to copy the topic during the comparison.
    if (*is_there && options_.history(name, topic) != History::kCopied) {
      duplicated.push_back(name);
      topics.erase(name);
    } else {
      passed_[name] = topic.id;
      verdict.passed.push_back(name);
    }
  }
  if (verdict.outcome && !duplicated.empty()) {
    verdict.outcome =
        fail(Errc::kWouldBlock,
             fmt::format("Not copying {}: the target already has some of the same records, so they would be "
                         "duplicated. Exclude these topics, or delete them on the target if the source has all of "
                         "their records (for dohle mirror, see --exclude-topics and --allow-duplicates)",
                         abbreviated_list(duplicated)));
  }
}

Task<client::Answer<bool>> DuplicateCheck::is_on_target(const std::string& name, const TopicSync::Topic& topic,
                                                        const std::vector<std::int32_t>& partitions) {
  const std::string remote = policy_.remote_topic(name);
  const client::TopicInfo* copy = options_.target.admin.cluster().metadata().topic(remote);
  if (copy == nullptr) co_return false;
  const std::pair ids(topic.id, copy->id);
  if (const auto found = duplicated_.find(name); found != duplicated_.end() && found->second == ids) co_return true;
  std::vector<TopicPartition> keys;
  for (const std::int32_t index : partitions) {
    if (copy->partition(index) != nullptr) keys.push_back({remote, index});
  }
  std::size_t compared = 0;
  for (const auto logs = co_await mirror::list_log_bounds(options_.target.admin, std::move(keys), kAllRecords);
       const auto& [there, range] : logs) {
    if (!range) co_return std::unexpected(range.error());
    if (range->start >= range->end) continue;
    // Retention may have deleted the oldest records on either side.
    const TopicPartition here{name, there.partition};
    auto is_found = co_await is_start_found(options_.source, here, options_.target, there);
    if (is_found && !*is_found) is_found = co_await is_start_found(options_.target, there, options_.source, here);
    if (is_found && *is_found) duplicated_[name] = ids;
    if (!is_found || *is_found || ++compared == kMaxComparedPartitions) co_return is_found;
  }
  co_return false;
}

}  // namespace dohle::connect::mm2
