// DescribeUserScramCredentials (50): who has credentials, of which mechanism and with how many iterations; never more
// (KIP-554).
#include <map>
#include <string>

#include <fmt/format.h>

#include <protocol/messages/describe_user_scram_credentials_request.h>

#include "handlers/handlers.h"

namespace dohle::broker {

Answer<protocol::DescribeUserScramCredentialsResponse> handle_describe_user_scram_credentials(
    RequestContext& ctx, const protocol::DescribeUserScramCredentialsRequest& request) {
  using protocol::ErrorCode;
  protocol::DescribeUserScramCredentialsResponse out;
  const auto image = ctx.here.image();
  std::map<std::string, int> asked;
  if (request.users) {
    for (const auto& user : *request.users) ++asked[user.name.str()];
  }
  if (asked.empty()) {
    for (const auto& [key, credential] : image->security().scram) asked[key.user] = 1;
  }
  for (const auto& [user, times] : asked) {
    auto& result = out.results.emplace_back();
    result.user = user;
    if (times > 1) {
      result.error_code = number(ErrorCode::kDuplicateResource);
      result.error_message = fmt::format("The user {} is named {} times.", user, times);
      continue;
    }
    for (const std::int8_t mechanism : {1, 2}) {
      const auto* credential = image->security().scram.find(metadata::ScramKey{mechanism, user});
      if (credential != nullptr) result.credential_infos.push_back({mechanism, (*credential)->iterations, {}});
    }
    if (!result.credential_infos.empty()) continue;
    result.error_code = number(ErrorCode::kResourceNotFound);
    result.error_message = fmt::format("The user {} has no credentials.", user);
  }
  co_return out;
}

}  // namespace dohle::broker
