// Deletes a group of any type.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include <client/admin_results.h>
#include <protocol/messages/delete_groups_request.h>

namespace dohle::client {

// With its offsets. Fails with kNonEmptyGroup if it has members.
[[nodiscard]] inline runtime::Task<Answer<>> delete_group(Admin& admin, std::string group) {
  protocol::DeleteGroupsRequest request{.groups_names = {group}};
  const auto error_of = [](const auto& body) {
    return body.results.empty() ? std::int16_t{0} : body.results.front().error_code;
  };
  DOHLE_CO_ASSIGN(const auto reply,
                  co_await admin.call_coordinator(CoordinatorType::kGroup, group, std::move(request), error_of));
  co_return check_items(reply->results);
}

}  // namespace dohle::client
