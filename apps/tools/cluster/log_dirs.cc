// kafka-log-dirs: how much each partition takes in the log directories of each broker, as JSON.
#include <algorithm>
#include <set>

#include <base/json.h>
#include <fmt/core.h>
#include <fmt/ranges.h>

#include "cli/admin_calls.h"
#include "tools.h"

namespace dohle::app {

namespace {

OptionParser parser() {
  return {"This tool helps to query log directory usage on the specified brokers.",
          {{"bootstrap-server", Takes::kText, "The server(s) to use for bootstrapping",
            "REQUIRED: the server(s) to use for bootstrapping"},
           {"command-config", Takes::kText, "Admin client property file", "Properties file for the admin client."},
           {"describe", Takes::kNothing, "", "REQUIRED: Describe the log directories."},
           {"topic-list", Takes::kText, "Topic list", "topic1,topic2 (default: all topics)"},
           {"broker-list", Takes::kText, "Broker list", "0,1,2 (default: all brokers)"}}};
}

// Members in the order in which Kafka's tool happens to print them.
Json directory_json(const protocol::DescribeLogDirsResponse::DescribeLogDirsResult& directory,
                    const std::set<std::string>& topics) {
  Json partitions = Json::array();
  for (const auto& topic : directory.topics) {
    if (!topics.empty() && !topics.contains(topic.name.str())) continue;
    for (const auto& partition : topic.partitions) {
      partitions.add(Json::object({{"partition", fmt::format("{}-{}", topic.name.get(), partition.partition_index)},
                                   {"size", partition.partition_size},
                                   {"offsetLag", partition.offset_lag},
                                   {"isFuture", partition.is_future_key}}));
    }
  }
  Json error;
  if (const auto checked = outcome_of(directory); !checked) {
    const std::string text = exception_text(checked.error());
    error = Json(text.substr(0, text.find(':')));
  }
  return Json::object({{"partitions", std::move(partitions)}, {"error", error}, {"logDir", directory.log_dir.str()}});
}

Task<Checked<>> show(Admin& admin, std::set<std::string> topics, std::vector<std::int32_t> wanted) {
  const auto there = co_await admin.brokers();
  if (!there) co_return complain(there.error().message);
  std::vector<std::int32_t> missing;
  std::ranges::set_difference(wanted, *there, std::back_inserter(missing));  // both are ascending
  if (!missing.empty()) {
    co_return complain(
        fmt::format("ERROR: The given brokers do not exist from --broker-list: {}. Current existent brokers: {}",
                    fmt::join(missing, ","), fmt::join(*there, ",")));
  }
  if (wanted.empty()) wanted = *there;
  fmt::print("Querying brokers for log directories information\n");
  Json brokers = Json::array();
  for (const auto answers = co_await admin.describe_log_dirs(wanted, {.topics = std::nullopt}); const auto& [id, answer] : answers) {
    DOHLE_CO_TRY(check_reply(answer));
    Json directories = Json::array();
    for (const auto& directory : answer->body.results) directories.add(directory_json(directory, topics));
    brokers.add(Json::object({{"broker", id}, {"logDirs", std::move(directories)}}));
  }
  fmt::print("Received log directory information from brokers {}\n", fmt::join(wanted, ","));
  fmt::print("{}\n", Json::object({{"brokers", std::move(brokers)}, {"version", std::int64_t{1}}}).dump());
  co_return Checked<>{};
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(require(options, {"bootstrap-server", "describe"}));
  const auto topics = split(options.text("topic-list", ""), ',');
  std::set<std::int32_t> brokers;
  for (const std::string& text : split(options.text("broker-list", ""), ',')) {
    const auto id = parse_number(text);
    if (!id) return complain(fmt::format("For input string: \"{}\"", text));
    brokers.insert(static_cast<std::int32_t>(*id));
  }
  DOHLE_ASSIGN(auto properties, admin_properties(options));
  properties.try_emplace("client.id", "log-dirs-tool");
  return run_admin(properties, [&](Admin& admin) {
    return show(admin, {topics.begin(), topics.end()}, {brokers.begin(), brokers.end()});
  });
}

}  // namespace

int run_log_dirs(const Arguments& arguments) { return run_tool(parser(), arguments, run); }

}  // namespace dohle::app
