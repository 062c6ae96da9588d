// .dohle-segments: the files that a log with several segments should have, so that a start after a crash notices a
// missing or short one. It is written within seconds of a change, and may therefore be out of date.
//
// The format is that of .dohle-logs with one log. A size of 0 means that the file may still change.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <runtime/file_system.h>

namespace dohle::storage {

inline constexpr std::string_view kSegmentListFile = ".dohle-segments";

// Empty when the log in `directory` has no list, or a damaged one. Blocks.
[[nodiscard]] std::vector<runtime::DirectoryEntry> read_segment_list(runtime::FileSystem& fs,
                                                                     const std::string& directory);
// Replaces the list durably unless it has this content. No files: removes it. Blocks.
[[nodiscard]] Result<> write_segment_list(runtime::FileSystem& fs, const std::string& directory,
                                          std::vector<runtime::DirectoryEntry> files);

}  // namespace dohle::storage
