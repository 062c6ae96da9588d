#include "runtime/retries.h"

#include <chrono>

#include <base/backoff.h>

namespace dohle::connect {
namespace {

constexpr std::chrono::milliseconds kFirstPause{500};

}  // namespace

Retries::Retries(const Config& config, runtime::Clock& clock, runtime::Cancellation& interruption, Sensors& sensors)
    : clock_(clock), interruption_(interruption), sensors_(sensors),
      longest_pause_(config.number("errors.retry.delay.max.ms")) {
  const std::int64_t timeout_ms = config.number("errors.retry.timeout");
  if (timeout_ms > 0) timeout_ = std::chrono::milliseconds(timeout_ms);
}

bool Retries::wait() {
  const auto now = clock_.now();
  if (!since_) since_ = now;
  if (timeout_ && now - *since_ >= *timeout_) return false;
  sensors_.record(Sensor::kRetries, 1);
  static_cast<void>(interruption_.wait(exponential_backoff(kFirstPause, longest_pause_, retries_++)));
  return true;
}

void Retries::reset() {
  retries_ = 0;
  since_.reset();
}

}  // namespace dohle::connect
