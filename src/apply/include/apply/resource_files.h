// Reads the declared state from files and directories, and finds its passwords.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <apply/state.h>
#include <runtime/file_system.h>

namespace dohle::apply {

inline constexpr std::size_t kMaxResourceFileBytes = std::size_t{32} << 20U;

struct Sources {
  std::vector<std::string> paths;  // a directory stands for the *.yaml and *.yml files below it
  std::optional<std::string> standard_input;
  std::string secrets_directory;  // has SECRET/KEY; may be empty
  std::string cluster_label;      // selects by the label strimzi.io/cluster; may be empty
  std::string connect_label;      // the same for connectors
  std::function<const char*(const std::string& name)> environment;  // null for a variable that is not set
};

// The text of a schema from the bytes of its file. Fails if it is empty or not valid UTF-8.
[[nodiscard]] Result<std::string> schema_text(std::string_view bytes);

// A password comes from the environment, or else the directory, or else a Secret among the resources. Blocks. The
// result is meaningless if it adds an error.
[[nodiscard]] DeclaredState read_resource_files(const Sources& sources, runtime::FileSystem& files,
                                                Diagnostics& diagnostics);

}  // namespace dohle::apply
