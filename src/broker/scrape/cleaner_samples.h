// What the log cleaner does, under the names of Kafka's LogCleaner and LogCleanerManager.
#pragma once

#include <span>
#include <string>

#include <storage/cleaner_status.h>

#include "metrics/samples.h"

namespace dohle::broker {

// `cleaners`: one of each shard that has one. `directories`: all of log.dirs that are open.
[[nodiscard]] Samples cleaner_samples(std::span<const storage::CleanerStatus> cleaners,
                                      std::span<const std::string> directories);

}  // namespace dohle::broker
