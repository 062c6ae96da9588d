// An object store in a bucket of Amazon S3 or a compatible server.
//
// Requests, digests and the refresh of credentials run on the store's own threads, each with one connection. It uses
// real sockets, so it does not run in simulation.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <http/client.h>
#include <objects/object_store.h>
#include <runtime/file_system.h>
#include <runtime/io_thread.h>
#include <security/aws/credentials.h>

namespace dohle::objects {

struct S3Options {
  std::string bucket;
  std::string region = {};     // empty: AWS_REGION, AWS_DEFAULT_REGION, the profile's, or us-east-1
  std::string endpoint = {};   // empty: AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL, or Amazon's for the region
  bool is_path_style = false;  // also used where the bucket cannot be part of the host name
  security::CredentialsOptions credentials = {};
  security::Environment environment = security::process_environment();
  http::ClientOptions http = {};  // for S3 and STS; the JVM's options are the defaults

  std::string server_side_encryption = {};  // "AES256" or "aws:kms"
  std::string kms_key_id = {};
  std::string customer_key = {};  // SSE-C: 32 bytes
  std::string canned_acl = {};
  std::string storage_class = {};
  bool sends_md5 = false;  // in addition to the SHA-256 that is signed
  // In a bucket with versioning: list() returns every version of each object, newest first, and get() reads the
  // oldest. Both ignore delete markers. This recovers objects that are written only once.
  bool reads_first_versions = false;

  Timeouts timeouts = {};        // for each attempt
  std::int64_t max_retries = 3;  // after transient errors
  runtime::Duration retry_backoff = std::chrono::milliseconds(200);
};

// Sends nothing yet, but may read the profile's files. There are as many requests in flight as `threads`, at least one;
// more calls wait in order. `files` and `clock` are used from those threads, and outlive the store. Fails with
// kInvalidConfig, or with kUnsupported if libcurl is not installed.
[[nodiscard]] Result<std::unique_ptr<ObjectStore>> make_s3_store(
    S3Options options, std::vector<std::unique_ptr<runtime::IoThread>> threads, runtime::FileSystem& files,
    const runtime::Clock& clock);

}  // namespace dohle::objects
