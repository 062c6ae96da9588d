// The command line of `dohle dev`. No I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <base/properties.h>
#include <base/result.h>

#include "tools/cli/arguments.h"

namespace dohle::app {

inline constexpr int kMaxDevNodes = 9;

// A string is empty if its option was not given.
struct DevOptions {
  std::string host;
  std::optional<std::uint16_t> port;          // of the first node
  std::optional<std::uint16_t> metrics_port;  // likewise
  std::optional<int> nodes;
  std::string data_directory;
  std::string config_file;
  PropertyMap overrides;  // of every node
  bool connect = false;
  bool registry = false;
  bool console = false;
  bool rest = false;
  bool sample = false;
  bool json = false;
  bool exit_on_eof = false;

  [[nodiscard]] bool has_services() const { return connect || registry || console || rest; }
  // Where the servers listen.
  [[nodiscard]] std::string listen_host() const { return host.empty() ? "127.0.0.1" : host; }
  // Where a client on this machine reaches a server that listens on `bound_host`.
  [[nodiscard]] std::string client_host(const std::string& bound_host) const;
};

[[nodiscard]] const char* dev_usage();
// kInvalidConfig with one sentence.
[[nodiscard]] Result<DevOptions> parse_dev_options(const Arguments& arguments);

}  // namespace dohle::app
