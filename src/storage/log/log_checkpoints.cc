// State that a log has outside its own directory, under its name: entries in the offset checkpoints and the journal.
#include <algorithm>
#include <utility>

#include <storage/checkpoints.h>

#include "log/log_state.h"

namespace dohle::storage {

bool Log::is_behind_checkpoints() const {
  const LogCheckpoint& stored = state_->setup.checkpoint;
  return std::max(stored.recovery_point, stored.high_watermark) > log_end() || stored.log_start > log_start() ||
         stored.cleaned_end > cleaned_end();
}

runtime::Task<Result<>> Log::State::lower_checkpoints() {
  if (saved_local_start > log_end) DOHLE_CO_TRY(co_await save_local_start(segments.first().base()));
  if (setup.checkpointed_in == nullptr) co_return Result<>{};
  const LogCheckpoint limits{
      .recovery_point = log_end, .log_start = log_start, .high_watermark = log_end, .cleaned_end = cleaned_end};
  co_return co_await setup.checkpointed_in->lower_checkpoints(setup.partition, limits);
}

runtime::Task<Result<>> Log::erase_from_journal() {
  Disk& disk = state_->services.disk;
  if (state_->first_in_journal() == JournaledSegments::kNone || !topic_id()) co_return Result<>{};
  CommitRun truncation{.log = state_->journaled_log, .topic_id = *topic_id(), .segment = Offset(0)};
  DOHLE_CO_TRY(co_await disk.commit_log().commit_run({}, std::move(truncation)));
  co_return Result<>{};
}

}  // namespace dohle::storage
