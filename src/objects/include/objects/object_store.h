// ObjectStore: named, immutable byte strings in S3, a directory or memory.
//
// A store belongs to the shard that made it, and never blocks it. Any number of calls may be in flight; the store must
// outlive them. A write is atomic, and a read or listing that starts after it sees it. A write that fails with a
// transient error may still take effect, even later.
//
// Errors have one sentence that names the object and the cause:
//   kNotFound              the object does not exist, or the server has ended the upload
//   kAlreadyExists         the condition of a write does not hold
//   kOffsetOutOfRange      a range starts at or after the end of the object
//   kPermissionDenied      the credentials are valid, but not for this operation
//   kAuthenticationFailed  there are no credentials, or they are wrong or have expired
//   kInvalidConfig         the bucket or directory does not exist, or the region or endpoint is wrong
//   kInvalidRequest        the key or the request is not valid
//   kUnsupported           the server does not implement the request
//   kCancelled             after cancel()
// Transient errors:
//   kWouldBlock            the server throttles requests
//   kTimedOut, kClosed     the server is silent, unreachable or failing
//   kCorrupt               the bytes were damaged in transit
//   kIo, kNoSpace          a directory's disk fails or is full
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <runtime/clock.h>
#include <runtime/task.h>

namespace dohle::objects {

// Whether the same call may succeed later without anybody's intervention.
[[nodiscard]] bool is_transient(const Error& error);

struct ObjectInfo {
  std::string key;
  std::uint64_t size = 0;
  std::string etag = {};  // opaque; changes when the content does. Empty in a directory's listing
  std::int64_t modified_ms = 0;
};

struct WriteCondition {
  enum class Kind : std::uint8_t { kNone, kIfAbsent, kIfMatch };
  Kind kind = Kind::kNone;
  std::string etag = {};  // for kIfMatch, which also fails if the object is missing, except on MinIO

  [[nodiscard]] static WriteCondition if_absent() { return {Kind::kIfAbsent}; }
  [[nodiscard]] static WriteCondition if_match(std::string etag) { return {Kind::kIfMatch, std::move(etag)}; }
};

// The user-defined metadata of an object (x-amz-meta-NAME). Names are in lower case, and values in ASCII. Stores other
// than S3 ignore it.
using ObjectMetadata = std::map<std::string, std::string>;
using ObjectTags = std::map<std::string, std::string>;

// What the store has confirmed. S3 verifies each request's body against its digest, and a directory's file is synced
// and has the right size.
struct WriteReceipt {
  std::uint64_t size = 0;
  std::uint32_t crc32c = 0;  // of the whole object
  std::string etag = {};
};

struct ByteRange {
  std::uint64_t offset = 0;
  std::uint64_t length = 0;  // at least 1; a read returns fewer bytes only at the end of the object
};

struct ListRequest {
  std::string prefix = {};
  std::string page_token = {};  // from the previous page
  std::size_t max_keys = 1000;
};

struct ListPage {
  std::vector<ObjectInfo> objects = {};  // ascending by key; may be empty although more pages follow
  std::string next_page_token = {};      // empty on the last page
};

// S3's limits, which all stores enforce.
inline constexpr std::size_t kMinPartBytes = std::size_t{5} << 20U;  // for every part but the last
inline constexpr std::size_t kMaxParts = 10'000;
inline constexpr std::size_t kMaxKeyBytes = 1024;

// Writes an object of any size part by part. One call at a time. A call that failed may be repeated, but if the failure
// lasts, the store may have lost the upload: start another. An upload that is neither completed nor aborted leaves its
// parts in the store, invisible to list().
class Upload {
 public:
  virtual ~Upload() = default;
  // `part` must stay valid until the call has ended.
  [[nodiscard]] virtual runtime::Task<Result<>> append(std::string_view part) = 0;
  // Makes the object visible. After kAlreadyExists the upload may have ended, and only abort() is sure to work.
  [[nodiscard]] virtual runtime::Task<Result<WriteReceipt>> complete(WriteCondition condition) = 0;
  // Best effort.
  [[nodiscard]] virtual runtime::Task<void> abort() = 0;
};

// A call times out after `base`, plus the time that its bytes take at `min_bytes_per_second`.
struct Timeouts {
  runtime::Duration base = std::chrono::seconds(60);
  std::uint64_t min_bytes_per_second = std::uint64_t{128} << 10U;

  [[nodiscard]] runtime::Duration for_bytes(std::uint64_t bytes) const {
    return base + std::chrono::seconds(bytes / min_bytes_per_second);
  }
};

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // `bytes` must stay valid until the call has ended.
  [[nodiscard]] virtual runtime::Task<Result<WriteReceipt>> put(std::string key, std::string_view bytes,
                                                                WriteCondition condition,
                                                                ObjectMetadata metadata = {}) = 0;
  // The store must outlive the upload.
  [[nodiscard]] virtual runtime::Task<Result<std::unique_ptr<Upload>>> begin_upload(std::string key,
                                                                                    ObjectMetadata metadata = {}) = 0;
  // To read a whole object of bounded size, ask for one byte more than the bound; an empty object then fails with
  // kOffsetOutOfRange. Larger objects are streamed range by range.
  [[nodiscard]] virtual runtime::Task<Result<std::string>> get(std::string key, ByteRange range) = 0;
  [[nodiscard]] virtual runtime::Task<Result<ObjectInfo>> head(std::string key) = 0;
  [[nodiscard]] virtual runtime::Task<Result<ListPage>> list(ListRequest request) = 0;
  // Succeeds if the object is missing.
  [[nodiscard]] virtual runtime::Task<Result<>> remove(std::string key) = 0;
  // Soon fails the calls in flight, and all later ones, with kCancelled.
  virtual void cancel() = 0;
  // For messages: "s3://bucket", "file:///path". Contains no secret.
  [[nodiscard]] virtual std::string location() const = 0;

  // Only S3 implements the rest.
  // Empty if the object has no such entry.
  [[nodiscard]] virtual runtime::Task<Result<std::string>> read_metadata(std::string key, std::string name);
  // One attempt to find out whether the bucket exists and the credentials are valid. Needs no permission.
  [[nodiscard]] virtual runtime::Task<Result<>> check_bucket();
  // kUnsupported in other stores.
  [[nodiscard]] virtual runtime::Task<Result<>> put_tags(std::string key, ObjectTags tags);
};

}  // namespace dohle::objects
