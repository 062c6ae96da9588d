// Reads the files of a folder, with errors that name them.
#pragma once

#include <string>
#include <string_view>

#include <base/collections.h>
#include <fmt/core.h>
#include <init/folder.h>

namespace dohle::init {

// For state that a running cluster depends on, and that must therefore not be created again.
[[nodiscard]] inline Result<std::string> required_file(const Files& folder, std::string_view path) {
  if (const std::string* text = find_or_null(folder, path)) return *text;
  return fail(Errc::kNotFound, fmt::format("{} is missing. Restore it from your copy of the folder.", path));
}

template <typename T>
[[nodiscard]] Result<T> in_file(std::string_view path, Result<T> result) {
  if (!result) return fail(result.error().code, fmt::format("{}: {}", path, result.error().message));
  return result;
}

}  // namespace dohle::init
