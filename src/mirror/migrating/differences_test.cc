#include <mirror/migrating/differences.h>

#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <mirror/migrating/setting_copies.h>

namespace dohle::mirror {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

EffectiveSettings settings_from(SettingOrigin origin, const PropertyMap& values) {
  EffectiveSettings settings{values};
  for (const auto& [key, value] : values) settings.origins[key] = origin;
  return settings;
}

class DifferencesTest : public testing::Test {
 protected:
  DifferencesTest() {
    for (Dependencies* cluster : {&source_, &target_}) {
      cluster->topics["orders"];
      cluster->partitions["orders"] = 1;
    }
  }
  std::vector<std::string> names() {
    std::vector<std::string> found;
    for (const Difference& difference : find_differences(source_, target_, scope_))
      found.push_back(difference.name + (difference.deferred ? " later" : ""));
    return found;
  }
  static security::Acl acl(security::AclResource resource, const std::string& name, const std::string& user,
                           security::AclPermission permission = security::AclPermission::kAllow) {
    return {resource,  name, security::AclPattern::kLiteral, "User:" + user, "*", security::AclOperation::kWrite,
            permission};
  }

  Dependencies source_;
  Dependencies target_;
  AclNames selected_{{"orders"}, {}, [](std::string_view name) { return name == "orders"; }};
  MigrationScope scope_{{selected_, selected_, "state"}};
};

TEST_F(DifferencesTest, ComparesEffectiveSettingsExceptDefaultsForStorage) {
  source_.topics["orders"] = settings_from(SettingOrigin::kDefault, {{"flush.messages", "9"},
                                                                     {"gone", "1"},
                                                                     {"message.timestamp.type", "LogAppendTime"},
                                                                     {"min.insync.replicas", "2"}});
  target_.topics["orders"] =
      settings_from(SettingOrigin::kFile,
                    {{"flush.messages", "1"}, {"message.timestamp.type", "CreateTime"}, {"min.insync.replicas", "1"}});
  EXPECT_THAT(names(),
              ElementsAre("setting:message.timestamp.type:orders later", "setting:min.insync.replicas:orders"));
  SettingRules rules{.is_migration = true, .copies = [](std::string_view /*key*/) { return true; }};
  EXPECT_EQ(settings_to_copy(source_.topics["orders"], target_.topics["orders"], nullptr, rules),
            (SettingChanges{{"min.insync.replicas", "2"}}));
  rules.is_migration = false;
  EXPECT_THAT(settings_to_copy(source_.topics["orders"], target_.topics["orders"], nullptr, rules), IsEmpty());
}

TEST_F(DifferencesTest, AnExistingTopicIsNarrowedOnlyWithItsSource) {
  const auto source = settings_from(SettingOrigin::kFile, {{"cleanup.policy", "delete"}, {"retention.ms", "5"}});
  const auto copy = settings_from(SettingOrigin::kDefault, {{"cleanup.policy", "delete"}, {"retention.ms", "9"}});
  const SettingRules rules{.is_migration = true, .copies = [](std::string_view /*key*/) { return true; }};
  const SettingChanges narrowed{{"retention.ms", "5"}};
  EXPECT_THAT(settings_to_copy(source, copy, &source.values, rules), IsEmpty());
  EXPECT_EQ(settings_to_copy(source, copy, &copy.values, rules), narrowed);
  EXPECT_EQ(settings_to_copy(source, copy, nullptr, rules), narrowed);
}

TEST_F(DifferencesTest, ReportsFewerReplicasAndPartsThatCannotBeRead) {
  source_.replicas = ReplicationFactors{{"orders", 3}};
  target_.replicas = ReplicationFactors{{"orders", 1}};
  target_.quotas = client::failure(protocol::ErrorCode::kClusterAuthorizationFailed);
  source_.acls = client::failure(protocol::ErrorCode::kSecurityDisabled);
  EXPECT_THAT(names(), ElementsAre("replicas:orders", "authorizer", "quota"));
}

TEST_F(DifferencesTest, ComparesTheAccessOfMigratedPrincipalsInBothDirections) {
  using enum security::AclResource;
  source_.acls = Acls{acl(kTopic, "orders", "app"), acl(kTransactionalId, "t", "app"),
                      acl(kTransactionalId, "t", "other"), acl(kTopic, "unselected", "other")};
  target_.acls = Acls{acl(kTopic, "orders", "revoked"), acl(kTopic, "*", "mirror"),
                      acl(kTransactionalId, "*", "app", security::AclPermission::kDeny)};
  source_.users = ScramUsers{{"app", "SCRAM-SHA-256"}, {"other", "SCRAM-SHA-256"}, {"root", "SCRAM-SHA-256"}};
  source_.quotas = Quotas{
      {{{{"user", "app"}}, "rate"}, 1}, {{{{"user", "other"}}, "rate"}, 1}, {{{{"user", std::nullopt}}, "rate"}, 2}};
  access_to_copy(source_, target_, scope_.names).apply_to(target_);
  EXPECT_EQ(target_.quotas->size(), 1U);
  EXPECT_THAT(names(), ElementsAre("acl:User:revoked:TOPIC:orders", "acl:User:app:TRANSACTIONAL_ID:*",
                                   "quota:user=default:rate", "user:app", "user:root"));
}

TEST_F(DifferencesTest, AFreezeIsReportedAndOnlyADenialForOneHostIsCopied) {
  security::Acl denial = acl(security::AclResource::kTopic, "orders", "*", security::AclPermission::kDeny);
  source_.acls = Acls{denial};
  EXPECT_THAT(names(), ElementsAre("acl:User:*:TOPIC:orders"));
  EXPECT_THAT(access_to_copy(source_, target_, scope_.names).acls, IsEmpty());
  denial.host = "192.0.2.1";
  source_.acls = Acls{denial};
  EXPECT_THAT(names(), ElementsAre("acl:User:*:TOPIC:orders"));
  EXPECT_TRUE(access_to_copy(source_, target_, scope_.names).acls.contains(denial));
}

TEST_F(DifferencesTest, ComparesTheSettingsOfGroupsInBothDirections) {
  source_.groups = SettingsByName{{"g", settings_from(SettingOrigin::kOwn, {{"both", "1"}, {"equal", "1"}})}};
  target_.groups =
      SettingsByName{{"g", settings_from(SettingOrigin::kOwn, {{"both", "2"}, {"equal", "1"}, {"extra", "1"}})}};
  EXPECT_THAT(names(), ElementsAre("group:g:extra", "group:g:both"));
}

TEST(DifferenceTest, IsAcceptedByWholePartsOfItsName) {
  const Difference difference{"acl:User:bob:TOPIC:orders", ""};
  for (const char* name : {"acl", "acl:User:bob", "acl:User:bob:TOPIC:orders"})
    EXPECT_TRUE(difference.is_among({name}));
  for (const char* name : {"", "ac", "acl:User:bo", "orders"}) EXPECT_FALSE(difference.is_among({name}));
  EXPECT_EQ(shell_word("a'b $(c)"), R"('a'\''b $(c)')");
}

}  // namespace
}  // namespace dohle::mirror
