// The files of kafka-reassign-partitions: which brokers shall hold which partitions, as JSON.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <client/admin.h>
#include <client/replica_throttle.h>

#include "cli/tool.h"

namespace dohle::app {

using client::Assignment;
using client::brokers_of;
using client::Moves;
using client::moves_of;
using client::throttled_replicas;

// The rack of each live broker, if it has one.
using Racks = std::map<std::int32_t, std::optional<std::string>>;

// The directories of replicas, where it matters which.
using Directories = std::map<client::Replica, std::string>;

struct PlanFile {
  std::vector<std::pair<TopicPartition, std::vector<std::int32_t>>> partitions;  // as written, even if written twice
  Directories directories;
  std::set<std::string> topics;  // of `partitions`
  std::set<std::int32_t> brokers;
};

// {"version":1,"partitions":[{"topic":"foo","partition":1,"replicas":[1,2],"log_dirs":["any","/data"]}]}
[[nodiscard]] Checked<PlanFile> parse_plan(std::string_view text);
// What can be carried out: it names partitions, each once, with brokers, each once.
[[nodiscard]] Checked<Assignment> carry_out(const PlanFile& plan);
// {"version":1,"topics":[{"topic":"foo"}]}
[[nodiscard]] Checked<std::vector<std::string>> parse_topics(std::string_view text);

// Replicas without a directory get "any".
[[nodiscard]] std::string plan_json(const Assignment& assignment, const Directories& directories);

}  // namespace dohle::app
