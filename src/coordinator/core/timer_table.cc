#include "core/timer_table.h"

#include <algorithm>
#include <chrono>

namespace dohle::coordinator {

void TimerTable::schedule(const std::string& key, std::int64_t delay_ms, TimerAction action) {
  cancel(key);
  Entry& entry = entries_[key];
  entry.action = std::move(action);
  const auto delay = std::chrono::milliseconds(std::max<std::int64_t>(delay_ms, 0));
  entry.id = executor_.start_timer(delay, [this, key] {
    if (const auto fired = entries_.extract(key)) fire_(fired.mapped().action);
  });
}

void TimerTable::cancel(const std::string& key) {
  if (const auto entry = entries_.extract(key)) executor_.cancel_timer(entry.mapped().id);
}

void TimerTable::cancel_all() {
  for (auto& [key, entry] : entries_) executor_.cancel_timer(entry.id);
  entries_.clear();
}

}  // namespace dohle::coordinator
