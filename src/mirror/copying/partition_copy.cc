#include <mirror/copying/partition_copy.h>

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace dohle::mirror {

PartitionCopy::PartitionCopy(const CopyRules& rules, CopyAssignment assignment, const SourcePosition& previous,
                             bool was_assigned)
    : rules_(&rules),
      assignment_(std::move(assignment)),
      position_{.source_id = assignment_.source_id, .target_id = assignment_.destination.topic_id} {
  const bool is_new_copy = is_other_topic(previous.target_id, position_.target_id);
  has_history_ = (previous.next >= 0 || previous.replaces) && !is_new_copy;
  if (rules.tracks_foreign_records) position_.target_end = has_history_ ? previous.target_end : 0;
  if (rules.tracks_foreign_records && has_history_) {
    position_.inherited = previous.inherited;
    position_.foreign = previous.foreign;
  }
  if (is_other_topic(previous.source_id, position_.source_id)) {
    report_loss(
        fmt::format("The topic {} was re-created on {}; copying it from its beginning", source().topic, rules.source));
    position_.replaces = true;
  } else if (is_new_copy) {
    report_loss(fmt::format("The copy {} was deleted on {}; copying it again from its beginning", target().topic,
                            rules.target));
  } else if (previous.next >= 0) {
    position_.last = previous.last;
    set_next(previous.next);
    position_.leader_epoch = previous.leader_epoch;
    position_.replaces = previous.replaces;
    position_.acknowledged = previous.acknowledged;
    position_.unchecked_gap = previous.unchecked_gap;
  } else {
    starts_late_ = !was_assigned && !rules.starts_at_log_start;
  }
  prepare();
}

void PartitionCopy::prepare() {
  inspection_delays_ = 0;
  state_ = rules_->mode == CopyMode::kSameOffsets ? State::kResuming : State::kInspecting;
  if (state_ == State::kInspecting && !rules_->tracks_foreign_records) check_position();
}

void PartitionCopy::check_position() {
  state_ = position_.next > 0 && position_.leader_epoch >= 0 ? State::kValidating : State::kCopying;
  if (starts_late_) state_ = State::kLocating;
}

void PartitionCopy::set_next(std::int64_t offset) {
  position_.next = offset;
  if (position_.last.offset >= offset) position_.last = {};
}

void PartitionCopy::halt(std::int64_t retry_ms, const std::string& rejection) {
  read_end_ = -1;
  if (!is_assigned()) return;
  state_ = State::kHalted;
  retry_ms_ = retry_ms;
  if (rejection.empty()) return;
  problem_ = fmt::format("{}-{} cannot be copied from offset {} on: {}", source().topic, source().partition,
                         position_.next, rejection);
}

void PartitionCopy::on_time(std::int64_t now_ms) {
  if (state_ == State::kHalted && now_ms >= retry_ms_) prepare();
}

bool PartitionCopy::may_delay_inspection() {
  constexpr int kMaxInspectionDelays = 5;
  return ++inspection_delays_ <= kMaxInspectionDelays;
}

void PartitionCopy::on_inspected(const ForeignRange& foreign, LogBounds copy) {
  // Java's MirrorMaker has stored the position. The checkpoint task inspects as much as groups are to pass.
  if (position_.target_end < 0) position_.inherited = {copy.start, copy.end};
  position_.foreign.add(foreign);
  position_.target_end = copy.end;
  position_.acknowledged = rules_->mode == CopyMode::kRecords ? std::max<std::int64_t>(position_.next, 0) : -1;
  awaits_marker_ = false;
  check_position();
}

void PartitionCopy::on_located(const client::ListedOffset& start) {
  position_.next = start.offset;
  position_.leader_epoch = start.leader_epoch;
  starts_late_ = false;
  state_ = State::kCopying;
}

void PartitionCopy::on_validated(const std::optional<client::ListedOffset>& epoch_end) {
  if (epoch_end && epoch_end->offset < position_.next)
    move_to(std::max<std::int64_t>(epoch_end->offset, 0), epoch_end->leader_epoch);
  state_ = State::kCopying;
}

void PartitionCopy::on_replaced(std::int64_t log_start) {
  report_loss(
      fmt::format("{}-{} on {} has other records before offset {} than were copied, as after a restore of its "
                  "disks; copying it again from its beginning, after the old records on the target",
                  source().topic, source().partition, rules_->source, position_.next));
  set_next(log_start);
  position_.leader_epoch = -1;
  position_.replaces = true;
  position_.acknowledged = std::min(position_.acknowledged, log_start);
  position_.unchecked_gap = {};
  state_ = State::kCopying;
}

bool PartitionCopy::on_resumed(const client::Answer<ResumePoint>& point, std::int64_t now_ms) {
  if (!point) {
    halt(now_ms + kRetryMs);
    problem_ = point.error().message;
    return false;
  }
  if (point->has_own_records || (point->may_have_own_records && rules_->fails_back && position_.next < point->offset)) {
    report_loss(
        fmt::format("{}-{} {} records before offset {} on the target that the source lacks. They are kept, but a group "
                    "skips them if its offset on the source is beyond them",
                    source().topic, source().partition, point->has_own_records ? "has" : "may have", point->offset));
  }
  expects_log_start_ = point->is_copy_empty && position_.next < 0 && point->source_start > point->offset;
  position_.next = point->offset;
  position_.leader_epoch = point->leader_epoch;
  state_ = State::kCopying;
  // Also before the first record, so that a restart reports what the source has deleted meanwhile.
  return !expects_log_start_;
}

void PartitionCopy::report_deletion(std::int64_t first, std::int64_t end) const {
  // Streams deletes the records of a repartition topic as soon as it has processed them.
  if (assignment_.is_repartition) return;
  report_loss(fmt::format("Offsets {} to {} of {}-{} were deleted on {} before they were copied", first, end - 1,
                          source().topic, source().partition, rules_->source));
}

void PartitionCopy::report_truncation(std::int64_t expected, std::int64_t offset) const {
  report_loss(
      fmt::format("{}-{} was truncated on {} below offset {}; copying continues at {}, and the target keeps the "
                  "records that the source lost",
                  source().topic, source().partition, rules_->source, expected, offset));
}

void PartitionCopy::on_log_start(std::int64_t offset) {
  const ForeignRange gap = std::exchange(position_.unchecked_gap, {});
  if (!gap.empty() && offset >= gap.end) report_deletion(gap.first, gap.end);
}

bool PartitionCopy::on_fetched(std::int64_t from, std::int64_t to) {
  const std::int64_t expected = read_end();
  if (from < expected && rules_->mode == CopyMode::kSameOffsets) {
    halt(0);
    return false;
  }
  if (from < expected) report_truncation(expected, from);
  // The reader skips offsets only if they are below the log start offset.
  if (!std::exchange(expects_log_start_, false) && expected >= 0 && from > expected) report_deletion(expected, from);
  if (position_.next < 0) position_.next = from;
  read_end_ = to;
  return true;
}

void PartitionCopy::read_again() {
  read_end_ = -1;
  state_ = State::kCopying;
}

bool PartitionCopy::on_forwarded(const OutgoingBatch& batch, std::int64_t base_offset) {
  if (rules_->tracks_foreign_records && batch.records > 0) {
    const std::int64_t expected = position_.target_end;
    // Only a comparison tells an earlier attempt from another producer's records. The batch is sent again after it.
    if (batch.may_be_repeated && expected >= 0 && base_offset > expected) {
      halt(0);
      return false;
    }
    if (expected >= 0) position_.foreign.add({expected, base_offset});
    if (base_offset >= 0) position_.target_end = base_offset + batch.records;
  }
  std::int64_t downstream = base_offset;
  for (const CopiedRange& range : batch.ranges) {
    bool replaces = std::exchange(position_.replaces, false) || range.first < position_.next;
    position_.next = range.first + range.count;
    for (std::int64_t offset = range.first; base_offset >= 0 && offset < position_.next; ++offset) {
      if (const auto ended = tracker_.add(offset, downstream++, std::exchange(replaces, false))) emit(ended);
    }
  }
  position_.replaces = rules_->mode == CopyMode::kBatches && (position_.replaces || batch.end.offset < position_.next);
  if (batch.last.offset >= 0) position_.last = batch.last;
  set_next(batch.end.offset);
  position_.leader_epoch = batch.end.leader_epoch;
  if (!batch.parts.empty()) problem_.clear();
  return true;
}

bool PartitionCopy::on_backlog(std::size_t bytes) {
  constexpr std::size_t kMaxBytes = std::size_t{4} << 20U;
  const State before = state_;
  if (state_ == State::kCopying && bytes > kMaxBytes) state_ = State::kThrottled;
  if (state_ == State::kThrottled && bytes <= kMaxBytes / 2) state_ = State::kCopying;
  return state_ != before;
}

void PartitionCopy::move_to(std::int64_t offset, std::int32_t leader_epoch) {
  const std::int64_t expected = position_.next;
  set_next(offset);
  position_.leader_epoch = leader_epoch;
  if (expected > offset) {
    report_truncation(expected, offset);
    position_.replaces = true;
    position_.acknowledged = std::min(position_.acknowledged, offset);
  } else if (ForeignRange& gap = position_.unchecked_gap; expected >= 0 && offset - expected > gap.end - gap.first) {
    gap = {expected, offset};
  }
}

bool PartitionCopy::take_record(std::int64_t timestamp_ms) {
  position_.last = {position_.next++, timestamp_ms};
  return std::exchange(position_.replaces, false);
}

void PartitionCopy::on_record_stored(std::int64_t offset, std::int64_t target_offset, bool replaces) {
  if (position_.target_end >= 0) {
    const std::int64_t expected = position_.target_end + (std::exchange(awaits_marker_, false) ? 1 : 0);
    if (target_offset > expected) position_.foreign.add({position_.target_end, target_offset});
    position_.target_end = target_offset + 1;
    position_.acknowledged = offset + 1;
  }
  emit(tracker_.add(offset, target_offset, replaces));
}

void PartitionCopy::rewind(std::int64_t offset, std::int32_t leader_epoch, bool replaces) {
  set_next(offset);
  position_.leader_epoch = leader_epoch;
  position_.replaces |= replaces;
  has_history_ = true;
}

void PartitionCopy::emit(const std::optional<OffsetRun>& run) {
  if (run && rules_->on_sync) rules_->on_sync(*this, *run);
}

void PartitionCopy::sync(std::int64_t min_records) {
  if (rules_->mode != CopyMode::kSameOffsets) return emit(tracker_.take_sync(min_records));
  // The partition is one run, in which every offset is translated to itself.
  const std::int64_t end = position_.next;
  if (!is_started() || end - synced_end_ < std::max<std::int64_t>(min_records, 1)) return;
  synced_end_ = end;
  emit(OffsetRun{.upstream = end - 1, .downstream = end - 1, .length = end});
}

void PartitionCopy::on_sync_lost() {
  tracker_.repeat_sync();
  synced_end_ = 0;
}

}  // namespace dohle::mirror
