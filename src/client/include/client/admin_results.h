// Admin responses for callers that treat the error of any item as the failure of the whole call.
#pragma once

#include <utility>

#include <client/admin.h>

namespace dohle::client {

// Fails with the first error.
[[nodiscard]] Answer<> check_items(const auto& items) {
  for (const auto& item : items) DOHLE_TRY(outcome_of(item));
  return {};
}

// Fails with the first resource that was rejected.
[[nodiscard]] inline runtime::Task<Answer<>> alter_configs(Admin& admin,
                                                           protocol::IncrementalAlterConfigsRequest request) {
  DOHLE_CO_ASSIGN(const auto replies, co_await admin.incremental_alter_configs(std::move(request)));
  for (const auto& reply : replies) DOHLE_CO_TRY(check_items(reply->responses));
  co_return Answer<>{};
}

// Calls visit(resource, config) for each described config, up to the first resource that was rejected.
[[nodiscard]] runtime::Task<Answer<>> for_each_config(Admin& admin, protocol::DescribeConfigsRequest request,
                                                      auto visit) {
  DOHLE_CO_ASSIGN(const auto replies, co_await admin.describe_configs(std::move(request)));
  for (const auto& reply : replies) {
    for (const auto& resource : reply->results) {
      DOHLE_CO_TRY(outcome_of(resource));
      for (const auto& config : resource.configs) visit(resource, config);
    }
  }
  co_return Answer<>{};
}

}  // namespace dohle::client
