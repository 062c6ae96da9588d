// GroupMetadata: what groups ask of the cluster's metadata, out of the newest image of this shard.
#pragma once

#include <span>

#include <broker/config/value.h>
#include <coordinator/group/metadata_view.h>
#include <metadata/publisher.h>

#include "groups/topic_history.h"
#include "shard/shard_settings.h"

namespace dohle::broker {

class GroupMetadata final : public coordinator::MetadataView, public metadata::MetadataListener {
 public:
  // `metadata` must outlive this object, or close() be called before. The other arguments must outlive it.
  GroupMetadata(metadata::ShardMetadata& metadata, const config::Values& server, const ShardSettings& shard_settings,
                const TopicHistory& history);
  void close();

  // coordinator::MetadataView
  [[nodiscard]] std::optional<coordinator::GroupTopic> find_topic(std::string_view name) const override;
  [[nodiscard]] std::optional<coordinator::GroupTopic> find_topic(const Uuid& id) const override;
  void for_each_topic(const std::function<void(std::string_view name)>& visit) const override;
  [[nodiscard]] std::vector<std::string> racks(const Uuid& topic, std::int32_t partition) const override;
  [[nodiscard]] std::int64_t version() const override;
  [[nodiscard]] std::int64_t topics_created_at() const override { return created_at_; }
  [[nodiscard]] std::int64_t topics_changed_at() const override { return changed_at_; }
  // Includes the current broker value of each dynamic setting that the group does not override.
  [[nodiscard]] coordinator::GroupOverrides overrides(std::string_view group_id) const override;
  [[nodiscard]] std::span<const coordinator::TopicGrowth> growths() const override { return history_.growths(); }
  [[nodiscard]] std::optional<coordinator::LogTruncation> truncation(const TopicIdPartition& partition) const override {
    return history_.truncation(image(), partition);
  }

  // metadata::MetadataListener
  void on_metadata_update(const metadata::MetadataUpdate& update) override;

 private:
  [[nodiscard]] const metadata::MetadataImage& image() const { return *metadata_.image(); }
  [[nodiscard]] coordinator::GroupOverrides stored_overrides(std::string_view group_id) const;

  metadata::ShardMetadata& metadata_;
  const config::Values& server_;
  const ShardSettings& shard_settings_;
  const TopicHistory& history_;
  std::int64_t created_at_ = 0;
  std::int64_t changed_at_ = 0;
};

}  // namespace dohle::broker
