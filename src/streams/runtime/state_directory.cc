#include "runtime/state_directory.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include <base/log.h>
#include <runtime/live/private_files.h>
#include <runtime/live/system.h>

#include "core/try.h"
#include "runtime/streams_config.h"

namespace dohle::v1::streams::detail {
namespace {

Error directory_error(const std::string& path, const dohle::Error& cause) {
  return {ErrorCode::kKafkaStorageError, "Cannot use the state directory " + path + ": " + cause.message, true};
}

}  // namespace

Result<> make_state_directory_private(const std::string& state_dir, const std::string& application_id) {
  const std::string path = runtime::join_path(state_dir, application_id);
  if (const auto created = runtime::make_system_files()->create_directories(path); !created) {
    return directory_error(path, created.error());
  }
  if (state_dir == StreamsConfig().state_dir) {
    for (const std::string& directory : {state_dir, path}) {
      auto owned = runtime::check_owner(directory);
      if (owned) continue;
      owned.error().message += "; set state.dir to a directory of your own";
      return directory_error(path, owned.error());
    }
  }
  runtime::deny_other_users(path);
  return {};
}

StateDirectory::StateDirectory(runtime::FileSystem& files, std::string path, StateOpener opener)
    : files_(files), path_(std::move(path)), opener_(std::move(opener)) {}

// A folder of its own, since a Java instance may have used the task's directory before.
std::string StateDirectory::path_of(const std::string& task) const { return path_ + "/" + task + "/dohle"; }

Result<> StateDirectory::lock(runtime::Random& random) {
  if (const auto created = files_.create_directories(path_); !created) return directory_error(path_, created.error());
  auto locked = files_.lock(path_ + "/.lock");
  if (!locked && locked.error().code == Errc::kLocked) {
    return Error{ErrorCode::kKafkaStorageError,
                 "The state directory " + path_ + " is locked by another instance; give each its own state.dir", true};
  }
  if (!locked) return directory_error(path_, locked.error());
  lock_ = std::move(*locked);

  const std::string file = path_ + "/dohle-process-id";
  const auto stored = runtime::read_file(files_, file, 64);
  process_id_ = stored && dohle::Uuid::parse(*stored) ? *stored : random.uuid().to_string();
  if (!stored || *stored != process_id_) {
    const auto written = runtime::write_file_atomically(files_, file, process_id_);
    if (!written) return directory_error(path_, written.error());
  }
  const auto listed = files_.list(path_);
  if (!listed) return directory_error(path_, listed.error());
  for (const runtime::DirectoryEntry& entry : *listed) {
    if (entry.is_directory && files_.exists(path_of(entry.name))) entries_.try_emplace(entry.name);
  }
  return {};
}

bool StateDirectory::take_change(const std::string& task, const std::string& fingerprint) {
  const auto hold = monitor_.enter();
  const auto found = entries_.find(task);
  if (found == entries_.end()) return false;
  Entry& entry = found->second;
  if (entry.is_in_use || entry.fingerprint.empty() || entry.fingerprint == fingerprint) return false;
  entry.fingerprint.clear();
  return true;
}

std::set<TaskId> StateDirectory::stored_tasks() {
  const auto hold = monitor_.enter();
  std::set<TaskId> tasks;
  for (const auto& [name, entry] : entries_) {
    TaskId id;
    const char* end = name.data() + name.size();
    const char* separator = std::from_chars(name.data(), end, id.subtopology).ptr;
    if (separator != end) std::from_chars(separator + 1, end, id.partition);
    if (id.to_string() == name) tasks.insert(id);
  }
  return tasks;
}

std::unique_ptr<LocalState> StateDirectory::acquire(const std::string& task, const std::string& fingerprint) {
  const auto hold = monitor_.enter();
  Entry& entry = entries_[task];
  if (std::exchange(entry.is_in_use, true)) return nullptr;
  entry.unused_since_ms = -1;
  if (std::exchange(entry.fingerprint, fingerprint) != fingerprint) entry.released.reset();
  return entry.released ? std::move(entry.released) : opener_(path_of(task), fingerprint);
}

Result<> StateDirectory::release(const std::string& task, std::unique_ptr<LocalState> state, Release how) {
  Result<> result;
  if (state->is_corrupt()) how = Release::kInvalid;
  if (how == Release::kCommitted) result = state->checkpoint();
  if (how != Release::kCommitted || !result) state.reset();
  if (how == Release::kInvalid) result = remove(task);
  const auto hold = monitor_.enter();
  entries_[task].is_in_use = false;
  entries_[task].released = std::move(state);
  return result;
}

Result<> StateDirectory::remove(const std::string& task) {
  if (!files_.exists(path_of(task))) return {};
  const auto removed = files_.remove_all(path_of(task));
  return removed ? Result<>() : directory_error(path_, removed.error());
}

void StateDirectory::expire(std::int64_t now_ms, std::int64_t delete_after_ms) {
  constexpr std::int64_t kCloseAfterMs = 60'000;
  const auto hold = monitor_.enter();
  for (auto at = entries_.begin(); at != entries_.end();) {
    Entry& entry = at->second;
    if (!entry.is_in_use && entry.unused_since_ms < 0) entry.unused_since_ms = now_ms;
    const std::int64_t unused_ms = entry.is_in_use ? -1 : now_ms - entry.unused_since_ms;
    if (unused_ms > std::min(kCloseAfterMs, delete_after_ms)) entry.released.reset();
    if (unused_ms <= delete_after_ms) {
      ++at;
      continue;
    }
    if (const Result<> removed = remove(at->first); !removed) log::warn("streams", "{}", removed.error().message);
    at = entries_.erase(at);
  }
}

Result<> StateDirectory::clear() {
  const auto hold = monitor_.enter();
  for (const auto& [task, entry] : entries_) {
    STREAMS_TRY(remove(task));
  }
  entries_.clear();
  return {};
}

void StateDirectory::close() {
  const auto hold = monitor_.enter();
  entries_.clear();
  lock_.reset();
}

}  // namespace dohle::v1::streams::detail
