// An object store in a directory: a key is a file's relative path.
//
// An object is written to the folder `.uploads`, synced and renamed. A key may not have an empty, "." or
// ".." segment, or start with ".uploads/". Conditions are atomic only among the writes of one store. Empty folders are
// not removed. Large writes and aligned reads bypass the page cache where the file system allows it.
#pragma once

#include <memory>
#include <string>

#include <objects/object_store.h>
#include <runtime/file_system.h>
#include <runtime/io_thread.h>
#include <runtime/random.h>

namespace dohle::objects {

struct DirectoryOptions {
  // Must exist. Otherwise calls fail with kInvalidConfig, so that an unmounted volume does not look like an empty one.
  std::string root;
  Timeouts timeouts = {};
};

// No I/O yet. The file system and the thread outlive the store; `random` is used only during this call.
[[nodiscard]] std::unique_ptr<ObjectStore> make_directory_store(DirectoryOptions options, runtime::FileSystem& files,
                                                                runtime::IoThread& thread, runtime::Random& random);

}  // namespace dohle::objects
