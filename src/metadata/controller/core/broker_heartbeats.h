// BrokerHeartbeats: the controller's soft state about brokers: when each was last heard of, how far its metadata is,
// whether it is on its way out. Not in the log; a new controller starts afresh. Sans-I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <base/ids.h>
#include <metadata/image.h>
#include <runtime/clock.h>

namespace dohle::metadata {

struct BrokerIdAndEpoch {
  std::int32_t id = -1;
  std::int64_t epoch = -1;
  friend auto operator<=>(const BrokerIdAndEpoch&, const BrokerIdAndEpoch&) = default;
};

enum class BrokerControlState : std::uint8_t { kFenced, kUnfenced, kControlledShutdown, kShutdownNow };
[[nodiscard]] constexpr bool is_fenced(BrokerControlState state) {
  return state == BrokerControlState::kFenced || state == BrokerControlState::kShutdownNow;
}

// What a heartbeat asks for.
struct HeartbeatWish {
  bool want_fence = false;
  bool want_shut_down = false;
  std::int64_t metadata_offset = -1;
};

class BrokerHeartbeats {
 public:
  explicit BrokerHeartbeats(runtime::Duration session_timeout) : session_timeout_(session_timeout) {}

  // A new leader: all unfenced brokers of the image are presumed to have been seen just now. `own_id` is this node.
  void reset(const ClusterImage& cluster, runtime::MonotonicTime now, std::int32_t own_id);

  // A sign of life. Sessions are counted by broker epoch.
  void contact(BrokerIdAndEpoch broker, runtime::MonotonicTime now);
  // The incarnation has left or died: the next one need not wait for this session to run out.
  void end_session(BrokerIdAndEpoch broker) { contacts_.erase(broker); }
  [[nodiscard]] bool has_valid_session(BrokerIdAndEpoch broker, runtime::MonotonicTime now) const;
  // Whether a new incarnation has to wait for the session of `previous`, which stopped `clean`ly or not.
  [[nodiscard]] bool blocks_registration(BrokerIdAndEpoch previous, bool clean, runtime::MonotonicTime now) const;
  // Takes one broker whose session has run out from the list.
  [[nodiscard]] std::optional<BrokerIdAndEpoch> take_expired(runtime::MonotonicTime now);

  void register_broker(std::int32_t id, bool fenced);
  void remove(std::int32_t id) { brokers_.erase(id); }
  void fence(std::int32_t id);
  // The outcome of a heartbeat.
  void touch(std::int32_t id, bool fenced, std::int64_t metadata_offset);
  // The offset that all active brokers must have reached before `id` may go.
  void set_controlled_shutdown_offset(std::int32_t id, std::int64_t offset);
  [[nodiscard]] bool is_shutting_down(std::int32_t id) const;

  struct Transition {
    BrokerControlState current;
    BrokerControlState next;
  };
  // What a known broker's wish leads to. `has_leaderships` is asked only when it matters.
  [[nodiscard]] Transition next_state(std::int32_t id, const HeartbeatWish& wish, std::int64_t registration_offset,
                                      const std::function<bool()>& has_leaderships) const;

 private:
  struct State {
    bool fenced = true;
    std::int64_t metadata_offset = -1;
    std::int64_t controlled_shutdown_offset = -1;
    [[nodiscard]] bool shutting_down() const { return controlled_shutdown_offset >= 0; }
  };
  [[nodiscard]] bool expired(runtime::MonotonicTime last, runtime::MonotonicTime now) const {
    return now - last > session_timeout_;
  }
  [[nodiscard]] std::int64_t lowest_active_offset() const;

  runtime::Duration session_timeout_;
  std::map<BrokerIdAndEpoch, runtime::MonotonicTime> contacts_;
  std::set<BrokerIdAndEpoch> presumed_;  // sessions from reset() that no heartbeat has confirmed
  std::int32_t own_id_ = -1;
  std::map<std::int32_t, State> brokers_;
};

}  // namespace dohle::metadata
