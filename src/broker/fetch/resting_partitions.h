// RestingPartitions: watches, for the fetch sessions of all shards, those partitions of this one that rest.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include <base/ids.h>
#include <runtime/per_shard.h>

#include "fetch/fetch_session.h"
#include "shard/broker_shard.h"

namespace dohle::broker {

class RestingPartitions final : public RestWatcher {
 public:
  RestingPartitions(BrokerShard& here, const runtime::PerShard<RestingPartitions>& all,
                    const runtime::PerShard<FetchSessions>& sessions);
  RestingPartitions(const RestingPartitions&) = delete;
  RestingPartitions& operator=(const RestingPartitions&) = delete;
  ~RestingPartitions() override;

  // For a session of this shard, wherever the partitions live.
  void watch(std::int32_t session_id, std::vector<RestingPartition> partitions) override;
  void forget(std::int32_t session_id) override;

  // The partitions are about to go: none is watched from now on.
  void close();

 private:
  class Watch;
  struct News {
    std::int32_t session_id;
    TopicIdPartition partition;
    FetchPlace place;
  };

  void place(std::int32_t session_id, std::span<const RestingPartition> partitions);
  void note(const News& news);
  void tell_news();

  BrokerShard& here_;
  const runtime::PerShard<RestingPartitions>& all_shards_;
  const runtime::PerShard<FetchSessions>& sessions_;
  std::map<std::int32_t, std::map<TopicIdPartition, Watch>> by_session_;
  std::vector<News> news_;  // told together, soon
  bool closed_ = false;
};

}  // namespace dohle::broker
