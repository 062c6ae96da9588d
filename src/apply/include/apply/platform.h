// Platform: the servers that a plan reads and changes.
#pragma once

#include <functional>
#include <string>

#include <base/json.h>
#include <client/admin.h>

namespace dohle::apply {

// A request to a REST API. A null body is not sent. The status 404 fails with kResourceNotFound.
using RestCall = std::function<runtime::Task<client::Answer<Json>>(std::string method, std::string target, Json body)>;

// A server may be missing if the declared state has nothing for it.
struct Platform {
  client::Admin* admin = nullptr;
  RestCall registry = {};
  RestCall connect = {};
};

}  // namespace dohle::apply
