// ObjectUpload: stores one object, so that a task that has lost its partition cannot replace its successor's object.
//
// The first write is conditional on the object being absent. If it exists, a predecessor wrote it or this task was
// deposed. The task then reads its ETag, proves by a commit that it still owns the partition, and only then writes on
// the condition of that ETag. Whatever a successor writes is later than that commit, and changes the ETag.
//
// An ETag depends only on the content and its division into parts. So that a replacement with the same content changes
// it too, the size of a large object's parts varies, and a small object changes between one part and a plain PUT.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <objects/part_cutter.h>

#include "connectors/s3/blocking_store.h"
#include "connectors/s3/object_format.h"

namespace dohle::connect {

// The metadata entry with the id of the records' topic. Objects of release 1.0 and of other programs lack it.
inline constexpr const char* kTopicIdMetadata = "kafka-topic-id";

// What the uploads of a task share.
struct UploadContext {
  BlockingStore& store;
  runtime::Random& random;
  std::size_t part_bytes = 0;
  bool uses_conditions = true;  // cleared if the server does not implement them
};

// After an error, a call resumes where it stopped.
class ObjectUpload {
 public:
  ObjectUpload(UploadContext& context, std::string key, std::string topic_id);
  // Aborts an unfinished multipart upload.
  ~ObjectUpload();
  ObjectUpload(const ObjectUpload&) = delete;
  ObjectUpload& operator=(const ObjectUpload&) = delete;

  [[nodiscard]] const std::string& key() const { return key_; }
  [[nodiscard]] std::size_t parts() const { return cutter_.parts(); }
  // Uploads and discards the builder's full parts.
  [[nodiscard]] Result<> send_full_parts(ObjectBuilder& builder) { return send_parts(builder, false); }
  // Uploads the rest. False if the object exists: the next call, which replaces it, must follow an ownership check.
  [[nodiscard]] Result<bool> finish(ObjectBuilder& builder);

 private:
  [[nodiscard]] Result<> send_parts(ObjectBuilder& builder, bool is_last);
  [[nodiscard]] Result<objects::WriteReceipt> write(ObjectBuilder& builder);
  [[nodiscard]] Result<objects::WriteReceipt> write_as_one_part(std::string_view bytes);
  // Sets the condition for replacing the existing object.
  [[nodiscard]] Result<> prepare_replacement();

  UploadContext& context_;
  std::string key_;
  objects::ObjectMetadata metadata_;
  objects::PartCutter cutter_;
  objects::WriteCondition condition_;
  int conflicts_ = 0;
  bool is_stored_ = false;
};

}  // namespace dohle::connect
