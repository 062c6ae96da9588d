#include "segment/transaction_index.h"

#include <algorithm>

#include <base/crc32c.h>
#include <base/reader.h>
#include <fmt/format.h>

namespace dohle::storage {

Result<std::vector<AbortedTxn>> read_transaction_index(Bytes content) {
  if (content.size() % TransactionIndex::kEntryBytes != 0) {
    return fail(Errc::kCorrupt, fmt::format("{} bytes is not a multiple of the entry size", content.size()));
  }
  std::vector<AbortedTxn> out;
  out.reserve(content.size() / TransactionIndex::kEntryBytes);
  Reader reader(content);
  while (reader.remaining() > 0) {
    const auto version = reader.read<std::int16_t>();
    AbortedTxn txn;
    txn.producer_id = ProducerId(reader.read<std::int64_t>());
    txn.first_offset = Offset(reader.read<std::int64_t>());
    txn.last_offset = Offset(reader.read<std::int64_t>());
    txn.last_stable_offset = Offset(reader.read<std::int64_t>());
    if (version != 0) return fail(Errc::kCorrupt, fmt::format("entry version {} is not known", version));
    out.push_back(txn);
  }
  return out;
}

TransactionIndex::TransactionIndex(runtime::FileSystem& fs, OpenFiles& pool, std::string path)
    : fs_(fs), file_(fs, pool, std::move(path)) {}

Result<> TransactionIndex::load(Offset base) {
  entries_.clear();
  checksum_ = {};
  unwritten_ = 0;
  exists_ = fs_.exists(file_.path());
  if (!exists_) return {};
  DOHLE_ASSIGN(const std::string content, runtime::read_file(fs_, file_.path(), 1U << 30U));
  auto entries = read_transaction_index(as_bytes(content));
  if (!entries) return fail(Errc::kCorrupt, fmt::format("{}: {}", file_.path(), entries.error().message));
  Offset low = base;
  for (const AbortedTxn& txn : *entries) {
    if (txn.last_offset < low) return fail(Errc::kCorrupt, file_.path() + ": offsets decrease");
    low = txn.last_offset.next();
  }
  entries_ = std::move(*entries);
  return {};
}

std::array<std::uint8_t, TransactionIndex::kEntryBytes> encode_transaction(const AbortedTxn& txn) {
  std::array<std::uint8_t, TransactionIndex::kEntryBytes> raw{};
  store_be(raw.data() + 2, txn.producer_id.value());
  store_be(raw.data() + 10, txn.first_offset.value());
  store_be(raw.data() + 18, txn.last_offset.value());
  store_be(raw.data() + 26, txn.last_stable_offset.value());
  return raw;
}

Result<> TransactionIndex::append(const AbortedTxn& txn) {
  entries_.push_back(txn);
  ++unwritten_;
  auto flushed = flush();
  if (flushed || flushed.error().code == Errc::kNoSpace || flushed.error().code == Errc::kNotFound) return {};
  return flushed;
}

Result<> TransactionIndex::flush() {
  for (; unwritten_ > 0; --unwritten_) {
    const std::size_t at = entries_.size() - unwritten_;
    const auto raw = encode_transaction(entries_[at]);
    DOHLE_ASSIGN(const auto file, file_.get(true));
    exists_ = true;
    DOHLE_TRY(file->write_at(at * kEntryBytes, Bytes(raw)));
  }
  return {};
}

Result<> TransactionIndex::truncate_to(Offset offset) {
  std::size_t keep = entries_.size();
  while (keep > 0 && entries_[keep - 1].last_offset >= offset) --keep;
  if (keep == entries_.size()) return {};
  const std::size_t written = std::min(keep, entries_.size() - unwritten_);
  if (exists_) {
    DOHLE_ASSIGN(const auto file, file_.get(true));
    DOHLE_TRY(file->truncate(written * kEntryBytes));
  }
  entries_.resize(keep);
  checksum_ = {};
  unwritten_ = keep - written;
  return {};
}

Result<> TransactionIndex::write_again() {
  unwritten_ = entries_.size();
  checksum_ = {};
  return flush();
}

std::uint32_t TransactionIndex::checksum() {
  for (; checksum_.entries < entries_.size() - unwritten_; ++checksum_.entries) {
    checksum_.crc = crc32c(encode_transaction(entries_[checksum_.entries]), checksum_.crc);
  }
  return checksum_.crc;
}

Result<> TransactionIndex::reset() {
  entries_.clear();
  checksum_ = {};
  unwritten_ = 0;
  if (!exists_) return {};
  DOHLE_ASSIGN(const auto file, file_.get(true));
  return file->truncate(0);
}

}  // namespace dohle::storage
