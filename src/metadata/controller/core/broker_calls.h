// BrokerCalls: the active controller's requests to brokers, during one term. A broker polls for them over its own
// connection (<metadata/heartbeat_fields.h>). The controller connects only to brokers that do not poll: those of Apache
// Kafka. On the controller's shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <base/result.h>
#include <controller/core/broker_heartbeats.h>
#include <metadata/controller_channel.h>
#include <metadata/heartbeat_fields.h>
#include <metadata/image.h>
#include <runtime/sync.h>
#include <runtime/task.h>
#include <transport/peer.h>

namespace dohle::metadata {

// For spawn(): holds `pass` until the connection has closed.
runtime::Task<void> close_peer(runtime::Gate::Pass pass, std::shared_ptr<transport::Peer> peer);

class BrokerCalls {
 public:
  struct Parts {
    runtime::Shard& shard;
    runtime::Gate& gate;  // held while a connection closes
    // For brokers that do not poll.
    std::string client_id;
    std::string preferred_listener;
    transport::ClientSecurityRef security;
  };
  BrokerCalls(Parts parts, LeaderEpoch term);

  // A heartbeat has shown whether the broker polls.
  void set_polls(BrokerIdAndEpoch broker, bool polls);
  [[nodiscard]] bool is_known_not_to_poll(BrokerIdAndEpoch broker) const;
  // Whether the broker has polled recently, over a connection that is still open. Its process is alive then.
  [[nodiscard]] bool is_polling(BrokerIdAndEpoch broker) const;
  // Records that `reporter` has seen the process of a registered broker end. Returns how many brokers have reported
  // that in the last seconds, and since the broker was last fenced.
  [[nodiscard]] std::ptrdiff_t add_ended_report(BrokerIdAndEpoch broker, std::int32_t reporter);
  // Takes a poll or a result from a registered broker, and returns the frame of the response. A call is handed out
  // again until a poll confirms it, so a broken connection does not lose it.
  [[nodiscard]] runtime::Task<CallFrame> exchange(std::int32_t broker, CallFrame frame, ClosedFlag connection = {});

  // Makes the same request over a connection to the broker, and returns the body of the result.
  using DirectCall = std::function<runtime::Task<Result<Blob>>(std::shared_ptr<transport::Peer>)>;
  // Returns the body of the result. Fails after five seconds, and when the broker is fenced or the term ends.
  [[nodiscard]] runtime::Task<Result<Blob>> call(BrokerRef broker, CallKind kind, Blob body, DirectCall direct);

  // Fails the calls that wait for this broker's poll or result, and forgets the reports of its end.
  void cancel(std::int32_t broker);
  // Fails all calls and releases all polls, also later ones.
  void close();
  [[nodiscard]] bool is_closed() const { return closed_.stopped(); }

 private:
  struct Pending {
    CallFrame call;
    std::optional<Blob> result;
  };
  struct Link {
    std::int64_t epoch = -1;
    std::optional<bool> polls;  // unknown until the broker has contacted this controller
    runtime::MonotonicTime next_poll_by;
    ClosedFlag poll_connection;
    std::map<std::int64_t, Pending> pending;  // by id
    std::size_t endpoint = 0;                 // how many have failed; direct calls continue with the next
    std::map<std::int32_t, runtime::MonotonicTime> ended_reports;                            // by reporter
    std::shared_ptr<runtime::StopSource> changed = std::make_shared<runtime::StopSource>();  // stopped by notify()

    void notify() { std::exchange(changed, std::make_shared<runtime::StopSource>())->stop(); }
  };

  Link& link_of(BrokerIdAndEpoch broker);
  // False at the deadline, and after close().
  [[nodiscard]] runtime::Task<bool> wait_for_change(Link* link, runtime::MonotonicTime deadline);
  [[nodiscard]] runtime::Task<Result<Blob>> call_directly(BrokerRef broker, DirectCall direct);

  Parts parts_;
  std::int64_t last_id_;
  std::map<std::int32_t, Link> links_;  // never erased: waiting calls point into it
  runtime::StopSource closed_;
};

}  // namespace dohle::metadata
