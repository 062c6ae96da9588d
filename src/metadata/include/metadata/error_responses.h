// The response to a request that fails as a whole, in the shape that Kafka gives it for each API.
#pragma once

#include <metadata/config_validator.h>
#include <metadata/controller_channel.h>

namespace dohle::metadata {

// Sets the error code of a response or of one of its results, and the message if it has one.
template <typename Result>
void set_error(Result& result, const ApiError& error) {
  result.error_code = error.number();
  if constexpr (requires { result.error_message; }) {
    result.error_message.reset();
    if (error.message) result.error_message = *error.message;
  }
}

// For APIs whose response has a top-level error code and needs nothing else.
template <typename Request>
[[nodiscard]] Request::Response error_response(const Request& /*request*/, const ApiError& error) {
  typename Request::Response response;
  set_error(response, error);
  return response;
}

// For APIs that report the error for each item of the request.
#define DOHLE_X(name) \
  [[nodiscard]] protocol::name##Response error_response(const protocol::name##Request& request, const ApiError& error);
DOHLE_X(AlterClientQuotas)
DOHLE_X(AlterPartitionReassignments)
DOHLE_X(AlterUserScramCredentials)
DOHLE_X(CreateAcls)
DOHLE_X(CreatePartitions)
DOHLE_X(CreateTopics)
DOHLE_X(DeleteAcls)
DOHLE_X(DeleteTopics)
DOHLE_X(ElectLeaders)
#undef DOHLE_X

}  // namespace dohle::metadata
