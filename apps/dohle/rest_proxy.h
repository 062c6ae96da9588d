// The program on src/rest.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include <base/properties.h>
#include <runtime/shard.h>
#include <runtime/sync.h>
#include <runtime/task.h>

#include "dohle/command.h"

namespace dohle::app {

// From kafka-rest.properties and variables, until SIGTERM. Returns the exit code.
int run_rest_proxy(const Arguments& arguments);
// The same on shard 0 of a process that does more, until `stopped`. `on_ready` may be empty; it is given the ports.
runtime::Task<int> serve_rest_proxy(runtime::Shards& shards, PropertyMap settings, runtime::StopSource& stopped,
                                    std::function<void(const std::vector<std::uint16_t>& ports)> on_ready);

}  // namespace dohle::app
