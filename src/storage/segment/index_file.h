// IndexFile: fixed-size entries, appended in memory and written in blocks. Read with pread, never mapped: no zero tail,
// and a failing disk is an error and not a signal. Anything lost by a crash is rebuilt from the log.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <base/bytes.h>
#include <base/result.h>
#include <runtime/file_system.h>

#include "segment/open_files.h"

namespace dohle::storage {

class IndexFile {
 public:
  IndexFile(runtime::FileSystem& fs, OpenFiles& pool, std::string path, std::size_t entry_bytes);

  // Takes the entries on disk as they are, in a file of `bytes`. kCorrupt when that is no multiple of the entry size.
  [[nodiscard]] Result<> load(std::uint64_t bytes);
  // Starts empty, whatever is on disk.
  [[nodiscard]] Result<> reset();

  [[nodiscard]] std::size_t entries() const { return entries_; }
  [[nodiscard]] std::uint64_t written_bytes() const { return written() * entry_bytes_; }
  // In memory.
  void append(Bytes entry);
  // Entries from `n` on, as many as fit into `into` and lie together: at least one. Says how many.
  [[nodiscard]] Result<std::size_t> read(std::size_t n, MutableBytes into, Probe probe) const;
  [[nodiscard]] Result<> truncate(std::size_t entries);
  // Writes what is pending. Without `all`, only once that fills a block, and a full disk leaves it in memory.
  [[nodiscard]] Result<> write_out(bool all);
  // For whoever writes elsewhere: what is pending, if it fills a block or `all`.
  [[nodiscard]] IndexWrite prepare_write(bool all);
  void finish_write(const IndexWrite& write);
  [[nodiscard]] LazyFile& lazy() { return file_; }
  [[nodiscard]] const std::string& path() const { return file_.path(); }

 private:
  // Entries in the file.
  [[nodiscard]] std::size_t written() const { return entries_ - pending_.size() / entry_bytes_; }

  runtime::FileSystem& fs_;
  mutable LazyFile file_;
  std::size_t entry_bytes_;
  std::size_t entries_ = 0;            // every append asks for their number
  bool is_exact_ = false;              // the file is known to have no byte more than is written
  std::vector<std::uint8_t> pending_;  // the last entries, which are not in the file
};

}  // namespace dohle::storage
