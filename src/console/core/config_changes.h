// Changes to configurations, and the errors in the responses to admin requests.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include <client/admin.h>
#include <protocol/admin_requests.h>

namespace dohle::console {

using protocol::ConfigScope;

// The error of one item of a response, with the broker's message if it has one.
[[nodiscard]] inline client::Answer<> check_error(std::int16_t code, const std::optional<Text>& message = {}) {
  if (code == 0) return {};
  return client::failure(code, message ? message->str() : "");
}

// Fails with the first resource that was rejected.
[[nodiscard]] inline runtime::Task<client::Answer<>> alter_configs(client::Admin& admin,
                                                                   protocol::IncrementalAlterConfigsRequest request) {
  DOHLE_CO_ASSIGN(const auto replies, co_await admin.incremental_alter_configs(std::move(request)));
  for (const auto& reply : replies) {
    for (const auto& result : reply->responses) DOHLE_CO_TRY(check_error(result.error_code, result.error_message));
  }
  co_return client::Answer<>{};
}

}  // namespace dohle::console
