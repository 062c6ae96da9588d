#include <security/grants.h>

#include <array>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::security {
namespace {

constexpr std::array kTestTypes{kTopicType, kSubjectType};

PropertyMap grant_settings(const std::string& members, const std::string& resources) {
  return {{"authorization.team.members", members},
          {"authorization.team.role", "operator"},
          {"authorization.team.resources", resources}};
}

Rights rights_from(const PropertyMap& settings, const std::string& user) {
  return granted_rights(read_grants(settings, kTestTypes).value(), {&user, 1});
}

TEST(GrantsTest, MatchesNamesAndPrefixesOfTheirType) {
  using enum ResourceUse::Scope;
  const Rights rights = rights_from(grant_settings("ann", "*:pay-*, topic:shared, subject::.test:*"), "ann");
  EXPECT_EQ(rights.role_on(kSubjectType, "pay-value"), Role::kOperator);
  EXPECT_TRUE(rights.may_see(kTopicType, "shared"));
  EXPECT_TRUE(rights.may_see(kSubjectType, ":.test:any"));
  for (const char* name : {"pay", "xpay-", "shared-2", ":.test:any", "Pay-1", "*", ""})
    EXPECT_FALSE(rights.may_see(kTopicType, name)) << name;
  EXPECT_FALSE(rights.may_see(kSubjectType, "shared"));
  EXPECT_EQ(rights.role_on(kTopicType, "pay-eu", kPrefix), Role::kOperator);
  for (const char* prefix : {"shared", "pay", ""}) EXPECT_EQ(rights.role_on(kTopicType, prefix, kPrefix), Role::kNone);
  EXPECT_EQ(rights.highest_role(), Role::kOperator);
  EXPECT_TRUE(rights_from(grant_settings("ann", "*:*"), "ann").is_limited());
  EXPECT_FALSE(rights_from(grant_settings("ann", "*"), "ann").is_limited());
}

TEST(GrantsTest, MembersMayBeDistinguishedNames) {
  const PropertyMap settings = grant_settings("ann, bob; CN=eve,O=shop ;CN=jo,O=shop", "*");
  for (const char* user : {"ann", "bob", "CN=eve,O=shop", "CN=jo,O=shop"})
    EXPECT_EQ(rights_from(settings, user).highest_role(), Role::kOperator) << user;
  for (const char* user : {"O=shop", "CN=eve", "*", ""})
    EXPECT_EQ(rights_from(settings, user).highest_role(), Role::kNone) << user;
}

TEST(GrantsTest, EachTypingErrorInAKeyIsRejected) {
  const PropertyMap valid = grant_settings("ann", "*");
  for (const auto& [key, value] : valid) {
    for (std::size_t at = 0; at < key.size(); ++at) {
      PropertyMap settings = valid;
      settings.erase(key);
      settings[std::string(key).erase(at, 1)] = value;
      EXPECT_FALSE(read_grants(settings, kTestTypes)) << key << " without " << at;
    }
  }
  // The same error in all keys.
  for (const std::string prefix : {"authorizaton.team.", "rest.authorization.team.", "authorization.", "acl.team."}) {
    const PropertyMap settings{{prefix + "members", "ann"}, {prefix + "role", "viewer"}, {prefix + "resources", "*"}};
    EXPECT_FALSE(read_grants(settings, kTestTypes)) << prefix;
  }
}

TEST(GrantsTest, PatternsThatWouldMatchNothingAreRejected) {
  for (const char* resources : {"", "pay-*", "topic:", "topics:a", "group:a", "topic:pay-.*", "topic:.*", "topic:a|b",
                                "topic:*-value", "topic: a", "topic:a;topic:b"}) {
    const auto grants = read_grants(grant_settings("ann", resources), kTestTypes);
    EXPECT_THAT(grants ? "" : grants.error().message, testing::HasSubstr("authorization.team.resources")) << resources;
  }
}

}  // namespace
}  // namespace dohle::security
