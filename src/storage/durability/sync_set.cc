#include "durability/sync_set.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <runtime/concurrent_io.h>
#include <runtime/io_pause.h>

#include "files/ignoring.h"
#include "files/log_files.h"

namespace dohle::storage {
namespace {

constexpr std::size_t kMaxSeparateSyncs = 128;  // beyond it, one syncfs is cheaper
constexpr std::size_t kMaxGradualSteps = 512;
constexpr std::chrono::milliseconds kGradualPause{15};

// Keeps the order, which a simulation depends on.
template <typename T>
void remove_duplicates(std::vector<T>& items) {
  std::vector<T> distinct;
  for (T& item : items) {
    if (std::ranges::find(distinct, item) == distinct.end()) distinct.push_back(std::move(item));
  }
  items = std::move(distinct);
}

Result<> sync_by_path(runtime::FileSystem& fs, const std::string& path) {
  DOHLE_ASSIGN(const auto file, fs.open(path, runtime::OpenMode::kRead));
  return file->sync();
}

// A partition that was removed meanwhile needs no sync.
Result<> unless_removed(Result<> synced) { return ignoring(Errc::kNotFound, std::move(synced)); }

// Before Linux 5.8, syncfs succeeds although a write has failed. Only a sync of the file itself reports that.
bool syncfs_hides_errors(runtime::FileSystem& fs) {
  const std::string path = "/proc/sys/kernel/osrelease";
  if (!fs.exists(path)) return false;
  std::array<std::uint8_t, 32> buffer{};
  const auto file = fs.open(path, runtime::OpenMode::kRead);
  if (!file || !(*file)->read_at(0, buffer)) return true;
  const std::string_view release = as_text(Bytes(buffer));
  const auto leading_number = [](std::string_view text) {
    return parse_number<int>(text.substr(0, text.find_first_not_of("0123456789"))).value_or(0);
  };
  const std::pair version{leading_number(release), leading_number(release.substr(release.find('.') + 1))};
  return version < std::pair{5, 8};
}

Result<> sync_log_files(runtime::FileSystem& fs, const std::string& log_path) {
  DOHLE_ASSIGN(const auto entries, fs.list(log_path, [](std::string_view) { return false; }));
  for (const runtime::DirectoryEntry& entry : entries) {
    const bool is_log_file =
        begins_with_an_offset(entry.name) || entry.name == kLeaderEpochFile || entry.name == kPartitionMetadataFile;
    if (is_log_file) DOHLE_TRY(unless_removed(sync_by_path(fs, runtime::join_path(log_path, entry.name))));
  }
  return fs.sync_directory(log_path);
}

}  // namespace

Result<> sync_file_system(runtime::FileSystem& fs, const std::string& directory, WriteBuffers& buffers) {
  DOHLE_TRY(buffers.write_all());
  DOHLE_TRY(fs.sync_all(directory));
  if (!syncfs_hides_errors(fs)) return {};
  // Everything is written by now, so these syncs only collect the errors.
  DOHLE_ASSIGN(const auto entries, fs.list(directory, [](std::string_view) { return false; }));
  DOHLE_TRY(runtime::run_concurrently(entries.size(), [&](std::size_t index) -> Result<> {
    const runtime::DirectoryEntry& entry = entries[index];
    const auto name = parse_partition_directory(entry.name);
    if (!entry.is_directory || !name || name->kind == DirectoryKind::kStray) return {};
    return unless_removed(sync_log_files(fs, runtime::join_path(directory, entry.name)));
  }));
  return fs.sync_directory(directory);
}

bool may_overlap_other_syncs(const CommitSet& set) {
  return set.small_files.empty() && set.directories.empty() && set.files.size() < kMaxSeparateSyncs;
}

Result<> sync_set(runtime::FileSystem& fs, const std::string& directory, WriteBuffers& buffers, CommitSet set) {
  const auto size = [&set] { return set.files.size() + set.small_files.size() + set.directories.size(); };
  if (size() >= kMaxSeparateSyncs && !syncfs_hides_errors(fs)) return sync_file_system(fs, directory, buffers);
  remove_duplicates(set.files);
  remove_duplicates(set.small_files);
  remove_duplicates(set.directories);
  // The disk then works on all of them at once, and a journaling file system commits their sizes together.
  if (set.files.size() > 1) std::ranges::for_each(set.files, &runtime::File::start_writeback);
  // The kernel merges the cache flushes of syncs that wait at the same time.
  return runtime::run_concurrently(size(), [&](std::size_t index) {
    if (index < set.files.size()) return set.files[index]->sync();
    index -= set.files.size();
    if (index < set.small_files.size()) return unless_removed(sync_by_path(fs, set.small_files[index]));
    return unless_removed(fs.sync_directory(set.directories[index - set.small_files.size()]));
  });
}

Result<> sync_gradually(runtime::FileSystem& fs, const std::string& directory, WriteBuffers& buffers,
                        std::span<const std::weak_ptr<runtime::File>> files, const std::function<double()>& due_share) {
  const bool syncs_each = syncfs_hides_errors(fs);
  // With more files than steps, each step waits for only one of its files, which is enough to pace the others.
  const std::size_t files_per_step = syncs_each ? 1 : (files.size() + kMaxGradualSteps - 1) / kMaxGradualSteps;
  bool is_all_synced = true;
  for (std::size_t i = 0; i < files.size(); ++i) {
    const double due = due_share() * static_cast<double>(files.size());
    if (!syncs_each && files.size() - i >= kMaxSeparateSyncs && due >= static_cast<double>(files.size()))
      return sync_file_system(fs, directory, buffers);
    const runtime::FileRef file = files[i].lock();
    if (file && (i + 1) % files_per_step == 0) {
      if (static_cast<double>(i) > due) runtime::pause_io_thread(kGradualPause);
      DOHLE_TRY(file->sync());
      continue;
    }
    is_all_synced = false;
    if (file) file->start_writeback();
  }
  return is_all_synced ? Result<>{} : sync_file_system(fs, directory, buffers);
}

}  // namespace dohle::storage
