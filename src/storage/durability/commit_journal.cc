#include <storage/commit_journal.h>

#include <algorithm>
#include <cstring>
#include <memory>

#include <base/crc32c.h>
#include <base/mark.h>
#include <base/reader.h>
#include <fmt/format.h>
#include <runtime/live/direct_io.h>
#include <storage/invariant.h>

#include "files/ignoring.h"

namespace dohle::storage {

namespace {

// A group is what was written together. It begins at a block, so that a power loss tears nothing that was durable.
constexpr std::uint64_t kBlockBytes = 4096;
constexpr std::uint64_t kMostGroupBytes = 1U << 20U;
// From this size on, a group bypasses the page cache, which saves a copy and the writeback.
constexpr std::size_t kMinDirectBytes = 32U << 10U;
constexpr std::size_t kZeroBytes = 1U << 20U;
constexpr std::size_t kMaxNotedFiles = 16U << 10U;
// Long enough for a steady load to overwrite what it wrote before, so that little is left to erase. Each file is
// cleared at least every other period, and a record survives one review.
constexpr std::uint64_t kPeriodsBetweenReviews = 3;
static_assert((2 * (kPeriodsBetweenReviews + 1)) + 1 < CommitJournal::kMaxRecordPeriods);

// The first block of a file. Groups of another generation behind it do not count.
constexpr std::uint32_t kFileMagic = 0x444f484a;   // DOHJ
constexpr std::uint32_t kGroupMagic = 0x444f4847;  // DOHG
namespace header {
constexpr std::size_t kCrc = 4;
constexpr std::size_t kGeneration = 8;  // from here on the CRC covers all
constexpr std::size_t kFileBytes = 16;
constexpr std::size_t kRuns = 16;  // of a group
constexpr std::size_t kBytes = 20;
constexpr std::size_t kGroupBytes = 28;
}  // namespace header
constexpr std::size_t kRunHeaderBytes = 2 + 16 + 8 + 8 + 4;  // name's length, topic id, segment, position, bytes

std::string path_of(const std::string& directory, std::size_t which) {
  return runtime::join_path(directory, fmt::format(".dohle-journal-{}", which));
}

std::uint64_t whole_blocks(std::uint64_t bytes) { return (bytes + kBlockBytes - 1) / kBlockBytes * kBlockBytes; }

std::uint64_t encoded_bytes(const CommitRun& run) { return kRunHeaderBytes + run.log->partition.size() + run.bytes(); }

Result<std::vector<std::uint8_t>> read_range(const runtime::FileRef& file, std::uint64_t at, std::uint64_t bytes) {
  std::vector<std::uint8_t> out(bytes);
  DOHLE_ASSIGN(const std::size_t got, file->read_at(at, out));
  out.resize(got);
  return out;
}

// 0: it has none that can be read.
Result<JournalGeneration> read_header(const runtime::FileRef& file) {
  DOHLE_ASSIGN(const auto head, read_range(file, 0, header::kFileBytes));
  if (head.size() < header::kFileBytes || load_be<std::uint32_t>(head.data()) != kFileMagic) return 0;
  if (load_be<std::uint32_t>(head.data() + header::kCrc) != crc32c(Bytes(head).subspan(header::kGeneration))) return 0;
  return load_be<JournalGeneration>(head.data() + header::kGeneration);
}

Result<> write_header(const runtime::FileRef& file, JournalGeneration generation) {
  // Aligned, because during start_over() a checkpoint may be writing directly to the same file.
  alignas(runtime::kDirectIoBlockBytes) std::array<std::uint8_t, kBlockBytes> block{};
  store_be(block.data(), kFileMagic);
  store_be(block.data() + header::kGeneration, generation);
  const Bytes covered(block.data() + header::kGeneration, header::kFileBytes - header::kGeneration);
  store_be(block.data() + header::kCrc, crc32c(covered));
  DOHLE_TRY(file->write_at(0, Bytes(block)));
  return file->sync();
}

// Groups are written from the start of a file, and erased from its end.
Result<bool> is_erased(const runtime::FileRef& file) {
  DOHLE_ASSIGN(const auto first, read_range(file, kBlockBytes, header::kGroupBytes));
  return std::ranges::all_of(first, [](std::uint8_t byte) { return byte == 0; });
}

// In synced steps, so that a commit never waits behind much of it in the disk's queue.
Result<> write_zeros(runtime::File& file, std::uint64_t from, std::uint64_t to) {
  std::vector<std::uint8_t> buffer(std::min<std::uint64_t>(kZeroBytes, to - from) + runtime::kDirectIoBlockBytes);
  void* zeros = buffer.data();
  std::size_t room = buffer.size();
  std::align(runtime::kDirectIoBlockBytes, 0, zeros, room);
  while (to > from) {
    const std::uint64_t bytes = std::min<std::uint64_t>(kZeroBytes, to - from);
    to -= bytes;
    DOHLE_TRY(runtime::write_directly(file, to, Bytes(static_cast<const std::uint8_t*>(zeros), bytes)));
    DOHLE_TRY(file.sync());
  }
  return {};
}

Result<runtime::FileRef> make_file(runtime::FileSystem& fs, const std::string& path, std::uint64_t bytes) {
  DOHLE_ASSIGN(auto file, fs.open(path, runtime::OpenMode::kTruncate));
  const std::vector<std::uint8_t> zeros(std::min<std::uint64_t>(kZeroBytes, bytes));
  for (std::uint64_t at = 0; at < bytes; at += zeros.size()) {
    DOHLE_TRY(file->write_at(at, Bytes(zeros).first(std::min<std::uint64_t>(zeros.size(), bytes - at))));
  }
  DOHLE_TRY(file->sync());
  // Large writes leave large folios in the page cache, and the kernel would walk a whole one for each small group.
  file->drop_cached(0, bytes);
  return file;
}

Result<std::size_t> copy_records(const CommitRun& run, MutableBytes into) {
  if (run.records.empty()) return run.file->read_at(run.from, into);
  std::memcpy(into.data(), run.records.bytes().data(), run.records.size());
  return run.records.size();
}

Result<> remove_files(runtime::FileSystem& fs, const std::string& directory) {
  for (const std::size_t which : {0, 1}) {
    DOHLE_TRY(ignoring(Errc::kNotFound, fs.remove_file(path_of(directory, which))));
  }
  return fs.sync_directory(directory);
}

}  // namespace

Result<std::unique_ptr<CommitJournal>> CommitJournal::take_over(runtime::FileSystem& fs, const std::string& directory,
                                                                std::uint64_t file_bytes, bool was_stopped_cleanly) {
  std::array<runtime::FileRef, 2> files;
  JournalGeneration newest = 0;
  bool usable = true;
  bool any = false;
  for (std::size_t which = 0; which < files.size(); ++which) {
    const auto size = fs.file_size(path_of(directory, which));
    any = any || size;
    usable = usable && size && *size == whole_blocks(file_bytes);
    if (!usable) continue;
    DOHLE_ASSIGN(files[which], fs.open(path_of(directory, which), runtime::OpenMode::kReadWrite));
    DOHLE_ASSIGN(const JournalGeneration generation, read_header(files[which]));
    usable = generation > 0;  // otherwise nobody knows which generations its groups are of
    newest = std::max(newest, generation);
  }
  if (!any) return std::unique_ptr<CommitJournal>();
  std::unique_ptr<CommitJournal> out(new CommitJournal(std::move(files), whole_blocks(file_bytes), newest + 1));
  if (usable) DOHLE_TRY(out->open_for_lanes(fs, directory));
  for (std::size_t which = 0; usable && which < out->files_.size(); ++which) {
    DOHLE_ASSIGN(const bool is_blank, was_stopped_cleanly ? is_erased(out->files_[which]) : false);
    if (!is_blank) out->states_[which].records_end.store(out->file_bytes_);
  }
  const auto cleared = usable ? out->start_over() : Result<>{};
  if (usable && cleared) return out;
  if (!cleared && cleared.error().code == Errc::kIo) return fail(cleared.error());
  DOHLE_TRY(remove_files(fs, directory));
  return std::unique_ptr<CommitJournal>();
}

Result<std::unique_ptr<CommitJournal>> CommitJournal::make(runtime::FileSystem& fs, const std::string& directory,
                                                           std::uint64_t file_bytes) {
  const auto made = [&]() -> Result<std::unique_ptr<CommitJournal>> {
    std::array<runtime::FileRef, 2> files;
    for (std::size_t which = 0; which < files.size(); ++which) {
      DOHLE_ASSIGN(files[which], make_file(fs, path_of(directory, which), whole_blocks(file_bytes)));
    }
    std::unique_ptr<CommitJournal> out(new CommitJournal(std::move(files), whole_blocks(file_bytes), 1));
    DOHLE_TRY(out->open_for_lanes(fs, directory));
    DOHLE_TRY(out->start_over());
    DOHLE_TRY(fs.sync_directory(directory));
    return out;
  };
  auto journal = made();
  if (!journal) static_cast<void>(remove_files(fs, directory));
  return journal;
}

Result<> CommitJournal::open_for_lanes(runtime::FileSystem& fs, const std::string& directory) {
  for (auto& files : lane_files_) {
    for (std::size_t which = 0; which < files.size(); ++which) {
      DOHLE_ASSIGN(files[which], fs.open(path_of(directory, which), runtime::OpenMode::kReadWrite));
    }
  }
  return {};
}

std::uint64_t CommitJournal::most_group_bytes() const {
  return std::min(kMostGroupBytes, (file_bytes_ - kBlockBytes) / 2 / kBlockBytes * kBlockBytes);
}

bool CommitJournal::takes(const CommitRun& run) const {
  return run.bytes() <= kMostRunBytes && header::kGroupBytes + encoded_bytes(run) <= most_group_bytes();
}

Result<> CommitJournal::append(std::span<CommitRun* const> runs) {
  for (std::size_t begin = 0; begin < runs.size();) {
    std::uint64_t bytes = header::kGroupBytes;
    std::size_t end = begin;
    while (end < runs.size() && bytes + encoded_bytes(*runs[end]) <= most_group_bytes()) {
      bytes += encoded_bytes(*runs[end++]);
    }
    DOHLE_ASSIGN(const bool written, write_group(runs.subspan(begin, end - begin)));
    if (!written) break;
    begin = end;
  }
  return {};
}

// False: there is no room.
Result<bool> CommitJournal::write_group(std::span<CommitRun* const> runs) {
  DOHLE_ASSIGN(const std::uint32_t count, encode(runs));
  if (count == 0) return true;
  if (std::max(position_, kBlockBytes) + group_.size() > file_bytes_) {
    DOHLE_MARK("storage.journal_full");
    const JournalGeneration full = generation_;
    DOHLE_TRY(turn());
    if (generation_ == full) return false;
  }
  position_ = std::max(position_, kBlockBytes);
  DOHLE_INVARIANT(position_ % kBlockBytes == 0 && position_ + group_.size() <= file_bytes_);
  store_be(group_.data() + header::kGeneration, generation_);
  store_be(group_.data() + header::kCrc, crc32c(Bytes(group_).subspan(header::kGeneration)));
  if (states_[generation_ % 2].is_being_cleared.load()) return false;
  if (const auto written = write_at_position(); !written) {
    // Of a file system that writes to new blocks always: the logs' own files may have some.
    if (written.error().code == Errc::kNoSpace) return false;
    return fail(written.error());
  }
  set_position(position_ + group_.size());
  for (CommitRun* run : encoded_) {
    run->generation = generation_;
    note(*run);
  }
  return true;
}

Result<> CommitJournal::write_at_position() {
  FileState& state = states_[generation_ % 2];
  if (state.header.load() != generation_) {
    DOHLE_TRY(write_header(file_of(generation_), generation_));
    state.header.store(generation_);
  }
  // Before the write, which may fail halfway.
  const std::uint64_t end = position_ + group_.size();
  state.records_end.store(std::max(state.records_end.load(), end));
  runtime::File& file = *file_of(generation_);
  DOHLE_TRY(group_.size() < kMinDirectBytes ? file.write_at(position_, Bytes(group_))
                                            : runtime::write_directly(file, position_, group_));
  state.rewritten_end.store(std::max(state.rewritten_end.load(), end));
  return {};
}

// Into group_, in whole blocks; generation and CRC are not there yet. Those that go in are put into encoded_. A log
// that was cut while its bytes were read may have given some of before and some of after.
Result<std::uint32_t> CommitJournal::encode(std::span<CommitRun* const> runs) {
  std::uint64_t most = header::kGroupBytes;
  for (const auto* run : runs) most += encoded_bytes(*run);
  resize_group(whole_blocks(most));
  encoded_.clear();
  std::uint32_t count = 0;
  auto* at = group_.data() + header::kGroupBytes;
  for (CommitRun* run : runs) {
    auto* const begin = at;
    const std::string& name = run->log->partition;
    store_be(at, static_cast<std::uint16_t>(name.size()));
    store_be(at + 2, run->topic_id.uuid.high);
    store_be(at + 10, run->topic_id.uuid.low);
    store_be(at + 18, run->segment.value());
    store_be(at + 26, run->from);
    store_be(at + 34, static_cast<std::uint32_t>(run->bytes()));
    at = std::ranges::copy(name, at + kRunHeaderBytes).out;
    if (!run->is_cut()) {
      DOHLE_ASSIGN(const std::size_t got, copy_records(*run, MutableBytes(at, run->bytes())));
      if (got != run->bytes() || run->log->cuts.load() != run->cuts) {
        DOHLE_MARK("storage.cut_while_journaled");
        at = begin;
        continue;
      }
      at += run->bytes();
    }
    encoded_.push_back(run);
    ++count;
  }
  const auto bytes = static_cast<std::uint64_t>(at - group_.data());
  group_ = group_.first(whole_blocks(bytes));
  std::fill(group_.begin() + static_cast<std::ptrdiff_t>(bytes), group_.end(), 0);
  store_be(group_.data(), kGroupMagic);
  store_be(group_.data() + header::kRuns, count);
  store_be(group_.data() + header::kBytes, bytes - header::kGroupBytes);
  return count;
}

// The content is undefined afterwards.
void CommitJournal::resize_group(std::size_t bytes) {
  buffer_.resize(std::max(buffer_.size(), bytes + runtime::kDirectIoBlockBytes));
  void* start = buffer_.data();
  std::size_t room = buffer_.size();
  group_ = {static_cast<std::uint8_t*>(std::align(runtime::kDirectIoBlockBytes, bytes, start, room)), bytes};
}

Result<> CommitJournal::flush(JournalGeneration generation, std::optional<std::size_t> lane) const {
  return (lane ? lane_files_[*lane] : files_)[generation % 2]->sync();
}

void CommitJournal::note(const CommitRun& run) {
  if (run.is_cut()) return;
  if (std::exchange(run.log->noted_in, generation_) == generation_ && run.log->noted == run.file.get()) return;
  run.log->noted = run.file.get();
  if (open_.files.size() < kMaxNotedFiles) {
    open_.files.emplace_back(run.file);
  } else {
    open_.files.back().reset();  // like a closed file, this makes the checkpoint sync the whole file system
  }
}

void CommitJournal::set_position(std::uint64_t position) {
  position_ = position;
  used_share_.store(static_cast<double>(position) / static_cast<double>(file_bytes_), std::memory_order_relaxed);
}

Result<> CommitJournal::turn() { return position_ == 0 ? Result<>{} : switch_files(); }

// Only clear() erases, so empty generations follow each other until both files are blank.
Result<> CommitJournal::end_period() {
  period_.fetch_add(1);
  const bool has_records = std::ranges::any_of(states_, [](const auto& each) { return each.records_end.load() > 0; });
  return has_records ? switch_files() : turn();
}

Result<> CommitJournal::switch_files() {
  if (sealed_ || cleared_.load() + 1 < generation_) return {};
  DOHLE_TRY(flush(generation_, std::nullopt));  // later flushes cover only the other file
  open_.generation = generation_;
  sealed_ = std::exchange(open_, {});
  ++generation_;
  set_position(0);
  return {};
}

// The flag is set before cleared_ is read, and start_over() sets cleared_ before an append reads the flag. So either
// this call leaves the file alone, or the append does.
Result<> CommitJournal::clear(JournalGeneration generation) {
  FileState& state = states_[generation % 2];
  state.is_being_cleared.store(true);
  Result<> done;
  if (cleared_.load() < generation) {
    done = prepare_file(generation + 2);
    if (done) done = erase_stale_records(generation % 2);
  }
  state.is_being_cleared.store(false);
  if (done) note_cleared(generation);
  return done;
}

void CommitJournal::note_cleared(JournalGeneration generation) {
  JournalGeneration before = cleared_.load();
  while (before < generation && !cleared_.compare_exchange_weak(before, generation)) {
  }
}

// Invalidates all entries in the file of `generation`.
Result<> CommitJournal::prepare_file(JournalGeneration generation) {
  auto written = write_header(file_of(generation), generation);
  if (written) states_[generation % 2].header.store(generation);
  return truncate_if_full(generation % 2, std::move(written));
}

// A copy-on-write file system needs space for an overwrite, but not for a truncation. The file grows again when it can.
Result<> CommitJournal::truncate_if_full(std::size_t which, Result<> written) {
  if (written || written.error().code != Errc::kNoSpace) return written;
  DOHLE_TRY(files_[which]->truncate(0));
  states_[which].header.store(0);
  states_[which].records_end.store(0);
  return files_[which]->sync();
}

Result<> CommitJournal::erase_stale_records(std::size_t which) {
  FileState& state = states_[which];
  if (period_.load() < state.reviewed_in + kPeriodsBetweenReviews) return {};
  state.reviewed_in = period_.load();
  return erase_from(which, state.rewritten_end.exchange(0));
}

Result<> CommitJournal::erase_from(std::size_t which, std::uint64_t position) {
  FileState& state = states_[which];
  const std::uint64_t end = state.records_end.load();
  if (end <= position) return {};
  auto written = write_zeros(*files_[which], std::max(position, kBlockBytes), end);
  if (written) state.records_end.store(position);
  return truncate_if_full(which, std::move(written));
}

Result<> CommitJournal::erase() {
  if (position_ > kBlockBytes || cleared_.load() + 1 < generation_) return {};
  DOHLE_TRY(erase_from(0, 0));
  return erase_from(1, 0);
}

// A checkpoint of the generation before may be under way: it writes the same header once more.
Result<> CommitJournal::start_over() {
  DOHLE_TRY(prepare_file(generation_ + 1));
  DOHLE_TRY(prepare_file(generation_ + 2));
  note_cleared(generation_);
  ++generation_;
  set_position(0);
  open_ = {};
  sealed_.reset();
  return {};
}

Result<std::shared_ptr<const JournalContents>> JournalContents::read(runtime::FileSystem& fs,
                                                                     const std::string& directory) {
  auto out = std::make_shared<JournalContents>();
  std::map<JournalGeneration, runtime::FileRef> files;
  for (const std::size_t which : {0, 1}) {
    if (!fs.exists(path_of(directory, which))) continue;
    DOHLE_ASSIGN(const auto file, fs.open(path_of(directory, which), runtime::OpenMode::kRead));
    DOHLE_ASSIGN(const JournalGeneration generation, read_header(file));
    if (generation > 0) files.emplace(generation, file);
  }
  for (const auto& [generation, file] : files) DOHLE_TRY(out->read_groups(file, generation));
  return out;
}

Result<> JournalContents::read_groups(const runtime::FileRef& file, JournalGeneration generation) {
  DOHLE_ASSIGN(const std::uint64_t end, file->size());
  for (std::uint64_t at = kBlockBytes; at + kBlockBytes <= end;) {
    DOHLE_ASSIGN(const auto head, read_range(file, at, header::kGroupBytes));
    if (head.size() < header::kGroupBytes || load_be<std::uint32_t>(head.data()) != kGroupMagic) return {};
    if (load_be<JournalGeneration>(head.data() + header::kGeneration) != generation) return {};
    const auto bytes = load_be<std::uint64_t>(head.data() + header::kBytes);
    if (bytes > end - at - header::kGroupBytes) return {};
    const std::uint64_t size = whole_blocks(header::kGroupBytes + bytes);
    DOHLE_ASSIGN(auto group, read_range(file, at, size));
    const Bytes covered = Bytes(group).subspan(std::min(header::kGeneration, group.size()));
    if (group.size() < size || crc32c(covered) != load_be<std::uint32_t>(group.data() + header::kCrc)) return {};
    groups_.push_back(std::move(group));
    add_group(groups_.back());
    at += size;
  }
  return {};
}

void JournalContents::add_group(Bytes group) {
  const auto count = load_be<std::uint32_t>(group.data() + header::kRuns);
  const auto bytes = load_be<std::uint64_t>(group.data() + header::kBytes);
  Reader reader(group.subspan(header::kGroupBytes, bytes));
  for (std::uint32_t run = 0; run < count; ++run) {
    const auto name_bytes = reader.read<std::uint16_t>();
    const Uuid id{reader.read<std::uint64_t>(), reader.read<std::uint64_t>()};
    const Offset segment(reader.read<std::int64_t>());
    const auto position = reader.read<std::uint64_t>();
    const auto size = reader.read<std::uint32_t>();
    const Bytes name = reader.read_bytes(name_bytes);
    const Bytes records = reader.read_bytes(size);
    if (!reader.ok()) return;
    add_run(logs_[{std::string(as_text(name)), id}], {segment, position}, records);
  }
}

// Nothing of the log lies beyond where a run begins: what was said of that part before was cut since.
void JournalContents::add_run(Runs& runs, Place place, Bytes bytes) {
  const auto next = runs.erase(runs.lower_bound(place), runs.end());
  if (next != runs.begin()) {
    auto& [before, kept] = *std::prev(next);
    if (before.first == place.first && place.second - before.second < kept.size()) {
      kept = kept.first(place.second - before.second);
    }
  }
  if (!bytes.empty()) runs.emplace(place, bytes);
}

Bytes JournalContents::at(const std::string& partition, TopicId topic_id, Offset segment,
                          std::uint64_t position) const {
  const auto log = logs_.find({partition, topic_id.uuid});
  if (log == logs_.end()) return {};
  auto run = log->second.upper_bound({segment, position});
  if (run == log->second.begin()) return {};
  --run;
  const auto& [place, bytes] = *run;
  if (place.first != segment || position - place.second >= bytes.size()) return {};
  return bytes.subspan(position - place.second);
}

}  // namespace dohle::storage
