#include "fetch/session_home.h"

#include <utility>

#include <runtime/shard.h>

#include "shard/broker.h"
#include "shard/broker_shard.h"

namespace dohle::broker {

SessionHome::SessionHome(BrokerShard& here, const runtime::PerShard<FetchSessions>& sessions, std::int32_t session_id)
    : home_(&here) {
  Broker& broker = here.broker();
  if (session_id > kNoFetchSession) home_ = &broker.at(FetchSessions::shard_of(session_id, broker.shard_count()));
  sessions_ = &sessions.at(home_->index());
}

runtime::Task<FetchPlan> SessionHome::begin(FetchSessionRequest request) {
  return runtime::submit_to(home_->shard(),
                            [home = home_, sessions = sessions_, request = std::move(request)]() mutable {
                              return sessions->begin(std::move(request), home->shard().clock().now());
                            });
}

runtime::Task<std::optional<FetchPlan>> SessionHome::renew(SeenSession seen) {
  return runtime::submit_to(home_->shard(), [sessions = sessions_, seen] { return sessions->renew(seen); });
}

void SessionHome::ring_at_news(SeenSession seen, std::function<void()> bell) {
  auto ask = [sessions = sessions_, seen, bell = std::move(bell)]() mutable {
    sessions->ring_at_news(seen, std::move(bell));
  };
  runtime::Executor& executor = home_->shard().executor();
  if (executor.is_current()) return ask();
  executor.post(std::move(ask));
}

runtime::Task<std::vector<bool>> SessionHome::finish(const FetchPlan& plan, std::vector<FetchedState> states,
                                                     std::vector<RestingPartition> at_end) {
  return runtime::submit_to(
      home_->shard(), [sessions = sessions_, &plan, states = std::move(states), at_end = std::move(at_end)]() mutable {
        return sessions->finish(plan, states, std::move(at_end));
      });
}

}  // namespace dohle::broker
