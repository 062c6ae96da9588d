// MirrorSourceConnector. Each task finds its own partitions, so new topics need no restart of tasks.
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <ranges>
#include <utility>
#include <vector>

#include <base/log.h>
#include <fmt/format.h>
#include <mirror/foreign_records.h>
#include <mirror/log_bounds.h>

#include "connectors/mirror/mirror_connectors.h"
#include "connectors/mirror/mirror_source_task.h"

namespace dohle::connect::mm2 {
namespace {

using runtime::Task;
using runtime::Unit;

constexpr std::chrono::seconds kMaintenanceInterval{1};

bool is_other_topic(const Uuid& before, const Uuid& now) {
  return !before.is_zero() && !now.is_zero() && before != now;
}

// Whether a transform may send records to another topic than the copy.
bool has_router(const Config& config) {
  return std::ranges::any_of(config.list("transforms"), [&config](const std::string& name) {
    return config.text(fmt::format("transforms.{}.type", name)).ends_with("Router");
  });
}

}  // namespace

MirrorSourceTask::MirrorSourceTask(TaskContext context, ReplicationPolicy policy)
    : context_(std::move(context)),
      policy_(std::move(policy)),
      clients_(context_),
      has_router_(has_router(context_.config)) {}

Result<> MirrorSourceTask::connect() {
  const Config& config = context_.config;
  context_.sensors->watch(ClientRole::kConsumer, client_properties(config, "source", "consumer")["client.id"]);
  DOHLE_ASSIGN(client::Cluster* const source, clients_.connect("source", "admin"));
  DOHLE_ASSIGN(client::Cluster* const target, clients_.connect("target", "admin"));
  DOHLE_ASSIGN(consumer_cluster_, clients_.connect("source", "consumer"));
  PropertyMap properties = client_properties(config, "source", "consumer");
  properties.erase("group.id");
  properties["enable.auto.commit"] = properties["allow.auto.create.topics"] = "false";
  properties.insert({{"auto.offset.reset", "earliest"}, {"max.poll.records", "256"}});
  DOHLE_ASSIGN(client::ConsumerConfig consumer_config, client::ConsumerConfig::from(properties));
  if (keeps_offsets_) {
    consumer_config.isolation_level = client::IsolationLevel::kReadCommitted;
    consumer_config.auto_offset_reset = client::OffsetReset::kEarliest;
  }
  if (keeps_offsets_ || config.flag("batch.forwarding.enabled")) DOHLE_TRY(connect_forwarder());
  if (config.flag("emit.offset-syncs.enabled")) {
    const bool is_on_target = config.is("offset-syncs.topic.location", "target");
    const std::string_view side = is_on_target ? "target" : "source";
    DOHLE_ASSIGN(client::Cluster* const cluster, clients_.connect(side, "producer"));
    DOHLE_ASSIGN(client::ProducerConfig producer_config,
                 client::ProducerConfig::from(client_properties(config, side, "producer")));
    syncs_cluster_.emplace(*cluster);
    syncs_.emplace(*cluster, std::move(producer_config), policy_.offset_syncs_topic(is_on_target));
  }
  configured_ = consumer_config;
  // `latest` only chooses where a partition starts. After a truncation or retention it would skip records.
  if (configured_.auto_offset_reset != client::OffsetReset::kNone)
    consumer_config.auto_offset_reset = client::OffsetReset::kEarliest;
  consumer_.emplace(*consumer_cluster_, std::move(consumer_config));
  topic_sync_.emplace(config, policy_, source_.emplace(*source), target_.emplace(*target));
  // No topic is written to by its own clients while it is a mirror topic, so there can be no loop.
  if (config.flag("duplicate.check.enabled") && !keeps_offsets_) DOHLE_TRY(connect_duplicate_check());
  load_warnings();
  runtime::spawn(maintain(gate_.enter()));
  return {};
}

Result<> MirrorSourceTask::connect_duplicate_check() {
  DOHLE_ASSIGN(client::Cluster* const source, clients_.connect("source", "consumer"));
  DOHLE_ASSIGN(client::Cluster* const target, clients_.connect("target", "consumer"));
  const auto history = [this](const std::string& name, const TopicSync::Topic& topic) {
    return history_of(name, topic);
  };
  const bool starts_at_earliest = configured_.auto_offset_reset == client::OffsetReset::kEarliest;
  duplicate_check_.emplace(
      policy_, DuplicateCheck::Options{{*source_, *source}, {*target_, *target}, history, starts_at_earliest});
  return {};
}

DuplicateCheck::History MirrorSourceTask::history_of(const std::string& name, const TopicSync::Topic& topic) const {
  auto history = DuplicateCheck::History::kNone;
  // A run without the check leaves positions, but no mark.
  for (std::int32_t index = -1; index < topic.partitions; ++index) {
    const Value key = index < 0 ? check_mark(name) : source_partition({name, index});
    const SourcePosition stored = decode_source_position(context_.stored_offset(key));
    if (stored.next < 0) continue;
    if (!is_other_topic(stored.source_id, topic.id)) return DuplicateCheck::History::kCopied;
    history = DuplicateCheck::History::kRecreated;
  }
  return history;
}

// No record is sent until the marks of the duplicate check and the warnings have been read back, so that a restart
// neither takes its own copies for originals nor forgets a loss. The runtime writes offsets asynchronously, and does
// not repeat a write that has failed.
Task<std::vector<SourceRecord>> MirrorSourceTask::store_marks() {
  co_await runtime::sleep_for(std::chrono::milliseconds(10));
  for (auto first = unmarked_.begin(); first != unmarked_.end(); first = unmarked_.erase(first)) {
    if (history_of(first->first, first->second) != DuplicateCheck::History::kCopied) break;
  }
  std::erase_if(unstored_warnings_, [this](const StoredWarning& warning) { return is_stored(warning); });
  std::vector<SourceRecord> records;
  if (!has_unstored_marks()) {
    mark_write_.make_due();
    mark_attempts_ = 0;
  } else if (mark_write_.is_due(now_ms())) {
    mark_write_.done(now_ms());
    ++mark_attempts_;
    for (const auto& [name, topic] : unmarked_)
      records.push_back({check_mark(name), encode(SourcePosition{.next = 0, .source_id = topic.id}), {}});
    for (const StoredWarning& warning : unstored_warnings_)
      records.push_back({encode(warning, policy_.source()), object({{"time_ms", context_.clock.wall_ms()}}), {}});
    in_flight_.push_back({.records = std::vector<PolledRecord>(records.size()), .sent_ms = now_ms()});
  }
  co_return records;
}

void MirrorSourceTask::log_active_topics() {
  if (!activity_window_.is_due(now_ms())) return;
  activity_window_.done(now_ms());
  const std::string names = abbreviated_list(std::vector(active_topics_.begin(), active_topics_.end()));
  active_topics_.clear();
  if (std::exchange(logged_active_topics_, names) != names && !names.empty())
    log::warn("mirror", "Records are still arriving in {}", names);
}

void MirrorSourceTask::warn(const std::string& topic, std::string text) {
  constexpr std::ptrdiff_t kMaxWarningsPerTopic = 20;
  if (std::exchange(last_warning_, text) != text) log::warn("mirror", "{}", text);
  const auto first = warnings_.lower_bound({topic, ""});
  const auto last = std::find_if(first, warnings_.end(), [&topic](const auto& one) { return one.topic != topic; });
  if (!warnings_.contains({topic, text}) && std::distance(first, last) >= kMaxWarningsPerTopic)
    text = fmt::format("The topic {} has had more losses, which only the log lists", topic);
  const auto [warning, is_new] = warnings_.insert({topic, std::move(text)});
  if (!is_new) return;
  unstored_warnings_.insert(*warning);
  mark_write_.make_due();
  mark_attempts_ = 0;
}

void MirrorSourceTask::load_warnings() {
  for (const auto& [key, value] : context_.stored_offsets()) {
    auto warning = decode_warning(key);
    if (!warning || !policy_.copies_topic(warning->topic)) continue;
    if (task_of(warning->topic, 0, context_.tasks) != context_.task) continue;
    log::warn("mirror", "Not acknowledged: {}", warning->text);
    warnings_.insert(std::move(*warning));
  }
}

Task<Unit> MirrorSourceTask::close() {
  stop_.stop();
  if (syncs_) co_await syncs_->close();
  clients_.cut();
  if (forwarder_) co_await forwarder_->close();
  co_await gate_.wait_empty();
  forwarder_.reset();
  batches_.clear();
  if (consumer_) co_await consumer_->close();
  consumer_.reset();
  syncs_.reset();
  co_return Unit{};
}

// Beside the copying, so that a slow request holds up no record.
Task<void> MirrorSourceTask::maintain(runtime::Gate::Pass pass) {
  const auto inside = std::move(pass);
  do {
    // The copy may have been deleted.
    if (awaits_acknowledgements()) discovery_.make_due();
    Result<> outcome = discovery_.is_due(clients_.now_ms()) ? co_await discover() : Result<>();
    if (const auto inspected = co_await inspect_copies(); outcome) outcome = inspected;
    if (const auto found = co_await find_start_offsets(); outcome) outcome = found;
    if (const auto validated = co_await validate_positions(); outcome) outcome = validated;
    if (forwarder_) co_await restart_halted();
    if (const auto measured = co_await measure(); outcome) outcome = measured;
    if (now_ms() - measured_ms_ < kStallMs) co_await copy_metadata();
    if (stop_.stopped()) co_return;
    if (syncs_ && keeps_offsets_) write_identity_syncs();
    if (syncs_) syncs_->write_pending();
    log_active_topics();
    std::erase_if(warnings_, [this](const auto& one) { return !unstored_warnings_.contains(one) && !is_stored(one); });
    std::string trouble = std::exchange(read_error_, {});
    if (trouble.empty() && syncs_) trouble = syncs_->error();
    if (!outcome) trouble = outcome.error().message;
    if (const std::string stopped = forwarding_trouble(); !stopped.empty()) {
      trouble = trouble.empty() ? stopped : fmt::format("{}. {}", stopped, trouble);
    }
    if (!trouble.empty() && trouble != measured_.trouble) log::warn("mirror", "{}", trouble);
    measured_.trouble = trouble;
  } while (co_await runtime::sleep_for(kMaintenanceInterval, &stop_));
}

Task<Result<>> MirrorSourceTask::discover() {
  DOHLE_CO_ASSIGN(TopicSync::Topics topics, co_await topic_sync_->list_source_topics());
  if (syncs_) {
    // Old syncs translate the offsets of groups that are far behind.
    const PropertyMap configs{{"min.compaction.lag.ms", "86400000"}};
    client::Admin& admin = context_.config.is("offset-syncs.topic.location", "target") ? *target_ : *source_;
    DOHLE_CO_TRY(co_await create_internal_topic(
        admin, syncs_->topic(), context_.config.number("offset-syncs.topic.replication.factor"), configs));
    static_cast<void>(co_await syncs_cluster_->cluster().topic(syncs_->topic(), 5'000));
  }
  std::vector<std::string> names;
  for (const auto& [name, topic] : topics) names.push_back(name);
  DuplicateCheck::Verdict verdict;
  if (duplicate_check_) {
    DOHLE_CO_ASSIGN(verdict, co_await duplicate_check_->filter(topics));
  }
  for (const std::string& name : verdict.interrupted)
    warn(name, name + " may have duplicates, because another mirror has run in the other direction");
  for (const std::string& name : verdict.passed) unmarked_[name] = topics.at(name);
  const TopicSync::Topics listed = topics;
  Result<> created = co_await topic_sync_->create_missing(topics);
  // What was being copied goes on.
  for (const auto& [name, topic] : topics_) {
    if (const auto found = listed.find(name); found != listed.end() && found->second.id == topic.id)
      topics.try_emplace(name, topic);
  }
  if (keeps_offsets_) {
    if (const Result<> linked = co_await link(topics); created) created = linked;
  }
  if (stop_.stopped()) co_return created;
  TopicSync::Topics readable = topics;
  for (const std::string& name : verdict.deferred) readable.erase(name);
  assign(readable);
  if (topics != topics_) {
    config_sync_.make_due_if_enabled();
    acl_sync_.make_due_if_enabled();
  }
  topics_ = std::move(topics);
  const auto unmatched = policy_.unmatched_topic_pattern(names);
  topic_warning_ =
      unmatched ? fmt::format("{} matches no topic that can be copied from {}", *unmatched, policy_.source()) : "";
  if (has_router_) topic_warning_ = "A transform renames topics; group offsets are not translated for the new names";
  if (context_.task == 0) note_omitted_topics();
  // Only a discovery starts a deferred topic.
  if (created && verdict.outcome && verdict.deferred.empty()) discovery_.done(clients_.now_ms());
  co_return created ? verdict.outcome : created;
}

void MirrorSourceTask::note_omitted_topics() {
  const auto is_on_target = [this](std::string_view name) {
    return target_->cluster().metadata().topic(name) != nullptr;
  };
  std::vector<std::string> omissions;
  for (const auto& [name, topic] : source_->cluster().metadata().topics) {
    const auto omission = topics_.contains(name) ? std::nullopt : policy_.omission(name, is_on_target);
    if (!omission) continue;
    if (logged_omissions_.insert(name).second) log::warn("mirror", "{}", omission->text);
    if (!omission->is_internal) omissions.push_back(omission->text);
  }
  omission_warning_ = first_of(omissions, "topics");
}

// A failure is logged, and holds up nothing.
Task<void> MirrorSourceTask::copy_metadata() {
  for (Schedule* schedule : {&config_sync_, &acl_sync_}) {
    if (!schedule->is_due(clients_.now_ms())) continue;
    const auto copy_acls = [this] { return keeps_offsets_ ? copy_acl_patterns() : topic_sync_->copy_acls(topics_); };
    const auto copied = co_await (schedule == &config_sync_ ? topic_sync_->copy_configs(topics_) : copy_acls());
    if (stop_.stopped()) co_return;
    std::string& warning = schedule == &config_sync_ ? config_warning_ : acl_warning_;
    if (!copied && copied.error().message != warning) log::warn("mirror", "{}", copied.error().message);
    warning = copied ? "" : copied.error().message;
    schedule->done(clients_.now_ms());
  }
  if (share_sync_.is_due(clients_.now_ms())) co_await copy_share_groups();
}

void MirrorSourceTask::assign(const TopicSync::Topics& topics) {
  std::vector<TopicPartition> own;
  for (const auto& [name, topic] : topics) {
    for (std::int32_t index = 0; index < topic.partitions; ++index) {
      if (task_of(name, index, context_.tasks) == context_.task) own.push_back({name, index});
    }
  }
  consumer_->assign(own);
  for (auto& [key, partition] : partitions_) {
    if (!partition.is_assigned || std::ranges::binary_search(own, key)) continue;
    partition.is_assigned = false;
    // Batches that have been fetched are still sent, unless the target is rejecting them.
    const bool is_rejected = !partition.forwarding.rejection.empty();
    const std::int64_t next = is_rejected ? partition.forwarding.next : partition.position.next;
    const bool has_lag = partition.measured_end != INT64_MAX && partition.measured_end > next;
    if (has_lag && next >= 0 && source_->cluster().metadata().topic(key.topic) == nullptr)
      warn_of_deletion(partition, next, partition.measured_end);
  }
  for (const TopicPartition& key : own) {
    CopiedPartition& partition = partitions_[key];
    const TopicSync::Topic& topic = topics.at(key.topic);
    const Uuid target_id = has_router_ ? Uuid{} : topic.target_id;
    if (partition.is_assigned && partition.position.source_id == topic.id && partition.position.target_id == target_id)
      continue;
    const bool was_assigned = !partition.remote_topic.empty();
    if (forwarder_) stop_forwarding(partition);
    const SourcePosition previous =
        was_assigned ? partition.position : decode_source_position(context_.stored_offset(source_partition(key)));
    if (was_assigned) {
      // They may have been written to a previous copy.
      for (PollInFlight& poll : in_flight_) {
        for (PolledRecord& record : poll.records)
          record.partition = record.partition == &partition ? nullptr : record.partition;
      }
    }
    partition = {.source = key,
                 .remote_topic = policy_.remote_topic(key.topic),
                 .position = {.source_id = topic.id, .target_id = target_id},
                 .tracker = syncs_ ? &syncs_->start(key, target_id) : nullptr,
                 .is_assigned = true,
                 .fetches_before = fetches_};
    unstored_.erase(key);
    resume(partition, previous, was_assigned);
  }
}

void MirrorSourceTask::resume(CopiedPartition& partition, const SourcePosition& previous, bool was_assigned) {
  SourcePosition& position = partition.position;
  const client::OffsetReset reset = configured_.auto_offset_reset;
  const std::string& topic = partition.source.topic;
  partition.has_history =
      (previous.next >= 0 || previous.replaces) && !is_other_topic(previous.target_id, position.target_id);
  if (tracks_foreign_records() && partition.has_history) {
    position.target_end = previous.target_end;
    position.inherited = previous.inherited;
    add_foreign(partition, previous.foreign);
  } else if (tracks_foreign_records()) {
    position.target_end = 0;
  }
  if (is_other_topic(previous.source_id, position.source_id)) {
    warn(topic,
         fmt::format("The topic {} was re-created on {}; copying it from its beginning", topic, policy_.source()));
    position.replaces = true;
  } else if (is_other_topic(previous.target_id, position.target_id)) {
    warn(topic, fmt::format("The copy {} was deleted on {}; copying it again from its beginning",
                            partition.remote_topic, policy_.target()));
  } else if (previous.next >= 0) {
    position.next = previous.next;
    position.leader_epoch = previous.leader_epoch;
    position.replaces = previous.replaces;
    position.acknowledged = previous.acknowledged;
    position.unchecked_gap = previous.unchecked_gap;
    partition.is_paused = position.next > 0 && position.leader_epoch >= 0;
  } else if (!was_assigned) {
    if (reset == client::OffsetReset::kNone) return;
    partition.is_paused = reset != client::OffsetReset::kEarliest;
  }
  if (keeps_offsets_) {
    // The copy itself says where to continue.
    partition.is_paused = false;
    partition.forwarding.next = position.next;
    return halt(partition, now_ms());
  }
  partition.awaits_inspection = tracks_foreign_records();
  if (partition.is_paused || partition.awaits_inspection) return consumer_->pause({partition.source});
  seek(partition);
}

void MirrorSourceTask::add_foreign(CopiedPartition& partition, const mirror::ForeignRange& range) {
  partition.position.foreign.add(range);
  syncs_->set_foreign(partition.source, partition.position);
}

void MirrorSourceTask::note_rejection(CopiedPartition& partition, const std::string& cause) {
  partition.forwarding.rejection = fmt::format("{}-{} cannot be copied from offset {} on: {}", partition.source.topic,
                                               partition.source.partition, partition.position.next, cause);
  discovery_.make_due();
}

// After a halt, the records that were in flight have to be settled.
bool MirrorSourceTask::is_ready_for_inspection(const CopiedPartition& partition) const {
  if (!partition.is_assigned || !partition.awaits_inspection) return false;
  const auto& retry_ms = partition.forwarding.retry_ms;
  if (!retry_ms || forwarder_) return true;
  return *retry_ms <= now_ms() && (in_flight_.empty() || in_flight_.front().sent_ms >= *retry_ms);
}

void MirrorSourceTask::end_inspection(CopiedPartition& partition) {
  partition.awaits_inspection = partition.awaits_marker = false;
  partition.inspection_delays = 0;
  partition.forwarding.retry_ms.reset();
  if (!partition.is_paused) seek(partition);
}

runtime::Task<client::Answer<>> MirrorSourceTask::inspect_copy(CopiedPartition& partition, mirror::LogBounds original,
                                                               mirror::LogBounds copy) {
  SourcePosition& position = partition.position;
  mirror::ForeignRange foreign;
  if (position.target_end < 0) {
    // Java's MirrorMaker has stored the position. The checkpoint task inspects as much as groups are to pass.
    position.inherited = {copy.start, copy.end};
  } else {
    const std::int64_t last = position.target_end - 1;
    const bool is_own = last >= std::max({copy.start, position.foreign.end, position.inherited.end});
    const std::int64_t from = position.acknowledged >= 0 ? position.acknowledged : position.next;
    const mirror::LogRange source{source_->cluster(), partition.source, std::max(from, original.start), original.end};
    const mirror::LogRange target{target_->cluster(),
                                  {partition.remote_topic, partition.source.partition},
                                  std::max(position.target_end, copy.start),
                                  copy.end};
    const mirror::InspectionOptions options{configured_.isolation_level, is_own ? last : -1,
                                            !forwarder_ && partition.has_history};
    DOHLE_CO_ASSIGN(foreign, co_await mirror::find_foreign_records(source, target, options));
  }
  add_foreign(partition, foreign);
  position.target_end = copy.end;
  position.acknowledged = forwarder_ ? -1 : std::max<std::int64_t>(position.next, 0);
  co_return client::Answer<>{};
}

// Finds the records that other producers have written to the copies while this task was not writing.
Task<Result<>> MirrorSourceTask::inspect_copies() {
  constexpr int kMaxInspectionDelays = 5;
  std::vector<TopicPartition> keys;
  std::vector<TopicPartition> copies;
  for (auto& [key, partition] : partitions_) {
    if (!is_ready_for_inspection(partition)) continue;
    if (!tracks_foreign_records()) {
      end_inspection(partition);
      continue;
    }
    keys.push_back(key);
    copies.push_back({partition.remote_topic, key.partition});
  }
  if (keys.empty()) co_return Result<>{};
  const auto written = co_await mirror::list_log_bounds(*target_, copies, client::IsolationLevel::kReadCommitted);
  client::PerPartition<mirror::LogBounds> unstable;
  if (is_transactional_)
    unstable = co_await mirror::list_log_bounds(*target_, copies, client::IsolationLevel::kReadUncommitted);
  const auto originals = co_await mirror::list_log_bounds(*source_, keys, configured_.isolation_level);
  Result<> outcome;
  for (std::size_t at = 0; at < keys.size() && !stop_.stopped(); ++at) {
    CopiedPartition& partition = partitions_.at(keys[at]);
    const auto& copy = written.at(copies[at]);
    const auto& original = originals.at(keys[at]);
    // The marker of the task's own transaction may be on its way.
    const auto& all = is_transactional_ ? unstable.at(copies[at]) : copy;
    if (copy && all && all->end > copy->end && ++partition.inspection_delays <= kMaxInspectionDelays) continue;
    client::Answer<> inspected;
    if (!copy || !original) inspected = std::unexpected(copy ? original.error() : copy.error());
    if (inspected) inspected = co_await inspect_copy(partition, *original, *copy);
    if (inspected) {
      end_inspection(partition);
      continue;
    }
    discovery_.make_due();
    outcome = failed_to(fmt::format("compare the end of {}-{} with its source", copies[at].topic, keys[at].partition),
                        inspected.error());
  }
  co_return outcome;
}

void MirrorSourceTask::seek(CopiedPartition& partition) {
  if (forwarder_) return start_forwarding(partition, mirror::BatchPacker::appending());
  const SourcePosition& position = partition.position;
  // The consumer detects a truncation only if it knows the leader epoch of its position.
  partition.rereads_last =
      position.next > 0 && position.leader_epoch >= 0 && configured_.auto_offset_reset != client::OffsetReset::kNone;
  if (position.next < 0) {
    consumer_->seek_to_beginning({partition.source});
  } else {
    consumer_->seek(partition.source, position.next - (partition.rereads_last ? 1 : 0));
  }
  consumer_->resume({partition.source});
  partition.is_paused = false;
}

// For auto.offset.reset=latest or by_duration. The start is stored at once, so that a restart does not choose a later
// one.
Task<Result<>> MirrorSourceTask::find_start_offsets() {
  std::map<TopicPartition, std::int64_t> wanted;
  for (const auto& [key, partition] : partitions_) {
    if (partition.awaits_position() && partition.position.next < 0) wanted[key] = client::kLatestTimestamp;
  }
  if (wanted.empty()) co_return Result<>{};
  auto starts = co_await source_->list_offsets(wanted, configured_.isolation_level);
  if (configured_.auto_offset_reset == client::OffsetReset::kByDuration) {
    const std::int64_t since_ms = context_.clock.wall_ms() - configured_.auto_offset_reset_duration_ms;
    for (auto& [key, timestamp] : wanted) timestamp = std::max<std::int64_t>(since_ms, 0);
    for (const auto& [key, first] : co_await source_->list_offsets(wanted, configured_.isolation_level)) {
      if (!first || first->offset >= 0) starts.insert_or_assign(key, first);
    }
  }
  Result<> outcome;
  for (const auto& [key, start] : starts) {
    if (!start) {
      outcome = failed_to(fmt::format("read {}-{} on {}", key.topic, key.partition, policy_.source()), start.error());
      continue;
    }
    CopiedPartition& partition = partitions_.at(key);
    partition.position.next = start->offset;
    partition.position.leader_epoch = start->leader_epoch;
    if (start->offset >= 0) unstored_.insert(key);
    seek(partition);
  }
  co_return outcome;
}

// Whether the source's logs still hold the records before the stored positions.
Task<Result<>> MirrorSourceTask::validate_positions() {
  std::map<TopicPartition, std::int32_t> epochs;
  for (const auto& [key, partition] : partitions_) {
    if (partition.awaits_position() && partition.position.next >= 0) epochs[key] = partition.position.leader_epoch;
  }
  Result<> outcome;
  for (const auto& [key, end] : co_await mirror::find_epoch_ends(*source_, std::move(epochs))) {
    CopiedPartition& partition = partitions_.at(key);
    SourcePosition& position = partition.position;
    if (!end && end.error().code != protocol::ErrorCode::kUnsupportedVersion) {
      discovery_.make_due();
      outcome = failed_to(fmt::format("read {}-{} on {}", key.topic, key.partition, policy_.source()), end.error());
      continue;
    }
    if (end && end->offset < position.next) {
      advance(partition, std::max<std::int64_t>(end->offset, 0));
      position.leader_epoch = end->leader_epoch;
      unstored_.insert(key);
    }
    seek(partition);
  }
  co_return outcome;
}

// The consumer also advances without a record: over transaction markers, and over what retention has deleted.
void MirrorSourceTask::follow_consumer() {
  if (forwarder_) return follow_reader();
  if (taken_ < fetched_.size()) return;
  for (const auto& [key, reached] : consumer_->positions()) {
    CopiedPartition& partition = partitions_.at(key);
    if (partition.awaits_inspection) continue;
    if (!partition.is_assigned || partition.is_paused || reached.offset <= partition.position.next) continue;
    advance(partition, reached.offset);
    partition.position.leader_epoch = reached.leader_epoch;
    partition.rereads_last = false;
    unstored_.insert(key);
  }
}

void MirrorSourceTask::warn_of_deletion(CopiedPartition& partition, std::int64_t first, std::int64_t end) {
  warn(partition.source.topic,
       fmt::format("Offsets {} to {} of {}-{} were deleted on {} before they were copied", first, end - 1,
                   partition.source.topic, partition.source.partition, policy_.source()));
}

Task<void> MirrorSourceTask::report_deleted_records() {
  std::map<TopicPartition, std::int64_t> starts;
  for (const auto& [key, partition] : partitions_) {
    if (partition.is_assigned && !partition.position.unchecked_gap.empty()) starts[key] = client::kEarliestTimestamp;
  }
  if (starts.empty()) co_return;
  for (const auto& [key, start] : co_await source_->list_offsets(std::move(starts))) {
    CopiedPartition& partition = partitions_.at(key);
    if (!start) continue;
    const mirror::ForeignRange gap = std::exchange(partition.position.unchecked_gap, {});
    if (!gap.empty() && start->offset >= gap.end) warn_of_deletion(partition, gap.first, gap.end);
    unstored_.insert(key);
  }
}

// Lag counts up to the high watermark, and so includes the records behind an open transaction.
Task<Result<>> MirrorSourceTask::measure() {
  follow_consumer();
  co_await report_deleted_records();
  std::map<TopicPartition, std::int64_t> ends;
  for (const auto& [key, partition] : partitions_) {
    if (partition.is_assigned) ends[key] = client::kLatestTimestamp;
  }
  client::PerPartition<client::ListedOffset> listed;
  if (!ends.empty()) listed = co_await source_->list_offsets(std::move(ends));
  const client::Offsets positions = consumer_->positions();
  std::map<TopicPartition, std::int64_t> stalled;
  std::int64_t lag = 0;
  std::int64_t lag_ms = 0;
  for (const auto& [key, end] : listed) {
    if (!end) {
      discovery_.make_due();
      co_return failed_to(fmt::format("read {}-{} on {}", key.topic, key.partition, policy_.source()), end.error());
    }
    CopiedPartition& partition = partitions_.at(key);
    const auto position = positions.find(key);
    std::int64_t offset =
        position == positions.end() ? std::max<std::int64_t>(partition.position.next, 0) : position->second.offset;
    if (forwarder_ && partition.forwarding.next >= 0) offset = std::min(offset, partition.forwarding.next);
    const std::int64_t behind = std::max<std::int64_t>(end->offset - offset, 0);
    const bool is_settled = forwarder_ || (partition.position.next >= offset && in_flight_.empty());
    if (behind == 0 && is_settled) partition.forwarding.rejection.clear();
    if (std::exchange(partition.measured_offset, offset) != offset || behind == 0) partition.progressed_ms = now_ms();
    if (std::exchange(partition.measured_end, end->offset) < end->offset) active_topics_.insert(key.topic);
    if (now_ms() - partition.progressed_ms > kStallMs) stalled[key] = client::kLatestTimestamp;
    lag += behind;
    if (behind > 0 && partition.last_timestamp_ms >= 0)
      lag_ms = std::max(lag_ms, context_.clock.wall_ms() - partition.last_timestamp_ms);
  }
  measured_.lag = lag;
  measured_.lag_ms = lag_ms;
  measured_ms_ = now_ms();
  record_backlog();
  co_return co_await check_open_transactions(std::move(stalled));
}

Task<Result<>> MirrorSourceTask::check_open_transactions(std::map<TopicPartition, std::int64_t> stalled) {
  if (stalled.empty() || configured_.isolation_level != client::IsolationLevel::kReadCommitted) co_return Result<>{};
  for (const auto& [key, stable] : co_await source_->list_offsets(std::move(stalled), configured_.isolation_level)) {
    if (!stable || stable->offset > partitions_.at(key).measured_offset) continue;
    co_return fail(Errc::kWouldBlock, fmt::format("An open transaction holds back {}-{} on {} at offset {}", key.topic,
                                                  key.partition, policy_.source(), stable->offset));
  }
  co_return Result<>{};
}

SourceHealth MirrorSourceTask::health() const {
  SourceHealth health = measured_;
  const auto add = [&health](const std::string& warning) {
    if (!warning.empty()) health.warning += (health.warning.empty() ? "" : ". ") + warning;
  };
  constexpr std::size_t kMaxShownWarnings = 10;
  for (const StoredWarning& warning : warnings_ | std::views::take(kMaxShownWarnings)) add(warning.text);
  if (warnings_.size() > kMaxShownWarnings) add(fmt::format("{} more warnings", warnings_.size() - kMaxShownWarnings));
  if (!warnings_.empty()) health.incomplete_because = "Not acknowledged: " + warnings_.begin()->text;
  for (const auto* text : {&config_warning_, &acl_warning_, &topic_warning_, &omission_warning_, &share_warning_})
    add(*text);
  if (health.trouble.empty() && awaits_acknowledgements()) {
    health.trouble = fmt::format("{} has not acknowledged the records that were sent to it", policy_.target());
    if (forwarder_) health.trouble += ": " + forwarder_->stall(kStallMs).value_or("");
  }
  if (health.trouble.empty() && mark_attempts_ > 1)
    health.trouble = "The mirror's offsets topic has not stored the result of the duplicate check, or a warning";
  if (!health.lag) return health;
  if (health.trouble.empty() && now_ms() - measured_ms_ > kStallMs)
    health.trouble = "The lag is out of date, because a cluster has not responded";
  *health.lag += static_cast<std::int64_t>(fetched_.size() - taken_);
  if (forwarder_) {
    if (!forwarder_->is_idle() || !batches_.empty()) health.lag = std::max<std::int64_t>(*health.lag, 1);
    return health;
  }
  for (const PollInFlight& poll : in_flight_) *health.lag += std::ssize(poll.records);
  return health;
}

// Null if the record is not to be copied: its topic was deleted, and may have been created again.
CopiedPartition* MirrorSourceTask::current_partition(const TopicPartition& key) {
  const auto found = partitions_.find(key);
  if (found == partitions_.end() || !found->second.is_assigned || found->second.fetches_before == fetches_)
    return nullptr;
  CopiedPartition& partition = found->second;
  const client::TopicInfo* topic = consumer_cluster_->metadata().topic(key.topic);
  if (topic == nullptr || topic->partitions.empty() || topic->id == partition.position.source_id) return &partition;
  partition.is_assigned = false;
  discovery_.make_due();
  return nullptr;
}

// Moves the position to the offset at which the source continues.
void MirrorSourceTask::advance(CopiedPartition& partition, std::int64_t offset) {
  const std::int64_t expected = std::exchange(partition.position.next, offset);
  if (expected > offset) {
    warn(partition.source.topic,
         fmt::format("{}-{} was truncated on {} below offset {}; copying continues at {}, and the target keeps the "
                     "records that the source lost",
                     partition.source.topic, partition.source.partition, policy_.source(), expected, offset));
    partition.position.replaces = true;
    if (!forwarder_) partition.position.acknowledged = std::min(partition.position.acknowledged, offset);
  } else if (mirror::ForeignRange& gap = partition.position.unchecked_gap;
             expected >= 0 && offset - expected > gap.end - gap.first) {
    gap = {expected, offset};
  }
}

namespace {

Result<std::unique_ptr<SourceTask>> make_source_task(TaskContext context) {
  DOHLE_ASSIGN(ReplicationPolicy policy, ReplicationPolicy::from(context.config));
  auto task = std::make_unique<MirrorSourceTask>(std::move(context), std::move(policy));
  DOHLE_TRY(task->open());
  return task;
}

}  // namespace
}  // namespace dohle::connect::mm2

dohle::connect::Plugin dohle::connect::mirror_source() {
  return {.class_name = "org.apache.kafka.connect.mirror.MirrorSourceConnector",
          .is_source = true,
          .keys = mm2::mirror_keys,
          .check = mm2::check_mirror,
          .tasks = [](const Config& config, std::size_t max) { return config.flag("enabled") ? max : 0; },
          .make_source = mm2::make_source_task,
          .takes_key = mm2::is_mirror_key};
}
