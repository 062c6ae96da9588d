// What the metadata log knows of this broker's log directories, held against those that a start finds: an empty mount
// point looks like a new directory, and what is acknowledged there is gone when the disk is back.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <base/uuid.h>
#include <metadata/image.h>

namespace dohle::broker {

struct FoundDirectory {
  std::string path;
  std::optional<Uuid> id;  // none: it has no meta.properties yet
};

struct FoundDirectories {
  std::vector<FoundDirectory> all;
  std::size_t failed = 0;                                 // of log.dirs, which could not even be opened
  std::function<bool(const TopicPartition&)> has_log_of;  // in any of them
  Uuid metadata_id = {};  // a controller registers a separate metadata directory too, as every broker did up to 1.1
};

// kInvalidConfig, with one sentence that says what to do, when a directory that `broker` had is missing and its records
// would be missed. Whoever formats an empty directory gives up what was in the missing one: the result is a sentence
// for the log then, and empty when nothing is missing.
[[nodiscard]] Result<std::string> compare_directories(const metadata::MetadataImage& image, std::int32_t broker,
                                                      const FoundDirectories& found);

}  // namespace dohle::broker
