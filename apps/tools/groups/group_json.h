// --json for the tools that list and describe groups. All types of group have the same members.
#pragma once

#include <string>
#include <vector>

#include "cli/tool.h"
#include "groups/group_text.h"

namespace dohle::app {

[[nodiscard]] Json group_list_json(const std::vector<ListRow>& rows);
void print_groups_as_json(const std::vector<ListRow>& rows);

// The state, members and offsets of a group. `type` is "consumer", "share" or "streams".
[[nodiscard]] Task<Answer<Json>> describe_group_json(Admin& admin, std::string type, std::string id);
// Prints them for each group.
[[nodiscard]] Task<Answer<>> describe_groups_as_json(Admin& admin, std::string type, Names groups);

}  // namespace dohle::app
