// S3Client: the REST API of S3 over one connection, with retries. Every call blocks. Used by one thread at a time.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <objects/s3_store.h>
#include <runtime/live/cancellation.h>

#include "aws/credential_sources.h"
#include "aws/credentials_cache.h"

namespace dohle::objects {

// Where a bucket's objects are.
struct BucketAddress {
  http::Url server;
  std::string path;  // "/BUCKET" with path-style access, otherwise empty
  std::string region;
};
// Reads the profile's files.
[[nodiscard]] Result<BucketAddress> bucket_address(const S3Options& options, runtime::FileSystem& files);

// What the clients of a store share.
struct S3Context {
  S3Options options;
  BucketAddress address;
  const runtime::Clock& clock;
  CredentialsCache credentials;
  runtime::Cancellation cancellation = {};
};

struct MultipartUpload {
  std::string key;
  std::string id;
  std::vector<std::string> etags = {};
};

class S3Client {
 public:
  S3Client(S3Context& context, HttpSend send) : context_(context), send_(std::move(send)) {}

  [[nodiscard]] Result<> check_bucket();
  // The writes return an ETag.
  [[nodiscard]] Result<std::string> put(const std::string& key, std::string_view bytes, const WriteCondition& condition,
                                        const ObjectMetadata& metadata = {});
  [[nodiscard]] Result<MultipartUpload> begin_upload(const std::string& key, const ObjectMetadata& metadata = {});
  // Uploads the part after those in `upload.etags`.
  [[nodiscard]] Result<std::string> put_part(const MultipartUpload& upload, std::string_view bytes);
  [[nodiscard]] Result<std::string> complete(const MultipartUpload& upload, const WriteCondition& condition);
  [[nodiscard]] Result<> abort(const MultipartUpload& upload);
  [[nodiscard]] Result<> put_tags(const std::string& key, const std::map<std::string, std::string>& tags);
  [[nodiscard]] Result<std::string> get(const std::string& key, ByteRange range);
  [[nodiscard]] Result<ObjectInfo> head(const std::string& key);
  [[nodiscard]] Result<std::string> read_metadata(const std::string& key, const std::string& name);
  [[nodiscard]] Result<ListPage> list(const ListRequest& listing);
  [[nodiscard]] Result<> remove(const std::string& key);

 private:
  [[nodiscard]] std::string name_of(std::string_view key) const;
  [[nodiscard]] http::ClientRequest request_for(std::string method, std::string_view key, const std::string& query,
                                                std::string_view body = {}) const;
  void add_customer_key(http::ClientRequest& request) const;
  void add_object_headers(http::ClientRequest& request, const ObjectMetadata& metadata) const;
  // An error response is an error.
  [[nodiscard]] Result<http::ClientResponse> send_once(http::ClientRequest request, std::string_view key);
  // Repeats `attempt`, which returns a Result, after transient errors.
  template <typename F>
  auto with_retries(F attempt);
  [[nodiscard]] Result<http::ClientResponse> send(const http::ClientRequest& request, std::string_view key);

  S3Context& context_;
  HttpSend send_;
};

}  // namespace dohle::objects
