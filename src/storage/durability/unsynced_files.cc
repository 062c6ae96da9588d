#include "durability/unsynced_files.h"

#include <utility>

#include "files/log_files.h"

namespace dohle::storage {

void UnsyncedFiles::add(const WholeFile& file) {
  if (!file.file) return;
  small_files.insert(file.path);
  directory = true;
}

CommitSet UnsyncedFiles::take(const std::string& path) {
  CommitSet out{.files = std::move(files), .small_files = {small_files.begin(), small_files.end()}, .directories = {}};
  if (directory) out.directories.push_back(path);
  if (parent) out.directories.push_back(parent_of(path));
  *this = {};
  return out;
}

}  // namespace dohle::storage
