// A task's backend as a stream thread needs it. Destroying it drops what has not been committed.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "backend/byte_store.h"

namespace dohle::v1::streams::detail {

// An offset's name is that of its store, optionally followed by '/' and more.
class LocalState : public StateBackend {
 public:
  // Whether uncommitted writes have used up their share of the memory budget.
  [[nodiscard]] virtual bool wants_commit() const = 0;
  // Starts writing the last commit to disk. Does nothing if there were writes since.
  [[nodiscard]] virtual Result<> checkpoint() = 0;
  // Whether a call has failed because the files are damaged.
  [[nodiscard]] virtual bool is_corrupt() const = 0;
};

// Thread-safe. Files at `path` that were written with another `fingerprint`, or are damaged, are deleted.
using StateOpener = std::function<std::unique_ptr<LocalState>(const std::string& path, const std::string& fingerprint)>;

}  // namespace dohle::v1::streams::detail
