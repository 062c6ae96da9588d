#include "core/outcome.h"

#include <base/text_encoding.h>

namespace dohle::rest {
namespace {

int api_code_of(const client::KafkaError& error) {
  using enum protocol::ErrorCode;
  if (error.is_authentication_failure()) return kNotAuthenticated;
  switch (error.code) {
    case kTopicAuthorizationFailed:
    case kGroupAuthorizationFailed:
    case kClusterAuthorizationFailed:
      return kNotAuthorized;
    case kUnknownTopicOrPartition:
      return rest::kUnknownTopicOrPartition;
    case kGroupIdNotFound:
      return kGroupNotFound;
    case kRebalanceInProgress:
    case kIllegalGeneration:
    case kUnknownMemberId:
    case kInvalidRecordState:
      return kIllegalState;
    case kBrokerNotAvailable:
      return rest::kBrokerNotAvailable;
    case kUnknownServerError:
      return kKafkaError;
    default:
      return error.is_retriable() ? kRetriable : kRejectedByKafka;
  }
}

}  // namespace

ApiError::ApiError(const client::KafkaError& error) : ApiError(api_code_of(error), error.message) {}

Json ApiError::to_json() const {
  return Json::object({{"error_code", code}, {"message", replace_invalid_utf8(message)}});
}

}  // namespace dohle::rest
