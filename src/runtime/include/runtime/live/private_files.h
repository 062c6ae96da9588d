// The permissions of new files.
#pragma once

#include <sys/stat.h>

namespace dohle::runtime {

// Only their owner has access to the files and directories that this process creates from now on.
inline void make_new_files_private() { ::umask(S_IRWXG | S_IRWXO); }

}  // namespace dohle::runtime
