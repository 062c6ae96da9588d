// State that a log has outside its own directory, under its name: entries in the offset checkpoints and the journal.
#include <algorithm>
#include <utility>

#include <storage/checkpoints.h>

#include "files/ignoring.h"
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

Offset Log::stored_log_start() const { return std::min(state_->stored_log_start.value_or(log_start()), log_start()); }

runtime::Task<Result<>> Log::store_log_start() { return state_->store_log_start(); }

runtime::Task<Result<>> Log::State::store_log_start() {
  const auto self = shared_from_this();
  if (!storing_log_start) storing_log_start = std::make_unique<runtime::Mutex>();
  const auto turn = co_await storing_log_start->lock();
  if (!stored_log_start) co_return Result<>{};
  Offset start = log_start;
  // Recovery rejects a log start offset beyond the end of the log.
  if (!abandoned) DOHLE_CO_TRY(ignoring(Errc::kNoSpace, co_await commit(start)));
  if (abandoned) co_return fail(Errc::kNotLeader, "the log was removed");
  start = std::min(start, log_start);  // it may have been truncated meanwhile
  if (setup.checkpointed_in != nullptr) {
    auto raised = co_await setup.checkpointed_in->raise_log_start(setup.partition, start);
    DOHLE_CO_TRY(guard(ignoring(Errc::kNoSpace, std::move(raised))));
  }
  stored_log_start = start < log_start ? std::optional(start) : std::nullopt;
  co_return Result<>{};
}

runtime::Task<Result<>> Log::erase_from_journal() {
  Disk& disk = state_->services.disk;
  if (state_->first_in_journal() == JournaledSegments::kNone || !topic_id()) co_return Result<>{};
  CommitRun truncation{.log = state_->journaled_log, .topic_id = *topic_id(), .segment = Offset(0)};
  DOHLE_CO_TRY(co_await disk.commit_log().commit_run({}, std::move(truncation)));
  co_return Result<>{};
}

}  // namespace dohle::storage
