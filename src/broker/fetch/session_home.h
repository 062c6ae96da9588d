// SessionHome: the fetch session of a request, on whichever shard it lives.
#pragma once

#include <cstdint>

#include <runtime/per_shard.h>

#include "fetch/fetch_session.h"
#include "shard/broker_shard.h"

namespace dohle::broker {

struct SessionHome {
  // `session_id` as the request names it: it says which shard opened the session. New ones are opened here.
  SessionHome(BrokerShard& here, const runtime::PerShard<FetchSessions>& all, std::int32_t session_id)
      : shard(session_id > kNoFetchSession
                  ? here.broker().at(FetchSessions::shard_of(session_id, here.broker().shard_count())).shard()
                  : here.shard()),
        sessions(all.at(shard.id())) {}

  runtime::Shard& shard;
  FetchSessions& sessions;  // use only on `shard`
};

}  // namespace dohle::broker
