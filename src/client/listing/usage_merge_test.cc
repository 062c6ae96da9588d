#include "listing/usage_merge.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include <gtest/gtest.h>
#include <runtime/memory/seeded_random.h>

namespace dohle::client {
namespace {

using protocol::ClientUsage;
using protocol::ErrorCode;
using protocol::ResourceUsage;
using protocol::UsageKind;

ClientUsage one_use(const std::string& user, ResourceUsage usage) {
  return {.identity = {.principal = "User:" + user, .client_id = user}, .resources = {std::move(usage)}};
}

TEST(UsageMerge, SumsAllReportsAndListsTheBusiestFirst) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    runtime::SeededRandom random(seed);
    std::vector<ClientUsage> reports;
    std::map<std::string, std::int64_t> expected;
    for (int i = 0; i < 100; ++i) {
      const std::string user = std::to_string(random.below(8));
      const std::string topic = std::to_string(random.below(4));
      const auto rate = static_cast<std::int64_t>(random.below(1000));
      reports.push_back(one_use(user, {.name = topic, .idle_ms = rate % 7, .bytes_per_second = rate}));
      expected[user + topic] += rate;
    }
    std::map<std::string, std::int64_t> actual;
    std::vector<std::int64_t> rates;
    for (const ListedClient& each : merge_clients(reports, {})) {
      rates.push_back(-usage_total(each.usage, &ResourceUsage::bytes_per_second));
      for (const auto& usage : each.usage.resources) {
        actual[each.usage.identity.client_id + usage.name] = usage.bytes_per_second;
      }
    }
    EXPECT_EQ(actual, expected) << seed;
    EXPECT_TRUE(std::ranges::is_sorted(rates)) << seed;
  }
}

TEST(UsageMerge, DenialsKeepFailingButLeaderChangesDoNot) {
  const auto fails = [](ErrorCode code, std::int64_t age_ms, std::int64_t duration_ms) {
    const protocol::UsageError error{
        .code = number(code), .age_ms = age_ms, .count = 1, .consecutive = 1, .duration_ms = duration_ms};
    const std::vector<ClientUsage> brokers(3, one_use("a", {.name = "t", .error = error}));
    return keeps_failing(merge_clients(brokers, {}).at(0).usage.resources.at(0));
  };
  EXPECT_TRUE(fails(ErrorCode::kTopicAuthorizationFailed, 0, 0));
  EXPECT_FALSE(fails(ErrorCode::kTopicAuthorizationFailed, 61'000, 0));
  EXPECT_FALSE(fails(ErrorCode::kNotLeaderOrFollower, 0, 500));
  EXPECT_TRUE(fails(ErrorCode::kNotLeaderOrFollower, 0, 30'000));
}

TEST(UsageMerge, DeniedLookupLastsUntilTheTopicIsUsed) {
  const auto fails = [](std::int64_t denied_ms_ago, std::int64_t read_ms_ago) {
    const protocol::UsageError denial{
        .code = number(ErrorCode::kTopicAuthorizationFailed), .api_key = 3, .age_ms = denied_ms_ago, .consecutive = 1};
    const auto clients = merge_clients(
        {one_use("a", {.kind = UsageKind::kLookup, .name = "t", .idle_ms = denied_ms_ago, .error = denial}),
         one_use("a", {.kind = UsageKind::kRead, .name = "t", .idle_ms = read_ms_ago})},
        {});
    return std::ranges::any_of(clients.at(0).usage.resources, keeps_failing);
  };
  EXPECT_TRUE(fails(300'000, 900'000));
  EXPECT_FALSE(fails(400'000, 900'000));
  EXPECT_FALSE(fails(2000, 1000));
}

TEST(UsageMerge, AClientThatGaveUpKeepsFailingUntilItSucceedsAtAnyBroker) {
  const auto check = [](UsageKind kind, ErrorCode code, std::int64_t failures, UsageKind success) {
    const auto fails = [&](std::int64_t consecutive, std::int64_t age_ms, std::int64_t success_age_ms) {
      const protocol::UsageError error{.code = number(code), .age_ms = age_ms, .consecutive = consecutive};
      const ResourceUsage failed{.kind = kind, .name = "n", .idle_ms = age_ms, .error = error};
      const ResourceUsage succeeded{.kind = success, .name = "n", .idle_ms = success_age_ms};
      const auto clients = merge_clients({one_use("a", failed), one_use("a", succeeded)}, {});
      return std::ranges::any_of(clients.at(0).usage.resources, keeps_failing);
    };
    SCOPED_TRACE(number(code));
    EXPECT_TRUE(fails(failures, 300'000, 900'000));
    EXPECT_FALSE(fails(failures - 1, 300'000, 900'000));
    EXPECT_FALSE(fails(failures, 400'000, 900'000));
    EXPECT_FALSE(fails(failures, 300'000, 1000));
  };
  check(UsageKind::kGroup, ErrorCode::kGroupAuthorizationFailed, 1, UsageKind::kGroup);
  check(UsageKind::kRead, ErrorCode::kTopicAuthorizationFailed, 1, UsageKind::kRead);
  check(UsageKind::kTransaction, ErrorCode::kTransactionalIdAuthorizationFailed, 1, UsageKind::kWrite);
  check(UsageKind::kTransaction, ErrorCode::kClusterAuthorizationFailed, 1, UsageKind::kWrite);
  check(UsageKind::kWrite, ErrorCode::kInvalidRecord, 3, UsageKind::kWrite);
}

TEST(UsageMerge, OneInconclusiveLookupMarksAMissingTopicUntilTheNextRefresh) {
  for (const ErrorCode code : {ErrorCode::kUnknownTopicOrPartition, ErrorCode::kTopicAuthorizationFailed}) {
    for (const std::int64_t age_ms : {0, 300'000, 400'000}) {
      const protocol::UsageError error{
          .code = number(code), .age_ms = age_ms, .consecutive = 1, .is_inconclusive = true};
      const ResourceUsage lookup{.kind = UsageKind::kLookup, .name = "t", .idle_ms = age_ms, .error = error};
      EXPECT_FALSE(keeps_failing(lookup));
      EXPECT_EQ(looks_up_missing_topic(lookup), age_ms <= 300'000);
    }
  }
}

TEST(UsageMerge, OmitsABriefWaitForATopicOnceItHasEnded) {
  for (const int consecutive : {0, 1}) {
    const protocol::UsageError error{.code = number(ErrorCode::kUnknownTopicOrPartition), .consecutive = consecutive};
    const auto clients = merge_clients({one_use("a", {.kind = UsageKind::kLookup, .name = "t", .error = error})}, {});
    EXPECT_EQ(std::ssize(clients), consecutive);
  }
}

TEST(UsageMerge, ListsOnlyGroupMembersThatWereNotMeasured) {
  const ResourceUsage reading{.kind = UsageKind::kRead, .name = "t"};
  ClientListing listing{.clients = merge_clients({one_use("a", reading), one_use("c", {.name = "x"})}, {.topic = "t"})};
  add_group_members(listing, {one_use("a", reading), one_use("b", reading)}, {.topic = "t"});
  const auto& clients = listing.clients;
  ASSERT_EQ(clients.size(), 2U);
  EXPECT_TRUE(clients[0].is_measured);
  EXPECT_FALSE(clients[1].is_measured);
  EXPECT_EQ(clients[1].usage.identity.client_id, "b");
}

TEST(UsageMerge, OverflowAndMissingBrokersMakeAListingIncomplete) {
  const auto is_complete = [](const ObservingBroker& broker) {
    return listing_to_json({.brokers = {broker}}).member("complete").as_bool();
  };
  EXPECT_TRUE(is_complete({.coverage = BrokerCoverage::kWatching}));
  EXPECT_FALSE(is_complete({.coverage = BrokerCoverage::kWatching, .overflow = 1}));
  EXPECT_FALSE(is_complete({.coverage = BrokerCoverage::kGroupsOnly}));
  EXPECT_FALSE(is_complete({.coverage = BrokerCoverage::kNoResponse}));
}

}  // namespace
}  // namespace dohle::client
