// TopicDeletions: tells the log manager of each topic that the metadata log deletes, also while the node catches up
// before its logs are loaded. Belongs to shard 0.
#pragma once

#include <metadata/publisher.h>
#include <storage/log_manager.h>

namespace dohle::broker {

class TopicDeletions final : public metadata::MetadataListener {
 public:
  // Both outlive it.
  TopicDeletions(metadata::ShardMetadata& metadata, storage::LogManager& logs) : metadata_(metadata), logs_(logs) {
    metadata_.add_listener(this);
  }
  ~TopicDeletions() override { metadata_.remove_listener(this); }
  TopicDeletions(const TopicDeletions&) = delete;
  TopicDeletions& operator=(const TopicDeletions&) = delete;

  void on_metadata_update(const metadata::MetadataUpdate& update) override {
    for (const auto& [id, partitions] : update.changes->topics) {
      if (update.image->topics().find(id) == nullptr) logs_.on_topic_deleted(id);
    }
  }

 private:
  metadata::ShardMetadata& metadata_;
  storage::LogManager& logs_;
};

}  // namespace dohle::broker
