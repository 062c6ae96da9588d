#include <runtime/live/private_files.h>

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include <base/log.h>
#include <fmt/format.h>

#include "errno_error.h"

namespace dohle::runtime {
namespace {

Result<> clear_other_permissions(const std::string& path) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0 || (info.st_mode & S_IRWXO) == 0 || (info.st_mode & S_ISVTX) != 0) return {};
  if (!S_ISREG(info.st_mode) && !S_ISDIR(info.st_mode)) return {};
  if (::chmod(path.c_str(), info.st_mode & ALLPERMS & ~S_IRWXO) != 0) return system_failure(path, errno);
  return {};
}

}  // namespace

void deny_other_users(const std::string& path) {
  Result<> result = clear_other_permissions(path);
  std::error_code error;
  if (!result && std::filesystem::is_directory(path, error)) {
    result = {};
    for (std::filesystem::directory_iterator entry(path, error), end; !error && entry != end; entry.increment(error)) {
      if (entry->is_symlink(error)) continue;
      if (auto cleared = clear_other_permissions(entry->path()); !cleared) result = std::move(cleared);
    }
  }
  if (!result) log::warn("security", "Cannot remove the access of other users to {}", result.error().message);
}

Result<> check_owner(const std::string& path) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) != 0) return system_failure(path, errno);
  if (info.st_uid == ::geteuid() || info.st_uid == 0) return {};
  return fail(Errc::kPermissionDenied, fmt::format("{} belongs to another user (uid {})", path, info.st_uid));
}

}  // namespace dohle::runtime
