// For errors that mean "nothing there" to the caller, such as a missing file.
#pragma once

#include <base/result.h>

namespace dohle::storage {

// `result`, or an empty value if it failed with `code`.
template <typename T>
[[nodiscard]] Result<T> ignoring(Errc code, Result<T> result) {
  if (!result && result.error().code == code) return {};
  return result;
}

}  // namespace dohle::storage
