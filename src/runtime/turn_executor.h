// TurnExecutor: the part of an executor that implements runtime/turn.h. Every Executor derives from it.
#pragma once

#include <coroutine>

#include <runtime/executor.h>

#include "turn_meter.h"

namespace dohle::runtime {

class TurnExecutor : public Executor {
 public:
  [[nodiscard]] virtual bool is_turn_over() = 0;
  [[nodiscard]] virtual bool is_backlogged() = 0;
  virtual void resume_next_turn(std::coroutine_handle<> handle) = 0;
  [[nodiscard]] TurnMeter& meter() { return meter_; }

 private:
  TurnMeter meter_;
};

}  // namespace dohle::runtime
