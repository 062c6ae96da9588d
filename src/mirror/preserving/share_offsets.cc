#include <mirror/preserving/share_offsets.h>

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include <client/share_admin.h>
#include <fmt/format.h>
#include <mirror/describing/cluster_admin.h>

namespace dohle::mirror {
namespace {

runtime::Task<client::Answer<>> copy_share_group(client::Admin& source, client::Admin& target, std::string group,
                                                 const NameFilter& copies_topic) {
  DOHLE_CO_ASSIGN(const auto originals, co_await client::list_share_group_offsets(source, group));
  DOHLE_CO_ASSIGN(const auto copies, co_await list_group_offsets(target, group, true));
  const auto copied_offset = [&copies](const TopicPartition& partition) {
    const auto copy = copies.find(partition);
    return copy == copies.end() || !copy->second ? -1 : copy->second->offset;
  };
  std::map<TopicPartition, std::int64_t> outdated;
  for (const auto& [partition, original] : originals) {
    if (!copies_topic(partition.topic)) continue;
    DOHLE_CO_TRY(original);
    if (original->start_offset < 0 || original->start_offset == copied_offset(partition)) continue;
    outdated[partition] = client::kLatestTimestamp;
  }
  if (outdated.empty()) co_return client::Answer<>{};
  client::Offsets starts;
  for (const auto& [partition, end] : co_await target.list_offsets(std::move(outdated))) {
    DOHLE_CO_TRY(end);
    const std::int64_t start = std::min(originals.at(partition)->start_offset, end->offset);
    if (start != copied_offset(partition)) starts[partition].offset = start;
  }
  if (starts.empty()) co_return client::Answer<>{};
  co_return co_await alter_group_offsets(target, group, true, std::move(starts));
}

}  // namespace

runtime::Task<client::Answer<>> copy_share_offsets(client::Admin& source, client::Admin& target,
                                                   NameFilter copies_group, NameFilter copies_topic) {
  client::Answer<> outcome;
  const auto note = [&outcome](std::string_view what, const client::KafkaError& error) {
    if (outcome) outcome = client::failure(error.code, fmt::format("Failed to copy {}: {}", what, error.message));
  };
  const GroupList listed = co_await list_groups(source);
  for (const auto& [broker, error] : listed.errors) note("the offsets of share groups", error);
  for (const auto& [name, group] : listed.groups) {
    if (!group.is_share_group || !copies_group(name)) continue;
    const auto copied = co_await copy_share_group(source, target, name, copies_topic);
    if (!copied) note("the offsets of the share group " + name, copied.error());
  }
  co_return outcome;
}

}  // namespace dohle::mirror
