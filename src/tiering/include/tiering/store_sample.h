// StoreSample: the finished segments that a broker looks for to check that it has the cluster's object store.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include <tiering/metadata_cache.h>

namespace dohle::tiering {

// Keeps the partitions with the latest record timestamps, because a lifecycle rule removes their objects last.
class StoreSample {
 public:
  static constexpr std::size_t kMaxPartitions = 4;
  // So that one broker with a wrong store cannot fill the sample.
  static constexpr int kMaxPartitionsPerUploader = 2;

  struct Entry {
    TopicIdPartition partition = {};
    std::string topic = {};
    BrokerId uploader = kNoBroker;             // of the newest segment
    std::vector<RemoteSegment> segments = {};  // the newest, then the oldest if it is another one
  };

  // Ignores the uploads of `excluded`: a broker finds its own uploads in a wrong store too.
  explicit StoreSample(std::optional<BrokerId> excluded = std::nullopt) : excluded_(excluded) {}

  // `leader` is the partition's current leader. It counts as the uploader of segments whose uploader is unknown.
  void add(const TopicIdPartition& id, const RemotePartition& partition, BrokerId leader);

  [[nodiscard]] bool is_full() const { return entries_.size() == kMaxPartitions; }
  // Latest timestamp first.
  [[nodiscard]] const std::vector<Entry>& entries() const { return entries_; }

 private:
  std::optional<BrokerId> excluded_;
  std::vector<Entry> entries_;
};

}  // namespace dohle::tiering
