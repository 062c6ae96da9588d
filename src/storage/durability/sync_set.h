// Makes a set of files and directories durable, all at once.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>

#include <base/result.h>
#include <runtime/file_system.h>
#include <storage/commit_stage.h>
#include <storage/write_buffers.h>

namespace dohle::storage {

// Makes everything durable that was appended to the file system of a log directory. Blocks. Before Linux 5.8
// it also syncs each file of the directory's logs, and the functions below avoid it where they can.
[[nodiscard]] Result<> sync_file_system(runtime::FileSystem& fs, const std::string& directory, WriteBuffers& buffers);

// Blocks. The set may name a file twice, or by a path that no longer exists. `directory` is the log directory, whose
// file system is synced instead if the set is large.
[[nodiscard]] Result<> sync_set(runtime::FileSystem& fs, const std::string& directory, WriteBuffers& buffers,
                                CommitSet set);

// False if sync_set() would open a descriptor for the set. A new descriptor does not report a write error that a
// concurrent sync has already received.
[[nodiscard]] bool may_overlap_other_syncs(const CommitSet& set);

// Makes `files` of `directory` durable a few at a time, so that a commit never waits behind all of their data in the
// disk's queue. `due_share` returns the share of the files that should be durable by now, and it slows down while it is
// ahead of that. It syncs the whole file system if a file has been closed, or if all are due while many remain. Blocks.
[[nodiscard]] Result<> sync_gradually(runtime::FileSystem& fs, const std::string& directory, WriteBuffers& buffers,
                                      std::span<const std::weak_ptr<runtime::File>> files,
                                      const std::function<double()>& due_share);

}  // namespace dohle::storage
