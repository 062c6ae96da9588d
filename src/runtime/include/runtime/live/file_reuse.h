// The system calls behind FileSystem::is_reusable(), and the kind of a file system.
#pragma once

namespace dohle::runtime {

// False on a copy-on-write or network file system, where a write can run out of space although the file has the blocks.
[[nodiscard]] bool overwrites_in_place(int descriptor);

// `descriptor` is open for reading and writing, and is the caller's only one of the file.
[[nodiscard]] bool is_reusable_file(int descriptor);

}  // namespace dohle::runtime
