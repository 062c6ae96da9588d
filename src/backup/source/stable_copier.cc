#include "source/stable_copier.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/collections.h>
#include <mirror/log_bounds.h>
#include <mirror/preserving/topic_links.h>

#include "cluster/in_batches.h"
#include "cluster/kafka_result.h"
#include "source/log_position.h"
#include "stored/chunk_batches.h"
#include "stored/reclaim.h"

namespace dohle::backup {
namespace {

using runtime::Task;

// What arrives during the last pass is stored twice: as this restore point's tail, and by the next run.
constexpr std::int64_t kShortPassMs = 500;

}  // namespace

Log StableCopier::new_log() { return {.id = static_cast<std::int64_t>(run_.cluster.shard().random().next() >> 1U)}; }

void StableCopier::follow_metadata() {
  const client::ClusterMetadata& metadata = run_.cluster.metadata();
  std::erase_if(run_.manifest.topics, [&](const auto& entry) {
    const client::TopicInfo* info = metadata.topic(entry.first);
    if (info == nullptr || !run_.copies_topic(entry.first)) return true;
    return !info->partitions.empty() && info->id != entry.second.id;
  });
  for (const auto& [name, info] : metadata.topics) {
    if (info.partitions.empty() || !run_.copies_topic(name)) continue;
    const auto [entry, is_new] = run_.manifest.topics.try_emplace(name, Topic{info.id});
    if (is_new) described_.erase(name);
    Topic& topic = entry->second;
    while (topic.logs.size() < info.partitions.size()) topic.logs.push_back(new_log());
    // A partition that is being reassigned has more.
    topic.replicas = INT32_MAX;
    for (const client::PartitionInfo& partition : info.partitions)
      topic.replicas = std::min(topic.replicas, static_cast<std::int32_t>(partition.replicas.size()));
  }
}

Task<Result<>> StableCopier::find_linked(std::vector<std::string> names) {
  std::erase_if(names, [this](const std::string& name) { return run_.previous_log_of({name, 0}) != nullptr; });
  if (names.empty() || !run_.baseline.has_own_point) co_return Result<>{};
  DOHLE_CO_ASSIGN(const auto links,
                  result_of(co_await mirror::describe_links(run_.admin, std::move(names)), "look for mirror topics"));
  for (const auto& [name, link] : links) {
    if (!link.mirror_source.empty() || !link.promoted_from.empty()) linked_.insert(name);
  }
  co_return Result<>{};
}

Task<Result<>> StableCopier::describe_topics() {
  constexpr std::int64_t kMaxAgeMs = 60'000;
  if (run_.cluster.now().ms() - described_ms_ > kMaxAgeMs) described_.clear();
  if (described_.empty()) described_ms_ = run_.cluster.now().ms();
  Manifest& manifest = run_.manifest;
  std::vector<std::string> names = map_keys(manifest.topics);
  std::erase_if(names, [this](const std::string& name) { return described_.contains(name); });
  for (const auto& batch : in_batches(names)) {
    DOHLE_CO_ASSIGN(const auto described,
                    result_of(co_await mirror::describe_settings(run_.admin, mirror::ConfigResource::kTopic, batch),
                              "read the settings of the topics"));
    DOHLE_CO_TRY(co_await find_linked(batch));
    for (const std::string& name : batch) {
      const auto settings = described.find(name);
      if (settings == described.end()) co_return fail(kClusterChanged, fmt::format("A broker does not know {}", name));
      PropertyMap& own = manifest.topics.at(name).settings;
      own.clear();
      for (const auto& [key, value] : settings->second.values) {
        const mirror::SettingOrigin origin = settings->second.origins.at(key);
        if (origin == mirror::SettingOrigin::kOwn) {
          own[key] = value;
          continue;
        }
        manifest.broker_defaults.erase(key);
        (origin == mirror::SettingOrigin::kDefault ? manifest.builtin_defaults : manifest.broker_defaults)[key] = value;
      }
      described_.insert(name);
    }
  }
  co_return Result<>{};
}

Task<std::map<TopicPartition, std::int64_t>> StableCopier::find_diverged(
    LogRanges& ranges, std::function<const Log*(const TopicPartition&)> copy_of) {
  std::map<TopicPartition, std::int32_t> epochs;
  for (const LogRange& range : ranges) {
    const Log* log = copy_of(range.partition);
    if (!range.error && log != nullptr && log->leader_epoch >= 0 && log->leader_epoch != range.leader_epoch)
      epochs[range.partition] = log->leader_epoch;
  }
  const auto ends = co_await mirror::find_epoch_ends(run_.admin, std::move(epochs));
  std::map<TopicPartition, std::int64_t> diverged;
  for (LogRange& range : ranges) {
    const auto end = ends.find(range.partition);
    if (end == ends.end()) continue;
    const Log& log = *copy_of(range.partition);
    if (!end->second) {
      range.error = end->second.error();
    } else if (end->second->leader_epoch != log.leader_epoch || end->second->offset < log.stable) {
      diverged[range.partition] = end->second->offset;
    }
  }
  co_return diverged;
}

// The baseline may be newer than the copy that this run continues.
Task<void> StableCopier::find_rewinds(LogRanges& ranges) {
  const auto previous_of = [this](const TopicPartition& partition) {
    return run_.log_of(partition) == nullptr ? nullptr : run_.previous_log_of(partition);
  };
  const auto diverged = co_await find_diverged(ranges, previous_of);
  for (const LogRange& range : ranges) {
    const Log* before = previous_of(range.partition);
    if (range.error || before == nullptr) continue;
    if (continuation_of(*before, {range.from, range.to, diverged.contains(range.partition)}) !=
        Continuation::kTruncated)
      continue;
    const std::int64_t offset = std::min(range.to, find_or(diverged, range.partition, range.to));
    run_.changes.rewinds[range.partition.topic].try_emplace(range.partition.partition, offset);
  }
}

// A log without a copy cannot show a gap, but the baseline can.
void StableCopier::compare_new_log(const LogRange& range) {
  const bool should_be_whole =
      run_.baseline.has_own_point && !run_.options.is_full && !linked_.contains(range.partition.topic);
  if (range.from > 0 && (should_be_whole || run_.previous_log_of(range.partition) != nullptr))
    run_.skip_deleted(range.partition, range.from);
}

// `range` spans the source's log, and then what is to be copied.
void StableCopier::continue_log(LogRange& range, Log& log, bool has_diverged) {
  const auto& [topic, index] = range.partition;
  Summary& summary = run_.manifest.summary;
  if (log.caught_up_ms == 0) compare_new_log(range);
  const Continuation how = continuation_of(
      log, {range.from, range.to, has_diverged, outdated_.contains(log.id), !copied_again_.contains(range.partition)});
  if (how == Continuation::kAfterGap) run_.skip_deleted(range.partition, range.from);
  if (how == Continuation::kTruncated) {
    add_sentence(summary.gaps,
                 fmt::format("The source truncated {}-{} below offset {}, so it was copied again; earlier "
                             "restore points have the lost records",
                             topic, index, log.stable));
  }
  if (how == Continuation::kCompacted) copied_again_.insert(range.partition);
  if (how == Continuation::kTruncated || how == Continuation::kCompacted) log = new_log();
  if (log.caught_up_ms == 0) log.caught_up_ms = listed_wall_ms_;
  if (log.compacted_since_ms == 0 && run_.is_compacted(topic)) log.compacted_since_ms = listed_wall_ms_;
  log.start = std::max(log.start, range.from);
  range.from = log.end = log.stable = std::max(log.stable, log.start);
}

Task<Result<LogRanges>> StableCopier::survey() {
  DOHLE_CO_TRY(result_of(co_await run_.admin.refresh_metadata(), "list the topics"));
  follow_metadata();
  LogRanges ranges;
  const auto add_topic = [&](const std::string& name, std::size_t partitions) {
    for (std::size_t index = 0; index < partitions; ++index)
      ranges.push_back(range_at_leader(run_.cluster, {name, static_cast<std::int32_t>(index)}));
  };
  for (const auto& [name, topic] : run_.manifest.topics) add_topic(name, topic.logs.size());
  if (const client::TopicInfo* offsets = run_.cluster.metadata().topic(kConsumerOffsetsTopic))
    add_topic(offsets->name, offsets->partitions.size());
  DOHLE_CO_TRY(co_await describe_topics());
  listed_wall_ms_ = run_.wall_ms();
  co_await span_logs(run_.cluster, ranges, client::IsolationLevel::kReadCommitted);
  co_await find_rewinds(ranges);
  const auto copy_of = [this](const TopicPartition& partition) { return run_.log_of(partition); };
  const auto diverged = co_await find_diverged(ranges, copy_of);
  for (LogRange& range : ranges) {
    Log* const log = run_.log_of(range.partition);
    if (log == nullptr) range.from = range.to;
    if (log != nullptr && !range.error) continue_log(range, *log, diverged.contains(range.partition));
  }
  co_return ranges;
}

Task<Result<>> StableCopier::store(const TopicPartition& partition, FetchedPiece piece) {
  DOHLE_CO_TRY(run_.check_records(partition.topic, piece.batches));
  Log& log = *run_.log_of(partition);
  const bool is_compacted = run_.is_compacted(partition.topic);
  if (is_compacted && piece.has_gap) {
    const auto kept_ms = parse_number<std::int64_t>(run_.setting_of(partition.topic, "delete.retention.ms"));
    log.may_lack_tombstones |= may_hide_tombstone(log, run_.wall_ms(), kept_ms.value_or(0));
  }
  log.end = log.stable = piece.to;
  if (!piece.batches.empty()) log.leader_epoch = piece.leader_epoch;
  log.bytes += std::ssize(piece.batches);
  run_.manifest.summary.copied_bytes += std::ssize(piece.batches);
  const std::string_view policy = run_.setting_of(partition.topic, "cleanup.policy");
  std::string lifetime(run_.is_repartition_topic(partition.topic) ? "repartition" : policy);
  if (policy != "compact") {
    lifetime += fmt::format(" {} {}", run_.setting_of(partition.topic, "retention.ms"),
                            run_.setting_of(partition.topic, "retention.bytes"));
  }
  Chunk chunk{.log = log.id, .from = piece.from, .to = piece.to, .hidden = std::move(piece.aborted)};
  chunk.records = count_records(chunk, piece.batches);
  co_return co_await run_.writer.add(std::move(lifetime), std::move(chunk), piece.batches);
}

Task<Result<>> StableCopier::copy_pass(LogRanges& ranges) {
  run_.meter.begin("Copying", count_offsets(ranges));
  const auto visit = [&](FetchedPiece piece) {
    const TopicPartition& partition = ranges[piece.range].partition;
    return store(partition, std::move(piece));
  };
  const auto skip = [&](std::size_t range, std::int64_t start) { run_.skip_deleted(ranges[range].partition, start); };
  const Result<> read = co_await read_ranges(run_.cluster, ranges, run_.meter,
                                             {.limit_ms = run_.options.checkpoint_ms, .visit = visit, .skip = skip});
  DOHLE_CO_ASSIGN(Index packs, co_await run_.writer.finish_packs());
  DOHLE_CO_TRY(read);
  for (const LogRange& range : ranges) {
    Log* const log = run_.log_of(range.partition);
    if (log == nullptr || range.error || range.from < range.to) continue;
    log->caught_up_ms = listed_wall_ms_;
  }
  co_return co_await run_.writer.checkpoint(run_.manifest, std::move(packs));
}

Task<Result<LogRanges>> StableCopier::catch_up() {
  constexpr int kMaxLongPasses = 3;
  const auto has_temporary_error = [](const LogRange& range) { return range.error && is_temporary(*range.error); };
  const auto must_begin_again = [this](const LogRange& range) {
    const Log* log = run_.log_of(range.partition);
    return !range.error && log != nullptr && log->may_lack_tombstones && !copied_again_.contains(range.partition);
  };
  for (int long_passes = 0;;) {
    auto ranges = co_await survey();
    if (!ranges && ranges.error().code != kClusterChanged) co_return ranges;
    const std::int64_t start_ms = run_.cluster.now().ms();
    if (ranges) DOHLE_CO_TRY(co_await copy_pass(*ranges));
    const std::int64_t now_ms = run_.cluster.now().ms();
    if (ranges && (count_offsets(*ranges) > 0 || std::ranges::any_of(*ranges, must_begin_again))) continue;
    if (ranges && std::ranges::none_of(*ranges, has_temporary_error)) {
      failing_since_ms_.reset();
      if (now_ms - start_ms < kShortPassMs || ++long_passes == kMaxLongPasses) co_return ranges;
      continue;
    }
    failing_since_ms_ = failing_since_ms_.value_or(now_ms);
    if (now_ms - *failing_since_ms_ >= run_.cluster.config().default_api_timeout_ms) co_return ranges;
    const std::chrono::milliseconds pause(std::clamp<std::int64_t>(now_ms - *failing_since_ms_, 100, 2'000));
    if (!co_await runtime::sleep_for(pause, &run_.cluster.stop())) co_return fail(Errc::kCancelled, "Stopped");
  }
}

Task<void> StableCopier::find_outdated(const LogRanges& ranges, std::int64_t purge_before_ms) {
  std::optional<std::map<TopicPartition, std::int64_t>> sizes;
  for (const LogRange& range : ranges) {
    const Log* log = run_.log_of(range.partition);
    if (range.error || log == nullptr || log->compacted_since_ms == 0) continue;
    if (!sizes) sizes = co_await mirror::describe_partition_sizes(run_.admin);
    const std::int64_t* size = find_or_null(*sizes, range.partition);
    if (is_outdated_copy(*log, size == nullptr ? std::nullopt : std::optional(*size), purge_before_ms))
      outdated_.insert(log->id);
  }
}

Task<Result<LogRanges>> StableCopier::catch_up_and_reclaim() {
  Manifest& manifest = run_.manifest;
  const std::int64_t now_ms = run_.wall_ms();
  const std::int64_t due_ms = std::max(manifest.purged_ms + run_.options.purge_ms, now_ms - run_.options.purge_ms);
  const bool purges = now_ms >= due_ms;
  DOHLE_CO_ASSIGN(LogRanges ranges, co_await catch_up());
  if (has_reclaimed_) co_return ranges;
  const std::int64_t start_ms = run_.cluster.now().ms();
  co_await find_outdated(ranges, purges ? due_ms : 0);
  if (!outdated_.empty()) {
    DOHLE_CO_ASSIGN(ranges, co_await catch_up());
  }
  DOHLE_CO_ASSIGN(const auto incomplete, co_await reclaim_space(run_.archive, run_.writer, manifest, purges));
  has_reclaimed_ = true;
  manifest.reclaimed_ms = now_ms;
  if (purges) manifest.purged_ms = now_ms;
  for (auto& [name, topic] : manifest.topics) {
    for (Log& log : topic.logs) {
      // A killed run may have begun this purge.
      if (purges && log.compacted_since_ms >= due_ms)
        manifest.purged_ms = std::min(manifest.purged_ms, log.compacted_since_ms);
      if (incomplete.contains(log.id)) log = new_log();
    }
  }
  if (incomplete.empty() && run_.cluster.now().ms() - start_ms < kShortPassMs) co_return ranges;
  co_return co_await catch_up();
}

Task<Result<>> StableCopier::copy_to_end(LogRanges ranges) {
  // The first pass has every schema that was there. Later ones find what compaction has replaced it with.
  constexpr int kMaxPasses = 10;
  for (int passes = 0; passes < kMaxPasses;) {
    listed_wall_ms_ = run_.wall_ms();
    const auto ends =
        co_await list_offsets(run_.cluster, ranges, client::kLatestTimestamp, client::IsolationLevel::kReadCommitted);
    for (std::size_t index = 0; index < ranges.size(); ++index) ranges[index].to = ends[index];
    if (count_offsets(ranges) == 0) break;
    DOHLE_CO_TRY(co_await copy_pass(ranges));
    if (count_offsets(ranges) == 0) ++passes;
  }
  co_return check_ranges(ranges, "read");
}

}  // namespace dohle::backup
