#include <controller/security/scram_control.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <metadata/error_responses.h>
#include <metadata/scram.h>
#include <protocol/messages/alter_user_scram_credentials_request.h>
#include <protocol/messages/remove_user_scram_credential_record.h>
#include <protocol/messages/user_scram_credential_record.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;
using Request = protocol::AlterUserScramCredentialsRequest;

ApiError check_key(const ControlView& view, std::string_view user, std::int8_t mechanism) {
  if (!view.version().has_scram()) {
    return {ErrorCode::kUnsupportedVersion, "The metadata.version of this cluster is too old for SCRAM credentials."};
  }
  if (user.empty()) return {ErrorCode::kUnacceptableCredential, "A user must have a name."};
  if (!scram_name(mechanism)) {
    return {ErrorCode::kUnsupportedSaslMechanism, "The mechanism is neither SCRAM-SHA-256 nor SCRAM-SHA-512."};
  }
  return {};
}

ApiError check(const ControlView& view, const Request::ScramCredentialDeletion& deletion) {
  if (ApiError error = check_key(view, deletion.name, deletion.mechanism); error.failed()) return error;
  const ScramKey key{deletion.mechanism, deletion.name.str()};
  if (view.image.security().scram.contains(key)) return {};
  return {ErrorCode::kResourceNotFound, "There is no such credential."};
}

ApiError check(const ControlView& view, const Request::ScramCredentialUpsertion& upsertion) {
  if (ApiError error = check_key(view, upsertion.name, upsertion.mechanism); error.failed()) return error;
  if (upsertion.iterations < kMinScramIterations) return {ErrorCode::kUnacceptableCredential, "Too few iterations"};
  if (upsertion.iterations > kMaxScramIterations) return {ErrorCode::kUnacceptableCredential, "Too many iterations"};
  // There is no key without one, and Kafka has no better error for it.
  if (upsertion.salted_password.empty()) return ApiError::without_message(ErrorCode::kUnknownServerError);
  return {};
}

protocol::RemoveUserScramCredentialRecord record_of(const Request::ScramCredentialDeletion& asked) {
  return {.name = asked.name, .mechanism = asked.mechanism};
}

protocol::UserScramCredentialRecord record_of(const Request::ScramCredentialUpsertion& asked) {
  const auto mechanism = static_cast<ScramMechanism>(asked.mechanism);
  return to_record(asked.name, mechanism,
                   make_credential(mechanism, asked.salted_password.get(), asked.salt.get(), asked.iterations));
}

}  // namespace

Decision<protocol::AlterUserScramCredentialsResponse> alter_scram_credentials(const ControlView& view,
                                                                              const Request& request) {
  std::map<std::string, Decision<ApiError>> changes;  // by user
  const auto add = [&](const auto& asked) {
    Decision<ApiError>& change = changes[asked.name.str()];
    if (!change.records.empty()) {
      change = {.response = {ErrorCode::kDuplicateResource, "A user may be named once in a request."}};
    }
    if (!change.response.failed()) change.response = check(view, asked);
    if (!change.response.failed()) change.records.add(record_of(asked), 0);
  };
  std::ranges::for_each(request.deletions, add);
  std::ranges::for_each(request.upsertions, add);
  Decision<protocol::AlterUserScramCredentialsResponse> decision;
  for (auto& [user, change] : changes) {
    auto& result = decision.response.results.emplace_back();
    result.user = user;
    set_error(result, change.response);
    decision.records.append(std::move(change.records));
  }
  return decision;
}

}  // namespace dohle::metadata
