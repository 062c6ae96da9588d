// kafka-leader-election: has partitions led by their preferred replicas, or by any that is alive.
#include <algorithm>
#include <set>

#include <base/ascii.h>
#include <fmt/core.h>
#include <protocol/messages/elect_leaders_response.h>

#include "cli/admin_calls.h"
#include "cli/json_file.h"
#include "tools.h"

namespace dohle::app {

namespace {

constexpr std::int8_t kPreferred = 0;
constexpr std::int8_t kUnclean = 1;
constexpr std::string_view kTimeoutMs = "30000";
constexpr std::string_view kRequestTimeoutMs = "15000";

OptionParser parser() {
  return {
      "This tool attempts to elect a new leader for a set of topic partitions. The type of elections supported are "
      "preferred replicas and unclean replicas.",
      {{"bootstrap-server", Takes::kText, "host:port", "REQUIRED: The brokers to connect to, separated by commas."},
       {"admin.config", Takes::kText, "config file", "DEPRECATED: use --command-config."},
       {"command-config", Takes::kText, "Config file", "Properties file for the admin client."},
       {"path-to-json-file", Takes::kText, "Path to JSON file",
        "The partitions: {\"partitions\": [{\"topic\": \"foo\", \"partition\": 1}]}"},
       {"topic", Takes::kText, "topic name", "The topic of a single partition to elect a leader for."},
       {"partition", Takes::kInt, "partition id", "The partition; requires --topic."},
       {"all-topic-partitions", Takes::kNothing, "", "All partitions that an election would change."},
       {"election-type", Takes::kText, "election type",
        "REQUIRED: preferred, for partitions that are not led by their preferred replica; or unclean, for those "
        "without a leader, which may lose records."}}};
}

Checked<std::int8_t> type_of(const ParsedOptions& options) {
  const std::string text = ascii_lower(options.text("election-type", ""));
  if (text == "preferred") return kPreferred;
  if (text == "unclean") return kUnclean;
  return complain(fmt::format("Cannot parse argument '{}' of option election-type", options.text("election-type", "")));
}

Checked<> check(const ParsedOptions& options) {
  std::vector<std::string> missing;
  for (const auto name : {"bootstrap-server", "election-type"}) {
    if (!options.has(name)) missing.emplace_back(name);
  }
  if (!missing.empty()) return complain("Missing required option(s): " + join(missing, ", "));
  DOHLE_TRY(forbid(options, "admin.config", {"command-config"}));
  if (options.count({"topic", "all-topic-partitions", "path-to-json-file"}) != 1) {
    return complain(
        "One and only one of the following options is required: topic, all-topic-partitions, path-to-json-file");
  }
  if (options.has("topic") && !options.has("partition")) return complain("Missing required option(s): partition");
  if (!options.has("topic") && options.has("partition"))
    return complain("Option partition is only allowed if topic is used");
  return {};
}

Checked<std::set<TopicPartition>> read_partitions(const std::string& path) {
  const auto text = load_text(path);
  if (!text) return complain("Unable to read file " + path);
  DOHLE_ASSIGN(const auto json, parse_json_file(*text));
  DOHLE_ASSIGN(const auto list, JsonPlace(json).find("partitions"));
  if (!list) return complain("Replica election data is missing \"partitions\" field");
  DOHLE_ASSIGN(const auto elements, list->elements());
  std::set<TopicPartition> out;
  std::set<std::string> twice;
  for (const JsonPlace& element : elements) {
    DOHLE_ASSIGN(const auto partition, partition_of(element));
    if (!out.insert(partition).second) twice.insert(name_of(partition));
  }
  if (twice.empty()) return out;
  return complain(fmt::format("Replica election data contains duplicate partitions: [{}]",
                              join({twice.begin(), twice.end()}, ", ")));
}

Checked<std::set<TopicPartition>> chosen_partitions(const ParsedOptions& options) {
  if (const auto path = options.text("path-to-json-file")) return read_partitions(*path);
  if (const auto topic = options.text("topic")) return std::set{TopicPartition{*topic, *options.int32("partition")}};
  return {};
}

// What became of each partition; the exit code.
int report(std::string_view type, const protocol::ElectLeadersResponse& answer) {
  std::vector<std::string> elected;
  std::vector<std::string> unchanged;
  std::vector<std::string> errors;
  for (const auto& topic : answer.replica_election_results) {
    for (const auto& result : topic.partition_result) {
      const std::string name = name_of(TopicPartition{topic.topic.str(), result.partition_id});
      const auto code = protocol::error_code_from(result.error_code);
      if (code == ErrorCode::kNone) {
        elected.push_back(name);
      } else if (code == ErrorCode::kElectionNotNeeded) {
        unchanged.push_back(name);
      } else {
        errors.push_back(fmt::format("Error completing leader election ({}) for partition: {}: {}", type, name,
                                     exception_text(outcome_of(result).error())));
      }
    }
  }
  if (!elected.empty()) {
    fmt::print("Successfully completed leader election ({}) for partitions {}\n", type, join(elected, ", "));
  }
  if (!unchanged.empty()) fmt::print("Valid replica already elected for partitions {}\n", join(unchanged, ", "));
  for (const std::string& error : errors) fmt::print("{}\n", error);
  return errors.empty() ? 0 : exit_with(fmt::format("{} replica(s) could not be elected", errors.size()));
}

Task<int> elect(Admin& admin, std::int8_t type, const std::set<TopicPartition>& partitions, bool all_partitions) {
  auto request = protocol::election_request(partitions, admin.cluster().config().request_timeout_ms);
  request.election_type = type;
  if (all_partitions) request.topic_partitions.reset();
  const client::CallOptions options{.min_version = static_cast<std::int16_t>(type == kPreferred ? 0 : 1)};
  const auto answer = check_reply(co_await admin.call(std::move(request), options));
  if (answer) co_return report(type == kPreferred ? "PREFERRED" : "UNCLEAN", answer->body);
  const auto& error = answer.error();
  const bool is_timeout = error.code == ErrorCode::kRequestTimedOut;
  if (!is_timeout && error.code != ErrorCode::kClusterAuthorizationFailed) co_return exit_with(error);
  const char* text = is_timeout ? "Timeout waiting for election results" : "Not authorized to perform leader election";
  fmt::print("{}\n", text);
  co_return exit_with(text);
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(const auto type, type_of(options));
  DOHLE_ASSIGN(const auto partitions, chosen_partitions(options));
  const bool all_partitions = options.has("all-topic-partitions");
  DOHLE_ASSIGN(const auto config, spelling(options, "command-config", "admin.config"));
  DOHLE_ASSIGN(auto properties, file_properties(options, config));
  properties.erase("bootstrap.controllers");
  properties["bootstrap.servers"] = options.text("bootstrap-server", "");
  properties.try_emplace("default.api.timeout.ms", kTimeoutMs);
  properties.try_emplace("request.timeout.ms", kRequestTimeoutMs);
  return with_admin(properties, [&](Admin& admin) { return elect(admin, type, partitions, all_partitions); });
}

}  // namespace

int run_leader_election(const Arguments& arguments) { return run_tool(parser(), arguments, run); }

}  // namespace dohle::app
