#include <tiering/metadata_cache.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include <base/crc32c.h>
#include <base/reader.h>

namespace dohle::tiering {
namespace {

constexpr std::uint16_t kSnapshotVersion = 4;
constexpr std::uint16_t kSnapshotVersionWithoutUploadTime = 3;
constexpr std::uint16_t kSnapshotVersionWithoutUploader = 2;
constexpr std::size_t kSnapshotHeaderBytes = 8;
// Earlier releases also wrote the time since which a topic was missing, which is ignored.
constexpr std::int64_t kTopicExists = -1;
constexpr std::int64_t kTopicDeleted = -2;

void append_id(std::vector<std::uint8_t>& out, const Uuid& id) {
  append_be(out, id.high);
  append_be(out, id.low);
}

void append_count(std::vector<std::uint8_t>& out, std::size_t count) {
  append_be(out, static_cast<std::uint32_t>(count));
}

void append_text(std::vector<std::uint8_t>& out, std::string_view text) {
  append_count(out, text.size());
  out.insert(out.end(), text.begin(), text.end());
}

void append_segment(std::vector<std::uint8_t>& out, const RemoteSegment& segment) {
  append_id(out, segment.id);
  append_be(out, segment.start.value());
  append_be(out, segment.end.value());
  append_be(out, segment.max_timestamp);
  append_be(out, segment.size);
  out.push_back(static_cast<std::uint8_t>(segment.state));
  out.push_back(segment.is_txn_index_empty ? 1 : 0);
  append_text(out, segment.custom_metadata);
  append_count(out, segment.epochs.size());
  for (const EpochEntry& entry : segment.epochs) {
    append_be(out, entry.epoch.value());
    append_be(out, entry.start.value());
  }
  append_be(out, segment.uploader.value());
  append_be(out, segment.uploaded_ms);
}

std::string_view read_text(Reader& in) { return as_text(in.read_bytes(in.read<std::uint32_t>())); }

RemoteSegment read_segment(Reader& in, std::uint16_t version) {
  RemoteSegment segment{.id = in.read_uuid(),
                        .start = Offset(in.read<std::int64_t>()),
                        .end = Offset(in.read<std::int64_t>()),
                        .max_timestamp = in.read<std::int64_t>(),
                        .size = in.read<std::uint32_t>(),
                        .state = static_cast<SegmentState>(in.read<std::int8_t>()),
                        .is_txn_index_empty = in.read_bool(),
                        .custom_metadata = std::string(read_text(in))};
  for (auto count = in.read<std::uint32_t>(); count > 0 && in.ok(); --count) {
    segment.epochs.push_back({LeaderEpoch(in.read<std::int32_t>()), Offset(in.read<std::int64_t>())});
  }
  if (version > kSnapshotVersionWithoutUploader) segment.uploader = BrokerId(in.read<std::int32_t>());
  if (version > kSnapshotVersionWithoutUploadTime) segment.uploaded_ms = in.read<std::int64_t>();
  return segment;
}

std::unexpected<Error> corrupt_snapshot() { return fail(Errc::kCorrupt, "the snapshot is corrupt or outdated"); }

}  // namespace

// Copies finish near the back, and deletions happen near the front.
std::size_t RemotePartition::index_of(const Uuid& id) const {
  for (std::size_t front = 0, back = segments_.size(); front < back; ++front, --back) {
    if (segments_[back - 1].id == id) return back - 1;
    if (segments_[front].id == id) return front;
  }
  return segments_.size();
}

const RemoteSegment* RemotePartition::find(const Uuid& id) const {
  const std::size_t index = index_of(id);
  return index < segments_.size() ? &segments_[index] : nullptr;
}

void RemotePartition::insert(RemoteSegment segment) {
  longest_span_ = std::max(longest_span_, segment.end - segment.start);
  if (segments_.empty() || segments_.back().start < segment.start) return segments_.push_back(std::move(segment));
  const auto same_start = std::ranges::equal_range(segments_, segment.start, {}, &RemoteSegment::start);
  if (std::ranges::find(same_start, segment.id, &RemoteSegment::id) != same_start.end()) return;
  segments_.insert(same_start.end(), std::move(segment));
}

void RemotePartition::apply(const SegmentEvent& event) {
  const SegmentState state = event.segment.state;
  if (state == SegmentState::kCopyStarted) {
    if (topic_.empty()) topic_ = event.topic;
    RemoteSegment started = event.segment;
    started.uploader = event.broker;
    started.uploaded_ms = event.time_ms;
    return insert(std::move(started));
  }
  const std::size_t index = index_of(event.segment.id);
  if (index == segments_.size()) return;
  RemoteSegment& segment = segments_[index];
  if (state == SegmentState::kDeleteFinished) {
    if (segment.state != SegmentState::kDeleteStarted) return;
    segments_.erase(segments_.begin() + static_cast<std::ptrdiff_t>(index));
    return;
  }
  if (state < segment.state) return;
  if (state == SegmentState::kDeleteStarted && segment.state == SegmentState::kCopyFinished) {
    deleted_end_ = std::max(deleted_end_, segment.end);
  }
  segment.state = state;
  if (!event.segment.custom_metadata.empty()) segment.custom_metadata = event.segment.custom_metadata;
}

std::ranges::subrange<RemotePartition::Segments::const_iterator> RemotePartition::segments_around(Offset offset) const {
  const Offset lowest = offset < Offset(0) ? offset : offset - longest_span_;
  return {std::ranges::upper_bound(segments_, lowest, {}, &RemoteSegment::start),
          std::ranges::upper_bound(segments_, offset, {}, &RemoteSegment::start)};
}

void MetadataCache::apply(const SegmentEvent& event) {
  if (event.segment.state != SegmentState::kCopyStarted && !partitions.contains(event.partition)) return;
  partitions[event.partition].apply(event);
}

std::vector<std::uint8_t> CacheSnapshot::encode(const MetadataCache& cache, std::uint32_t scope) {
  std::vector<std::uint8_t> out(kSnapshotHeaderBytes);
  append_be(out, kSnapshotVersion);
  append_be(out, scope);
  append_id(out, cache.source.topic.uuid);
  append_be(out, cache.source.partition);
  append_be(out, cache.next_offset.value());
  append_be(out, cache.last_epoch.value());
  for (const auto& [id, partition] : cache.partitions) {
    append_id(out, id.topic.uuid);
    append_be(out, id.partition);
    append_text(out, partition.topic_);
    append_be(out, partition.deleted_end_.value());
    append_be(out, partition.is_topic_deleted ? kTopicDeleted : kTopicExists);
    append_count(out, partition.segments_.size());
    for (const RemoteSegment& segment : partition.segments_) append_segment(out, segment);
  }
  const Bytes body = Bytes(out).subspan(kSnapshotHeaderBytes);
  store_be(out.data(), static_cast<std::uint32_t>(body.size()));
  store_be(out.data() + sizeof(std::uint32_t), crc32c(body));
  return out;
}

Result<MetadataCache> CacheSnapshot::decode(Bytes body, std::uint32_t scope) {
  Reader in(body);
  const auto version = in.read<std::uint16_t>();
  if (version < kSnapshotVersionWithoutUploader || version > kSnapshotVersion) return corrupt_snapshot();
  if (in.read<std::uint32_t>() != scope) return corrupt_snapshot();
  MetadataCache cache{.source = {TopicId{in.read_uuid()}, in.read<std::int32_t>()},
                      .next_offset = Offset(in.read<std::int64_t>()),
                      .last_epoch = LeaderEpoch(in.read<std::int32_t>())};
  while (in.remaining() > 0) {
    RemotePartition& partition = cache.partitions[{TopicId{in.read_uuid()}, in.read<std::int32_t>()}];
    partition.topic_ = read_text(in);
    partition.deleted_end_ = Offset(in.read<std::int64_t>());
    partition.is_topic_deleted = in.read<std::int64_t>() == kTopicDeleted;
    for (auto count = in.read<std::uint32_t>(); count > 0; --count) {
      RemoteSegment segment = read_segment(in, version);
      if (!in.ok() || !segment.is_valid()) return corrupt_snapshot();
      partition.insert(std::move(segment));
    }
  }
  if (!in.ok()) return corrupt_snapshot();
  return cache;
}

Result<std::vector<MetadataCache>> CacheSnapshot::decode_all(Bytes file, std::uint32_t scope) {
  std::vector<MetadataCache> caches;
  for (Reader in(file); in.remaining() > 0;) {
    const auto size = in.read<std::uint32_t>();
    const auto checksum = in.read<std::uint32_t>();
    const Bytes body = in.read_bytes(size);
    if (!in.ok() || crc32c(body) != checksum) return corrupt_snapshot();
    DOHLE_ASSIGN(auto cache, decode(body, scope));
    caches.push_back(std::move(cache));
  }
  return caches;
}

}  // namespace dohle::tiering
