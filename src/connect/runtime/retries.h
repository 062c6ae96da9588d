// Retries: the pauses of a task while the other side is away, by errors.retry.timeout and errors.retry.delay.max.ms.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include <connect/connector.h>

#include "api/sensors.h"

namespace dohle::connect {

class Retries {
 public:
  Retries(const Config& config, runtime::Clock& clock, runtime::Cancellation& interruption, Sensors& sensors);
  // Waits before the same is tried again, longer each time. False: it has been tried for too long.
  [[nodiscard]] bool wait();
  // It has worked.
  void reset();

 private:
  runtime::Clock& clock_;
  runtime::Cancellation& interruption_;
  Sensors& sensors_;
  std::chrono::milliseconds longest_pause_;
  std::optional<runtime::Duration> timeout_;
  std::int64_t retries_ = 0;
  std::optional<runtime::MonotonicTime> since_;
};

}  // namespace dohle::connect
