// ObjectDirectory: the file operations of the directory store. They block, and run on one thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <objects/object_store.h>
#include <runtime/file_system.h>

namespace dohle::objects {

class ObjectDirectory {
 public:
  ObjectDirectory(std::string root, runtime::FileSystem& files) : root_(std::move(root)), files_(files) {}

  // `upload` is the name of a file in the folder `.uploads`.
  [[nodiscard]] Result<> begin(const std::string& key, const std::string& upload);
  [[nodiscard]] Result<> write(const std::string& upload, std::uint64_t offset, Bytes bytes);
  // Checks that the upload has the size in `expected`, and makes it the object.
  [[nodiscard]] Result<WriteReceipt> publish(const std::string& upload, const std::string& key, WriteReceipt expected,
                                             const WriteCondition& condition);
  void discard(const std::string& upload);

  [[nodiscard]] Result<std::string> read(const std::string& key, ByteRange range);
  [[nodiscard]] Result<ObjectInfo> head(const std::string& key);
  [[nodiscard]] Result<ListPage> list(const ListRequest& request);
  [[nodiscard]] Result<> remove(const std::string& key);

 private:
  [[nodiscard]] std::string path_of(std::string_view key) const;
  [[nodiscard]] std::string upload_path(std::string_view upload) const;
  [[nodiscard]] Result<> check_root();
  // Tells a missing object from a missing root.
  [[nodiscard]] std::unexpected<Error> explain(const std::string& key, Error error);
  [[nodiscard]] Result<> sync_parents(std::string_view key);
  void remove_stale_uploads(const std::string& newest);
  // `folder` is empty, or ends with '/'. Stops after `max` objects.
  [[nodiscard]] Result<> list_folder(const std::string& folder, const ListRequest& request, std::size_t max,
                                     std::vector<ObjectInfo>& out);

  std::string root_;
  runtime::FileSystem& files_;
  bool has_removed_stale_uploads_ = false;
};

}  // namespace dohle::objects
