// A turn is one decision of a coordinator: it reads state, and yields records, timers and follow-ups. No I/O happens in
// it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/bytes.h>
#include <base/ids.h>
#include <coordinator/core/undo_log.h>
#include <protocol/error_code.h>

namespace dohle::coordinator {

class Turn;

// A record to append: encoded key, and encoded value or none for a tombstone.
struct CoordinatorRecord {
  std::vector<std::uint8_t> key;
  std::optional<std::vector<std::uint8_t>> value;
};

// Called once the records of a turn are committed (kNone), or have failed; a turn of its own.
// (std::move_only_function wants to know the size of Turn.)
using Outcome = std::function<void(Turn&, protocol::ErrorCode)>;
// Called when a timer fires; a turn of its own.
using TimerAction = std::function<void(Turn&)>;

// Timers by key. Scheduling a key again replaces its timer; a fired or cancelled key is gone.
class Timers {
 public:
  virtual ~Timers() = default;
  virtual void schedule(const std::string& key, std::int64_t delay_ms, TimerAction action) = 0;
  virtual void cancel(const std::string& key) = 0;
};

// A producer's transaction that records belong to: they lie in a batch of their own, and count once it is committed.
struct TransactionalWrite {
  ProducerId producer_id = kNoProducerId;
  std::int16_t producer_epoch = -1;
  std::uint64_t guard = 0;  // storage::Log::begin_verification()
};

// The end of a producer's transaction, as the transaction coordinator has it written (WriteTxnMarkers).
struct TransactionEnd {
  ProducerId producer_id = kNoProducerId;
  std::int16_t producer_epoch = -1;
  std::int32_t coordinator_epoch = -1;
  std::int8_t version = 0;
  bool committed = false;
};

class Turn {
 public:
  Turn(std::int64_t wall_ms, std::int64_t settled_wall_ms, Timers& timers, UndoLog& undo)
      : wall_ms_(wall_ms), settled_wall_ms_(settled_wall_ms), timers_(&timers), undo_(&undo), undo_mark_(undo.mark()) {}

  // Milliseconds since 1970, for what is written down; the same during the whole turn.
  [[nodiscard]] std::int64_t wall_ms() const { return wall_ms_; }
  // The same without a jump that the clock has just made, also while the node was down: what may be expired is decided
  // by this one.
  [[nodiscard]] std::int64_t settled_wall_ms() const { return settled_wall_ms_; }
  [[nodiscard]] Timers& timers() const { return *timers_; }
  // For changes that stand or fall with this turn's records but are not made by replaying them.
  [[nodiscard]] UndoLog& undo() const { return *undo_; }
  // Where the changes of this turn begin.
  [[nodiscard]] UndoLog::Mark undo_mark() const { return undo_mark_; }

  void add(CoordinatorRecord record) { records_.push_back(std::move(record)); }
  // For functions that append several records.
  [[nodiscard]] std::vector<CoordinatorRecord>& records() { return records_; }
  // At most one per turn.
  void on_outcome(Outcome outcome) { outcome_ = std::move(outcome); }
  // The state already shows what the records say (soft state that was changed in place): do not replay them now.
  void already_applied() { replay_ = false; }
  // The records may be spread over several batches.
  void may_split() { atomic_ = false; }

  [[nodiscard]] const std::vector<CoordinatorRecord>& records() const { return records_; }
  [[nodiscard]] bool replays() const { return replay_; }
  [[nodiscard]] bool atomic() const { return atomic_; }
  [[nodiscard]] Outcome take_outcome() { return std::exchange(outcome_, nullptr); }

 private:
  std::int64_t wall_ms_;
  std::int64_t settled_wall_ms_;
  Timers* timers_;
  UndoLog* undo_;
  UndoLog::Mark undo_mark_;
  std::vector<CoordinatorRecord> records_;
  Outcome outcome_;
  bool replay_ = true;
  bool atomic_ = true;
};

// Runs `action` every `interval_ms`, each time in a turn of its own. By default the first run is early: each election
// restarts the timers, and frequent elections must not prevent the action.
inline void schedule_periodic(Turn& turn, const std::string& key, std::int64_t interval_ms, const TimerAction& action,
                              std::optional<std::int64_t> first_delay_ms = {}) {
  turn.timers().schedule(key, first_delay_ms.value_or(interval_ms / 10), [key, interval_ms, action](Turn& later) {
    schedule_periodic(later, key, interval_ms, action, interval_ms);
    action(later);
  });
}

inline constexpr std::int64_t kTimerRetryMs = 500;

// Timers::schedule, and the timer fires again after kTimerRetryMs whenever the turn of `action` is undone. That
// includes a turn without records which saw a change that is undone. The retry uses the same key, so scheduling or
// cancelling the key replaces it.
inline void schedule_with_retry(Timers& timers, const std::string& key, std::int64_t delay_ms, TimerAction action) {
  timers.schedule(key, delay_ms, [&timers, key, action = std::move(action)](Turn& turn) {
    turn.undo().push([&timers, key, action] { schedule_with_retry(timers, key, kTimerRetryMs, action); });
    action(turn);
  });
}

}  // namespace dohle::coordinator
