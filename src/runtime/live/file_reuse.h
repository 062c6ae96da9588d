// The system calls behind FileSystem::is_reusable().
#pragma once

namespace dohle::runtime {

// `descriptor` is open for reading and writing, and is the caller's only one of the file.
[[nodiscard]] bool is_reusable_file(int descriptor);

}  // namespace dohle::runtime
