// The state that the records of __remote_log_metadata add up to, and its snapshots. A deleted segment takes no memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include <tiering/remote_segment.h>

namespace dohle::tiering {

// The remote segments of one partition, of all its histories.
class RemotePartition {
 public:
  using Segments = std::deque<RemoteSegment>;

  RemotePartition() = default;
  explicit RemotePartition(std::string topic) : topic_(std::move(topic)) {}

  // Ignores repeated events, and changes of state that are not allowed.
  void apply(const SegmentEvent& event);

  [[nodiscard]] const std::string& topic() const { return topic_; }
  // By start offset.
  [[nodiscard]] const Segments& segments() const { return segments_; }
  // Includes all segments that hold `offset`.
  [[nodiscard]] std::ranges::subrange<Segments::const_iterator> segments_around(Offset offset) const;
  // Fastest for the oldest and the newest segments.
  [[nodiscard]] const RemoteSegment* find(const Uuid& id) const;
  // The highest end of a segment that was finished and then deleted.
  [[nodiscard]] Offset deleted_end() const { return deleted_end_; }

  // A topic can also be missing because the cluster's metadata is outdated, or was restored from an earlier copy.
  bool is_topic_deleted = false;

 private:
  friend class CacheSnapshot;
  void insert(RemoteSegment segment);
  [[nodiscard]] std::size_t index_of(const Uuid& id) const;

  std::string topic_;
  Segments segments_;
  std::int64_t longest_span_ = 0;  // in offsets
  Offset deleted_end_{0};
};

// What has been read of one partition of the metadata topic.
struct MetadataCache {
  TopicIdPartition source = {};
  Offset next_offset{0};
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the last batch, to detect a truncation
  std::map<TopicIdPartition, RemotePartition> partitions = {};

  void apply(const SegmentEvent& event);
};

// A file of snapshots is their concatenation. Each has a length and a CRC-32C.
class CacheSnapshot {
 public:
  // `scope` stands for the rule by which the caller has chosen the partitions.
  [[nodiscard]] static std::vector<std::uint8_t> encode(const MetadataCache& cache, std::uint32_t scope);
  // kCorrupt also for a snapshot of another scope.
  [[nodiscard]] static Result<std::vector<MetadataCache>> decode_all(Bytes file, std::uint32_t scope);

 private:
  [[nodiscard]] static Result<MetadataCache> decode(Bytes body, std::uint32_t scope);
};

}  // namespace dohle::tiering
