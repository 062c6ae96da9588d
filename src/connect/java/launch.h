// Finds Java and Apache's jars, and compiles the sources of host/ against them.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <runtime/file_system.h>

namespace dohle::connect {

struct JavaHostFile {
  std::string_view name;
  std::string_view text;
};
// The files of host/, which the build embeds.
[[nodiscard]] std::vector<JavaHostFile> java_host_files();

// Fills the empty, private `directory`, and returns the command that starts the JVM. Blocks for some seconds, or until
// `keep_waiting` returns false. An error names the remedy.
[[nodiscard]] Result<std::vector<std::string>> prepare_jvm(const PropertyMap& worker, runtime::FileSystem& files,
                                                           const std::string& directory,
                                                           const std::function<bool()>& keep_waiting);

}  // namespace dohle::connect
