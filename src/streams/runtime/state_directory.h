// <state.dir>/<application.id>: its lock, the process id, and which thread uses the state of which task. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include <dohle/streams/processor.h>
#include <runtime/file_system.h>
#include <runtime/live/monitor.h>
#include <runtime/random.h>

#include "backend/local_state.h"

namespace dohle::v1::streams::detail {

// Creates the application's directory in the system's file system, and denies other users access to it. The default
// state.dir is in /tmp, where anybody could have prepared it, so it is rejected if it belongs to another user.
[[nodiscard]] Result<> make_state_directory_private(const std::string& state_dir, const std::string& application_id);

class StateDirectory {
 public:
  enum class Release : std::uint8_t {
    kCommitted,    // stays open for a while, so that a promoted standby keeps its in-memory stores
    kUncommitted,  // falls back to an earlier commit
    kInvalid,      // is deleted
  };

  // `files` must outlive it.
  StateDirectory(runtime::FileSystem& files, std::string path, StateOpener opener);

  [[nodiscard]] Result<> lock(runtime::Random& random);
  // The same after a restart.
  [[nodiscard]] const std::string& process_id() const { return process_id_; }

  // Whether this instance has used the task's state with another fingerprint. True only once for each change.
  [[nodiscard]] bool take_change(const std::string& task, const std::string& fingerprint);
  // The tasks whose state it has.
  [[nodiscard]] std::set<TaskId> stored_tasks();
  // Null while another thread has it. `task` is a task id, or "global".
  [[nodiscard]] std::unique_ptr<LocalState> acquire(const std::string& task, const std::string& fingerprint);
  Result<> release(const std::string& task, std::unique_ptr<LocalState> state, Release how);
  // Closes released states after a minute, and deletes those that have not been used for `delete_after_ms`.
  void expire(std::int64_t now_ms, std::int64_t delete_after_ms);
  // Deletes the state of all tasks. None may be in use.
  [[nodiscard]] Result<> clear();
  // Closes all states, and unlocks the directory.
  void close();

 private:
  struct Entry {
    bool is_in_use = false;
    std::int64_t unused_since_ms = -1;
    std::string fingerprint;
    std::unique_ptr<LocalState> released;
  };

  [[nodiscard]] std::string path_of(const std::string& task) const;
  [[nodiscard]] Result<> remove(const std::string& task);

  runtime::FileSystem& files_;
  const std::string path_;
  const StateOpener opener_;
  std::unique_ptr<runtime::FileLock> lock_;
  std::string process_id_;
  runtime::Monitor monitor_;
  std::map<std::string, Entry> entries_;
};

}  // namespace dohle::v1::streams::detail
