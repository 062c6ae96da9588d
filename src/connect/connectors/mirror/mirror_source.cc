// MirrorSourceConnector. Each task finds its own partitions, so new topics need no restart of tasks.
#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <ranges>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <client/unused_settings.h>
#include <fmt/format.h>

#include "connectors/mirror/group_offsets.h"
#include "connectors/mirror/mirror_connectors.h"
#include "connectors/mirror/mirror_source_task.h"

namespace dohle::connect::mm2 {
namespace {

using mirror::is_other_topic;
using runtime::Task;
using runtime::Unit;

constexpr std::chrono::seconds kMaintenanceInterval{1};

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
  DOHLE_ASSIGN(source_, clients_.connect("source", "admin"));
  DOHLE_ASSIGN(target_, clients_.connect("target", "admin"));
  DOHLE_ASSIGN(client::Admin reading, clients_.connect("source", "consumer"));
  PropertyMap properties = client_properties(config, "source", "consumer");
  properties.erase("group.id");
  properties["enable.auto.commit"] = properties["allow.auto.create.topics"] = "false";
  properties.insert(
      {{"auto.offset.reset", "earliest"}, {"isolation.level", "read_committed"}, {"max.poll.records", "256"}});
  // source.cluster.* also holds the settings of that cluster's worker.
  const PropertyMap shared = settings_under(context_.config.all(), "source.cluster.");
  std::vector<std::string_view> shared_names;
  for (const auto& setting : shared) shared_names.emplace_back(setting.first);
  DOHLE_TRY(client::check_unused(properties, client::ClientKind::kConsumer, shared_names));
  DOHLE_ASSIGN(configured_, client::ConsumerConfig::from(properties));
  if (keeps_offsets_) {
    configured_.isolation_level = client::IsolationLevel::kReadCommitted;
    configured_.auto_offset_reset = client::OffsetReset::kEarliest;
  }
  mirror::Copier::Options options{.rules = {.mode = mirror::CopyMode::kRecords,
                                            .fails_back = config.flag("failback.enabled"),
                                            .source = policy_.source(),
                                            .target = policy_.target(),
                                            .on_loss = std::bind_front(&MirrorSourceTask::warn, this)},
                                  .source = *source_,
                                  .target = *target_,
                                  .reading = reading.cluster(),
                                  .consumer = configured_,
                                  .stored_position =
                                      [this](const TopicPartition& key) {
                                        return decode_source_position(context_.stored_offset(source_partition(key)));
                                      },
                                  .on_assigned = std::bind_front(&MirrorSourceTask::on_assigned, this),
                                  .on_forwarded = std::bind_front(&MirrorSourceTask::on_forwarded, this),
                                  .on_outdated = [this] { discovery_.make_due(); }};
  if (keeps_offsets_ || config.flag("batch.forwarding.enabled")) DOHLE_TRY(connect_forwarder(options));
  if (config.flag("emit.offset-syncs.enabled")) {
    const bool is_on_target = config.is("offset-syncs.topic.location", "target");
    const std::string_view side = is_on_target ? "target" : "source";
    DOHLE_ASSIGN(syncs_cluster_, clients_.connect(side, "producer"));
    DOHLE_ASSIGN(client::ProducerConfig producer_config,
                 client::ProducerConfig::from(client_properties(config, side, "producer")));
    syncs_.emplace(syncs_cluster_->cluster(), std::move(producer_config), policy_.offset_syncs_topic(is_on_target));
    options.rules.on_sync = std::bind_front(&SyncWriter::write, &*syncs_);
    options.rules.tracks_foreign_records = !keeps_offsets_ && !has_router_;
  }
  forwarder_ = copier_.emplace(std::move(options)).forwarder();
  if (!keeps_offsets_) copier_->on_fetch(std::bind_front(&MirrorSourceTask::measure_lead, this));
  topic_sync_.emplace(config, policy_, *source_, *target_);
  // No topic is written to by its own clients while it is a mirror topic, so there can be no loop.
  if (config.flag("duplicate.check.enabled") && !keeps_offsets_) DOHLE_TRY(connect_duplicate_check());
  load_warnings();
  runtime::spawn(maintain(gate_.enter()));
  return {};
}

Result<> MirrorSourceTask::connect_duplicate_check() {
  DOHLE_ASSIGN(client::Admin source, clients_.connect("source", "consumer"));
  DOHLE_ASSIGN(client::Admin target, clients_.connect("target", "consumer"));
  const auto history = std::bind_front(&MirrorSourceTask::history_of, this);
  const bool starts_at_earliest = configured_.auto_offset_reset == client::OffsetReset::kEarliest;
  duplicate_check_.emplace(
      policy_,
      DuplicateCheck::Options{{*source_, source.cluster()}, {*target_, target.cluster()}, history, starts_at_earliest});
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

// No record is sent until the marks of the duplicate check, the warnings and the created ACLs have been read back, so
// that a restart neither takes its own copies for originals nor forgets a loss. The runtime writes offsets
// asynchronously, and does not repeat a write that has failed.
Task<std::vector<SourceRecord>> MirrorSourceTask::store_marks() {
  co_await runtime::sleep_for(std::chrono::milliseconds(10));
  for (auto first = unmarked_.begin(); first != unmarked_.end(); first = unmarked_.erase(first)) {
    if (history_of(first->first, first->second) != DuplicateCheck::History::kCopied) break;
  }
  std::erase_if(unstored_warnings_, [this](const StoredWarning& warning) { return is_stored(warning); });
  created_acls_.read_back();
  std::vector<SourceRecord> records;
  if (!has_unstored_marks()) {
    mark_write_.make_due();
    mark_attempts_ = 0;
  } else if (mark_write_.is_due(now_ms())) {
    mark_write_.done(now_ms());
    ++mark_attempts_;
    records = created_acls_.unstored_records();
    for (const auto& [name, topic] : unmarked_)
      records.push_back({check_mark(name), encode(SourcePosition{.next = 0, .source_id = topic.id}), {}});
    for (const StoredWarning& warning : unstored_warnings_)
      records.push_back({encode(warning, policy_.source()), object({{"time_ms", context_.clock.wall_ms()}}), {}});
    in_flight_.push_back({.records = std::vector<PolledRecord>(records.size()), .sent_ms = now_ms()});
  }
  co_return records;
}

void MirrorSourceTask::measure_lead(const TopicPartition& key, Bytes batches) {
  CopiedPartition& partition = partitions_.at(key);
  records::BatchCursor cursor(batches);
  while (const auto batch = cursor.next().value_or(std::nullopt)) partition.lead.add(*batch);
  if (partition.has_unchecked_lead()) expiry_check_.schedule.make_due();
}

// Before fetched records are sent, since the target may delete them at once. It is repeated because settings change.
Task<void> MirrorSourceTask::check_expiry() {
  std::map<std::string, std::int64_t> leads_ms;
  for (auto& [key, partition] : partitions_) {
    partition.checked_lead_ms = partition.lead.ms;
    if (partition.copy->is_assigned() && partition.lead.ms > mirror::kToleratedLeadMs)
      leads_ms[key.topic] = std::max(leads_ms[key.topic], partition.lead.ms);
  }
  const auto uncorrected = co_await topic_sync_->prevent_early_expiry(std::move(leads_ms));
  finish(expiry_check_, uncorrected ? Result<>()
                                    : fail(Errc::kWouldBlock, "Copies of old transactional records may expire early. " +
                                                                  uncorrected.error().message));
  if (std::ranges::any_of(partitions_ | std::views::values, &CopiedPartition::has_unchecked_lead))
    expiry_check_.schedule.make_due();
  // The verifier of a migration reports them.
  if (!uncorrected || is_migration_) co_return;
  for (const std::string& topic : *uncorrected) {
    warn(topic, fmt::format("The copy {} may delete old transactional records earlier than {} does. Give it the "
                            "retention.ms that the log names, or set keep.source.retention.enabled=true",
                            policy_.remote_topic(topic), policy_.source()));
  }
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
  if (copier_) write_pending_syncs();
  if (syncs_) co_await syncs_->close();
  clients_.cut();
  if (forwarder_ != nullptr) co_await forwarder_->close();
  co_await gate_.wait_empty();
  if (copier_) co_await copier_->close();
  syncs_.reset();
  copier_.reset();
  co_return Unit{};
}

// Beside the copying, so that a slow request holds up no record.
Task<void> MirrorSourceTask::maintain(runtime::Gate::Pass pass) {
  const auto inside = std::move(pass);
  do {
    // The copy may have been deleted.
    if (awaits_acknowledgements()) discovery_.make_due();
    Result<> outcome = discovery_.is_due(clients_.now_ms()) ? co_await discover() : Result<>();
    // After a halt, the single records that were in flight have to be settled.
    const std::int64_t settled_ms = forwarder_ != nullptr || in_flight_.empty() ? now_ms() : in_flight_.front().sent_ms;
    const auto prepared = co_await copier_->prepare(settled_ms, is_transactional_);
    if (outcome && !prepared) outcome = fail(Errc::kWouldBlock, prepared.error().message);
    if (const auto measured = co_await measure(); outcome) outcome = measured;
    if (now_ms() - measured_ms_ < kStallMs) co_await copy_metadata();
    if (stop_.stopped()) co_return;
    write_pending_syncs();
    log_active_topics();
    std::erase_if(warnings_, [this](const auto& one) { return !unstored_warnings_.contains(one) && !is_stored(one); });
    const std::string trouble = trouble_of(outcome);
    if (!trouble.empty() && trouble != measured_.trouble) log::warn("mirror", "{}", trouble);
    measured_.trouble = trouble;
  } while (co_await runtime::sleep_for(kMaintenanceInterval, &stop_));
}

void MirrorSourceTask::write_pending_syncs() {
  if (syncs_) syncs_->check_acknowledgements();
  for (auto& [key, copy] : copier_->partitions()) copy.sync(1);
}

std::string MirrorSourceTask::trouble_of(const Result<>& outcome) {
  std::string trouble = std::exchange(read_error_, {});
  if (trouble.empty() && syncs_) trouble = syncs_->error();
  if (!outcome) trouble = outcome.error().message;
  std::vector<std::string> problems;
  for (const auto& [key, copy] : copier_->partitions()) {
    if (copy.is_assigned() && !copy.problem().empty()) problems.push_back(copy.problem());
  }
  return first_of(problems, "partitions") + (problems.empty() || trouble.empty() ? "" : ". ") + trouble;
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
  const std::vector<std::string> names = map_keys(topics);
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
    config_sync_.schedule.make_due_if_enabled();
    acl_sync_.schedule.make_due_if_enabled();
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
  std::vector<std::string> omissions;
  for (const auto& [name, topic] : source_->cluster().metadata().topics) {
    const auto omission = topics_.contains(name) ? std::nullopt : policy_.omission(name, topics_of(*target_));
    if (!omission) continue;
    if (logged_omissions_.insert(name).second) log::warn("mirror", "{}", omission->text);
    if (!omission->is_internal) omissions.push_back(omission->text);
  }
  omission_warning_ = first_of(omissions, "topics");
}

// A failure is logged, and holds up nothing.
void MirrorSourceTask::finish(PeriodicWork& work, const Result<>& outcome) {
  if (stop_.stopped()) return;
  if (!outcome && outcome.error().code != work.error) log::warn("mirror", "{}", outcome.error().message);
  work.error = outcome ? std::nullopt : std::optional(outcome.error().code);
  work.warning = outcome ? "" : outcome.error().message;
  work.schedule.done(now_ms());
}

Task<void> MirrorSourceTask::copy_metadata() {
  if (config_sync_.schedule.is_due(now_ms())) finish(config_sync_, co_await topic_sync_->copy_configs(topics_));
  if (acl_sync_.schedule.is_due(now_ms())) {
    finish(acl_sync_, co_await topic_sync_->copy_access(topics_, created_acls_, stop_));
    if (!created_acls_.is_stored()) acl_sync_.schedule.make_due();
  }
  if (share_sync_.schedule.is_due(now_ms()))
    finish(share_sync_, co_await copy_share_offsets(*source_, *target_, policy_, topics_));
}

void MirrorSourceTask::assign(const TopicSync::Topics& topics) {
  for (const auto& [key, partition] : partitions_) {
    const mirror::PartitionCopy& copy = *partition.copy;
    if (!copy.is_assigned() || topics.contains(key.topic) || source_->cluster().metadata().topic(key.topic) != nullptr)
      continue;
    // Batches that have been fetched are still sent, unless the target is rejecting them.
    const std::int64_t next = copy.problem().empty() ? copy.read_end() : copy.position().next;
    if (next >= 0 && partition.measured_end != INT64_MAX && partition.measured_end > next)
      copy.report_deletion(next, partition.measured_end);
  }
  std::vector<mirror::CopyAssignment> own;
  for (const auto& [name, topic] : topics) {
    const mirror::LinkedTopic link = keeps_offsets_ ? links_.at(name) : mirror::LinkedTopic{};
    for (std::int32_t index = 0; index < topic.partitions; ++index) {
      if (task_of(name, index, context_.tasks) != context_.task) continue;
      const mirror::Destination destination{
          {policy_.remote_topic(name), index}, has_router_ ? Uuid{} : topic.target_id, link.mirror_source};
      own.push_back({{name, index}, topic.id, destination, link.is_compacted, topic.is_repartition});
    }
  }
  copier_->assign(own);
}

void MirrorSourceTask::on_assigned(mirror::PartitionCopy& copy) {
  const auto [entry, is_new] = partitions_.insert_or_assign(copy.source(), CopiedPartition{.copy = &copy});
  if (is_new) return;
  // They may have been written to a previous copy.
  for (PollInFlight& poll : in_flight_) {
    for (PolledRecord& record : poll.records)
      record.partition = record.partition == &entry->second ? nullptr : record.partition;
  }
}

// A topic that may not be read must not hold up the others.
Result<> MirrorSourceTask::check_read(const client::KafkaError& error) {
  const auto failure = failed_to("read from " + policy_.source(), error);
  if (error.code != protocol::ErrorCode::kTopicAuthorizationFailed) return failure;
  read_error_ = failure.error().message;
  return {};
}

// A source that was unreachable may return with restored disks, which the reader cannot detect. Unacknowledged records
// would be repeated after a halt, so it waits for the next failure.
void MirrorSourceTask::validate_again(mirror::PartitionCopy& copy) {
  const bool is_settled = forwarder_ != nullptr ? forwarder_->is_idle() && copier_->batches().empty()
                                                : in_flight_.empty() && taken_ == fetched_.size();
  if (is_settled && copy.is_started() && !keeps_offsets_ && !stop_.stopped()) copier_->halt(copy, 0, "");
}

// Lag counts up to the high watermark, and so includes the records behind an open transaction.
Task<Result<>> MirrorSourceTask::measure() {
  if (taken_ == fetched_.size() && !has_unstored_marks() && !stop_.stopped()) copier_->follow_reader();
  std::map<TopicPartition, std::int64_t> ends;
  for (const auto& [key, partition] : partitions_) {
    if (partition.copy->is_assigned()) ends[key] = client::kLatestTimestamp;
  }
  client::PerPartition<client::ListedOffset> listed;
  if (!ends.empty()) listed = co_await source_->list_offsets(std::move(ends));
  for (const auto& [key, end] : listed) {
    if (!end) validate_again(*partitions_.at(key).copy);
  }
  const client::Offsets positions = copier_->read_positions();
  std::map<TopicPartition, std::int64_t> stalled;
  std::int64_t lag = 0;
  std::int64_t lag_ms = 0;
  for (const auto& [key, end] : listed) {
    if (!end) {
      discovery_.make_due();
      co_return failed_to(fmt::format("read {}-{} on {}", key.topic, key.partition, policy_.source()), end.error());
    }
    CopiedPartition& partition = partitions_.at(key);
    mirror::PartitionCopy& copy = *partition.copy;
    const std::int64_t next = copy.position().next;
    const auto position = copy.is_started() ? positions.find(key) : positions.end();
    std::int64_t offset = position == positions.end() ? std::max<std::int64_t>(next, 0) : position->second.offset;
    if (forwarder_ != nullptr && next >= 0) offset = std::min(offset, next);
    const std::int64_t behind = std::max<std::int64_t>(end->offset - offset, 0);
    const bool is_settled = forwarder_ != nullptr || (next >= offset && in_flight_.empty());
    if (behind == 0 && is_settled && copy.is_started()) copy.clear_problem();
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
  for (const auto answers = co_await source_->list_offsets(std::move(stalled), configured_.isolation_level);
       const auto& [key, stable] : answers) {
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
  // The verifier of a migration reports what could not be copied, and the operator may accept it.
  for (const auto* text : {&config_sync_.warning, &acl_sync_.warning, &expiry_check_.warning})
    add(is_migration_ ? "" : *text);
  for (const auto* text : {&topic_warning_, &omission_warning_, &share_sync_.warning}) add(*text);
  if (health.trouble.empty() && awaits_acknowledgements()) {
    health.trouble = fmt::format("{} has not acknowledged the records that were sent to it", policy_.target());
    if (forwarder_ != nullptr) health.trouble += ": " + forwarder_->stall(kStallMs).value_or("");
  }
  if (health.trouble.empty() && mark_attempts_ > 1)
    health.trouble = "The mirror's offsets topic has not stored the result of the duplicate check, a warning or an ACL";
  if (!health.lag) return health;
  if (health.trouble.empty() && now_ms() - measured_ms_ > kStallMs)
    health.trouble = "The lag is out of date, because a cluster has not responded";
  *health.lag += static_cast<std::int64_t>(fetched_.size() - taken_);
  if (forwarder_ != nullptr) {
    if (!forwarder_->is_idle() || !copier_->batches().empty()) health.lag = std::max<std::int64_t>(*health.lag, 1);
    return health;
  }
  for (const PollInFlight& poll : in_flight_) *health.lag += std::ssize(poll.records);
  return health;
}

}  // namespace dohle::connect::mm2

dohle::connect::Plugin dohle::connect::mirror_source() {
  return {.class_name = "org.apache.kafka.connect.mirror.MirrorSourceConnector",
          .is_source = true,
          .keys = mm2::mirror_keys,
          .check = mm2::check_mirror,
          .check_offline = mm2::check_mirror,
          .tasks = [](const Config& config, std::size_t max) { return config.flag("enabled") ? max : 0; },
          .make_source = mm2::make_task<mm2::MirrorSourceTask>,
          .takes_key = mm2::is_mirror_key};
}
