#include "reassignment/reassign_partitions_plan.h"

#include <set>

#include <base/collections.h>
#include <fmt/core.h>
#include <fmt/ranges.h>

#include "cli/json_file.h"

namespace dohle::app {

namespace {

constexpr std::string_view kAnyDirectory = "any";

// Checks the file's version, and returns the members of its list, which may be missing.
Checked<std::vector<JsonPlace>> list_of(const JsonPlace& root, std::string_view name) {
  DOHLE_ASSIGN(const auto given, root.find("version"));
  DOHLE_ASSIGN(const auto version, given ? given->number() : 1);
  if (version != 1) return complain(fmt::format("Not supported version field value {}", version));
  DOHLE_ASSIGN(const auto found, root.find(name));
  return found ? found->elements() : std::vector<JsonPlace>{};
}

Checked<> add_partition(const JsonPlace& object, PlanFile& out) {
  DOHLE_ASSIGN(auto key, partition_of(object));
  DOHLE_ASSIGN(const auto brokers, object.member("replicas"));
  DOHLE_ASSIGN(auto replicas, brokers.numbers());
  DOHLE_ASSIGN(const auto given, object.find("log_dirs"));
  if (given) {
    DOHLE_ASSIGN(const auto directories, given->texts());
    if (directories.size() != replicas.size()) {
      return complain(
          fmt::format("Size of replicas list [{}] is different from size of log dirs list [{}] for partition {}",
                      fmt::join(replicas, ", "), join(directories, ", "), name_of(key)));
    }
    for (std::size_t i = 0; i < replicas.size(); ++i) {
      if (directories[i] != kAnyDirectory) out.directories[{replicas[i], key}] = directories[i];
    }
  }
  out.topics.insert(key.topic);
  out.brokers.insert(replicas.begin(), replicas.end());
  out.partitions.emplace_back(std::move(key), std::move(replicas));
  return {};
}

// Those that are there more than once, in their order.
template <typename T>
std::vector<T> duplicates(const std::vector<T>& items) {
  std::set<T> seen;
  std::set<T> twice;
  for (const T& item : items) {
    if (!seen.insert(item).second) twice.insert(item);
  }
  return {twice.begin(), twice.end()};
}

}  // namespace

Checked<PlanFile> parse_plan(std::string_view text) {
  DOHLE_ASSIGN(const auto json, parse_json_file(text));
  DOHLE_ASSIGN(const auto partitions, list_of(JsonPlace(json), "partitions"));
  PlanFile out;
  for (const JsonPlace& partition : partitions) {
    DOHLE_TRY(add_partition(partition, out));
  }
  return out;
}

Checked<Assignment> carry_out(const PlanFile& plan) {
  if (plan.partitions.empty()) return complain("Partition reassignment list cannot be empty");
  std::vector<std::string> names;
  std::vector<std::string> repeated;
  Assignment out;
  for (const auto& [partition, replicas] : plan.partitions) {
    if (replicas.empty()) return complain("Partition replica list cannot be empty: " + name_of(partition));
    names.push_back(name_of(partition));
    if (const auto twice = duplicates(replicas); !twice.empty()) {
      repeated.push_back(fmt::format("{} contains multiple entries for {}", names.back(), fmt::join(twice, ",")));
    }
    out[partition] = replicas;
  }
  if (const auto twice = duplicates(names); !twice.empty()) {
    return complain("Partition reassignment contains duplicate topic partitions: " + join(twice, ","));
  }
  if (!repeated.empty()) {
    return complain("Partition replica lists may not contain duplicate entries: " + join(repeated, ". "));
  }
  return out;
}

Checked<std::vector<std::string>> parse_topics(std::string_view text) {
  DOHLE_ASSIGN(const auto json, parse_json_file(text));
  DOHLE_ASSIGN(const auto topics, list_of(JsonPlace(json), "topics"));
  std::vector<std::string> out;
  for (const JsonPlace& topic : topics) {
    DOHLE_ASSIGN(const auto member, topic.member("topic"));
    DOHLE_ASSIGN(auto name, member.text());
    out.push_back(std::move(name));
  }
  if (const auto twice = duplicates(out); !twice.empty()) {
    return complain(fmt::format("List of topics to reassign contains duplicate entries: [{}]", join(twice, ", ")));
  }
  return out;
}

std::string plan_json(const Assignment& assignment, const Directories& directories) {
  Json partitions = Json::array();
  for (const auto& [partition, replicas] : assignment) {
    Json paths = Json::array();
    for (const auto broker : replicas) paths.add(find_or(directories, {broker, partition}, std::string(kAnyDirectory)));
    partitions.add(Json::object({{"topic", partition.topic},
                                 {"partition", partition.partition},
                                 {"replicas", Json::array_of(replicas)},
                                 {"log_dirs", std::move(paths)}}));
  }
  return Json::object({{"version", std::int64_t{1}}, {"partitions", std::move(partitions)}}).dump();
}

}  // namespace dohle::app
