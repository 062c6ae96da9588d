// What the members of a classic group exchange. It is the user data of the consumer protocol's subscription and
// assignment, so that Kafka's tools show the group's partitions and lag. Big-endian; int8 1, then the fields in order.
// A text or a list has an int32 size, and a task is two int32. Changing one of the structs changes the format.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <base/bytes.h>
#include <dohle/streams/kafka_streams.h>

#include "group/task_assignor.h"
#include "group/topic_layout.h"

namespace dohle::v1::streams::detail {

struct ClassicSubscription {
  std::uint64_t join_id = 0;  // differs in each request
  HostInfo server = {};       // without a host if there is no `application.server`
  bool stops_application = false;
  MemberTasks tasks = {};
  friend bool operator==(const ClassicSubscription&, const ClassicSubscription&) = default;
};

struct HostedTasks {
  HostInfo server;
  AssignedTasks tasks;
  friend bool operator==(const HostedTasks&, const HostedTasks&) = default;
};

struct ClassicAssignment {
  std::uint64_t join_id = 0;  // of the subscription that it responds to
  std::int16_t error_code = 0;
  std::string error_message = {};
  PartitionCounts partitions = {};  // as in TopicLayout
  AssignedTasks tasks = {};
  std::vector<HostedTasks> hosts = {};  // of all members that have an `application.server`
  friend bool operator==(const ClassicAssignment&, const ClassicAssignment&) = default;
};

// Differs between topologies whose tasks or topics differ, so the coordinator keeps their members out of one group.
[[nodiscard]] std::string classic_protocol_name(const TopologyPlan& plan);

// `plan` gives the topics and partitions of the consumer protocol's own fields.
[[nodiscard]] std::vector<std::uint8_t> encode(const ClassicSubscription& subscription, const TopologyPlan& plan);
[[nodiscard]] std::vector<std::uint8_t> encode(const ClassicAssignment& assignment, const TopologyPlan& plan);
// Nothing if the bytes are malformed.
[[nodiscard]] std::optional<ClassicSubscription> decode_classic_subscription(dohle::Bytes bytes);
[[nodiscard]] std::optional<ClassicAssignment> decode_classic_assignment(dohle::Bytes bytes);

}  // namespace dohle::v1::streams::detail
