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

using client::Admin;
using protocol::ErrorCode;
using runtime::Task;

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

struct Election {
  std::int8_t type = kPreferred;
  std::optional<std::set<TopicPartition>> partitions;  // nothing: all
  [[nodiscard]] std::string_view type_name() const { return type == kPreferred ? "PREFERRED" : "UNCLEAN"; }
};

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
  if (auto checked = forbid(options, "admin.config", {"command-config"}); !checked) return checked;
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

Checked<Election> election_of(const ParsedOptions& options) {
  Election out;
  DOHLE_ASSIGN(out.type, type_of(options));
  if (options.has("topic")) {
    out.partitions = {{options.text("topic", ""), static_cast<std::int32_t>(options.number("partition", 0))}};
  } else if (const auto path = options.text("path-to-json-file")) {
    DOHLE_ASSIGN(out.partitions, read_partitions(*path));
  }
  return out;
}

protocol::ElectLeadersRequest request_of(const Election& election, std::int64_t timeout_ms) {
  auto request = protocol::election_request(election.partitions.value_or(std::set<TopicPartition>()), timeout_ms);
  request.election_type = election.type;
  if (!election.partitions) request.topic_partitions.reset();
  return request;
}

// What became of each partition; the exit code.
int report(const Election& election, const protocol::ElectLeadersResponse& answer) {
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
        errors.push_back(fmt::format("Error completing leader election ({}) for partition: {}: {}",
                                     election.type_name(), name,
                                     exception_text(item_error(result.error_code, result.error_message))));
      }
    }
  }
  if (!elected.empty()) {
    fmt::print("Successfully completed leader election ({}) for partitions {}\n", election.type_name(),
               join(elected, ", "));
  }
  if (!unchanged.empty()) fmt::print("Valid replica already elected for partitions {}\n", join(unchanged, ", "));
  for (const std::string& error : errors) fmt::print("{}\n", error);
  if (errors.empty()) return 0;
  fmt::print(stderr, "{} replica(s) could not be elected\n", errors.size());
  return 1;
}

Task<int> elect(Admin& admin, Election election) {
  const client::CallOptions options{.min_version = static_cast<std::int16_t>(election.type == kPreferred ? 0 : 1)};
  const auto answer = co_await admin.call(request_of(election, admin.cluster().config().request_timeout_ms), options);
  if (answer && answer->body.error_code == 0) co_return report(election, answer->body);
  const auto error = answer ? item_error(answer->body.error_code, std::nullopt) : answer.error();
  const bool is_timeout = error.code == ErrorCode::kRequestTimedOut;
  if (!is_timeout && error.code != ErrorCode::kClusterAuthorizationFailed) co_return exit_with(error);
  const char* text = is_timeout ? "Timeout waiting for election results" : "Not authorized to perform leader election";
  fmt::print("{}\n", text);
  co_return exit_with(text);
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(const auto election, election_of(options));
  DOHLE_ASSIGN(const auto config, spelling(options, "command-config", "admin.config"));
  DOHLE_ASSIGN(auto properties, file_properties(options, config));
  properties.erase("bootstrap.controllers");
  properties["bootstrap.servers"] = options.text("bootstrap-server", "");
  properties.try_emplace("default.api.timeout.ms", kTimeoutMs);
  properties.try_emplace("request.timeout.ms", kRequestTimeoutMs);
  return with_admin(properties, [&](Admin& admin) { return elect(admin, election); });
}

}  // namespace

int run_leader_election(const Arguments& arguments) { return run_tool(parser(), arguments, run); }

}  // namespace dohle::app
