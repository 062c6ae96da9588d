// Requests to an issuer's endpoint that are made for each login: introspection, user info and tokens.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <base/json.h>
#include <runtime/sync.h>

#include "sasl/oauth/endpoint.h"

namespace dohle::security {

// Sends up to four requests at a time, off the shard. A thread starts when it is first needed. The arguments must
// outlive the pool.
class EndpointPool {
 public:
  EndpointPool(const OAuthEndpoint& endpoint, const SaslRuntime& runtime);

  // As OAuthEndpointClient::fetch(), where the response must be a JSON object. An empty `authorization` stands for the
  // endpoint's own. Fails with kTimedOut if too many requests wait, or if this one has waited for the whole timeout.
  [[nodiscard]] runtime::Task<Result<Json>> fetch(std::string authorization, std::string body);
  void cancel();

 private:
  struct Worker {
    Worker(const OAuthEndpoint& endpoint, const SaslRuntime& runtime) : client(endpoint, runtime, "sasl-issuer") {}
    OAuthEndpointClient client;
    runtime::Mutex turn;
    runtime::Gate requests;
  };

  const OAuthEndpoint& endpoint_;
  runtime::Clock& clock_;
  std::vector<std::unique_ptr<Worker>> workers_;
};

}  // namespace dohle::security
