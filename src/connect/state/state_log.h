// StateLog: texts by key, of which the last one counts. What a worker knows is what it has read from such logs: topics
// that all workers share, or what a single one keeps for itself.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/result.h>

namespace dohle::connect {

struct StateRecord {
  std::string key;
  std::optional<std::string> value;  // nothing: the key is gone
};

class StateLog {
 public:
  // Told of every record, its own too, in one order; from any thread, one at a time.
  using Listener = std::function<void(const StateRecord&)>;
  virtual ~StateLog() = default;
  // Returns when they are kept and the listener has been told. From any thread but the listener's; blocks.
  [[nodiscard]] virtual Result<> write(std::vector<StateRecord> records) = 0;
  // Does not wait.
  virtual void write_soon(StateRecord record) = 0;
  // Returns when the listener has been told of all that anybody had written before this call; kTimedOut when that takes
  // longer. Blocks.
  [[nodiscard]] virtual Result<> catch_up(std::chrono::milliseconds /*at_most*/) { return {}; }
};

// Kept as long as the process lives.
class MemoryLog final : public StateLog {
 public:
  explicit MemoryLog(Listener listener) : listener_(std::move(listener)) {}
  Result<> write(std::vector<StateRecord> records) override {
    for (const StateRecord& record : records) listener_(record);
    return {};
  }
  void write_soon(StateRecord record) override { listener_(record); }

 private:
  Listener listener_;
};

}  // namespace dohle::connect
