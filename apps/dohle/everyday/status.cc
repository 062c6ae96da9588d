// dohle status: prints the problems of the console's overview. The text output is derived from the JSON output.
#include <console/status.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>

#include <console/terminal_text.h>
#include <fmt/core.h>
#include <runtime/live/live_shards.h>

#include "dohle/command.h"
#include "dohle/everyday/connection.h"
#include "tools/cli/time_options.h"

namespace dohle::app {
namespace {

constexpr int kExitProblems = 2;
constexpr int kExitUnknown = 3;

OptionParser status_parser() {
  OptionParser parser(
      "Prints the problems of a cluster and its applications, as the console does. The exit status is 0 if all\n"
      "is well, 2 for problems, 3 if none was found but something is unknown, and 1 for an error.",
      {{"json", Takes::kNothing, "", "Print JSON."},
       {"lag-warning", Takes::kText, "DURATION", "Report groups that are further behind; 5m by default."},
       {"wait", Takes::kText, "DURATION", "How long to watch a group or connector in doubt; 35s by default."}},
      connection_options({"bootstrap-server", "registry", "connect"}));
  return parser.with_forms("status", {{}});
}

void print_status_line(std::string_view label, std::string_view text) {
  fmt::print("{:<9}{}\n", label, console::printable(text));
}

std::string as_words(std::string name) {
  std::ranges::replace(name, '_', ' ');
  return name;
}

void print_problem(const Json& problem) {
  const std::string names = join(problem.member("names").items(), ", ", &Json::as_string);
  const std::string cause = as_words(problem.text_of("cause"));
  print_status_line(problem.member("critical").as_bool() ? "CRITICAL" : "WARNING",
                    fmt::format("{} ({}){}{}", as_words(problem.text_of("kind")), problem.integer_of("count", 0),
                                names.empty() ? "" : ": " + names, cause.empty() ? "" : "; cause: " + cause));
  for (const Json& detail : problem.member("details").items()) print_status_line("", "  " + detail.as_string());
}

void print_gap(const Json& gap) {
  const std::map<std::string, std::string> subjects{
      {"awaited_topics", "whether applications fail; they ask for topics that do not exist"},
      {"client_traffic", "the errors of applications, which Apache Kafka does not report"},
      {"group_progress", "the progress of groups in partitions for which they have committed no offset"},
      {"group_loss", "whether groups have lost records; offsets were deleted that they have not committed"},
      {"group_lag", "how far groups are behind; their next records cannot be read, or have timestamps in the future"},
      {"group_marks", "which groups are marked as batch or retired; __dohle_group_marks cannot be read"},
      {"connector_progress", "whether connectors make progress; they are paused, or do not report it"},
      {"connector_wait", "whether connectors are blocked; they are waiting, and --wait 35s decides"}};
  std::string text = find_or(subjects, gap.text_of("part"), as_words(gap.text_of("part")));
  if (gap.member("broker").is_integer()) text += fmt::format(" (node {})", gap.integer_of("broker", 0));
  if (const std::string message = gap.text_of("message"); !message.empty()) text += ": " + message;
  print_status_line("UNKNOWN", text);
}

void print_status(const Json& status, const std::string& servers) {
  const bool is_reached = status.integer_of("brokers", 0) > 0;
  const std::string counts = fmt::format(" (brokers: {}, topics: {}, groups: {})", status.integer_of("brokers", 0),
                                         status.integer_of("topics", 0), status.integer_of("groups", 0));
  print_status_line("Cluster", servers + (is_reached ? counts : ""));
  std::ranges::for_each(status.member("problems").items(), print_problem);
  std::ranges::for_each(status.member("gaps").items(), print_gap);
  if (const auto& missing = status.member("missing_topics").items(); !missing.empty())
    print_status_line("NOTE", "clients look up topics that do not exist: " + join(missing, ", ", &Json::as_string));
  const auto with_mark = [](const Json& row) {
    return fmt::format("{} ({})", row.text_of("group"), row.text_of("mark"));
  };
  if (const auto& marked = status.member("marked_groups").items(); !marked.empty())
    print_status_line("NOTE", "marked groups: " + join(marked, ", ", with_mark));
  if (find_by(
          status.member("problems").items(), [](const Json& one) { return one.text_of("kind"); }, "stopped_groups") !=
      nullptr)
    print_status_line("NOTE", "if a group is stopped on purpose: dohle groups mark GROUP --as batch|retired");
  if (status.text_of("verdict") == "healthy") fmt::print("All is well.\n");
  if (status.text_of("verdict") == "unknown") fmt::print("No problem was found, but some things are unknown.\n");
}

Task<int> report_status(runtime::Shard& shard, const console::ClusterConfig& cluster, std::int64_t wait_ms,
                        bool as_json) {
  const auto status = co_await console::read_status(shard, cluster, std::chrono::milliseconds(wait_ms));
  if (!status) co_return exit_with(console::printable(status.error().message));
  if (as_json) {
    print_json(*status);
  } else {
    print_status(*status, cluster.client.at("bootstrap.servers"));
  }
  if (status->text_of("verdict") == "healthy") co_return 0;
  co_return status->text_of("verdict") == "unknown" ? kExitUnknown : kExitProblems;
}

Checked<int> status_with(const ParsedOptions& options) {
  // Kafka Streams commits every 30 s.
  const auto wait_ms = parse_short_duration_ms(options.text("wait", "35s"));
  const auto lag_warning_ms = parse_short_duration_ms(options.text("lag-warning", "5m"));
  if (!wait_ms || !lag_warning_ms) return complain("--wait and --lag-warning take a duration such as 30s or 5m.");
  DOHLE_ASSIGN(PropertyMap settings, cluster_settings(options));
  if (options.has("lag-warning")) settings["lag.warning.ms"] = std::to_string(*lag_warning_ms);
  settings["kafka.login"] = "false";  // the settings have the login
  settings.erase("client.id");        // consoles recognize their own reads by the default
  DOHLE_ASSIGN(const auto config, console::ConsoleConfig::from(settings));
  if (config.clusters.size() != 1) return complain("The settings must describe one cluster.");
  runtime::LiveShards shards({.shards = 1});
  return shards.run(
      [&] { return report_status(shards.at(0), config.clusters.front(), *wait_ms, options.has("json")); });
}

}  // namespace

int run_status(const Arguments& arguments) { return run_dohle_tool(status_parser(), arguments, status_with); }

}  // namespace dohle::app
