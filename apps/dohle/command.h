// The one program under all its names: `dohle topics ...`, `kafka-topics.sh ...`.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

#include "tools/cli/arguments.h"

namespace dohle::app {

// The sections of `dohle --help`, and from kTopics on those of `dohle help kafka`.
enum class CommandGroup {
  kEveryday, kResources, kServers, kOperations, kTopics, kGroups, kCluster, kStorage, kConnect, kSchemas, kTesting
};

struct Command {
  CommandGroup group;
  std::string_view name;                             // dohle <name>
  std::string_view kafka;                            // the file name Kafka's users know, without ".sh"
  std::string_view summary;                          // one line of `dohle --help`
  int (*run)(const Arguments& arguments) = nullptr;  // returns the exit code
};

// Runs the command that the arguments of main() name, and returns its exit code. Every program has the node and the
// tools of a first round trip; `platform_commands` are the others, and replace those of the same name.
int run_command_line(int argc, char** argv, std::span<const Command> platform_commands);
[[nodiscard]] std::vector<Command> all_commands(std::span<const Command> platform_commands);
// Removes and returns a --profile option that precedes the command's name.
[[nodiscard]] Arguments take_leading_profile(Arguments& words);

// The commands of everyday/.
int run_profile(const Arguments& arguments);
int run_consume(const Arguments& arguments);
int run_produce(const Arguments& arguments);
int run_status(const Arguments& arguments);
int run_completion(const Arguments& arguments, std::span<const Command> commands);

// The commands of resources/. Those for topics, groups and ACLs also take the flags of Kafka's tools.
int manage_topics(const Arguments& arguments);
int manage_groups(const Arguments& arguments);
int manage_brokers(const Arguments& arguments);
int manage_users(const Arguments& arguments);
int manage_acls(const Arguments& arguments);
int manage_quotas(const Arguments& arguments);
int manage_schemas(const Arguments& arguments);
int manage_connectors(const Arguments& arguments);
int run_apply(const Arguments& arguments);
int run_export(const Arguments& arguments);

// The servers, and what comes before one in a container; tools are declared in tools/tools.h.
int run_server(const Arguments& arguments);
int run_dev(const Arguments& arguments);
int run_dev_without_services(const Arguments& arguments);
int run_container(const Arguments& arguments);
int run_console(const Arguments& arguments);
int run_schema_registry(const Arguments& arguments);
int run_rest_proxy(const Arguments& arguments);

// The tools that need the Schema Registry's client.
int run_avro_console_producer(const Arguments& arguments);
int run_json_schema_console_producer(const Arguments& arguments);
int run_protobuf_console_producer(const Arguments& arguments);
int run_schema_console_consumer(const Arguments& arguments);
// `dohle doctor` for rule files and dashboards, which needs the metrics of all servers. Passes other arguments on to
// run_doctor().
int run_monitoring_doctor(const Arguments& arguments);

inline constexpr int kExitFailure = 1;
// Both return the exit code. Unless `arguments` ask for help, the usage is an error.
int report_failure(const Error& error);
int print_usage(const char* usage, const Arguments& arguments);

// The error names the file.
[[nodiscard]] Result<std::string> read_text_file(const std::string& path);
// The value of the option at `at`, from `--name=value` or `--name value`. Leaves `at` at the last argument that it read.
[[nodiscard]] Result<std::string> take_option_value(const Arguments& arguments, std::size_t& at);

// The log of a server process, from LOG_LEVEL and LOG_FORMAT.
void configure_log_from_environment();
// `name` below TMPDIR, or below /tmp.
std::string temporary_path(std::string_view name);

}  // namespace dohle::app
