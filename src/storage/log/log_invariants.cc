// The invariants of a log, which are checked after every change of its offsets.
#include <algorithm>

#include <storage/invariant.h>

#include "log/log_state.h"

namespace dohle::storage {

// The high watermark and the flushed end have no order: a log need not flush, and a follower learns the high watermark
// before its own flush. The leader checks that order when it moves the high watermark.
void Log::State::check_invariants() const {
  const Offset last_stable = last_stable_offset();
  DOHLE_INVARIANT(Offset(0) <= log_start);
  DOHLE_INVARIANT(log_start <= last_stable);
  DOHLE_INVARIANT(last_stable <= high_watermark);
  DOHLE_INVARIANT(high_watermark <= log_end);
  DOHLE_INVARIANT(durable.flushed() <= log_end);
  if (invariant_checks != InvariantChecks::kAll) return;

  DOHLE_INVARIANT(epochs.is_ascending());
  for (const auto& [id, producer] : producers.producers()) {
    if (producer.txn_first_offset) DOHLE_INVARIANT(last_stable <= std::max(*producer.txn_first_offset, log_start));
  }
}

}  // namespace dohle::storage
