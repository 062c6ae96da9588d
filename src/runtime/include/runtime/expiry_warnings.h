// The warnings in the log about base/expiry.h's list.
#pragma once

#include <runtime/shard.h>

namespace dohle::runtime {

// Logs each entry when its warning time has come and when it has expired, and again once a day. It checks at least
// once a minute, for as long as the shard runs. Called on that shard, once in a process.
void start_expiry_warnings(Shard& shard);

}  // namespace dohle::runtime
