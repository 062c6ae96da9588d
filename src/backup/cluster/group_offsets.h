// Reads and writes the offsets of consumer groups and share groups alike.
#pragma once

#include <map>
#include <string>

#include <backup/stored/format.h>
#include <client/admin.h>

namespace dohle::backup {

using GroupOffsets = std::map<TopicPartition, GroupOffset>;

// A group that does not exist has none.
[[nodiscard]] runtime::Task<client::Answer<GroupOffsets>> read_group_offsets(client::Admin& admin, std::string group,
                                                                             bool is_share_group);
// For a group without members. Succeeds only if they are read back. `group` outlives the call.
[[nodiscard]] runtime::Task<client::Answer<>> write_group_offsets(client::Admin& admin, std::string name,
                                                                  const Group& group);

}  // namespace dohle::backup
