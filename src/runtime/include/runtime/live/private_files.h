// File permissions. The system's FileSystem creates files and directories without access for other users, whatever the
// umask. The group keeps what the umask allows, because Kubernetes' fsGroup and log collectors rely on it.
#pragma once

#include <sys/stat.h>

#include <string>

#include <base/result.h>

namespace dohle::runtime {

// Only their owner has access to the files and directories that this process creates from now on.
inline void make_new_files_private() { ::umask(S_IRWXG | S_IRWXO); }

// Removes the access of other users to a file or directory that Kafka, an earlier release or an operator has created.
// If the directory belongs to somebody else, as the root of a volume may, its entries are changed instead. A missing
// path and a shared directory with the sticky bit, such as /tmp, are left alone. Logs a warning if it fails. Blocks.
void deny_other_users(const std::string& path);

// kPermissionDenied unless `path` itself, which may be a symbolic link, belongs to this user or to root. Blocks.
[[nodiscard]] Result<> check_owner(const std::string& path);

}  // namespace dohle::runtime
