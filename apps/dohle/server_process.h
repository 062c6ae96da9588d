// A node as a process: shards, signals, one sentence for what goes wrong.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include <broker/config/server_config.h>
#include <broker/node.h>
#include <runtime/live/output_file.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "dohle/command.h"

namespace dohle::app {

using RunningNodes = std::span<const std::unique_ptr<broker::Node>>;

struct ServerProcess {
  // At least one. They share the shards and the memory limit that the first one specifies, and stop in reverse order.
  std::vector<broker::config::ServerConfig> nodes;
  bool advertise_peer_address = false;
  bool stops_at_end_of_input = false;  // a start gets ten seconds to finish first
  std::function<void()> on_ready;      // once the nodes serve; may be empty
  // Runs on shard 0 from when the nodes serve until `stopped`; the nodes stop after it. It returns its exit code, and
  // ends the process if that is not 0. May be empty.
  std::function<runtime::Task<int>(runtime::Shards& shards, RunningNodes nodes, runtime::StopSource& stopped)> beside;
  std::unique_ptr<runtime::OutputFile> log_file;  // looked after while the process runs; may be null
};

inline constexpr int kExitDirectoryFailed = 3;  // the metadata directory, or the last log directory, failed

// `arguments` are pairs of --override and key=value.
[[nodiscard]] Result<> apply_overrides(PropertyMap& settings, std::span<const std::string> arguments);
// The configuration of a file and what follows it on the command line, `--override key=value` each; only what can be
// served is accepted. kInvalidConfig or kUnsupported with one sentence.
[[nodiscard]] Result<broker::config::ServerConfig> read_server_config(const Arguments& arguments);

// For the nodes of this process. The complete program calls it first; the broker-only one cannot validate schemas.
void enable_schema_validation(security::RecordValidatorFactory factory);

// Runs until SIGTERM, SIGINT or SIGHUP. Returns the exit code.
int run_server_process(ServerProcess process);

}  // namespace dohle::app
