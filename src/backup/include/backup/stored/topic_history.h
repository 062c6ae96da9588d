// What each restore point has of a topic.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <backup/stored/archive.h>

namespace dohle::backup {

struct TopicVersion {
  std::int64_t point_ms = 0;
  std::optional<Uuid> id = {};  // nothing if the point lacks the topic
  bool is_selected = true;
  std::int64_t partitions = 0;
  Result<std::int64_t> records = 0;  // that a restore would write, or the damage that prevents counting them
};

// One for each restore point, oldest first. Reads the indexes, and only those chunks whose count they lack.
[[nodiscard]] runtime::Task<Result<std::vector<TopicVersion>>> topic_history(Archive& archive, std::string topic);

// The time of the newest restore point that has a matching topic.
[[nodiscard]] runtime::Task<Result<std::optional<std::int64_t>>> last_point_with(
    Archive& archive, std::function<bool(std::string_view)> matches);

}  // namespace dohle::backup
