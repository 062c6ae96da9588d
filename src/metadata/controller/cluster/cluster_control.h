// ClusterControl: who belongs to the cluster: registrations of brokers and controllers, heartbeats, fencing. Sans-I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <controller/core/control_view.h>
#include <controller/core/controller_messages.h>
#include <controller/core/record_list.h>
#include <controller/partitions/partition_control.h>

namespace dohle::metadata {

class ClusterControl {
 public:
  ClusterControl(std::string cluster_id, const PartitionControl& partitions)
      : cluster_id_(std::move(cluster_id)), partitions_(partitions) {}

  struct Registration {
    std::int64_t next_write_offset = 0;  // becomes the broker epoch of a new incarnation
    std::int16_t kraft_version = 0;
    std::int16_t request_version = 0;
    runtime::MonotonicTime now;
  };
  [[nodiscard]] Decided<protocol::BrokerRegistrationResponse> register_broker(
      const ControlView& view, const protocol::BrokerRegistrationRequest& request,
      const Registration& registration) const;
  [[nodiscard]] Decided<protocol::UnregisterBrokerResponse> unregister_broker(const ControlView& view,
                                                                              std::int32_t broker) const;
  [[nodiscard]] static Decided<protocol::ControllerRegistrationResponse> register_controller(
      const ControlView& view, const protocol::ControllerRegistrationRequest& request);
  // Forgets a controller that is gone for good; `self`, the active one, stays.
  [[nodiscard]] static Decided<protocol::UnregisterControllerResponse> unregister_controller(
      const ControlView& view, std::int32_t controller, std::int32_t self);
  // Gives a registered broker a block of producer ids that were never used. It starts at `min_first` or later.
  [[nodiscard]] static Decided<protocol::AllocateProducerIdsResponse> allocate_producer_ids(
      const ControlView& view, BrokerIdAndEpoch broker, std::int64_t min_first = 0);

  struct HeartbeatReply {
    protocol::BrokerHeartbeatResponse response;
    bool in_controlled_shutdown = false;
  };
  // `registration_offset` is at or after the broker's registration record. Notes the outcome in `heartbeats`.
  [[nodiscard]] Decided<HeartbeatReply> heartbeat(const ControlView& view,
                                                  const protocol::BrokerHeartbeatRequest& request,
                                                  std::int64_t registration_offset, BrokerHeartbeats& heartbeats) const;
  // Fences the brokers whose sessions have expired; true when another call may find more.
  [[nodiscard]] bool fence_stale(const ControlView& view, runtime::MonotonicTime now, BrokerHeartbeats& heartbeats,
                                 RecordList& out) const;
  // Fences an incarnation whose process has ended, unless it is fenced already.
  void fence_ended(const ControlView& view, BrokerIdAndEpoch broker, BrokerHeartbeats& heartbeats,
                   RecordList& out) const;

 private:
  void fence(const ControlView& view, const ReplicaIds& brokers, RecordList& out) const;
  void note_directories(const ControlView& view, const protocol::BrokerHeartbeatRequest& request,
                        RecordList& out) const;

  std::string cluster_id_;
  const PartitionControl& partitions_;
};

}  // namespace dohle::metadata
