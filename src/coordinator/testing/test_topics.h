// TestTopics: the cluster's metadata as a test says it is.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <coordinator/group/metadata_view.h>

namespace dohle::coordinator {

class TestTopics final : public MetadataView {
 public:
  // Creates the topic, or gives it that many partitions.
  Uuid set(const std::string& name, std::int32_t partitions) {
    const auto [at, fresh] = topics_.try_emplace(name);
    if (fresh) {
      at->second.id = {0x7e57, ++last_id_};
      created_at_ = version_ + 1;
    }
    at->second.partitions = partitions;
    changed_at_ = ++version_;
    return at->second.id;
  }
  void remove(const std::string& name) {
    topics_.erase(name);
    changed_at_ = ++version_;
  }

  [[nodiscard]] std::optional<GroupTopic> find_topic(std::string_view name) const override {
    const auto at = topics_.find(name);
    if (at == topics_.end()) return std::nullopt;
    return GroupTopic{at->second.id, at->first, at->second.partitions};
  }
  [[nodiscard]] std::optional<GroupTopic> find_topic(const Uuid& id) const override {
    for (const auto& [name, topic] : topics_) {
      if (topic.id == id) return GroupTopic{id, name, topic.partitions};
    }
    return std::nullopt;
  }
  void for_each_topic(const std::function<void(std::string_view name)>& visit) const override {
    for (const auto& [name, topic] : topics_) visit(name);
  }
  [[nodiscard]] std::vector<std::string> racks(const Uuid&, std::int32_t) const override { return rack; }
  [[nodiscard]] std::int64_t version() const override { return version_; }
  [[nodiscard]] std::int64_t topics_created_at() const override { return created_at_; }
  [[nodiscard]] std::int64_t topics_changed_at() const override { return changed_at_; }
  [[nodiscard]] GroupOverrides overrides(std::string_view) const override { return group; }
  [[nodiscard]] std::span<const TopicGrowth> growths() const override { return grown; }
  [[nodiscard]] std::optional<LogTruncation> truncation(const TopicIdPartition& partition) const override {
    return truncated.contains(partition) ? std::optional(truncated.at(partition)) : std::nullopt;
  }

  std::vector<std::string> rack;  // of the replicas of every partition
  GroupOverrides group;           // of every group
  std::vector<TopicGrowth> grown;
  std::map<TopicIdPartition, LogTruncation> truncated;

 private:
  struct Topic {
    Uuid id;
    std::int32_t partitions = 0;
  };
  std::map<std::string, Topic, std::less<>> topics_;
  std::uint64_t last_id_ = 0;
  std::int64_t version_ = 0;
  std::int64_t created_at_ = 0;
  std::int64_t changed_at_ = 0;
};

}  // namespace dohle::coordinator
