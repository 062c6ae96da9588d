// MetadataTopic: a shard's view of __remote_log_metadata, and its writer.
//
// Every shard reads the whole topic, as a client of its leaders, and keeps the segments of the partitions that would
// live on that shard, whether or not this broker has a replica. It reads on demand. A snapshot in the first log
// directory spares the next start the topic's history, and snapshots in the object store do that for a new broker.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <objects/object_store.h>
#include <replication/broker_peers.h>
#include <runtime/io_thread.h>
#include <runtime/sync.h>
#include <tiering/metadata_cache.h>

#include "shard/broker_shard.h"

namespace dohle::broker {

class MetadataTopic {
 public:
  // The arguments outlive the object.
  MetadataTopic(BrokerShard& here, runtime::IoThread& thread, objects::ObjectStore& store, const std::string& prefix);

  // Once; sync() waits for it.
  [[nodiscard]] runtime::Task<void> load_snapshot();
  // Writes one if a tenth of the state has changed since the last, or with `always` if anything has.
  [[nodiscard]] runtime::Task<void> save_snapshot(bool always);
  // Whether this broker leads `source`, and replaying it would cost a new broker more than a snapshot.
  [[nodiscard]] bool should_share_snapshot(std::int32_t source);
  [[nodiscard]] runtime::Task<Result<>> share_snapshot(std::int32_t source);

  // 0 while the topic does not exist.
  [[nodiscard]] std::int32_t partition_count() const;
  // The partition of the metadata topic for `id`; 0 while the topic does not exist.
  [[nodiscard]] std::int32_t source_of(const TopicIdPartition& id) const;
  [[nodiscard]] bool leads(std::int32_t source) const;

  // Reads every record that was committed before the call. kStorage if the topic is unavailable.
  [[nodiscard]] runtime::Task<Result<>> sync(std::int32_t source);
  // Commits new states of segments of `id`, and syncs. After an error they may still be committed.
  [[nodiscard]] runtime::Task<Result<>> write(TopicIdPartition id, std::span<const tiering::SegmentEvent> events);

  // Whether the state has been synced since it was loaded. Until then, a segment's absence proves nothing.
  [[nodiscard]] bool is_loaded(const TopicIdPartition& id) const;
  // Valid until the next wait.
  [[nodiscard]] const tiering::RemotePartition& find(const TopicIdPartition& id) const;
  [[nodiscard]] const tiering::MetadataCache& cache(std::int32_t source) { return sources_[source].cache; }
  // Lists `id` in its cache even if it has no segments.
  void remember(const TopicIdPartition& id, const std::string& topic);
  void forget(const TopicIdPartition& id);
  // The next sync of each source marks their partitions.
  void on_topics_deleted(const std::vector<TopicId>& ids);

  // Fails the calls in flight, and all later ones. The store must have been cancelled.
  [[nodiscard]] runtime::Task<void> close();

 private:
  struct Source {
    tiering::MetadataCache cache;
    bool is_loaded = false;
    runtime::Mutex reading;
    std::uint64_t syncs_started = 0;
    Result<> last_sync;
    Offset shared_offset{0};
    bool is_sharing = false;
  };
  struct Leader {
    std::shared_ptr<transport::Peer> peer;
    TopicIdPartition partition;
    std::int32_t epoch = -1;
  };

  [[nodiscard]] Result<Leader> find_leader(std::int32_t source, replication::BrokerPeers& peers) const;
  [[nodiscard]] runtime::Task<Result<>> read_to_end(std::int32_t index, Source& source);
  [[nodiscard]] runtime::Task<Result<>> fetch(const Leader& leader, Source& source);
  [[nodiscard]] Result<> apply_batches(Bytes batches, tiering::MetadataCache& cache);
  void restart(Source& source, const TopicIdPartition& partition);
  [[nodiscard]] runtime::Task<Result<>> write_snapshot();
  void mark_deleted_topics(tiering::MetadataCache& cache);

  // shared_snapshots.cc
  [[nodiscard]] runtime::Task<void> skip_history(Source& source, Offset end);
  [[nodiscard]] runtime::Task<Result<tiering::MetadataCache>> download_snapshot(TopicIdPartition source);
  runtime::Task<void> run_download(TopicIdPartition source, runtime::Promise<Result<tiering::MetadataCache>> done);

  BrokerShard& here_;
  runtime::IoThread& thread_;
  objects::ObjectStore& store_;
  const std::string& prefix_;
  const std::string snapshot_path_;
  replication::BrokerPeers readers_;
  replication::BrokerPeers writers_;
  std::map<std::int32_t, Source> sources_;
  std::map<TopicId, runtime::MonotonicTime> deleted_topics_;  // recently, and when
  runtime::Event snapshot_loaded_;
  runtime::Gate downloads_;
  std::uint64_t unsaved_changes_ = 0;
  bool has_unsaved_topics_ = false;
  const tiering::RemotePartition empty_;
};

}  // namespace dohle::broker
