// TransactionIndex: the aborted transactions that end in a segment. The file exists only once there is one.
// Entry, 34 bytes: i16 version 0, i64 producer id, i64 first offset, i64 last offset, i64 last stable offset.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include <base/ids.h>
#include <base/result.h>
#include <storage/index_entries.h>

#include "segment/open_files.h"

namespace dohle::storage {

using AbortedTxn = TransactionIndexEntry;

class TransactionIndex {
 public:
  static constexpr std::size_t kEntryBytes = 34;
  TransactionIndex(runtime::FileSystem& fs, OpenFiles& pool, std::string path);

  // kCorrupt: cut entries, an unknown version, offsets that go back or lie below `base`.
  [[nodiscard]] Result<> load(Offset base);
  [[nodiscard]] const std::vector<AbortedTxn>& entries() const { return entries_; }
  // The marker is in the log already. So if the disk is full or the directory was removed, the entry stays in memory
  // until flush() succeeds.
  [[nodiscard]] Result<> append(const AbortedTxn& txn);
  // Before the segment is sealed: recovery rebuilds the index of the active segment, but maybe of no other.
  [[nodiscard]] Result<> flush();
  // Drops transactions whose marker is at or above `offset`.
  [[nodiscard]] Result<> truncate_to(Offset offset);
  [[nodiscard]] Result<> reset();
  // For a file that has lost its content.
  [[nodiscard]] Result<> write_again();
  [[nodiscard]] std::uint64_t written_bytes() const { return (entries_.size() - unwritten_) * kEntryBytes; }
  // The CRC-32C of the written bytes, computed from the entries in memory.
  [[nodiscard]] std::uint32_t checksum();
  [[nodiscard]] bool exists() const { return exists_; }
  [[nodiscard]] LazyFile& lazy() { return file_; }

 private:
  runtime::FileSystem& fs_;
  LazyFile file_;
  bool exists_ = false;
  std::vector<AbortedTxn> entries_;
  std::size_t unwritten_ = 0;  // the last of them
  struct Checksum {
    std::size_t entries = 0;  // the first ones, which it covers
    std::uint32_t crc = 0;
  };
  Checksum checksum_;
};

[[nodiscard]] std::array<std::uint8_t, TransactionIndex::kEntryBytes> encode_transaction(const AbortedTxn& txn);
// kCorrupt for a cut entry or an unknown version.
[[nodiscard]] Result<std::vector<AbortedTxn>> read_transaction_index(Bytes content);

}  // namespace dohle::storage
