// Probation: how long a broker stays demoted after its last symptom. No I/O.
//
// The time triples with each further demotion within ten minutes: 10 s, 30 s, 90 s, 270 s, and then the ten minutes
// themselves. No pattern of symptoms can therefore cause more than five demotions in ten minutes.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include <runtime/clock.h>

namespace dohle::metadata {

class Probation {
 public:
  // Begins a demotion, or extends the current one.
  void on_symptom(runtime::MonotonicTime now);
  // Continues the `count`th recent demotion, which another controller began.
  void resume(std::size_t count, runtime::MonotonicTime now);
  // Ends the current demotion early. It still counts toward the length of the next.
  void waive() { is_waived_ = true; }

  [[nodiscard]] bool is_running(runtime::MonotonicTime now) const { return !is_waived_ && is_within_length(now); }
  // Whether it would still be running without waive().
  [[nodiscard]] bool is_waived(runtime::MonotonicTime now) const { return is_waived_ && is_within_length(now); }
  [[nodiscard]] runtime::Duration length() const;
  // Of the recent demotions, when the latest began.
  [[nodiscard]] std::size_t count() const { return starts_.size(); }

 private:
  [[nodiscard]] bool is_within_length(runtime::MonotonicTime now) const {
    return last_symptom_ && now - *last_symptom_ <= length();
  }

  bool is_waived_ = false;
  std::vector<runtime::MonotonicTime> starts_;
  std::optional<runtime::MonotonicTime> last_symptom_;
};

}  // namespace dohle::metadata
