// S3Client: the REST API of S3 as a RestClient.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include <objects/s3_store.h>

#include "rest/rest_client.h"

namespace dohle::objects {

// Where a bucket's objects are.
struct BucketAddress {
  http::Url server;
  std::string path;  // "/BUCKET" with path-style access, otherwise empty
  std::string region;
  std::string ca_bundle = {};  // a PEM file from the environment or the profile
};
// Reads the profile's files.
[[nodiscard]] Result<BucketAddress> bucket_address(const S3Options& options, runtime::FileSystem& files);

class S3Client final : public RestClient {
 public:
  S3Client(RestContext& context, security::HttpSend send, S3Options options, BucketAddress address)
      : RestClient(context, std::move(send)), options_(std::move(options)), address_(std::move(address)) {}

  [[nodiscard]] Result<> check_bucket();
  [[nodiscard]] Result<> put_tags(const std::string& key, const ObjectTags& tags);
  [[nodiscard]] Result<std::string> read_metadata(const std::string& key, const std::string& name);
  // Like get(), but follows S3Options::reads_first_versions.
  [[nodiscard]] Result<std::string> read(const std::string& key, ByteRange range);

  Result<std::string> put(const std::string& key, std::string_view bytes, const WriteCondition& condition,
                          const ObjectMetadata& metadata) override;
  Result<MultipartUpload> begin_upload(const std::string& key, const ObjectMetadata& metadata) override;
  Result<std::string> put_part(MultipartUpload& upload, std::string_view bytes) override;
  Result<std::string> complete(const MultipartUpload& upload, const WriteCondition& condition) override;
  Result<> abort(const MultipartUpload& upload) override;
  Result<ObjectInfo> head(const std::string& key) override;

 private:
  [[nodiscard]] http::ClientRequest object_request(std::string method, const std::string& key) const override;
  [[nodiscard]] http::ClientRequest list_request(const ListRequest& listing) const override;
  [[nodiscard]] std::optional<ListPage> parse_page(std::string_view body) const override;
  void authorize(http::ClientRequest& request, const Credentials& credentials, std::int64_t now_ms) const override;
  std::optional<Error> error_of(const http::ClientRequest& request, const http::ClientResponse& response,
                                std::string_view name) override;

  [[nodiscard]] http::ClientRequest request_for(std::string method, std::string_view key, const std::string& query,
                                                std::string_view body = {}) const;
  // Like send_once(). Sets `error_code` to S3's code for the failure, or clears it.
  [[nodiscard]] Result<http::ClientResponse> attempt(const http::ClientRequest& request, std::string_view key,
                                                     std::string& error_code);
  void add_customer_key(http::ClientRequest& request) const;
  void add_object_headers(http::ClientRequest& request, const ObjectMetadata& metadata) const;

  S3Options options_;
  BucketAddress address_;
};

}  // namespace dohle::objects
