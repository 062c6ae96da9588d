// Turns the client's errors into those of this module.
#pragma once

#include <expected>
#include <string_view>
#include <type_traits>
#include <utility>

#include <base/result.h>
#include <client/kafka_error.h>
#include <fmt/format.h>

namespace dohle::backup {

// The code of every error of a cluster that new metadata, or time, may resolve.
inline constexpr Errc kClusterChanged = Errc::kNotLeader;

[[nodiscard]] inline bool is_temporary(const client::KafkaError& error) {
  return error.is_retriable() || error.code == protocol::ErrorCode::kBrokerNotAvailable ||
         error.code == protocol::ErrorCode::kOffsetOutOfRange;
}

// `action` follows "Failed to".
[[nodiscard]] inline Error error_of(const client::KafkaError& error, std::string_view action) {
  return {is_temporary(error) ? kClusterChanged : Errc::kInvalidRequest,
          fmt::format("Failed to {}: {}", action, error.message)};
}

template <typename T>
[[nodiscard]] Result<T> result_of(client::Answer<T> answer, std::string_view action) {
  if (!answer) return fail(error_of(answer.error(), action));
  if constexpr (std::is_void_v<T>) {
    return {};
  } else {
    return std::move(*answer);
  }
}

}  // namespace dohle::backup
