// MirrorSourceTask, where it forwards whole batches. A partition that the target rejects, or whose copy has diverged,
// is halted: what it has queued is dropped, and it is fetched again later from its last acknowledged position.
#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <base/log.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <mirror/preserving/acl_copies.h>
#include <mirror/preserving/resume_points.h>
#include <mirror/preserving/share_offsets.h>

#include "api/clients.h"
#include "connectors/mirror/mirror_source_task.h"

namespace dohle::connect::mm2 {
namespace {

constexpr std::int64_t kDrainMs = 2'000;
constexpr std::size_t kMaxPartitionBytes = std::size_t{4} << 20U;

// Those that the worker of a MirrorMaker file would give its producer.
PropertyMap forwarder_properties(const Config& config) {
  PropertyMap worker = settings_under(config.all(), "target.cluster.");
  for (const auto& [key, value] : settings_under(config.all(), "target.producer.")) worker["producer." + key] = value;
  PropertyMap properties;
  for (const auto& [key, value] : client_settings(worker, "producer", config.all())) properties[key] = value;
  properties.try_emplace("batch.size", "500000");
  return properties;
}

}  // namespace

Result<> MirrorSourceTask::connect_forwarder() {
  PropertyMap properties = forwarder_properties(context_.config);
  properties.try_emplace("client.id",
                         fmt::format("connector-producer-{}-{}", context_.config.text("name"), context_.task));
  forwarder_id_ = properties["client.id"];
  context_.sensors->watch(ClientRole::kProducer, forwarder_id_);
  DOHLE_ASSIGN(client::ProducerConfig config, client::ProducerConfig::from(properties));
  DOHLE_ASSIGN(client::Cluster* const cluster, clients_.connect("target", std::move(properties)));
  max_forwarded_bytes_ = config.buffer_memory / 2;
  forwarder_.emplace(*cluster, std::move(config),
                     mirror::BatchForwarder::Listener{std::bind_front(&MirrorSourceTask::on_forwarded, this),
                                                      std::bind_front(&MirrorSourceTask::on_dropped, this)});
  return {};
}

runtime::Task<Result<std::vector<SourceRecord>>> MirrorSourceTask::read_batches() {
  if (forwarder_->bytes() > max_forwarded_bytes_) {
    co_await runtime::sleep_for(std::chrono::milliseconds(awaits_acknowledgements() ? 100 : 1));
  } else if (batches_.empty()) {
    auto polled = co_await consumer_->poll_batches(unstored_.empty() && forwarder_->is_idle() ? 200 : 20);
    if (polled) {
      batches_ = std::move(*polled);
      ++fetches_;
    } else {
      const auto failure = failed_to("read from " + policy_.source(), polled.error());
      // A topic that may not be read must not hold up the others.
      if (polled.error().code != protocol::ErrorCode::kTopicAuthorizationFailed) co_return failure;
      read_error_ = failure.error().message;
    }
  }
  if (has_unstored_marks()) co_return co_await store_marks();
  for (client::FetchedBatches& fetched : std::exchange(batches_, {})) forward(std::move(fetched));
  forwarder_->send_due();
  co_return take_forwarded();
}

runtime::Task<std::vector<SourceRecord>> MirrorSourceTask::drain_batches() {
  if (!forwarder_ || has_unstored_marks()) co_return std::vector<SourceRecord>();
  stop_.stop();
  forwarder_->send_nothing_new();
  for (const std::int64_t deadline_ms = now_ms() + kDrainMs; forwarder_->has_requests() && now_ms() < deadline_ms;) {
    co_await runtime::sleep_for(std::chrono::milliseconds(5));
  }
  co_return take_forwarded();
}

std::vector<SourceRecord> MirrorSourceTask::take_forwarded() {
  std::vector<SourceRecord> records;
  if (has_unstored_marks()) return records;
  for (const TopicPartition& key : std::exchange(unstored_, {})) {
    CopiedPartition& partition = partitions_.at(key);
    ForwardingState& state = partition.forwarding;
    SourcePosition stored = partition.position;
    if (state.is_started) {
      std::tie(stored.next, stored.leader_epoch, stored.replaces) =
          std::tie(state.next, state.leader_epoch, state.replaces);
    }
    records.push_back(
        {source_partition(key), encode(stored), state.unreported_records > 0 ? partition.remote_topic : ""});
    records.back().forwarded = std::exchange(state.unreported_records, 0);
  }
  if (!records.empty()) in_flight_.emplace_back();
  return records;
}

void MirrorSourceTask::start_forwarding(CopiedPartition& partition, std::unique_ptr<mirror::BatchPacker> packer) {
  const SourcePosition& position = partition.position;
  ForwardingState& state = partition.forwarding;
  std::tie(state.next, state.leader_epoch, state.replaces) =
      std::tie(position.next, position.leader_epoch, position.replaces);
  state.is_started = true;
  state.retry_ms.reset();
  mirror::Destination destination{{partition.remote_topic, partition.source.partition}, position.target_id};
  if (keeps_offsets_) destination.mirror_source = links_.at(partition.source.topic).mirror_source;
  forwarder_->start(partition.source, std::move(destination), std::move(packer));
  if (position.next < 0) {
    consumer_->seek_to_beginning({partition.source});
  } else {
    consumer_->seek(partition.source, position.next, position.leader_epoch);
  }
  consumer_->resume({partition.source});
  partition.is_paused = false;
  partition.fetches_before = fetches_;
}

void MirrorSourceTask::stop_forwarding(CopiedPartition& partition) {
  ForwardingState& state = partition.forwarding;
  if (!std::exchange(state.is_started, false)) return;
  forwarder_->stop(partition.source);
  state.is_throttled = false;
  SourcePosition& position = partition.position;
  std::tie(position.next, position.leader_epoch, position.replaces) =
      std::tie(state.next, state.leader_epoch, state.replaces);
}

void MirrorSourceTask::halt(CopiedPartition& partition, std::int64_t retry_ms) {
  stop_forwarding(partition);
  consumer_->pause({partition.source});
  partition.forwarding.retry_ms = retry_ms;
}

void MirrorSourceTask::forward(client::FetchedBatches fetched) {
  CopiedPartition* const partition = current_partition(fetched.partition);
  if (partition == nullptr || !partition->forwarding.is_started) return;
  SourcePosition& position = partition->position;
  ForwardingState& state = partition->forwarding;
  if (fetched.from < position.next) {
    if (keeps_offsets_) return halt(*partition, now_ms());
    advance(*partition, fetched.from);
  }
  // The reader skips offsets only if they are below the log start offset.
  const bool expects_log_start = std::exchange(state.expects_log_start, false) || position.next < 0;
  if (fetched.from > position.next && !expects_log_start) warn_of_deletion(*partition, position.next, fetched.from);
  if (state.next < 0) {
    state.next = fetched.from;
    unstored_.insert(fetched.partition);
  }
  position.next = fetched.to.offset;
  position.leader_epoch = fetched.to.leader_epoch;
  if (!fetched.batches.empty()) {
    partition->last_timestamp_ms = records::BatchView::parse(fetched.batches.back().bytes())->max_timestamp();
    record_age(Sensor::kRecordAge, *partition, partition->last_timestamp_ms);
  }
  forwarder_->add(std::move(fetched));
  if (forwarder_->bytes(partition->source) <= kMaxPartitionBytes) return;
  state.is_throttled = true;
  consumer_->pause({partition->source});
}

// The reader also moves without a batch: to the log start offset, and back after a truncation.
void MirrorSourceTask::follow_reader() {
  if (!batches_.empty() || has_unstored_marks() || stop_.stopped()) return;
  ++fetches_;
  for (const auto& [key, reached] : consumer_->positions()) {
    if (reached.offset == partitions_.at(key).position.next) continue;
    forward({.partition = key, .from = reached.offset, .to = {reached.offset, reached.leader_epoch}, .batches = {}});
  }
  forwarder_->send_due();
}

void MirrorSourceTask::on_forwarded(const TopicPartition& key, const mirror::OutgoingBatch& batch,
                                    std::int64_t base_offset) {
  CopiedPartition& partition = partitions_.at(key);
  ForwardingState& state = partition.forwarding;
  if (syncs_ && !keeps_offsets_ && batch.records > 0) {
    const std::int64_t expected = partition.position.target_end;
    // Only a comparison tells an earlier attempt from another producer's records. The batch is sent again after it.
    if (batch.may_be_repeated && expected >= 0 && base_offset > expected) return on_dropped(key, "", true);
    if (expected >= 0) add_foreign(partition, {expected, base_offset});
    if (base_offset >= 0) partition.position.target_end = base_offset + batch.records;
  }
  std::int64_t downstream = base_offset;
  for (const mirror::CopiedRange& range : batch.ranges) {
    bool replaces = std::exchange(state.replaces, false) || range.first < state.next;
    state.next = range.first + range.count;
    for (std::int64_t offset = range.first; syncs_ && base_offset >= 0 && offset < state.next; ++offset) {
      const auto ended = partition.tracker->add(offset, downstream++, std::exchange(replaces, false));
      if (ended) syncs_->write(key, ended);
    }
  }
  if (syncs_) syncs_->write(key, partition.tracker->take_sync(context_.config.number("offset.lag.max")));
  state.replaces = !keeps_offsets_ && (state.replaces || batch.end.offset < state.next);
  state.next = batch.end.offset;
  state.leader_epoch = batch.end.leader_epoch;
  state.unreported_records += static_cast<std::size_t>(batch.records);
  if (batch.records > 0) {
    record_metric(Sensor::kMirroredRecords, partition, batch.records);
    record_metric(Sensor::kMirroredBytes, partition, static_cast<std::int64_t>(batch.bytes));
    const auto last = records::BatchView::parse(batch.parts.back().bytes());
    if (last) record_age(Sensor::kReplicationLatency, partition, last->max_timestamp());
  }
  if (!batch.parts.empty()) state.rejection.clear();
  unstored_.insert(key);
  if (state.is_throttled && forwarder_->bytes(key) <= kMaxPartitionBytes / 2) {
    state.is_throttled = false;
    consumer_->resume({key});
  }
}

void MirrorSourceTask::on_dropped(const TopicPartition& key, const std::string& rejection, bool may_be_written) {
  CopiedPartition& partition = partitions_.at(key);
  halt(partition, now_ms() + (rejection.empty() ? 0 : kHaltMs));
  if (!rejection.empty()) {
    note_rejection(partition, rejection);
  } else if (!keeps_offsets_ && partition.is_assigned) {
    partition.awaits_inspection = may_be_written;
    if (!may_be_written) seek(partition);
  }
}

// If offsets are kept, a partition is one run, in which every offset is translated to itself.
void MirrorSourceTask::write_identity_syncs() {
  const bool was_lost = !syncs_->error().empty();
  for (auto& [key, partition] : partitions_) {
    ForwardingState& state = partition.forwarding;
    if (!state.is_started || state.next <= 0 || (state.next == state.synced_end && !was_lost)) continue;
    state.synced_end = state.next;
    syncs_->write(key,
                  mirror::OffsetRun{.upstream = state.next - 1, .downstream = state.next - 1, .length = state.next});
  }
}

runtime::Task<void> MirrorSourceTask::restart_halted() {
  const bool is_stalled = awaits_acknowledgements();
  std::map<TopicPartition, bool> halted;
  for (auto& [key, partition] : partitions_) {
    // Its copy may be gone too.
    if (!partition.is_assigned && is_stalled) stop_forwarding(partition);
    const auto& retry_ms = partition.forwarding.retry_ms;
    if (!partition.is_assigned || !retry_ms || *retry_ms > now_ms() || stop_.stopped()) continue;
    if (partition.awaits_inspection) continue;
    if (!keeps_offsets_) {
      seek(partition);
    } else if (const auto link = links_.find(key.topic); link != links_.end()) {
      halted[key] = link->second.is_compacted;
    }
  }
  if (!halted.empty()) co_await resume_at_end_of_copies(std::move(halted));
}

runtime::Task<void> MirrorSourceTask::resume_at_end_of_copies(std::map<TopicPartition, bool> halted) {
  const auto points = co_await mirror::find_resume_points(*source_, *target_, std::move(halted));
  if (stop_.stopped()) co_return;
  for (const auto& [key, point] : points) {
    CopiedPartition& partition = partitions_.at(key);
    ForwardingState& state = partition.forwarding;
    state.divergence = point ? "" : point.error().message;
    if (!point) {
      state.retry_ms = now_ms() + kHaltMs;
      continue;
    }
    const bool fails_back = context_.config.flag("failback.enabled") && partition.position.next < point->offset;
    if (point->has_own_records || (point->may_have_own_records && fails_back)) {
      warn(key.topic,
           fmt::format("{}-{} {} records before offset {} on the target that the source lacks. They are "
                       "kept, but groups are moved past them",
                       key.topic, key.partition, point->has_own_records ? "has" : "may have", point->offset));
    }
    state.expects_log_start =
        point->is_copy_empty && partition.position.next < 0 && point->source_start > point->offset;
    // Also before the first record, so that a restart reports what the source has deleted meanwhile.
    if (!state.expects_log_start) unstored_.insert(key);
    partition.position.next = point->offset;
    partition.position.leader_epoch = point->leader_epoch;
    start_forwarding(partition, mirror::BatchPacker::keeping_offsets(point->offset, point->is_copy_empty));
  }
}

std::string MirrorSourceTask::forwarding_trouble() const {
  std::vector<std::string> problems;
  for (const auto& [key, partition] : partitions_) {
    const ForwardingState& state = partition.forwarding;
    const std::string& problem = state.divergence.empty() ? state.rejection : state.divergence;
    if (partition.is_assigned && !problem.empty()) problems.push_back(problem);
  }
  return first_of(problems, "partitions");
}

// Removes the topics that are not mirror topics of their originals, and cannot be made so.
runtime::Task<Result<>> MirrorSourceTask::link(TopicSync::Topics& topics) {
  std::vector<std::string> names;
  for (const auto& [name, topic] : topics) names.push_back(name);
  auto links =
      co_await mirror::link_topics(*source_, *target_, std::move(names), context_.config.flag("failback.enabled"));
  if (links) links_ = std::move(links->copied);
  std::erase_if(topics, [this](const auto& entry) {
    const auto link = links_.find(entry.first);
    const std::string& cluster_id = source_->cluster().metadata().cluster_id;
    return link == links_.end() ||
           !mirror::names_topic(link->second.mirror_source, mirror::topic_identity(cluster_id, entry.second.id));
  });
  if (!links) co_return failed_to("read the settings of mirror topics", links.error());
  if (links->problems.empty()) co_return Result<>{};
  co_return fail(Errc::kWouldBlock, first_of(links->problems, "topics"));
}

runtime::Task<Result<>> MirrorSourceTask::copy_acl_patterns() {
  mirror::AclScope scope{{}, {}, [this](std::string_view group) { return policy_.copies_group(group); }};
  for (const auto& [name, topic] : topics_) scope.topics.copied.insert(name);
  for (const auto& [name, topic] : target_->cluster().metadata().topics) {
    if (!topics_.contains(name)) scope.topics.others.insert(name);
  }
  const auto copied = co_await mirror::copy_acls_with_patterns(*source_, *target_, std::move(scope));
  if (!copied) co_return failed_to("copy ACLs (see sync.topic.acls.enabled)", copied.error());
  co_return Result<>{};
}

runtime::Task<void> MirrorSourceTask::copy_share_groups() {
  const auto copied = co_await mirror::copy_share_offsets(
      *source_, *target_, [this](std::string_view group) { return policy_.copies_group(group); },
      [this](std::string_view topic) { return topics_.contains(topic); });
  if (stop_.stopped()) co_return;
  if (!copied && copied.error().message != share_warning_) log::warn("mirror", "{}", copied.error().message);
  share_warning_ = copied ? "" : copied.error().message;
  share_sync_.done(clients_.now_ms());
}

}  // namespace dohle::connect::mm2
