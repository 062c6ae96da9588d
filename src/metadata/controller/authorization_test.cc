// ACLs and delegation tokens through a controller, its log and its snapshots.
#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include <controller/core/controller_messages.h>
#include <metadata/security_requests.h>
#include <protocol/messages/describe_delegation_token_request.h>
#include <testing/metadata_world.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;
using security::AclOperation;
using security::AclResource;

class ControllerAuthorization : public ::testing::Test {
 protected:
  void SetUp() override {
    world_.config.authorizer =
        std::make_shared<const security::AuthorizerConfig>(security::AuthorizerConfig{.super_users = {"User:root"}});
    world_.config.tokens = {
        .secret_key = "secret", .max_lifetime_ms = 60'000, .expiry_time_ms = 10'000, .expiry_check_interval_ms = 1000};
    world_.format();
    world_.start();
    world_.start_broker();  // registers although the node is not a super user
  }

  template <typename Request>
  Request::Response send_as(const std::string& principal, const Request& request) {
    const ControllerRequestContext context{
        .api_version = Request::kMaxVersion, .principal = principal, .client_host = "10.0.0.1"};
    return world_.shards.run(0, [&] { return world_.channel->send(request, context); }).value();
  }

  void allow(const std::string& principal, AclOperation operation, AclResource type, const std::string& name) {
    protocol::CreateAclsRequest request;
    auto& acl = request.creations.emplace_back();
    acl.resource_type = std::to_underlying(type);
    acl.resource_name = name;
    acl.principal = principal;
    acl.host = "10.0.0.0/8";
    acl.operation = std::to_underlying(operation);
    acl.permission_type = std::to_underlying(security::AclPermission::kAllow);
    ASSERT_EQ(send_as("User:root", request).results.at(0).error_code, 0);
  }

  bool may_create_orders(const std::string& principal) {
    protocol::CreateTopicsRequest request;
    request.validate_only = true;
    request.topics.push_back({.name = "orders", .num_partitions = 1, .replication_factor = 1});
    return send_as(principal, request).topics.at(0).error_code == 0;
  }

  // The image that a snapshot of the current one yields.
  ImageRef reloaded() {
    MetadataDelta delta(MetadataImage::empty());
    EXPECT_TRUE(write_image(world_.image(), [&](const EncodedRecord& record) { return delta.replay(record); }));
    return delta.apply({});
  }

  std::size_t tokens_visible_to(const std::string& principal, bool token_authenticated = false) {
    protocol::DescribeDelegationTokenRequest request;
    request.owners.reset();
    const std::string host = "10.0.0.1";
    const security::Access access(world_.controller->authorizer(), principal, host, "test");
    const TokenClient client{.principal = principal, .token_authenticated = token_authenticated, .access = access};
    return describe_tokens(world_.image().security(), "secret", request, client).tokens.size();
  }

  MetadataWorld& world() { return world_; }

 private:
  MetadataWorld world_{1};
};

TEST_F(ControllerAuthorization, Cve2024x27309RemovingOneAclKeepsTheOthersAcrossSnapshotAndRestart) {
  for (const char* principal : {"User:a", "User:b", "User:c"})
    allow(principal, AclOperation::kCreate, AclResource::kTopic, "orders");
  protocol::DeleteAclsRequest request;
  request.filters.push_back({.resource_type_filter = 1,
                             .resource_name_filter = std::nullopt,
                             .pattern_type_filter = 1,
                             .principal_filter = "User:b",
                             .host_filter = std::nullopt,
                             .operation = 1,
                             .permission_type = 1});
  EXPECT_EQ(send_as("User:a", request).filter_results.at(0).error_code, number(ErrorCode::kClusterAuthorizationFailed));
  EXPECT_EQ(send_as("User:root", request).filter_results.at(0).matching_acls.size(), 1U);

  const ImageRef snapshot = reloaded();
  world().stop();
  world().start();
  world().start_broker();
  for (const std::string principal : {"User:a", "User:b", "User:c"}) {
    const bool kept = principal != "User:b";
    EXPECT_EQ(may_create_orders(principal), kept) << principal;
    EXPECT_EQ(
        snapshot->security().acls.match({principal, "10.0.0.1"}, AclOperation::kCreate, AclResource::kTopic, "orders"),
        kept ? security::AclMatch::kAllowed : security::AclMatch::kNoMatch);
  }
}

TEST_F(ControllerAuthorization, ControllingTheBalancerNeedsAlter) {
  const auto set = [&](auto request, const char* name, const char* value) {
    auto& resource = request.resources.emplace_back();
    resource.resource_type = std::to_underlying(ConfigResourceType::kBroker);
    resource.configs.emplace_back().name = Text(name);
    resource.configs.back().value = Text(value);
    return protocol::error_code_from(send_as("User:a", request).responses.at(0).error_code);
  };
  const protocol::IncrementalAlterConfigsRequest incremental;
  const protocol::AlterConfigsRequest replacing;
  for (const char* user : {"User:a", "User:b"})
    allow(user, AclOperation::kAlterConfigs, AclResource::kCluster, "kafka-cluster");
  EXPECT_EQ(set(incremental, "balancer.mode", "auto"), ErrorCode::kClusterAuthorizationFailed);
  EXPECT_EQ(set(replacing, "balancer.mode", "auto"), ErrorCode::kClusterAuthorizationFailed);
  EXPECT_EQ(set(incremental, "log.retention.ms", "1000"), ErrorCode::kNone);
  allow("User:a", AclOperation::kAlter, AclResource::kCluster, "kafka-cluster");
  EXPECT_EQ(set(incremental, "balancer.paused", "true"), ErrorCode::kNone);

  // It would end the pause.
  protocol::AlterConfigsRequest clearing;
  clearing.resources.emplace_back().resource_type = std::to_underlying(ConfigResourceType::kBroker);
  EXPECT_EQ(send_as("User:b", clearing).responses.at(0).error_code, number(ErrorCode::kClusterAuthorizationFailed));
}

TEST_F(ControllerAuthorization, TokenSurvivesASnapshotAndIsRemovedOnceExpired) {
  const auto token = send_as("User:alice", protocol::CreateDelegationTokenRequest{});
  ASSERT_EQ(token.error_code, 0);
  const ImageRef snapshot = reloaded();
  const auto* stored = snapshot->security().delegation_tokens.find(token.token_id.get());
  ASSERT_NE(stored, nullptr);
  EXPECT_EQ((*stored)->owner, "User:alice");
  EXPECT_EQ((*stored)->expiry_ms, token.expiry_timestamp_ms);

  world().shards.run_until([&] { return world().image().security().delegation_tokens.empty(); });
  EXPECT_GT(world().shards.clock().wall_ms(), token.expiry_timestamp_ms);
  EXPECT_LT(world().shards.clock().wall_ms(), token.expiry_timestamp_ms + 2000);
}

TEST_F(ControllerAuthorization, TokensAreDescribedToThoseInvolvedOrAuthorized) {
  protocol::CreateDelegationTokenRequest request;
  request.renewers.push_back({.principal_type = "User", .principal_name = "renewer"});
  const auto token = send_as("User:alice", request);
  allow("User:by-id", AclOperation::kDescribe, AclResource::kDelegationToken, token.token_id.str());
  allow("User:by-owner", AclOperation::kDescribeTokens, AclResource::kUser, "User:alice");
  for (const char* principal : {"User:alice", "User:renewer", "User:by-id", "User:by-owner", "User:root"}) {
    EXPECT_EQ(tokens_visible_to(principal), 1U) << principal;
  }
  EXPECT_EQ(tokens_visible_to("User:other"), 0U);
  EXPECT_EQ(tokens_visible_to("User:alice", true), 0U);
}

TEST_F(ControllerAuthorization, TokenThatWasExpiredByRequestCannotBeRenewed) {
  const auto token = send_as("User:alice", protocol::CreateDelegationTokenRequest{});
  protocol::ExpireDelegationTokenRequest expire;
  expire.hmac = token.hmac;
  expire.expiry_time_period_ms = -1;
  EXPECT_EQ(send_as("User:alice", expire).error_code, 0);
  protocol::RenewDelegationTokenRequest renew;
  renew.hmac = token.hmac;
  EXPECT_EQ(send_as("User:alice", renew).error_code, number(ErrorCode::kDelegationTokenNotFound));
}

}  // namespace
}  // namespace dohle::metadata
