#include <controller/security/scram_control.h>

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <metadata/error_responses.h>
#include <metadata/scram.h>
#include <protocol/messages/alter_user_scram_credentials_request.h>
#include <protocol/messages/remove_delegation_token_record.h>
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

// What becomes of a user; the pointers say what was asked for last and is in order.
struct Change {
  ApiError error;
  const Request::ScramCredentialDeletion* deletion = nullptr;
  const Request::ScramCredentialUpsertion* upsertion = nullptr;
};

template <typename Asked>
void note(const ControlView& view, const Asked& asked, const Asked* Change::* as, std::map<std::string, Change>& out) {
  Change& change = out[asked.name.str()];
  if (change.error.failed()) return;
  if (change.deletion != nullptr || change.upsertion != nullptr) {
    change.error = {ErrorCode::kDuplicateResource, "A user may be named once in a request."};
    return;
  }
  change.error = check(view, asked);
  change.*as = &asked;
}

void write(const Change& change, RecordList& out) {
  if (change.deletion != nullptr) {
    protocol::RemoveUserScramCredentialRecord record;
    record.name = change.deletion->name.str();
    record.mechanism = change.deletion->mechanism;
    out.add(record, 0);
    return;
  }
  const auto& asked = *change.upsertion;
  const auto mechanism = static_cast<ScramMechanism>(asked.mechanism);
  out.add(to_record(asked.name, mechanism,
                    make_credential(mechanism, asked.salted_password.get(), asked.salt.get(), asked.iterations)),
          0);
}

bool deletes_last_credential(const ControlView& view, const Change& change) {
  if (change.deletion == nullptr) return false;
  const bool is_sha256 = change.deletion->mechanism == std::to_underlying(ScramMechanism::kSha256);
  const ScramMechanism other = is_sha256 ? ScramMechanism::kSha512 : ScramMechanism::kSha256;
  return !view.image.security().scram.contains(ScramKey{std::to_underlying(other), change.deletion->name.str()});
}

void remove_tokens_of(const ControlView& view, const std::set<std::string>& owners, RecordList& out) {
  for (auto [id, token] : view.image.security().delegation_tokens) {
    if (!owners.contains(token->owner)) continue;
    protocol::RemoveDelegationTokenRecord record;
    record.token_id = token->id;
    out.add(record, 0);
  }
}

}  // namespace

Decision<protocol::AlterUserScramCredentialsResponse> alter_scram_credentials(const ControlView& view,
                                                                              const Request& request) {
  std::map<std::string, Change> changes;
  for (const auto& deletion : request.deletions) note(view, deletion, &Change::deletion, changes);
  for (const auto& upsertion : request.upsertions) note(view, upsertion, &Change::upsertion, changes);
  Decision<protocol::AlterUserScramCredentialsResponse> decision;
  std::set<std::string> deleted_principals;
  for (const auto& [user, change] : changes) {
    auto& result = decision.response.results.emplace_back();
    result.user = user;
    set_error(result, change.error);
    if (change.error.failed()) continue;
    write(change, decision.records);
    if (deletes_last_credential(view, change)) deleted_principals.insert("User:" + user);
  }
  remove_tokens_of(view, deleted_principals, decision.records);
  return decision;
}

}  // namespace dohle::metadata
