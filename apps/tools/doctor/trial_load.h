// The trial load: the broker's own loader opens a node's log directories, and everything that it would repair is
// reported. It runs on an overlay, so no file changes.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <base/result.h>
#include <metadata/image.h>
#include <runtime/file_system.h>

namespace dohle::app {

// What is missing, by the path of a log or of a log directory. An error is one that would stop a start. `image` is the
// node's own metadata, or an empty one. Blocks.
using MissingData = std::map<std::string, std::string>;
[[nodiscard]] Result<MissingData> trial_load(runtime::FileSystem& files, const std::vector<std::string>& paths,
                                             const metadata::MetadataImage& image, std::int32_t node);

}  // namespace dohle::app
