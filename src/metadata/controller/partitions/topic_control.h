// TopicControl: topics come, grow and go. Sans-I/O but for the random ids and placements.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <base/properties.h>
#include <controller/configs/configuration_control.h>
#include <controller/core/control_view.h>
#include <controller/core/controller_messages.h>
#include <controller/core/record_list.h>
#include <controller/partitions/partition_control.h>
#include <runtime/random.h>

namespace dohle::metadata {

class TopicControl {
 public:
  struct Defaults {
    std::int32_t partitions = 1;
    std::int16_t replication_factor = 0;  // 0: not set
  };
  TopicControl(const ConfigurationControl& configs, Defaults defaults, runtime::Random& random)
      : configs_(configs), defaults_(defaults), random_(random) {}

  [[nodiscard]] Decided<protocol::CreateTopicsResponse> create_topics(const ControlView& view,
                                                                      const protocol::CreateTopicsRequest& request,
                                                                      bool forwarded) const;
  [[nodiscard]] Decided<protocol::DeleteTopicsResponse> delete_topics(
      const ControlView& view, const protocol::DeleteTopicsRequest& request) const;
  [[nodiscard]] Decided<protocol::CreatePartitionsResponse> create_partitions(
      const ControlView& view, const protocol::CreatePartitionsRequest& request) const;

 private:
  using CreatableTopic = protocol::CreateTopicsRequest::CreatableTopic;
  using CreatableTopicResult = protocol::CreateTopicsResponse::CreatableTopicResult;
  using Placements = std::vector<ReplicaIds>;  // by partition, from the first new one on
  [[nodiscard]] ApiError create_topic(const ControlView& view, const CreatableTopic& topic, bool forwarded,
                                      RecordList& out, CreatableTopicResult& result) const;
  [[nodiscard]] ApiError place_by_hand(const ControlView& view, const CreatableTopic& topic, Placements& out) const;
  [[nodiscard]] ApiError place(const ControlView& view, std::int32_t partitions, std::int16_t replication_factor,
                               bool creates_topic, const PropertyMap& configs, Placements& out) const;
  [[nodiscard]] ApiError grow_topic(const ControlView& view,
                                    const protocol::CreatePartitionsRequest::CreatePartitionsTopic& wanted,
                                    RecordList& out) const;

  const ConfigurationControl& configs_;
  Defaults defaults_;
  runtime::Random& random_;
};

}  // namespace dohle::metadata
