#include "dohle/dev/options.h"

#include <algorithm>
#include <map>
#include <string_view>

#include <base/ascii.h>
#include <base/collections.h>
#include <broker/config/properties.h>
#include <fmt/format.h>

#include "dohle/command.h"
#include "tools/cli/invocation.h"

namespace dohle::app {
namespace {

// An IPv6 address may be in brackets.
Result<std::string> parse_host(const std::string& text) {
  std::string host = text.starts_with('[') && text.ends_with(']') ? text.substr(1, text.size() - 2) : text;
  if (host.empty() || std::ranges::count(host, ':') == 1 || host.find_first_of("/[], ") != std::string::npos) {
    return fail(Errc::kInvalidConfig, "--host is '" + text + "'; expected a host name or IP address without a port");
  }
  return host;
}

template <typename Number>
Result<Number> parse_in_range(std::string_view name, std::string_view text, Number min, Number max) {
  const auto number = dohle::parse_number<Number>(text);
  if (number && *number >= min && *number <= max) return *number;
  return fail(Errc::kInvalidConfig, fmt::format("{} is '{}'; expected a number from {} to {}", name, text, min, max));
}

// Leaves `at` at the last argument that it has read.
Result<> parse_option_with_value(const Arguments& arguments, std::size_t& at, DevOptions& out) {
  const std::string name = arguments[at].substr(0, arguments[at].find('='));
  if (name == "--host") {
    DOHLE_ASSIGN(const std::string text, take_option_value(arguments, at));
    DOHLE_ASSIGN(out.host, parse_host(text));
  } else if (name == "--port" || name == "--metrics") {
    DOHLE_ASSIGN(const std::string text, take_option_value(arguments, at));
    auto& port = name == "--port" ? out.port : out.metrics_port;
    DOHLE_ASSIGN(port, parse_in_range<std::uint16_t>(name, text, 0, UINT16_MAX));
  } else if (name == "--nodes") {
    DOHLE_ASSIGN(const std::string text, take_option_value(arguments, at));
    DOHLE_ASSIGN(out.nodes, parse_in_range(name, text, 1, kMaxDevNodes));
  } else if (name == "--data" || name == "--config") {
    std::string& path = name == "--data" ? out.data_directory : out.config_file;
    DOHLE_ASSIGN(path, take_option_value(arguments, at));
    if (path.empty() || path.starts_with("--")) return fail(Errc::kInvalidConfig, name + " needs a path");
  } else if (name == "--shards") {
    DOHLE_ASSIGN(out.overrides["shards"], take_option_value(arguments, at));
  } else if (name == "--override") {
    DOHLE_ASSIGN(const std::string text, take_option_value(arguments, at));
    DOHLE_TRY(broker::config::apply_override(out.overrides, text));
  } else {
    return fail(Errc::kInvalidConfig, "there is no option " + arguments[at] + "; " + option_advice(name, dev_usage()));
  }
  return {};
}

Result<> check_combination(const DevOptions& options) {
  const bool has_data = !options.data_directory.empty();
  if (!options.config_file.empty() && (has_data || options.port || options.nodes)) {
    return fail(Errc::kInvalidConfig,
                "--config describes one node with its listeners and log.dirs, so leave out --port, --data and --nodes");
  }
  if (has_data && (options.overrides.contains("log.dirs") || options.overrides.contains("log.dir"))) {
    return fail(Errc::kInvalidConfig, "--data sets log.dirs, so pass only one of them");
  }
  if (options.data_directory.contains(',')) {
    return fail(Errc::kInvalidConfig, "--data takes one directory, whose path has no comma");
  }
  return {};
}

}  // namespace

std::string DevOptions::client_host(const std::string& bound_host) const {
  const bool is_wildcard = bound_host.empty() || bound_host == "0.0.0.0" || bound_host == "::";
  return is_wildcard || (host.empty() && bound_host == "127.0.0.1") ? "localhost" : bound_host;
}

const char* dev_usage() {
  return R"(Usage: dohle dev [options]

Starts a broker for development and tests, and other servers that are connected to it and to each other. It prints
each server's address when that server is ready. docs/DEV.md has the details.

  --all                      all of the next four; each takes a free port if its usual one is in use
  --registry                 a Schema Registry on port 8081
  --rest                     a REST proxy on port 8082
  --connect                  a Connect worker on port 8083
  --console                  the web console on port 9000
  --sample                   a small shop that keeps writing and reading records; implies --registry and --connect
  --data DIR                 keep the data in DIR, and start on it again (default: a temporary directory)
  --nodes N                  a cluster of N nodes, on consecutive ports (default: 1, or as many as DIR has)
  --config FILE              take the node's settings, listeners and directories from a server.properties
  --host HOST                the address on which all servers listen (default 127.0.0.1)
  --port PORT                the broker's port (default 9092); 0 takes a free one, with --json for all servers
  --metrics PORT             serve metrics for Prometheus on this port
  --shards N                 the number of shards (default 1)
  --override property=value  any other setting of the nodes
  --json                     print only one line of JSON with the addresses, when all servers are ready
  --exit-on-eof              stop when standard input is closed

Variables change the other servers' settings: CONNECT_PLUGIN_PATH is the worker's plugin.path.

There is no authentication. With --host 0.0.0.0 or another address that is not a loopback address, anyone who can
reach this host can read, write and delete the data.
)";
}

Result<DevOptions> parse_dev_options(const Arguments& arguments) {
  DevOptions out;
  const std::map<std::string_view, std::vector<bool*>> flags{
      {"--all", {&out.connect, &out.registry, &out.console, &out.rest}},
      {"--connect", {&out.connect}},
      {"--registry", {&out.registry}},
      {"--console", {&out.console}},
      {"--rest", {&out.rest}},
      {"--sample", {&out.sample, &out.connect, &out.registry}},
      {"--json", {&out.json}},
      {"--exit-on-eof", {&out.exit_on_eof}}};
  for (std::size_t at = 0; at < arguments.size(); ++at) {
    if (const auto* enabled = find_or_null(flags, arguments[at])) {
      for (bool* flag : *enabled) *flag = true;
    } else {
      DOHLE_TRY(parse_option_with_value(arguments, at, out));
    }
  }
  DOHLE_TRY(check_combination(out));
  return out;
}

}  // namespace dohle::app
