#include <mirror/copying/copier.h>

#include <algorithm>
#include <utility>

#include <base/collections.h>
#include <fmt/format.h>
#include <mirror/foreign_records.h>
#include <mirror/record_reader.h>
#include <records/reader.h>
#include <runtime/start_all.h>

namespace dohle::mirror {
namespace {

using State = PartitionCopy::State;
using runtime::Task;

// `latest` only chooses where a partition starts. After a truncation or retention it would skip records.
client::ConsumerConfig without_skipping(client::ConsumerConfig config) {
  if (config.auto_offset_reset != client::OffsetReset::kNone) config.auto_offset_reset = client::OffsetReset::kEarliest;
  return config;
}

std::map<TopicPartition, std::int64_t> at_timestamp(const std::vector<TopicPartition>& keys, std::int64_t timestamp) {
  std::map<TopicPartition, std::int64_t> wanted;
  for (const TopicPartition& key : keys) wanted[key] = timestamp;
  return wanted;
}

// Whether the first of these batches has another record in place of `copied`. Compaction may have removed the record
// that gave a batch its largest timestamp, so a batch with gaps proves nothing.
bool contradicts(Bytes batches, const CopiedRecord& copied) {
  const auto batch = records::BatchCursor(batches).next().value_or(std::nullopt);
  if (!batch || batch->record_count().value_or(-1) != std::int64_t{batch->last_offset_delta()} + 1) return false;
  if (batch->max_timestamp() == copied.timestamp_ms) return false;
  bool differs = false;
  const Result<> read = records::for_each(*batch, [&](const records::RecordView& record) -> Result<> {
    differs |= record.offset.value() == copied.offset && record.timestamp_ms != copied.timestamp_ms;
    return {};
  });
  return read && differs;
}

}  // namespace

Copier::Copier(Options options)
    : options_(std::move(options)), reader_(options_.reading, without_skipping(options_.consumer)) {
  options_.rules.starts_at_log_start = options_.consumer.auto_offset_reset == client::OffsetReset::kEarliest;
  if (options_.writing == nullptr) return;
  forwarder_.emplace(
      *options_.writing, options_.producer,
      BatchForwarder::Listener{std::bind_front(&Copier::on_stored, this), std::bind_front(&Copier::on_dropped, this)});
}

Task<void> Copier::close() {
  if (forwarder_) co_await forwarder_->close();
  co_await reader_.close();
}

void Copier::assign(const std::vector<CopyAssignment>& assignments) {
  const auto keys = to_vector(assignments, &CopyAssignment::source);
  reader_.assign(keys);
  for (auto& [key, partition] : partitions_) {
    if (!std::ranges::binary_search(keys, key)) partition.remove();
  }
  for (const CopyAssignment& assignment : assignments) {
    const TopicPartition& key = assignment.source;
    const auto found = partitions_.find(key);
    const bool was_assigned = found != partitions_.end();
    const SourcePosition previous = was_assigned ? found->second.position() : options_.stored_position(key);
    if (was_assigned && found->second.is_assigned() && previous.source_id == assignment.source_id &&
        previous.target_id == assignment.destination.topic_id) {
      found->second.update(assignment);
      continue;
    }
    if (was_assigned) found->second.sync(1);
    stop(key);
    changed_.erase(key);
    PartitionCopy& partition =
        partitions_.insert_or_assign(key, PartitionCopy(options_.rules, assignment, previous, was_assigned))
            .first->second;
    options_.on_assigned(partition);
    start_if_ready(partition);
  }
}

void Copier::stop(const TopicPartition& key) {
  if (forwarder_) forwarder_->stop(key);
  reader_.pause({key});
}

void Copier::halt(PartitionCopy& partition, std::int64_t retry_ms, const std::string& rejection) {
  partition.halt(retry_ms, rejection);
  stop(partition.source());
  if (!rejection.empty()) options_.on_outdated();
}

void Copier::start_if_ready(PartitionCopy& partition, bool is_copy_empty) {
  if (!partition.is_started()) return;
  const TopicPartition& key = partition.source();
  const SourcePosition& position = partition.position();
  if (forwarder_) {
    const bool keeps_offsets = options_.rules.mode == CopyMode::kSameOffsets;
    forwarder_->start(
        key, partition.assignment().destination,
        keeps_offsets ? BatchPacker::keeping_offsets(position.next, is_copy_empty) : BatchPacker::appending());
  }
  if (position.next < 0) {
    reader_.seek_to_beginning({key});
  } else {
    reader_.seek(key, position.next, position.leader_epoch);
  }
  reader_.resume({key});
  restarted_.insert(key);
}

std::vector<TopicPartition> Copier::in_state(State state) const {
  std::vector<TopicPartition> keys;
  for (const auto& [key, partition] : partitions_) {
    if (partition.state() == state) keys.push_back(key);
  }
  return keys;
}

void Copier::note_failure(std::string_view action, const TopicPartition& key, const client::KafkaError& cause) {
  options_.on_outdated();
  if (!outcome_) return;
  outcome_ = client::failure(cause.code,
                             fmt::format("Failed to {} {}-{}: {}", action, key.topic, key.partition, cause.message));
}

Task<client::Answer<>> Copier::prepare(std::int64_t settled_ms, bool has_transactions) {
  constexpr std::int64_t kStallMs = 4'000;
  const bool is_stalled = forwarder_ && forwarder_->stall(kStallMs);
  for (auto& [key, partition] : partitions_) {
    // Its copy may be gone too.
    if (!partition.is_assigned() && is_stalled) forwarder_->stop(key);
    if (partition.state() != State::kHalted) continue;
    partition.on_time(settled_ms);
    start_if_ready(partition);
  }
  co_await inspect(has_transactions);
  co_await locate();
  co_await validate();
  co_await resume();
  co_await check_gaps();
  co_return std::exchange(outcome_, {});
}

Task<client::Answer<ForeignRange>> Copier::find_foreign(const PartitionCopy& partition, LogBounds original,
                                                        LogBounds copy) {
  const SourcePosition& position = partition.position();
  if (position.target_end < 0) co_return ForeignRange{};
  const std::int64_t last = position.target_end - 1;
  const bool is_own = last >= std::max({copy.start, position.foreign.end, position.inherited.end});
  const std::int64_t from = position.acknowledged >= 0 ? position.acknowledged : position.next;
  const LogRange source{options_.source.cluster(), partition.source(), std::max(from, original.start), original.end};
  const LogRange target{options_.target.cluster(), partition.target(), std::max(position.target_end, copy.start),
                        copy.end};
  const InspectionOptions options{options_.consumer.isolation_level, is_own ? last : -1,
                                  !forwarder_ && partition.has_history()};
  co_return co_await find_foreign_records(source, target, options);
}

// Finds the records that other producers have written to the copies while this copier was not writing.
Task<void> Copier::inspect(bool has_transactions) {
  const std::vector<TopicPartition> keys = in_state(State::kInspecting);
  const auto copies = to_vector(keys, [this](const TopicPartition& key) { return partitions_.at(key).target(); });
  const auto written = co_await list_log_bounds(options_.target, copies, client::IsolationLevel::kReadCommitted);
  const auto originals = co_await list_log_bounds(options_.source, keys, options_.consumer.isolation_level);
  for (const TopicPartition& key : keys) {
    PartitionCopy& partition = partitions_.at(key);
    const auto& copy = written.at(partition.target());
    const auto& original = originals.at(key);
    if (has_transactions && copy && copy->high_watermark > copy->end && partition.may_delay_inspection()) continue;
    client::Answer<ForeignRange> foreign;
    if (!copy || !original) foreign = std::unexpected(copy ? original.error() : copy.error());
    if (foreign) foreign = co_await find_foreign(partition, *original, *copy);
    if (!foreign) note_failure("compare the source with the end of", partition.target(), foreign.error());
    if (!foreign || partition.state() != State::kInspecting) continue;
    partition.on_inspected(*foreign, *copy);
    start_if_ready(partition);
  }
}

// The start is stored at once, so that a restart does not choose a later one.
Task<void> Copier::locate() {
  const client::ConsumerConfig& config = options_.consumer;
  const std::vector<TopicPartition> keys = in_state(State::kLocating);
  if (keys.empty()) co_return;
  if (config.auto_offset_reset == client::OffsetReset::kNone) {
    // The reader reports that they have no offset.
    reader_.resume(keys);
    co_return;
  }
  auto starts =
      co_await options_.source.list_offsets(at_timestamp(keys, client::kLatestTimestamp), config.isolation_level);
  if (config.auto_offset_reset == client::OffsetReset::kByDuration) {
    const std::int64_t since_ms = options_.reading.shard().clock().wall_ms() - config.auto_offset_reset_duration_ms;
    auto wanted = at_timestamp(keys, std::max<std::int64_t>(since_ms, 0));
    for (const auto answers = co_await options_.source.list_offsets(std::move(wanted), config.isolation_level);
         const auto& [key, first] : answers) {
      if (!first || first->offset >= 0) starts.insert_or_assign(key, first);
    }
  }
  for (const auto& [key, start] : starts) {
    if (!start) note_failure("read", key, start.error());
    if (!start) continue;
    partitions_.at(key).on_located(*start);
    if (start->offset >= 0) changed_.insert(key);
    start_if_ready(partitions_.at(key));
  }
}

// A source that was restored from copies of its disks repeats its leader epochs, so they alone prove nothing.
Task<client::Answer<bool>> Copier::is_replaced(const PartitionCopy& partition,
                                               std::optional<client::ListedOffset> epoch_end) {
  const TopicPartition& key = partition.source();
  const SourcePosition position = partition.position();
  client::Cluster& source = options_.source.cluster();
  if (epoch_end && epoch_end->offset < position.next) {
    // A truncation needs a new leader epoch.
    const client::PartitionInfo* info = source.metadata().partition(key.topic, key.partition);
    co_return info != nullptr && info->leader_epoch == position.leader_epoch && epoch_end->offset >= 0;
  }
  if (position.last.offset < 0) co_return false;
  const auto log = co_await fetch_log(source, key, position.last.offset, client::IsolationLevel::kReadUncommitted, 1);
  if (!log && log.error().code != protocol::ErrorCode::kOffsetOutOfRange) co_return std::unexpected(log.error());
  co_return log.has_value() && contradicts(log->batches, position.last);
}

Task<client::Answer<>> Copier::validate_partition(PartitionCopy& partition,
                                                  client::Answer<client::ListedOffset> epoch_end) {
  const TopicPartition key = partition.source();
  if (!epoch_end && epoch_end.error().code != protocol::ErrorCode::kUnsupportedVersion)
    co_return std::unexpected(epoch_end.error());
  const auto end = epoch_end ? std::optional(*epoch_end) : std::nullopt;
  DOHLE_CO_ASSIGN(const bool is_other_log, co_await is_replaced(partition, end));
  client::ListedOffset start;
  if (is_other_log) {
    const auto starts = co_await options_.source.list_offsets(at_timestamp({key}, client::kEarliestTimestamp));
    DOHLE_CO_ASSIGN(start, starts.at(key));
  }
  if (partition.state() != State::kValidating) co_return client::Answer<>{};
  if (is_other_log || (end && end->offset < partition.position().next)) changed_.insert(key);
  if (is_other_log) {
    partition.on_replaced(start.offset);
  } else {
    partition.on_validated(end);
  }
  start_if_ready(partition);
  co_return client::Answer<>{};
}

Task<void> Copier::validate() {
  constexpr std::size_t kConcurrentPartitions = 64;
  std::map<TopicPartition, std::int32_t> epochs;
  for (const TopicPartition& key : in_state(State::kValidating))
    epochs[key] = partitions_.at(key).position().leader_epoch;
  const auto ends = co_await find_epoch_ends(options_.source, std::move(epochs));
  std::vector<Task<client::Answer<>>> tasks;
  auto next = ends.begin();
  for (std::size_t left = ends.size(); const auto& [key, end] : ends) {
    tasks.push_back(validate_partition(partitions_.at(key), end));
    if (--left % kConcurrentPartitions != 0) continue;
    for (const auto results = co_await runtime::start_all(std::exchange(tasks, {}));
         const client::Answer<>& validated : results) {
      if (!validated) note_failure("read", next->first, validated.error());
      ++next;
    }
  }
}

Task<void> Copier::resume() {
  std::map<TopicPartition, bool> compacted;
  for (const TopicPartition& key : in_state(State::kResuming))
    compacted[key] = partitions_.at(key).assignment().is_compacted;
  if (compacted.empty()) co_return;
  for (const auto answers = co_await find_resume_points(options_.source, options_.target, std::move(compacted));
       const auto& [key, point] : answers) {
    if (partitions_.at(key).on_resumed(point, now_ms())) changed_.insert(key);
    start_if_ready(partitions_.at(key), point && point->is_copy_empty);
  }
}

Task<void> Copier::check_gaps() {
  std::map<TopicPartition, std::int64_t> wanted;
  for (const auto& [key, partition] : partitions_) {
    if (partition.is_assigned() && !partition.position().unchecked_gap.empty())
      wanted[key] = client::kEarliestTimestamp;
  }
  if (wanted.empty()) co_return;
  for (const auto answers = co_await options_.source.list_offsets(std::move(wanted));
       const auto& [key, start] : answers) {
    if (!start) continue;
    partitions_.at(key).on_log_start(start->offset);
    changed_.insert(key);
  }
}

PartitionCopy* Copier::fetched_partition(const TopicPartition& key) {
  const auto found = partitions_.find(key);
  if (found == partitions_.end() || !found->second.is_started() || restarted_.contains(key)) return nullptr;
  const client::TopicInfo* topic = options_.reading.metadata().topic(key.topic);
  if (topic == nullptr || topic->partitions.empty() || topic->id == found->second.position().source_id)
    return &found->second;
  found->second.remove();
  options_.on_outdated();
  return nullptr;
}

void Copier::follow_reader() {
  if (!batches_.empty()) return;
  restarted_.clear();
  for (const auto& [key, reached] : reader_.positions()) {
    PartitionCopy& partition = partitions_.at(key);
    if (!partition.is_started() || reached.offset == partition.read_end()) continue;
    if (forwarder_) {
      add({.partition = key, .from = reached.offset, .to = {reached.offset, reached.leader_epoch}, .batches = {}});
    } else {
      partition.move_to(reached.offset, reached.leader_epoch);
      changed_.insert(key);
    }
  }
  if (forwarder_) forwarder_->send_due();
}

Task<client::Answer<client::ConsumerRecords>> Copier::fetch_records(std::int64_t wait_ms) {
  auto records = co_await reader_.poll(wait_ms);
  restarted_.clear();
  co_return records;
}

Task<client::Answer<>> Copier::fetch_batches(std::int64_t wait_ms) {
  if (!batches_.empty()) co_return client::Answer<>{};
  DOHLE_CO_ASSIGN(batches_, co_await reader_.poll_batches(wait_ms));
  restarted_.clear();
  co_return client::Answer<>{};
}

void Copier::forward() {
  for (client::FetchedBatches& fetched : std::exchange(batches_, {})) add(std::move(fetched));
  forwarder_->send_due();
}

void Copier::add(client::FetchedBatches fetched) {
  PartitionCopy* const partition = fetched_partition(fetched.partition);
  if (partition == nullptr) return;
  const TopicPartition& key = partition->source();
  if (partition->position().next < 0) changed_.insert(key);
  if (!partition->on_fetched(fetched.from, fetched.to.offset)) return stop(key);
  forwarder_->add(std::move(fetched));
  throttle(*partition);
}

void Copier::throttle(PartitionCopy& partition) {
  if (!partition.on_backlog(forwarder_->bytes(partition.source()))) return;
  if (partition.state() == State::kThrottled) return reader_.pause({partition.source()});
  reader_.resume({partition.source()});
}

void Copier::on_stored(const TopicPartition& key, const OutgoingBatch& batch, std::int64_t base_offset) {
  PartitionCopy& partition = partitions_.at(key);
  if (!partition.on_forwarded(batch, base_offset)) return stop(key);
  changed_.insert(key);
  throttle(partition);
  options_.on_forwarded(partition, batch);
}

void Copier::on_dropped(const TopicPartition& key, const std::string& rejection, bool may_be_written) {
  PartitionCopy& partition = partitions_.at(key);
  if (rejection.empty() && !may_be_written && partition.is_started() && options_.rules.mode == CopyMode::kBatches) {
    // The forwarder tries smaller batches.
    partition.read_again();
    return start_if_ready(partition);
  }
  halt(partition, rejection.empty() ? 0 : now_ms() + PartitionCopy::kRetryMs, rejection);
}

}  // namespace dohle::mirror
