// Why a request of a group's member is refused: Kafka's code, and the text that goes with it.
#pragma once

#include <expected>
#include <string>
#include <utility>

#include <protocol/error_code.h>

namespace dohle::coordinator {

struct GroupError {
  protocol::ErrorCode code = protocol::ErrorCode::kUnknownServerError;
  std::string message;
};

template <typename T = void>
using GroupResult = std::expected<T, GroupError>;

[[nodiscard]] inline std::unexpected<GroupError> refuse(protocol::ErrorCode code, std::string message = {}) {
  return std::unexpected(GroupError{code, std::move(message)});
}

[[nodiscard]] inline std::unexpected<GroupError> invalid_request(std::string message) {
  return refuse(protocol::ErrorCode::kInvalidRequest, std::move(message));
}

}  // namespace dohle::coordinator
