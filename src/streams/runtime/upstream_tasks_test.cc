#include "runtime/upstream_tasks.h"

#include <memory>
#include <string>

#include <dohle/streams/builder.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::v1::streams::detail {
namespace {

std::shared_ptr<const TopologyPlan> plan_for(const StreamsBuilder& builder) {
  return *plan_topology(builder.build(), {{"application.id", "app"}});
}

TEST(UpstreamTasks, FollowsRepartitionAndUserTopicsFromTheSources) {
  StreamsBuilder builder;
  builder.stream<std::string, std::string>("in").repartition().to("between");
  builder.stream<std::string, std::string>("between").to("out");
  builder.stream<std::string, std::string>("unrelated").to("out");
  const auto plan = plan_for(builder);
  EXPECT_THAT(upstream_of(*plan, 0), ::testing::IsEmpty());
  EXPECT_THAT(upstream_of(*plan, 2), ::testing::ElementsAre(Upstream{0, false}, Upstream{1, false}));
  EXPECT_THAT(upstream_of(*plan, 3), ::testing::IsEmpty());
}

TEST(UpstreamTasks, AForeignKeyJoinIsACycle) {
  StreamsBuilder builder;
  const auto left = builder.table<std::string, std::string>("left");
  left.join(
      builder.table<std::string, std::string>("right"), [](const std::string& value) { return value; },
      [](const std::string& value, const std::string&) { return value; });
  EXPECT_THAT(upstream_of(*plan_for(builder), 0), ::testing::ElementsAre(Upstream{0, true}, Upstream{1, true}));
}

}  // namespace
}  // namespace dohle::v1::streams::detail
