#include "dohle/command.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include <runtime/live/system.h>
#include <security/jaas.h>

#include "tools/cli/invocation.h"
#include "tools/cli/tool.h"
#include "tools/tools.h"

namespace dohle::app {
namespace {

using enum CommandGroup;

constexpr std::array kGroupTitles{
    std::pair{kEveryday, "Everyday commands"},
    std::pair{kResources, "Resources, as in `dohle topics list`"},
    std::pair{kServers, "Servers"},
    std::pair{kOperations, "Operations"},
    std::pair{kTopics, "Topics and records"},
    std::pair{kGroups, "Groups and transactions"},
    std::pair{kCluster, "Cluster administration"},
    std::pair{kStorage, "Storage"},
    std::pair{kConnect, "Connect"},
    std::pair{kSchemas, "Records with schemas"},
    std::pair{kTesting, "Load and system tests"},
};

constexpr std::array kNodeCommands{
    Command{kEveryday, "profile", "", "save the address and login of a cluster for all commands", run_profile},
    Command{kServers, "server", "kafka-server-start", "start a broker, a controller or both from server.properties",
            run_server},
    Command{kTopics, "topics", "kafka-topics", "create, delete, describe, list and change topics", run_topics},
    Command{kTopics, "console-producer", "kafka-console-producer", "write lines of standard input to a topic",
            run_console_producer},
    Command{kTopics, "console-consumer", "kafka-console-consumer", "print the records of topics", run_console_consumer},
    Command{kTopics, "get-offsets", "kafka-get-offsets", "get partition offsets: earliest, latest or by timestamp",
            run_get_offsets},
    Command{kCluster, "broker-api-versions", "kafka-broker-api-versions",
            "list the API versions that each broker supports", run_broker_api_versions},
    Command{kStorage, "storage", "kafka-storage", "format log directories, and describe them", run_storage},
};

const Command* find_command(std::span<const Command> commands, std::string_view name) {
  if (name.ends_with(".sh")) name = name.substr(0, name.rfind('.'));
  const auto at = std::ranges::find_if(commands, [&](const Command& c) { return c.name == name || c.kafka == name; });
  return at == commands.end() ? nullptr : &*at;
}

enum class HelpPage : std::uint8_t { kMain, kKafkaTools };

void print_help(std::span<const Command> commands, HelpPage page, std::FILE* to) {
  const bool is_main = page == HelpPage::kMain;
  std::fputs(is_main ? "dohle: Apache Kafka as one native program. Usage: dohle COMMAND [ARGUMENTS]\n"
                     : "Kafka's tools take Kafka's flags, as `dohle NAME` and as bin/kafka-NAME.sh.\n"
                       "So do topics, groups and acls, as in `dohle topics --list`.\n",
             to);
  for (const auto& [group, title] : kGroupTitles) {
    if ((group < kTopics) != is_main) continue;
    std::string lines;
    for (const Command& command : commands) {
      if (command.group == group)
        lines += fmt::format("  {:{}} {}\n", command.name, is_main ? 20 : 28, command.summary);
    }
    if (!lines.empty()) std::fprintf(to, "\n%s:\n%s", title, lines.c_str());
  }
  if (is_main) std::fputs("\n`dohle COMMAND --help` shows its options. `dohle help kafka` lists Kafka's tools.\n", to);
}

// fmt::print() throws if it cannot write, and the tools catch nothing.
void exit_after_failed_output() {
  static const std::terminate_handler previous = std::set_terminate([] {
    const int error = errno;
    if (std::ferror(stdout) == 0) previous();
    if (error == EPIPE) std::_Exit(kSignalExit + SIGPIPE);
    std::fprintf(stderr, "dohle: cannot write to standard output: %s\n", std::strerror(error));
    std::_Exit(kExitFailure);
  });
}

int run_as(const Command& command, std::string_view name, const Arguments& arguments) {
  invocation() = {.command = command.name, .has_kafka_name = name != command.name};
  exit_after_failed_output();
  return command.run(arguments);
}

}  // namespace

int report_failure(const Error& error) {
  std::fprintf(stderr, "dohle: %s\n", error.message.c_str());
  return kExitFailure;
}

int print_usage(const char* usage, const Arguments& arguments) {
  if (asks_for_help(arguments)) return print_help_text(usage);
  std::fputs(usage, stderr);
  return kExitFailure;
}

Result<std::string> read_text_file(const std::string& path) {
  auto text = runtime::read_file(*runtime::make_system_files(), path);
  if (!text) return fail(text.error().code, fmt::format("cannot read {}: {}", path, text.error().message));
  return text;
}

Result<std::string> take_option_value(const Arguments& arguments, std::size_t& at) {
  const std::string& option = arguments[at];
  if (option.contains('=')) return option.substr(option.find('=') + 1);
  if (at + 1 == arguments.size()) return fail(Errc::kInvalidConfig, option + " needs a value");
  return arguments[++at];
}

Arguments take_leading_profile(Arguments& words) {
  auto end = words.begin();
  if (!words.empty() && words.front().starts_with("--profile=")) end += 1;
  if (words.size() > 1 && words.front() == "--profile") end += 2;
  Arguments option(words.begin(), end);
  words.erase(words.begin(), end);
  return option;
}

std::vector<Command> all_commands(std::span<const Command> platform_commands) {
  std::vector commands(kNodeCommands.begin(), kNodeCommands.end());
  if (platform_commands.empty()) {
    commands.push_back({kEveryday, "dev", "", "start a broker for development and tests", run_dev_without_services});
  }
  std::erase_if(commands, [&](const Command& own) { return find_command(platform_commands, own.name) != nullptr; });
  commands.insert(commands.end(), platform_commands.begin(), platform_commands.end());
  return commands;
}

int run_command_line(int argc, char** argv, std::span<const Command> platform_commands) {
  const std::vector<Command> commands = all_commands(platform_commands);
  Arguments words(argv + 1, argv + argc);
  security::export_kerberos_config(security::parse_system_properties(security::process_jvm_options()));
  const std::string_view path = argv[0];
  if (const Command* alias = find_command(commands, path.substr(path.rfind('/') + 1))) {
    return run_as(*alias, path, words);
  }
  Arguments arguments = take_leading_profile(words);
  if (words == Arguments{"help", "kafka"}) {
    print_help(commands, HelpPage::kKafkaTools, stdout);
    return 0;
  }
  if (words.size() == 2 && words.front() == "help") words = {words.back(), "--help"};
  const std::string first = words.empty() ? "" : words.front();
  if (first.empty() || first == "--help" || first == "-h" || first == "help") {
    print_help(commands, HelpPage::kMain, first.empty() ? stderr : stdout);
    return first.empty() ? 1 : 0;
  }
  if (first == "--version") {
    std::puts("dohle " DOHLE_VERSION " (compatible with Apache Kafka 4.4)");
    return 0;
  }
  const Command* command = find_command(commands, first);
  if (command == nullptr) {
    const auto similar = similar_name(first, to_vector(commands, &Command::name));
    fmt::print(stderr, "dohle: there is no command '{}'; {}\n", first,
               similar ? fmt::format("did you mean {}?", *similar) : "`dohle --help` lists them");
    if (platform_commands.empty()) {
      std::fputs("This is the broker-only program. `make run` or `make build` builds the other commands.\n", stderr);
    }
    return 1;
  }
  arguments.insert(arguments.end(), words.begin() + 1, words.end());
  return run_as(*command, first, arguments);
}

}  // namespace dohle::app
