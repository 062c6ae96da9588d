// A MirrorMaker 2 file as workers: one for each flow, in the target cluster, with the three connectors. No I/O.
#pragma once

#include <string>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <connect/worker.h>

namespace dohle::connect {

// Only flows into `targets`, unless that is empty. Settings that have no effect are added to `warnings`. References to
// config providers stay as they are. kInvalidConfig is one sentence.
[[nodiscard]] Result<std::vector<WorkerOptions>> mirror_maker_workers(const PropertyMap& file,
                                                                      const std::vector<std::string>& targets,
                                                                      std::vector<std::string>& warnings);

// A worker stores the settings of its connectors on the target. This replaces their secrets by references, which only
// the worker's look_up resolves. Call it after setting look_up.
void keep_secrets_in_memory(WorkerOptions& worker);

}  // namespace dohle::connect
