#include "cluster/group_offsets.h"

#include <utility>

#include <client/share_admin.h>

namespace dohle::backup {

using runtime::Task;

Task<client::Answer<GroupOffsets>> read_group_offsets(client::Admin& admin, std::string group, bool is_share_group) {
  GroupOffsets offsets;
  if (is_share_group) {
    const auto listed = co_await client::list_share_group_offsets(admin, std::move(group));
    if (!listed && listed.error().code == protocol::ErrorCode::kGroupIdNotFound) co_return offsets;
    DOHLE_CO_TRY(listed);
    for (const auto& [partition, share] : *listed) {
      DOHLE_CO_TRY(share);
      if (share->start_offset >= 0) offsets[partition] = {share->start_offset};
    }
    co_return offsets;
  }
  DOHLE_CO_ASSIGN(auto listed, co_await admin.list_group_offsets(std::move(group), std::nullopt));
  for (auto& [partition, committed] : listed) {
    DOHLE_CO_TRY(committed);
    if (committed->offset >= 0) offsets[partition] = {committed->offset, std::move(committed->metadata)};
  }
  co_return offsets;
}

Task<client::Answer<>> write_group_offsets(client::Admin& admin, std::string name, const Group& group) {
  client::Answer<client::PerPartition<void>> written;
  if (group.is_share_group) {
    std::map<TopicPartition, std::int64_t> starts;
    for (const auto& [partition, start] : group.offsets) starts[partition] = start.offset;
    written = co_await client::alter_share_group_offsets(admin, name, std::move(starts));
  } else {
    // Without leader epochs: those of the source mean nothing on the target.
    client::Offsets commits;
    for (const auto& [partition, commit] : group.offsets) commits[partition] = {commit.offset, -1, commit.metadata};
    written = co_await admin.alter_group_offsets(name, std::move(commits));
  }
  DOHLE_CO_TRY(written);
  for (const auto& [partition, outcome] : *written) DOHLE_CO_TRY(outcome);
  DOHLE_CO_ASSIGN(GroupOffsets stored, co_await read_group_offsets(admin, name, group.is_share_group));
  for (const auto& [partition, wanted] : group.offsets) {
    if (stored[partition].offset != wanted.offset || stored[partition].metadata != wanted.metadata)
      co_return client::failure(protocol::ErrorCode::kRequestTimedOut, "The target returns other offsets");
  }
  co_return client::Answer<>{};
}

}  // namespace dohle::backup
