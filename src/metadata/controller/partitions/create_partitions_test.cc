#include <gtest/gtest.h>

#include <testing/control_fixture.h>

namespace dohle::metadata {
namespace {

using CreatePartitionsTest = ControlFixture;

TEST_F(CreatePartitionsTest, NewPartitionsDoNotCountTheReplicasThatAMoveRemoves) {
  set_levels(33, 1);
  for (const std::int32_t id : {1, 2, 3}) add_broker(id);
  add_topic("t", {{1, 2}});
  protocol::AlterPartitionReassignmentsRequest move;
  move.topics.emplace_back().name = "t";
  move.topics.back().partitions.emplace_back().replicas = ReplicaIds{1, 3};
  apply(partitions.alter_reassignments(view(), move)->records);
  ASSERT_EQ(partition("t").replicas.size(), 3U);

  protocol::CreatePartitionsRequest request;
  request.topics.emplace_back().name = "t";
  request.topics.back().count = 2;
  request.topics.back().assignments.reset();
  apply(topics.create_partitions(view(), request)->records);
  EXPECT_EQ(partition("t", 1).replicas.size(), 2U);
}

}  // namespace
}  // namespace dohle::metadata
