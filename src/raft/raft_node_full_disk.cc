// A node whose metadata disk is full. A leader resigns, unless it is the only voter. A follower keeps what it cannot
// write in memory, and until all of it is durable it is a passive observer: it fetches without its id, so that no
// leader counts it, does not ask for votes, and grants none that it could not save. For the safety of the quorum that
// is the same as being down, while its broker stays up to date.
#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include <base/log.h>
#include <base/mark.h>
#include <runtime/turn.h>

#include "raft_node.h"

namespace dohle::raft {

namespace {
constexpr std::chrono::seconds kWriteRetryInterval{1};
}  // namespace

bool RaftNodeImpl::can_leave_to_others(const Error& error) const {
  return error.code == Errc::kNoSpace && !core_.history().voters().is_only_voter(core_.self());
}

void RaftNodeImpl::resign_for_lack_of_space(const Error& error) {
  DOHLE_MARK("raft.resigned_on_full_disk");
  log::error("raft", "no space for the metadata log; resigning epoch {}: {}", core_.epoch().value(), error.message);
  core_.resign(core_.epoch());
}

runtime::Task<Result<>> RaftNodeImpl::save_state(ElectionState state) {
  const std::int16_t data_version = kraft_version() >= 1 ? 1 : 0;
  // A write that a stall has left running may still use the file.
  const bool is_file_busy = std::ranges::any_of(running_writes_, [](const auto& write) { return write.is_set(); });
  std::optional<Result<>> saved;
  if (!is_file_busy) saved = co_await unless_stalled(state_file_.write(state, data_version));
  unsaved_state_.reset();
  if (saved && (*saved || !can_leave_to_others(saved->error()))) co_return *saved;
  unsaved_state_ = std::move(state);
  become_passive();
  co_return Result<>();
}

void RaftNodeImpl::become_passive() {
  if (std::exchange(is_passive_, true)) return;
  DOHLE_MARK("raft.passive_on_full_disk");
  log::error("raft", "{} in {}: following the metadata log in memory, without counting for the quorum",
             bypasses_disk() ? "stalled disk" : "no space", log_->directory());
  runtime::spawn(retry_writes());
}

bool RaftNodeImpl::restrict_while_passive(Call& call) const {
  if (!is_passive_) return true;
  if (auto* fetch = std::get_if<FetchCall>(&call)) fetch->replica = {};
  return !std::holds_alternative<VoteCall>(call);
}

runtime::Task<void> RaftNodeImpl::retry_writes() {
  const auto pass = gate_.enter();
  while (co_await runtime::sleep_for(kWriteRetryInterval, &stop_) && !failed_) {
    if (bypasses_disk()) continue;
    const auto written = co_await write_backlog();
    if (!written && written.error().code != Errc::kNoSpace) co_return fail_stop(written.error());
    // The next Fetch tells the leader that the whole log is durable. If an append is being synced, it waits for that.
    const bool is_awaited = std::ranges::any_of(running_writes_, [](const auto& write) { return !write.is_set(); });
    const bool is_durable = !config_.can_vote || is_awaited || log_->flushed() >= log_->written_end();
    if (!written || unsaved_state_ || log_->has_unwritten() || !is_durable || bypasses_disk()) continue;
    is_passive_ = false;
    log::info("raft", "the disk takes writes again: the metadata log is written up to offset {}", log_end().value());
    co_return;
  }
}

// Everything that was kept in memory, the election state first.
runtime::Task<Result<>> RaftNodeImpl::write_backlog() {
  {
    const auto hold = co_await settling_.lock();
    if (unsaved_state_) DOHLE_CO_TRY(co_await save_state(*unsaved_state_));
  }
  while (log_->has_unwritten() && !unsaved_state_ && !stop_.stopped()) {
    DOHLE_CO_TRY(log_->write_next_unwritten());
    co_await runtime::maybe_yield();
  }
  log_->set_high_watermark(published_);
  co_return co_await log_->commit(log_->written_end());
}

// Holds back the next fetch, which would bring the same bytes.
runtime::Task<void> RaftNodeImpl::pause_fetching(Error error) {
  if (!std::exchange(told_full_, true)) log::error("raft", "the metadata log waits for space: {}", error.message);
  if (!log_->disk().space().release_reserve()) co_await runtime::sleep_for(kWriteRetryInterval, &stop_);
}

}  // namespace dohle::raft
