#include <runtime/turn.h>

#include <base/check.h>

#include "turn_executor.h"

namespace dohle::runtime {
namespace {

TurnExecutor& current_turn_executor() {
  Executor* const executor = Executor::current();
  DOHLE_CHECK(executor != nullptr);
  return static_cast<TurnExecutor&>(*executor);
}

}  // namespace

bool is_turn_over() { return current_turn_executor().is_turn_over(); }

MaybeYield yield_if_backlogged() { return MaybeYield(current_turn_executor().is_backlogged()); }

void MaybeYield::await_suspend(std::coroutine_handle<> waiter) { current_turn_executor().resume_next_turn(waiter); }

void attribute_turn(std::string_view api, std::string_view client_id) {
  current_turn_executor().meter().attribute(api, client_id);
}

void log_long_turns(std::size_t shard) { current_turn_executor().meter().enable_reports(shard); }

const DurationHistogram& turn_durations() { return current_turn_executor().meter().durations(); }

}  // namespace dohle::runtime
