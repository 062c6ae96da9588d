// FileWork: what an append does to files, cut off from the log it is for. It is prepared on the log's shard, run there
// or, if it may block, on the directory's write thread, and then taken back on the shard. What it views stays as it is
// meanwhile: whoever else would change the log waits (Log::State::door).
#pragma once

#include <cstdint>
#include <string>

#include <base/bytes.h>
#include <base/result.h>
#include <runtime/file_system.h>

namespace dohle::storage {

class BufferedFile;

// A file of a log: open already, or opened by the work.
struct WorkFile {
  const std::string* path = nullptr;  // of its LazyFile
  runtime::FileRef file;
  [[nodiscard]] Result<> open(runtime::FileSystem& fs);
  [[nodiscard]] Result<> truncate(runtime::FileSystem& fs, std::uint64_t size);
};

// Entries that an index has in memory only. A full disk leaves them there, unless all must go.
struct IndexWrite {
  WorkFile file;
  std::uint64_t at = 0;
  Bytes entries;
  bool all = false;
  bool done = false;
  [[nodiscard]] Result<> run(runtime::FileSystem& fs);
};

// What a segment's file has beyond its last batch.
struct FileTail {
  std::uint64_t length = 0;     // of the file, which may continue with filler
  std::uint64_t allocated = 0;  // blocks are allocated up to here
  std::uint64_t asked = 0;      // and were requested up to here: not every file system provides them
  std::uint64_t stale_end = 0;  // a reused file has the data of its previous segment up to here
  bool is_unknown = false;      // a failed write could not be truncated
  void end_at(std::uint64_t size) { length = allocated = asked = stale_end = size; }
};

// Bytes for the end of a segment, and what its indexes have gathered. Blocks are there before bytes are written: a full
// disk is an answer, not a torn batch; what a failed write left is cut off.
struct SegmentWrite {
  WorkFile log;
  IndexWrite offset_index;
  IndexWrite time_index;
  Bytes bytes;
  std::uint64_t size = 0;  // of the segment; after it what is written
  FileTail tail;
  BufferedFile* buffered = nullptr;  // the file of `log`, if the bytes may stay in memory
  bool exact = false;          // the file may not continue with filler
  bool follows_large = false;  // a segment that was: this one will be, too
  bool done = false;
  [[nodiscard]] Result<> run(runtime::FileSystem& fs);
  // Does it if that needs no I/O, and returns whether it did.
  [[nodiscard]] bool run_in_memory();

 private:
  [[nodiscard]] bool may_buffer() const;
  [[nodiscard]] Result<> reserve();
  [[nodiscard]] Result<> write();
};

// No more appends: indexes are written out, spare blocks given back.
struct SegmentSeal {
  WorkFile log;
  IndexWrite offset_index;
  IndexWrite time_index;
  std::uint64_t size = 0;
  bool cut = false;
  bool done = false;
  [[nodiscard]] Result<> run(runtime::FileSystem& fs);
};

// The files of a new segment, empty whatever lay there.
struct SegmentFiles {
  WorkFile log;
  WorkFile offset_index;
  WorkFile time_index;
  const std::string* transaction_index = nullptr;
  std::string spare;            // a scrubbed file to reuse for the log, if possible
  std::uint64_t stale_end = 0;  // its size, once it is reused
  bool done = false;
  [[nodiscard]] Result<> run(runtime::FileSystem& fs);

 private:
  void reuse_spare(runtime::FileSystem& fs);
};

// A small file, written whole; under another name first when it replaces one.
struct WholeFile {
  std::string path;
  std::string content;
  bool replaces = false;
  runtime::FileRef file;  // once it is written; to be synced
  [[nodiscard]] Result<> run(runtime::FileSystem& fs);
};

}  // namespace dohle::storage
