// ControllerCalls: polls the active controller for its calls to this broker, executes them, and sends the results
// (<metadata/heartbeat_fields.h>). Calls run concurrently, so a hung disk delays no election. On shard 0.
#pragma once

#include <cstdint>
#include <optional>

#include <metadata/broker_lifecycle.h>
#include <metadata/heartbeat_fields.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::broker {

class BrokerPart;
class QuorumPart;

class ControllerCalls {
 public:
  // All of them outlive stop().
  struct Parts {
    QuorumPart& quorum;
    BrokerPart& broker;
    const metadata::BrokerLifecycle& lifecycle;
    std::int32_t node_id = -1;
  };
  explicit ControllerCalls(const Parts& parts) : parts_(parts) {}

  // Once the broker serves requests.
  void start();
  // After QuorumPart::begin_stop(), which ends the poll. The last call.
  [[nodiscard]] runtime::Task<void> stop();

 private:
  runtime::Task<void> poll(runtime::Gate::Pass pass);
  runtime::Task<void> serve(runtime::Gate::Pass pass, metadata::CallFrame call);
  // Returns the frame of the response, if there is one.
  runtime::Task<std::optional<metadata::CallFrame>> send(metadata::ControllerChannel* channel,
                                                         metadata::CallFrame frame);

  Parts parts_;
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::broker
