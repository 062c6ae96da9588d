#include "cli/tool.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <set>

#include <base/ascii.h>
#include <base/log.h>
#include <base/property_lists.h>
#include <base/properties.h>
#include <base/settings_file.h>
#include <base/text_encoding.h>
#include <client/unused_settings.h>
#include <fmt/core.h>
#include <fmt/ranges.h>
#include <runtime/live/host_addresses.h>
#include <runtime/live/live_shards.h>
#include <runtime/live/system.h>

#include "cli/closing.h"
#include "cli/config_providers.h"
#include "cli/invocation.h"
#include "cli/profile.h"
#include "cli/profile_use.h"

namespace dohle::app {

namespace {

int exit_with_usage(const OptionParser& parser, const UsageError& error) {
  std::fputs(parser.usage_error(error).c_str(), stderr);
  if (parser.is_argparse() && error.unknown_option && !invocation().has_kafka_name) {
    const auto similar = similar_name(*error.unknown_option, to_vector(parser.syntax().options, &Option::name));
    if (similar) fmt::print(stderr, "Did you mean --{}?\n", *similar);
  }
  return 1;
}

OptionParser with_profile_option(OptionParser parser) {
  if (takes_profile_option(parser.syntax())) parser.add({"profile", Takes::kText, "NAME", std::string(kProfileHelp)});
  return parser;
}

bool is_option_named(std::string_view name, std::string_view argument) {
  return argument.substr(0, argument.find('=')) == name;
}

// Many instructions still have the older name.
Arguments with_new_names(const OptionParser& parser, Arguments arguments) {
  constexpr std::string_view kOld = "--broker-list";
  constexpr std::string_view kNew = "--bootstrap-server";
  const auto takes = [&parser](std::string_view option) {
    return parser.parse({std::string(option) + "=a:1"}).has_value();
  };
  if (takes(kOld) || !takes(kNew)) return arguments;
  for (std::string& argument : arguments) {
    if (!is_option_named(kOld, argument)) continue;
    argument.replace(0, kOld.size(), kNew);
    fmt::print(stderr, "{} is called {} now.\n", kOld, kNew);
  }
  return arguments;
}

// Kafka's tools ignore a word that belongs to no option, such as the second setting in `--add-config a=1 b=2`. Under
// their names, only the actions that change something reject it.
Checked<> check_no_operands(const ParsedOptions& options) {
  const bool changes =
      options.count({"add", "alter", "create", "delete", "delete-offsets", "election-type", "execute", "remove"}) > 0;
  if (invocation().has_kafka_name && !changes) return {};
  for (const std::string& word : options.operands()) {
    if (trimmed_setting(word).empty()) continue;
    return complain(fmt::format(
        "Unexpected argument '{}': it belongs to no option. Write its option before it, or join a list with commas.",
        word.contains('=') ? word.substr(0, word.find('=')) + "=..." : word));
  }
  return {};
}

[[noreturn]] void leave(int exit_code) {
  std::fflush(stdout);
  std::_Exit(exit_code);
}

// Of a name that nobody knows no retry makes an address. Some may be missing, as in Kafka's clients.
Checked<> check_servers(const client::ClientConfig& config) {
  std::vector<std::string> unknown;
  for (const auto& server : config.bootstrap_servers) {
    if (auto found = runtime::addresses_of_host(server.host); !found) unknown.push_back(found.error().message);
  }
  if (unknown.size() == config.bootstrap_servers.size()) {
    return complain("No resolvable bootstrap urls given in bootstrap.servers: " + join(unknown, "; "));
  }
  for (const std::string& why : unknown) fmt::print(stderr, "Ignoring a bootstrap server: {}\n", why);
  return {};
}

constexpr auto kLongestClosing = std::chrono::seconds(5);
constexpr auto kSilence = std::chrono::seconds(3);

// Whoever waits for a broker that is not there wants to know it.
Task<void> tell_silence(client::Cluster* cluster) {
  const auto limit_s = cluster->config().default_api_timeout_ms / 1000;
  const auto node = co_await cluster->controller();
  if (node || cluster->closed()) co_return;
  fmt::print(stderr, "{}; trying for {} s (default.api.timeout.ms).\n", node.error().message, limit_s);
}

Task<int> connect_and_run(runtime::Shards& shards, client::ClientConfig config,
                          const std::function<Task<int>(Session)>& work) {
  client::Cluster cluster(shards.at(0), std::move(config));
  const int code = co_await work({shards, cluster});
  end_within(kLongestClosing, code);
  co_await cluster.close();
  co_return code;
}

}  // namespace

Complaint::Complaint(const client::KafkaError& error) : message(exception_text(error)), cause(error) {}

std::unexpected<Complaint> complain(std::string message) { return std::unexpected(Complaint{std::move(message)}); }
std::unexpected<Complaint> complain_with_usage(std::string message,
                                               const std::vector<std::string_view>& expected_options) {
  Complaint complaint(std::move(message), true);
  complaint.expected_options.assign(expected_options.begin(), expected_options.end());
  return std::unexpected(std::move(complaint));
}
std::unexpected<Complaint> complain(const Error& error) { return complain(error.message); }

int run_tool(const OptionParser& own_parser, const Arguments& given,
             const std::function<Checked<int>(const ParsedOptions&)>& body) {
  log::configure(log::Level::kError, log::Format::kText);
  const OptionParser parser = with_profile_option(own_parser);
  if (invocation().on_syntax) {
    invocation().on_syntax(parser.syntax());
    return 0;
  }
  const Arguments arguments = with_new_names(parser, given);
  auto parsed = parser.parse(arguments);
  if (!parsed) {
    UsageError error = parsed.error();
    const bool names_zookeeper = std::ranges::any_of(arguments, std::bind_front(is_option_named, "--zookeeper"));
    if (names_zookeeper && error.unknown_option && !parser.is_argparse()) {
      error.unknown_option.reset();
      error.message += ": there is no ZooKeeper any more, use --bootstrap-server with the address of a broker";
    }
    return exit_with_usage(parser, error);
  }
  if (parsed->count({"help", "version"}) == 0) {
    if (const auto used = use_profiles(parser.syntax(), *parsed); !used) return exit_with(used.error().message);
  }
  const bool has_work = !arguments.empty() || parser.has_forms() || parsed->has("bootstrap-server");
  if (!has_work || parsed->has("help")) {
    // Somebody who asks for argparse's help gets it as the answer, not as a complaint.
    fmt::print(parser.is_argparse() ? stdout : stderr, "{}\n{}", parser.about(), parser.usage());
    return parser.is_argparse() ? 0 : 1;
  }
  if (parsed->has("version")) {
    std::puts(kKafkaVersion);
    return 0;
  }
  if (const auto checked = check_no_operands(*parsed); !checked && !parser.has_forms()) {
    return exit_with(checked.error().message);
  }
  const auto code = body(*parsed);
  if (std::fflush(stdout) != 0) return 1;
  if (code) return *code;
  if (!code.error().with_usage) return exit_with(code.error().message);
  return exit_with_usage(parser, {code.error().message, code.error().expected_options});
}

int run_dohle_tool(const OptionParser& parser, const Arguments& arguments,
                   const std::function<Checked<int>(const ParsedOptions&)>& body) {
  if (!asks_for_help(arguments) || invocation().on_syntax) return run_tool(parser, arguments, body);
  fmt::print("{}\n{}", parser.about(), with_profile_option(parser).usage());
  return 0;
}

Checked<> require(const ParsedOptions& options, const std::vector<std::string_view>& names) {
  for (const auto name : names) {
    if (!options.has(name)) return complain_with_usage(fmt::format("Missing required argument \"[{}]\"", name), {name});
  }
  return {};
}

Checked<> require_arguments(const ParsedOptions& options, const std::vector<std::string_view>& names) {
  for (const auto name : names) {
    if (!options.has(name)) return complain_with_usage(fmt::format("argument --{} is required", name), {name});
  }
  return {};
}

Checked<> require_one(const ParsedOptions& options, const std::vector<std::string_view>& names) {
  if (options.count(names) == 1) return {};
  return complain_with_usage(
      fmt::format("Exactly one of the following arguments is required: [{}]", fmt::join(names, "], [")), names);
}

Checked<> forbid(const ParsedOptions& options, std::string_view name, const std::vector<std::string_view>& others) {
  if (!options.has(name)) return {};
  for (const auto other : others) {
    if (other == name || !options.has(other)) continue;
    return complain_with_usage(fmt::format("Option \"[{}]\" can't be used with option \"[{}]\"", name, other));
  }
  return {};
}

Checked<> at_most_one(const ParsedOptions& options, const std::vector<std::string_view>& names) {
  for (const auto name : names) DOHLE_TRY(forbid(options, name, names));
  return {};
}

Checked<std::string_view> spelling(const ParsedOptions& options, std::string_view name, std::string_view old_name,
                                   std::string_view warning) {
  if (!options.has(old_name)) return name;
  if (options.has(name)) {
    return complain_with_usage(fmt::format("Options --{} and --{} cannot be specified together.", name, old_name));
  }
  fmt::print("{}\n", fmt::format(fmt::runtime(warning), old_name, name));
  return old_name;
}

client::Properties key_values(const std::vector<std::string>& texts) {
  client::Properties out;
  for (const std::string& text : texts) {
    const auto equals = text.find('=');
    out[text.substr(0, equals)] = equals == std::string::npos ? "" : text.substr(equals + 1);
  }
  return out;
}

Checked<std::string> load_text(const std::string& path) {
  return runtime::read_file(*runtime::make_system_files(), path);
}

Checked<client::Properties> unresolved_properties(const ParsedOptions& options, std::string_view file_option) {
  if (const PropertyMap* supplied = options.file(file_option)) return *supplied;
  const auto path = options.text(file_option);
  if (!path) return client::Properties{};
  DOHLE_ASSIGN(const auto text, load_text(*path));
  // A tool reads its file again after it has looked for a profile.
  static std::set<std::string> warned_paths;
  if (const auto warning = misread_utf8_warning(text); warning && warned_paths.insert(*path).second)
    fmt::print(stderr, "Warning: {}: {}\n", *path, *warning);
  return with_context(parse_java_properties(text), *path);
}

Checked<client::Properties> file_properties(const ParsedOptions& options, std::string_view file_option) {
  DOHLE_ASSIGN(auto properties, unresolved_properties(options, file_option));
  return resolve_variables(std::move(properties));
}

Checked<client::Properties> merged_properties(const ParsedOptions& options, std::string_view file_option,
                                              std::string_view option) {
  DOHLE_ASSIGN(auto out, unresolved_properties(options, file_option));
  for (const auto& [key, value] : key_values(options.all(option))) out[key] = value;
  return resolve_variables(std::move(out));
}

Checked<client::Properties> admin_properties(const ParsedOptions& options, std::string_view file_option) {
  DOHLE_ASSIGN(auto properties, file_properties(options, file_option));
  const bool controllers = options.has("bootstrap-controller");
  if (controllers && options.has("bootstrap-server")) {
    return complain_with_usage("You cannot specify both --bootstrap-controller and --bootstrap-server.");
  }
  properties.erase("bootstrap.controllers");
  properties.erase("bootstrap.servers");
  if (controllers) {
    properties["bootstrap.controllers"] = options.text("bootstrap-controller", "");
  } else {
    properties["bootstrap.servers"] = options.text("bootstrap-server", "");
  }
  return properties;
}

void end_within(runtime::Duration limit, int exit_code) {
  runtime::Executor::current()->start_timer(limit, [exit_code] { leave(exit_code); });
}

Checked<> check_client_settings(const client::Properties& properties) {
  // Most tools log only errors.
  const bool is_quiet = !log::enabled("client", log::Level::kWarn);
  if (is_quiet) log::set_level("client", log::Level::kWarn);
  client::Properties for_clients = properties;
  std::erase_if(for_clients, [](const auto& entry) { return kConnectService.owns(entry.first); });
  const Result<> checked = client::check_unused(for_clients, client::ClientKind::kAny);
  if (is_quiet) log::reset_level("client");
  DOHLE_TRY(checked);
  return {};
}

Checked<int> with_cluster(const client::Properties& properties, const std::function<Task<int>(Session)>& work,
                          StopSignal* stop) {
  DOHLE_TRY(check_client_settings(properties));
  DOHLE_ASSIGN(auto config, client::ClientConfig::from(properties));
  DOHLE_TRY(check_servers(config));
  std::function<void(int)> on_signal;
  if (stop != nullptr) {
    on_signal = [stop](int signal) {
      if (std::exchange(stop->number, signal) != 0) leave(stop->exit_code());
      end_within(kLongestClosing, stop->exit_code());
      if (stop->handler) stop->handler();
    };
  }
  runtime::LiveShards shards({.shards = 1, .on_signal = std::move(on_signal)});
  return shards.run([&] { return connect_and_run(shards, std::move(config), work); });
}

Checked<int> with_clients(const client::Properties& properties, const std::function<Task<int>(Session)>& work,
                          StopSignal* stop) {
  log::set_level("client", log::Level::kWarn);
  return with_cluster(properties, work, stop);
}

Checked<int> with_admin(const client::Properties& properties, const std::function<Task<int>(client::Admin&)>& work) {
  client::Properties named = properties;
  named.try_emplace("client.id", "adminclient-1");  // as in Kafka's tools
  return with_cluster(named, [&](Session session) -> Task<int> {
    client::Admin admin(session.cluster);
    runtime::Executor& executor = session.shards.at(0).executor();
    const auto silence =
        executor.start_timer(kSilence, [cluster = &session.cluster] { runtime::spawn(tell_silence(cluster)); });
    const int code = co_await work(admin);
    executor.cancel_timer(silence);
    co_return code;
  });
}

Checked<int> run_admin(const client::Properties& properties, const std::function<Task<Checked<>>(client::Admin&)>& work,
                       const std::function<int(const Complaint&)>& report) {
  return with_admin(properties, [&](client::Admin& admin) -> Task<int> {
    const Checked<> done = co_await work(admin);
    if (done) co_return 0;
    co_return report ? report(done.error()) : exit_with(done.error().message);
  });
}

Option json_option() {
  if (invocation().has_kafka_name) return {};  // the parser omits it
  return {"json", Takes::kNothing, "", "List or describe as JSON."};
}

Checked<> check_json_option(const ParsedOptions& options) {
  if (!options.has("json") || options.count({"list", "describe"}) > 0) return {};
  return complain("--json is only for listing and describing.");
}

void print_json(const Json& json) {
  const std::string text = json.dump();
  std::string line;
  for (std::string_view rest = text; !rest.empty();) {
    const Utf8Character next = decode_utf8(rest);
    rest.remove_prefix(next.size);
    if (next.code >= 0x7F && next.code <= 0x9F) {
      line += fmt::format("\\u{:04x}", next.code);
    } else {
      append_utf8(line, next.code);
    }
  }
  fmt::print("{}\n", line);
}

std::string name_of(const TopicPartition& partition) {
  return fmt::format("{}-{}", partition.topic, partition.partition);
}

std::string exception_text(const client::KafkaError& error) {
  using enum protocol::ErrorCode;
  static constexpr std::array<std::pair<protocol::ErrorCode, std::string_view>, 7> kOwnNames = {
      {{kUnknownServerError, "UnknownServer"},
       {kRequestTimedOut, "Timeout"},
       {kNonEmptyGroup, "GroupNotEmpty"},
       {kTopicAlreadyExists, "TopicExists"},
       {kInvalidConfig, "InvalidConfiguration"},
       {kInvalidTopicException, "InvalidTopic"},
       {kNetworkException, "Disconnect"}}};
  std::string name;
  const auto own = std::ranges::find(kOwnNames, error.code, [](const auto& entry) { return entry.first; });
  if (error.code == kSaslAuthenticationFailed) {
    const bool of_sasl = error.security_cause.value_or(Errc::kAuthenticationFailed) == Errc::kAuthenticationFailed;
    name = of_sasl ? "SaslAuthentication" : "SslAuthentication";
  } else if (own != kOwnNames.end()) {
    name = own->second;
  } else {
    for (const std::string& word : split(protocol::name(error.code), '_')) {
      name += word[0] + ascii_lower(word.substr(1));
    }
  }
  return fmt::format("org.apache.kafka.common.errors.{}Exception: {}", name, error.message);
}

int exit_with(std::string_view message) {
  fmt::print(stderr, "{}\n", message);
  return 1;
}

int exit_with(const client::KafkaError& error) { return exit_with(exception_text(error)); }

}  // namespace dohle::app
