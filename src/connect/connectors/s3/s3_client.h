// S3Client: an ObjectStore over the REST API of S3.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <connect/connector.h>
#include <http/client.h>

#include "connectors/s3/aws_credentials.h"
#include "connectors/s3/object_store.h"

namespace dohle::connect {

// Where a bucket's objects are.
struct BucketAddress {
  http::Url server;
  std::string path;  // "/BUCKET" with path-style access, otherwise empty
};
// By s3.bucket.name, s3.region, store.url and s3.path.style.access.enabled. No I/O.
[[nodiscard]] Result<BucketAddress> bucket_address(const Config& config);
// The text of the first element with that name, with the predefined entities decoded; empty if there is none.
[[nodiscard]] std::string xml_element_text(std::string_view xml, std::string_view name);

class S3Client final : public ObjectStore {
 public:
  // Sends nothing yet. The clock outlives the client.
  [[nodiscard]] static Result<std::unique_ptr<S3Client>> make(const Config& config, AwsCredentials credentials,
                                                              const runtime::Clock& clock);
  // Whether the bucket exists and the credentials are valid. Needs no permission on the bucket.
  [[nodiscard]] Result<> check_bucket();

  Result<> put(const std::string& key, std::string_view bytes) override;
  Result<std::string> begin_upload(const std::string& key) override;
  Result<std::string> put_part(const std::string& key, const std::string& upload_id, std::size_t number,
                               std::string_view bytes) override;
  Result<> complete_upload(const std::string& key, const std::string& upload_id,
                           const std::vector<std::string>& etags) override;
  void abort_upload(const std::string& key, const std::string& upload_id) override;
  Result<> put_tags(const std::string& key, const PropertyMap& tags) override;
  void cancel() override;

 private:
  S3Client(const Config& config, AwsCredentials credentials, const runtime::Clock& clock);
  [[nodiscard]] http::ClientRequest request_for(std::string method, const std::string& key, const std::string& query,
                                                std::string_view body = {}) const;
  // An error response is an error; the message then has S3's error code.
  [[nodiscard]] Result<http::ClientResponse> send_once(http::ClientRequest request);
  [[nodiscard]] Result<http::ClientResponse> send(const http::ClientRequest& request);

  AwsCredentials credentials_;
  const runtime::Clock& clock_;
  std::string region_;
  bool sends_digest_;
  std::int64_t max_retries_;
  runtime::Duration retry_backoff_;
  std::vector<http::Header> customer_key_headers_;  // on every request that carries data
  std::vector<http::Header> object_headers_;        // on a request that creates an object; includes the former
  BucketAddress address_;
  std::unique_ptr<http::Client> client_;
  runtime::Cancellation cancellation_;
};

}  // namespace dohle::connect
