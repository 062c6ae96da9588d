// FieldPath: the place of an error in a value, collected from the inside out while a recursive walk returns.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <base/result.h>
#include <fmt/format.h>

namespace dohle::registry {

class FieldPath {
 public:
  // `step` is a field's name, or an index in brackets.
  void prepend(std::string_view step) {
    if (path_.size() > kMaxBytes) return;
    path_ = fmt::format("{}{}{}", step, path_.empty() || path_.starts_with('[') ? "" : ".", path_);
  }
  [[nodiscard]] Result<> annotate(Result<> result) const {
    if (result || path_.empty()) return result;
    return fail(result.error().code, fmt::format("{}: {}", path_, result.error().message));
  }

 private:
  static constexpr std::size_t kMaxBytes = 200;
  std::string path_;
};

}  // namespace dohle::registry
