// OpenFiles: the descriptors of one shard's logs; of too many, one that was not used lately is closed. LazyFile: a file
// that is opened when it is needed; whoever holds its FileRef keeps it open beyond that.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <utility>

#include <base/bytes.h>
#include <base/result.h>
#include <runtime/file_system.h>
#include <storage/batch_scan.h>

#include "segment/file_work.h"

namespace dohle::storage {

class BufferedFile;
class LazyFile;
class WriteBuffers;

class OpenFiles {
 public:
  // While `is_short_of_descriptors` returns true, the number of open files shrinks. It may be empty.
  explicit OpenFiles(std::size_t capacity, std::function<bool()> is_short_of_descriptors = {})
      : capacity_(capacity), is_short_of_descriptors_(std::move(is_short_of_descriptors)) {}
  OpenFiles(const OpenFiles&) = delete;
  OpenFiles& operator=(const OpenFiles&) = delete;
  [[nodiscard]] std::size_t size() const { return files_.size(); }
  [[nodiscard]] std::size_t capacity() const { return capacity_; }

 private:
  friend class LazyFile;
  void add(LazyFile& file);
  void make_room();
  std::size_t capacity_;
  std::function<bool()> is_short_of_descriptors_;
  std::uint32_t opened_ = 0;    // while all places were taken
  std::list<LazyFile*> files_;  // the last one is looked at next
};

class LazyFile {
 public:
  LazyFile(runtime::FileSystem& fs, OpenFiles& pool, std::string path)
      : fs_(fs), pool_(&pool), path_(std::move(path)) {}
  LazyFile(const LazyFile&) = delete;
  LazyFile& operator=(const LazyFile&) = delete;
  ~LazyFile() { drop(); }

  [[nodiscard]] const std::string& path() const { return path_; }
  // Opens for reading and writing; created when absent and `create`.
  [[nodiscard]] Result<runtime::FileRef> get(bool create = false);
  // With a probe, kWouldBlock instead of opening.
  [[nodiscard]] Result<runtime::FileRef> get(Probe probe);
  // Null while it is closed.
  [[nodiscard]] const runtime::FileRef& if_open() const { return file_; }
  // Open already, or for whoever opens it elsewhere and then hands it to adopt().
  [[nodiscard]] WorkFile for_work();
  void adopt(const runtime::FileRef& file);
  // Lets the open file collect appends in memory until it is closed. Null while it is closed.
  [[nodiscard]] BufferedFile* buffered(WriteBuffers& buffers);
  [[nodiscard]] const std::shared_ptr<BufferedFile>& if_buffered() const { return buffered_; }
  [[nodiscard]] std::size_t buffered_bytes() const;
  // The descriptor goes along.
  void move_to(OpenFiles& pool);
  void drop();
  // An open descriptor stays valid.
  [[nodiscard]] Result<> rename(std::string path);

 private:
  friend class OpenFiles;
  runtime::FileSystem& fs_;
  OpenFiles* pool_;
  std::string path_;
  runtime::FileRef file_;
  std::shared_ptr<BufferedFile> buffered_;  // file_, if it is one
  bool used_ = false;  // since OpenFiles last looked
  std::list<LazyFile*>::iterator place_;
};

// Reads what is there of `into`; with a probe, kWouldBlock instead of waiting.
[[nodiscard]] Result<std::size_t> read_some(const runtime::FileRef& file, std::uint64_t offset, MutableBytes into,
                                            Probe probe);

}  // namespace dohle::storage
