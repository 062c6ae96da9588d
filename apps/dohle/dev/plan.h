// What `dohle dev` is going to start. Making the plan checks the directory and binds the ports, but writes nothing.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <base/result.h>
#include <broker/config/server_config.h>
#include <runtime/file_system.h>

#include "dohle/dev/data_directory.h"
#include "dohle/dev/options.h"

namespace dohle::app {

// An HTTP server beside the nodes. All members are empty if it is not started.
struct DevService {
  std::string url;
  PropertyMap overrides;  // from its variables, and `listeners` with the reserved port
};

struct DevPlan {
  DevOptions options;
  DevCluster cluster;
  std::string directory;  // also has the files of Connect and the sample
  bool is_temporary = false;
  bool needs_cluster_file = false;
  bool prints_metrics = false;  // false if only the console has asked for them
  std::vector<broker::config::ServerConfig> nodes;
  DevService registry;
  DevService connect;
  DevService rest;
  DevService console;
};

// The error is one sentence with the remedy.
[[nodiscard]] Result<DevPlan> make_dev_plan(DevOptions options, runtime::FileSystem& files);

}  // namespace dohle::app
