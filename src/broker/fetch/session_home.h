// SessionHome: the fetch session of a request, on whichever shard it lives.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include <runtime/per_shard.h>
#include <runtime/task.h>

#include "fetch/fetch_session.h"
#include "shard/broker_shard.h"

namespace dohle::broker {

class SessionHome {
 public:
  // `session_id` as the request names it: it says which shard opened the session. New ones are opened here.
  SessionHome(BrokerShard& here, const runtime::PerShard<FetchSessions>& sessions, std::int32_t session_id);

  // See FetchSessions.
  [[nodiscard]] runtime::Task<FetchPlan> begin(FetchSessionRequest request);
  [[nodiscard]] runtime::Task<std::optional<FetchPlan>> renew(SeenSession seen);
  // `bell` is called there.
  void ring_at_news(SeenSession seen, std::function<void()> bell);
  // `plan` outlives the task.
  [[nodiscard]] runtime::Task<std::vector<bool>> finish(const FetchPlan& plan, std::vector<FetchedState> states,
                                                        std::vector<RestingPartition> at_end);

 private:
  BrokerShard* home_;
  FetchSessions* sessions_;
};

}  // namespace dohle::broker
