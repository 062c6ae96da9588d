// The shop of `dohle dev --sample`. Two Datagen connectors write orders and stock levels, a sink copies the orders into
// a file, and a consumer group reads them with a delay. Every topic and file has a size limit.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <base/properties.h>
#include <base/result.h>

#include "dohle/dev/launcher.h"

namespace dohle::app {

// The connectors' names and settings.
[[nodiscard]] std::vector<std::pair<std::string, PropertyMap>> sample_connectors(const DevPlan& plan);
// The sink's output.
[[nodiscard]] std::string sample_file(const DevPlan& plan);
// Existing topics stay as they are. On shard 0.
[[nodiscard]] runtime::Task<Result<>> create_sample_topics(const DevPlatform& platform);
// Runs the consumer group and limits the sink's file, until `stopped`. Logs its errors. On shard 0.
[[nodiscard]] runtime::Task<runtime::Unit> run_sample(const DevPlatform& platform, runtime::StopSource& stopped);

}  // namespace dohle::app
