// Router: calls the coordinator of a key, a group id or a transactional id, on the shard of the key's partition. Each
// shard has its own.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <coordinator/group/java_string.h>
#include <runtime/per_shard.h>
#include <runtime/shard.h>

namespace dohle::coordinator {

// The partitions of a coordinator's topic, as one shard knows them.
struct Placement {
  // Their number; the configured one until the topic exists.
  std::function<std::int32_t()> partitions;
  // Any shard for a partition that is not on this node: its coordinator responds with NOT_COORDINATOR.
  std::function<std::size_t(std::int32_t partition)> shard_of;
  // Whether another broker may have taken over without this one knowing, and the check that settles it. May be empty.
  std::function<bool()> is_in_doubt;
  std::function<runtime::Task<bool>(std::int32_t partition)> still_leads;
};

// Keys, and arguments that are passed by reference, must outlive the returned tasks.
template <typename Coordinator>
class Router {
 public:
  // The references must outlive this object. `coordinators` is first used by a call.
  Router(runtime::Shards& shards, const runtime::PerShard<Coordinator>& coordinators, Placement placement)
      : shards_(shards), coordinators_(coordinators), placement_(std::move(placement)) {}

  [[nodiscard]] std::int32_t partition_for(std::string_view key) const {
    return partition_for_group(key, placement_.partitions());
  }

  // Calls `method` with the key's partition and `args`.
  template <typename R, typename... Params>
  [[nodiscard]] runtime::Task<R> call(std::string_view key,
                                      runtime::Task<R> (Coordinator::*method)(std::int32_t, Params...),
                                      std::type_identity_t<Params>... args) {
    std::int32_t partition = partition_for(key);
    const std::size_t shard = placement_.shard_of(partition);
    if (placement_.is_in_doubt && placement_.is_in_doubt()) {
      if (!co_await placement_.still_leads(partition)) partition = kUnledPartition;
    }
    co_return co_await runtime::submit_to(
        shards_.at(shard), [&] { return (coordinators_.at(shard).*method)(partition, std::forward<Params>(args)...); });
  }

  // Calls `method` once for the keys of each partition, and concatenates the results in the order of the partitions.
  template <typename Rows, typename Context>
  [[nodiscard]] runtime::Task<Rows> call_by_partition(
      std::vector<std::string> keys,
      runtime::Task<Rows> (Coordinator::*method)(std::int32_t, Context, std::vector<std::string>), Context context) {
    std::map<std::int32_t, std::vector<std::string>> by_partition;
    for (const std::string& key : keys) by_partition[partition_for(key)].push_back(key);
    Rows all;
    for (const auto& [partition, subset] : by_partition) {
      Rows part = co_await call(subset.front(), method, context, subset);
      std::ranges::move(part, std::back_inserter(all));
    }
    co_return all;
  }

  // Calls `method` on every shard, and concatenates the `rows` of the responses. The first error replaces them all.
  template <typename Response, typename Rows, typename... Params>
  [[nodiscard]] runtime::Task<Response> call_all(Rows Response::* rows,
                                                 runtime::Task<Response> (Coordinator::*method)(Params...),
                                                 std::type_identity_t<Params>... args) {
    Response all;
    for (std::size_t shard = 0; shard < shards_.size(); ++shard) {
      Response part =
          co_await runtime::submit_to(shards_.at(shard), [&] { return (coordinators_.at(shard).*method)(args...); });
      if (part.error_code != 0) co_return part;
      std::ranges::move(part.*rows, std::back_inserter(all.*rows));
    }
    co_return all;
  }

 private:
  // Every coordinator responds to it with NOT_COORDINATOR.
  static constexpr std::int32_t kUnledPartition = -1;

  runtime::Shards& shards_;
  const runtime::PerShard<Coordinator>& coordinators_;
  Placement placement_;
};

}  // namespace dohle::coordinator
