// Files that are removed or shortened while their log serves, and the list by which a start notices the same.
#include <algorithm>
#include <iterator>
#include <utility>

#include <base/log.h>
#include <base/mark.h>

#include "files/log_files.h"
#include "files/segment_list.h"
#include "log/log_state.h"

namespace dohle::storage {
namespace {

// Keeps the files that are missing or too short. Blocks.
Result<> keep_faulty_files(runtime::FileSystem& fs, std::vector<ExpectedFile>& files) {
  std::vector<ExpectedFile> faulty;
  for (ExpectedFile& file : files) {
    const auto size = fs.file_size(file.path);
    if (!size && size.error().code != Errc::kNotFound) return fail(size.error());
    file.is_missing = !size;
    if (!size || *size < file.min_size) faulty.push_back(std::move(file));
  }
  files = std::move(faulty);
  return {};
}

// An open descriptor still has the content of a removed file. Without one the new file is empty. Blocks.
Result<> recreate_file(runtime::FileSystem& fs, const ExpectedFile& file) {
  constexpr std::size_t kCopyStepBytes = std::size_t{1} << 20U;
  DOHLE_ASSIGN(const auto copy, fs.open(file.path, runtime::OpenMode::kTruncate));
  std::vector<std::uint8_t> piece(file.open ? kCopyStepBytes : 0);
  for (std::uint64_t done = 0; file.open;) {
    DOHLE_ASSIGN(const std::size_t read, file.open->read_at(done, piece));
    if (read == 0) break;
    if (auto written = copy->write_at(done, Bytes(piece).first(read)); !written) {
      static_cast<void>(fs.remove_file(file.path));  // the next check tries again
      return written;
    }
    done += read;
  }
  return copy->sync();
}

Result<> recreate_missing_files(runtime::FileSystem& fs, const std::string& directory,
                                std::vector<ExpectedFile>& files) {
  DOHLE_TRY(keep_faulty_files(fs, files));
  if (std::ranges::none_of(files, &ExpectedFile::is_missing)) return {};
  if (!fs.exists(directory)) {
    if (!fs.exists(parent_of(directory))) return fail(Errc::kIo, parent_of(directory) + " is missing");
    DOHLE_TRY(fs.create_directories(directory));
    DOHLE_TRY(fs.sync_directory(parent_of(directory)));
  }
  for (ExpectedFile& file : files) {
    if (!file.is_missing || file.segment == kNoOffset) continue;
    DOHLE_TRY(recreate_file(fs, file));
    file.is_recreated = true;
  }
  return fs.sync_directory(directory);
}

void list_transaction_index(Segment& segment, std::vector<runtime::DirectoryEntry>& into) {
  TransactionIndex& index = segment.transaction_index();
  if (index.written_bytes() == 0) return;
  into.push_back({.name = file_name(segment.base(), kTxnIndexSuffix), .size = index.written_bytes()});
  into.push_back({.name = file_name(segment.base(), kTxnIndexChecksumSuffix), .size = index.checksum()});
}

}  // namespace

bool Log::has_new_segment_list() const { return state_->segment_layout() != state_->listed_layout; }

runtime::Task<Result<>> Log::check_files(std::function<bool()> is_current) {
  return state_->check_files(std::move(is_current));
}

std::vector<runtime::DirectoryEntry> Log::transaction_index_files() const {
  std::vector<runtime::DirectoryEntry> files;
  for (const auto& [base, segment] : state_->segments) list_transaction_index(*segment, files);
  return files;
}

Log::State::SegmentLayout Log::State::segment_layout() {
  if (segments.size() == 1) return {};
  return {.count = segments.size(),
          .closed_bytes = size_bytes - segments.active().size(),
          .durable_end = std::min(segments.active().base(), durable.flushed())};
}

std::vector<ExpectedFile> Log::State::expected_files(bool with_descriptors) {
  std::vector<ExpectedFile> files;
  for (auto& [base, segment] : segments) segment->list_files(files, with_descriptors);
  if (metadata_written) files.push_back({.path = runtime::join_path(path, kPartitionMetadataFile)});
  if (epochs.latest() && !epochs.is_unwritten()) {
    const std::uint64_t size = format_epoch_checkpoint(epochs.entries()).size();
    files.push_back({.path = runtime::join_path(path, kLeaderEpochFile), .min_size = size});
  }
  return files;
}

std::vector<runtime::DirectoryEntry> Log::State::segment_list() {
  std::vector<runtime::DirectoryEntry> list;
  for (auto at = segments.begin(); at != segments.end() && segments.size() > 1; ++at) {
    const bool is_final = std::next(at) != segments.end() && std::next(at)->first <= durable.flushed();
    list.push_back({.name = file_name(at->first, kLogSuffix), .size = is_final ? at->second->size() : 0});
    if (is_final) list_transaction_index(*at->second, list);
  }
  return list;
}

// The first look does not hold up appends, so a roll or a deletion can mislead it.
runtime::Task<Result<>> Log::State::check_files(std::function<bool()> is_current) {
  const auto self = shared_from_this();
  DOHLE_CO_TRY(check_online());
  auto files = expected_files(false);
  auto list = segment_list();
  const SegmentLayout layout = segment_layout();
  const bool has_damage = !suspects.by_base.empty();
  const auto checked = co_await run_cleaner_step([&]() -> Result<bool> {
    DOHLE_TRY(keep_faulty_files(services.files, files));
    if (!files.empty() || has_damage) return false;  // the old list is evidence of the damage
    DOHLE_TRY(write_segment_list(services.files, path, std::move(list)));
    return true;
  });
  listed_layout = layout;
  if (!checked && checked.error().code == Errc::kNotFound) co_return Result<>{};  // the log is being removed
  DOHLE_CO_TRY(guard(checked));
  if (files.empty()) co_return Result<>{};
  co_return guard(co_await restore_files(std::move(is_current)));
}

runtime::Task<Result<>> Log::State::restore_files(std::function<bool()> is_current) {
  const auto turn = co_await door.lock();
  if (abandoned || !is_current()) co_return Result<>{};
  DOHLE_CO_TRY(check_online());
  auto files = expected_files(true);
  const auto recreated = co_await run_cleaner_step([&]() -> Result<bool> {
    DOHLE_TRY(recreate_missing_files(services.files, path, files));
    return true;
  });
  if (abandoned) co_return Result<>{};
  for (const ExpectedFile& file : files) {
    if (!recreated && !file.is_recreated) continue;
    DOHLE_MARK("storage.file_lost_while_running");
    const bool is_log = file.path.ends_with(kLogSuffix);
    if (!is_log || file.is_missing || !suspects.by_base.contains(file.segment)) {
      log::warn("storage", "{} was {} while the node was running", file.path,
                file.is_missing ? "removed" : "shortened");
    }
    if (file.segment == kNoOffset) {
      if (file.path.ends_with(kPartitionMetadataFile)) metadata_written = false;
      epochs.set_unwritten(true);
      continue;
    }
    DOHLE_CO_TRY(segments.holding(file.segment).reopen(file));
    if (is_log && !file.is_restored()) suspects.add(file.segment);
  }
  DOHLE_CO_TRY(recreated);
  if (files.empty()) co_return Result<>{};
  DOHLE_CO_TRY(write_partition_metadata());
  touched = true;
  commit_in_background();
  co_return Result<>{};
}

}  // namespace dohle::storage
