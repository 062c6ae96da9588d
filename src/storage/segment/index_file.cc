#include "segment/index_file.h"

#include <algorithm>
#include <cstring>

#include <base/check.h>
#include <fmt/format.h>

namespace dohle::storage {

namespace {
constexpr std::size_t kPendingBytes = 8192;
}

IndexFile::IndexFile(runtime::FileSystem& fs, OpenFiles& pool, std::string path, std::size_t entry_bytes)
    : fs_(fs), file_(fs, pool, std::move(path)), entry_bytes_(entry_bytes) {}

Result<> IndexFile::load(std::uint64_t bytes) {
  if (bytes % entry_bytes_ != 0) {
    return fail(Errc::kCorrupt, fmt::format("{}: {} bytes is not a multiple of {}", file_.path(), bytes, entry_bytes_));
  }
  entries_ = bytes / entry_bytes_;
  is_exact_ = true;
  pending_.clear();
  return {};
}

Result<> IndexFile::reset() {
  const bool is_empty = written() == 0 && is_exact_;
  pending_.clear();
  entries_ = 0;
  // After an unclean stop most are, and there may be very many.
  if (is_empty) return {};
  is_exact_ = false;
  const auto file = file_.get(true);
  // A full disk: there is none yet, and the first entries that are written make it.
  if (!file && file.error().code == Errc::kNoSpace) return {};
  if (!file) return fail(file.error());
  return (*file)->truncate(0);
}

void IndexFile::append(Bytes entry) {
  DOHLE_CHECK(entry.size() == entry_bytes_);
  pending_.insert(pending_.end(), entry.begin(), entry.end());
  ++entries_;
}

Result<std::size_t> IndexFile::read(std::size_t n, MutableBytes into, Probe probe) const {
  DOHLE_CHECK(n < entries_ && into.size() >= entry_bytes_);
  const std::size_t written = this->written();
  const std::size_t together = (n < written ? written : entries_) - n;
  const std::size_t count = std::min(into.size() / entry_bytes_, together);
  into = into.first(count * entry_bytes_);
  if (n >= written) {
    std::memcpy(into.data(), pending_.data() + (n - written) * entry_bytes_, into.size());
    return count;
  }
  DOHLE_ASSIGN(const auto file, file_.get(probe));
  DOHLE_ASSIGN(const std::size_t got, read_some(file, n * entry_bytes_, into, probe));
  if (got != into.size()) return fail(Errc::kCorrupt, fmt::format("{} is shorter than its entries", file_.path()));
  return count;
}

Result<> IndexFile::truncate(std::size_t entries) {
  if (entries >= entries_) return {};
  if (const std::size_t written = this->written(); entries >= written) {
    pending_.resize((entries - written) * entry_bytes_);
    entries_ = entries;
    return {};
  }
  DOHLE_ASSIGN(const auto file, file_.get(true));
  DOHLE_TRY(file->truncate(entries * entry_bytes_));
  entries_ = entries;
  pending_.clear();
  return {};
}

Result<> IndexFile::write_out(bool all) {
  IndexWrite write = prepare_write(all);
  auto written = write.run(fs_);
  finish_write(write);
  return written;
}

IndexWrite IndexFile::prepare_write(bool all) {
  if (pending_.empty() || (!all && pending_.size() < kPendingBytes)) return {};
  return {.file = file_.for_work(), .at = written() * entry_bytes_, .entries = Bytes(pending_), .all = all};
}

void IndexFile::finish_write(const IndexWrite& write) {
  file_.adopt(write.file.file);
  is_exact_ = is_exact_ && (write.done || write.entries.empty());
  if (!write.done) return;
  pending_.erase(pending_.begin(), pending_.begin() + static_cast<std::ptrdiff_t>(write.entries.size()));
}

}  // namespace dohle::storage
