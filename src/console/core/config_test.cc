#include <console/config.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/oidc_rules.h"

namespace dohle::console {
namespace {

std::string error_of(const PropertyMap& settings) {
  if (const auto known = check_setting_names(settings); !known) return known.error().message;
  const auto config = ConsoleConfig::from(settings);
  return config ? "" : config.error().message;
}

TEST(ConsoleConfigTest, ClusterSettingsOverrideCommonOnes) {
  const auto config = ConsoleConfig::from({{"clusters", " prod , test,"},
                                           {"read.only", "true"},
                                           {"prod.bootstrap.servers", "a:9092"},
                                           {"prod.metrics.url.2", "a:9404"},
                                           {"test.bootstrap.servers", "b:9092"},
                                           {"test.read.only", "false"}});
  ASSERT_TRUE(config) << config.error().message;
  ASSERT_EQ(config->clusters.size(), 2);
  EXPECT_TRUE(config->clusters[0].is_read_only);
  EXPECT_EQ(config->clusters[0].metrics.at(2).path, "/metrics");
  EXPECT_FALSE(config->clusters[1].is_read_only);
  EXPECT_EQ(config->clusters[1].client.at("bootstrap.servers"), "b:9092");
}

TEST(ConsoleConfigTest, RemoteAccessNeedsALoginOrAnExplicitSetting) {
  for (const char* listener : {"0.0.0.0:9000", ":9000", "http://[::]:9000", "192.0.2.1:9000"}) {
    PropertyMap settings{{"bootstrap.servers", "a:9092"}, {"listeners", listener}};
    EXPECT_THAT(error_of(settings), testing::HasSubstr("password.file")) << listener;
    settings["allow.remote.access.without.login"] = "true";
    EXPECT_EQ(error_of(settings), "");
  }
}

TEST(ConsoleConfigTest, RejectsARestrictionThatWouldHaveNoEffect) {
  const auto with = [](const char* key, const char* value) {
    return error_of(
        {{"clusters", "prod-eu"}, {"bootstrap.servers", "a:1"}, {"old.bootstrap.servers", "b:1"}, {key, value}});
  };
  for (const char* key : {"prod.read.only",
                          "prod.eu.read.only",
                          "prod-eu.readonly",
                          "read-only",
                          "prod.mask.a.fields",
                          "masks.a.fields",
                          "prod.oidc.role.administrator",
                          "prod-eu.oidc.roles.viewer",
                          "prod.kafka.login",
                          "prod.mask.authorization.fields",
                          "masks.authorization.fields",
                          "prod.authorization.team.role",
                          "unrelated",
                          "prod-eu.password.file",
                          "rest.password.file",
                          "basic.auth.enabled",
                          "connect.read.only",
                          "schema.registry.read.only",
                          "authentication.method",
                          "listeners.https.ssl.client.auht"}) {
    EXPECT_THAT(with(key, "true"), testing::HasSubstr(key));
  }
  for (const char* key : {"read.only", "prod-eu.read.only", "old.read.only"}) EXPECT_EQ(with(key, "true"), "");
  for (const char* key : {"mask.a.fields", "prod-eu.mask.a.mask.b.fields", "prod-eu.mask.authorization.fields"})
    EXPECT_EQ(with(key, "value"), "");
}

TEST(ConsoleConfigTest, GrantsInOneClusterRequireGrantsInTheOthersOfThePasswordFile) {
  PropertyMap settings{{"clusters", "prod,test"}, {"bootstrap.servers", "a:1"}, {"password.file", "users"}};
  const auto add_grant = [&settings](const std::string& cluster) {
    settings[cluster + ".authorization.all.members"] = "*";
    settings[cluster + ".authorization.all.role"] = "administrator";
    settings[cluster + ".authorization.all.resources"] = "*";
  };
  EXPECT_EQ(error_of(settings), "");
  add_grant("test");
  EXPECT_THAT(error_of(settings), testing::HasSubstr("prod.authorization.NAME.members"));
  PropertyMap with_kafka_login = settings;
  with_kafka_login["prod.security.protocol"] = "SASL_PLAINTEXT";
  with_kafka_login["prod.sasl.mechanism"] = "PLAIN";
  EXPECT_EQ(error_of(with_kafka_login), "");
  add_grant("prod");
  EXPECT_EQ(error_of(settings), "");
}

TEST(ConsoleConfigTest, OnlyAClientFileMayHaveUnknownSettings) {
  const PropertyMap settings{{"bootstrap.servers", "a:1"}, {"read.onyl", "true"}, {"local.linger.ms", "1"}};
  EXPECT_THAT(error_of(settings), testing::EndsWith("did you mean read.only?"));
  EXPECT_TRUE(check_setting_names(settings, {{"read.onyl", "true"}}));
}

TEST(ConsoleConfigTest, RejectsClientAuthenticationThatWouldHaveNoEffect) {
  const auto with = [](const char* listener, const char* key) {
    return error_of({{"bootstrap.servers", "a:1"}, {"listeners", listener}, {key, "required"}});
  };
  EXPECT_THAT(with("https://localhost:1", "ssl.client.auth"), testing::HasSubstr("no effect"));
  EXPECT_THAT(with("localhost:1", "listeners.https.ssl.client.authentication"), testing::HasSubstr("no effect"));
  EXPECT_EQ(with("https://localhost:1", "listeners.https.ssl.client.auth"), "");
  EXPECT_EQ(with("localhost:1", "ssl.client.auth"), "");
}

TEST(ConsoleConfigTest, GroupsMayBeDistinguishedNames) {
  const std::vector<std::string> names = parse_group_names(
      R"(staff, CN=Kafka Users, CN=Users, DC=shop, DC=com,cn=Doe\, J,ou=운영,o=shop; "a, b",/team=a,cn=x,cn=y)");
  EXPECT_THAT(names, testing::ElementsAre("staff", "cn=kafka users,cn=users,dc=shop,dc=com",
                                          R"(cn=doe\,j,ou=운영,o=shop)", "a, b", "/team=a", "cn=x", "cn=y"));
  RoleClaim claim;
  const Json token = parse_json(R"({"groups": ["CN=Kafka Users,CN=Users,DC=shop,DC=com", "Staff"]})").value();
  ASSERT_TRUE(claim.update({.id_token = token}, "groups"));
  EXPECT_THAT(claim.values(), testing::ElementsAre(names[1], "Staff"));
}

TEST(ConsoleConfigTest, ErrorsNameTheSetting) {
  for (const char* key :
       {"listeners", "base.path", "clusters", "connect.url", "schema.registry.url", "metrics.url.1", "read.only",
        "refresh.interval.ms", "kafka.login", "mask.a.fields", "mask.a.field", "mask.a.topics"}) {
    EXPECT_THAT(error_of({{"bootstrap.servers", "a:9092"}, {key, "ftp://\"x y"}}), testing::HasSubstr(key));
  }
}

}  // namespace
}  // namespace dohle::console
