// Settings and signal handling for the processes of the Schema Registry and the REST proxy.
#pragma once

#include <functional>
#include <string_view>

#include <base/properties.h>
#include <base/result.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "dohle/command.h"

namespace dohle::app {

// The settings of `[FILE] [--override key=value]...`. Variables that begin with `prefix` override the file, and config
// providers are resolved.
[[nodiscard]] Result<PropertyMap> read_service_settings(const Arguments& arguments, std::string_view prefix);
// Runs `serve` on one shard, and returns its exit code. SIGTERM stops its StopSource, and the process a few seconds
// later.
int run_service(const std::function<runtime::Task<int>(runtime::Shards&, runtime::StopSource&)>& serve);

}  // namespace dohle::app
