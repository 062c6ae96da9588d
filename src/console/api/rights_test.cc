#include "api/rights.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/service_topics.h"
#include "core/oidc_rules.h"

namespace dohle::console {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Result<ConsoleConfig> oidc_config(PropertyMap settings) {
  settings.insert({{"bootstrap.servers", "a:9092"},
                   {"oidc.issuer.url", "https://sso.example/realm/"},
                   {"oidc.client.id", "console"},
                   {"oidc.redirect.uri", "https://console.example/api/v1/oidc/callback"},
                   {"oidc.role.viewer", "staff"}});
  return ConsoleConfig::from(settings);
}

TEST(RightsTest, UnlistedChangeRequiresAnAdministrator) {
  EXPECT_EQ(required_role("POST", "/new", Effect::kChanges), Role::kAdministrator);
  EXPECT_EQ(required_role("POST", "/topics", Effect::kChanges), Role::kOperator);
  EXPECT_EQ(required_role("GET", "/new", Effect::kReads), Role::kViewer);
}

TEST(RightsTest, RightsNeedTheRoleAndTheAcl) {
  constexpr std::int32_t kDescribe = 256;
  constexpr std::int32_t kWrite = 16;
  EXPECT_THAT(rights_of({}, {Role::kViewer}, {}), IsEmpty());
  EXPECT_THAT(rights_of({.is_read_only = true}, {Role::kAdministrator}, {}), IsEmpty());
  EXPECT_THAT(rights_of({.has_kafka_login = true}, {Role::kAdministrator}, {kDescribe, kWrite, 0}),
              ElementsAre("operate", "produce"));
}

TEST(RightsTest, TopicsOfServicesAreRecognizedByNameOrRecord) {
  for (const char* name : {"__consumer_offsets", "_schemas", "docker-connect-configs", "connect-cluster-status",
                           "mm2-offsets.a.internal", "a.checkpoints.internal"})
    EXPECT_TRUE(has_service_topic_name(name)) << name;
  for (const char* name : {"connection-status", "orders.internal", "connect-test"})
    EXPECT_FALSE(has_service_topic_name(name)) << name;
  const auto is_of_service = [](std::string_view key, std::string_view value) {
    return is_service_record(as_bytes(key), as_bytes(value));
  };
  EXPECT_TRUE(is_of_service("connector-c", R"({"\u0070roperties": {"connector.class": "X"}})"));
  EXPECT_TRUE(is_of_service("task-c-0", R"({"properties": {"task.class": "X"}})"));
  EXPECT_TRUE(is_of_service("status-task-c-0", R"({"state": "RUNNING", "worker_id": "w"})"));
  EXPECT_TRUE(is_of_service(R"(["c", {"table": "t"}])", "{}"));
  EXPECT_TRUE(is_of_service(R"({"keytype": "NOOP", "magic": 0})", ""));
  EXPECT_TRUE(is_of_service("commit-c", R"({"tasks": 0})"));
  EXPECT_TRUE(is_of_service("status-topic-t:connector-c", R"({"topic": {"name": "t", "connector": "c"}})"));
  EXPECT_FALSE(is_of_service("commit-4f2a", R"({"author": "a"})"));
  EXPECT_FALSE(is_of_service("task-17", R"({"properties": {"due": 1}})"));
  EXPECT_FALSE(is_of_service("[1, 2]", "x"));
}

TEST(OidcRulesTest, AnOlderSourceDoesNotKeepAWithdrawnRole) {
  const Json with = parse_json(R"({"groups": ["admins"]})").value();
  const Json without = Json::object();
  RoleClaim from_user_info;
  ASSERT_TRUE(from_user_info.update({with, with, with}, "groups"));
  EXPECT_THAT(from_user_info.values(), ElementsAre("admins"));
  ASSERT_TRUE(from_user_info.update({without, with, with}, "groups"));
  EXPECT_THAT(from_user_info.values(), IsEmpty());

  RoleClaim from_id_token;
  ASSERT_TRUE(from_id_token.update({without, with, Json()}, "groups"));
  EXPECT_THAT(from_id_token.values(), ElementsAre("admins"));
  EXPECT_TRUE(from_id_token.update({without, Json(), with}, "groups"));
  EXPECT_FALSE(from_id_token.update({without, Json(), without}, "groups"));
  EXPECT_THAT(from_id_token.values(), IsEmpty());
  EXPECT_TRUE(RoleClaim().update({without, Json(), Json()}, "groups"));
}

TEST(OidcRulesTest, RolesComeFromClaimsForEachCluster) {
  const auto config =
      oidc_config({{"clusters", "a,b"}, {"a.oidc.role.administrator", "dev"}, {"a.oidc.role.viewer", "*,dev"}});
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(role_for(config->clusters[0], {"staff", "dev"}), Role::kAdministrator);
  EXPECT_EQ(role_for(config->clusters[0], {}), Role::kViewer);
  EXPECT_EQ(role_for(config->clusters[1], {"dev", "*", "Staff"}), Role::kNone);
  const Json claims = parse_json(R"({"https://x.y/roles": "a", "access": {"my.app": {"roles": ["b", 1]}}})").value();
  EXPECT_EQ(claim_values(claims, "https://x.y/roles"), std::vector<std::string>{"a"});
  EXPECT_EQ(claim_values(claims, "access.my.app.roles"), std::vector<std::string>{"b"});
  EXPECT_EQ(claim_values(claims, "access.my."), std::nullopt);
}

TEST(OidcRulesTest, SettingsThatWouldNotProtectAreRejected) {
  for (const auto& [key, value] : PropertyMap{{"oidc.issuer.url", "http://sso.example"},
                                              {"oidc.client.id", ""},
                                              {"oidc.redirect.uri", "https://console.example/"},
                                              {"oidc.role.viewer", ""},
                                              {"oidc.role.admin", "x"},
                                              {"oidc.roles", "x"},
                                              {"password.file", "x"}}) {
    const auto config = oidc_config({{key, value}});
    EXPECT_THAT(config ? "" : config.error().message, HasSubstr(key));
  }
  EXPECT_FALSE(ConsoleConfig::from({{"bootstrap.servers", "a:9092"}, {"local.oidc.role.viewer", "x"}}));
}

TEST(OidcRulesTest, ChallengeIsThatOfRfc7636AndReturnPathsStayLocal) {
  OidcAttempt attempt{"dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk", "/topics?a=%2F"};
  EXPECT_EQ(attempt.challenge(), "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM");
  const auto returned = [&attempt] {
    return OidcAttempt::from_cookie(attempt.to_cookie()).value_or(OidcAttempt()).return_path;
  };
  EXPECT_EQ(returned(), attempt.return_path);
  for (const char* path : {"//other.example", "/\\other.example", "https://other.example", "/\t/x", "/\r\nA: b", ""}) {
    attempt.return_path = path;
    EXPECT_EQ(returned(), "/") << path;
  }
  EXPECT_EQ(parse_oidc_endpoint("https://sso.example/o/token/?p=1", false).value().target, "/o/token/?p=1");
}

}  // namespace
}  // namespace dohle::console
