#include <console/secrets.h>
#include <gtest/gtest.h>

namespace dohle::console {
namespace {

Json settings_of(std::string_view json) { return parse_json(json).value(); }

TEST(MasksTest, MasksAndEmptySecretsAreRejected) {
  for (const char* value : {"[hidden]", " [hidden]x", "••••••", "******", "", " "}) {
    EXPECT_FALSE(reject_mask("listener.name.a.ssl.key.password", value)) << value;
  }
  EXPECT_FALSE(reject_mask("ssl.keystore.certificate.chain", ""));
  EXPECT_FALSE(reject_mask("cleanup.policy", "[hidden]"));
  EXPECT_TRUE(reject_mask("leader.replication.throttled.replicas", "*"));
  EXPECT_TRUE(reject_mask("leader.replication.throttled.replicas", ""));
}

TEST(MasksTest, MasksAndEmptySecretsKeepTheStoredValue) {
  const Json stored = settings_of(R"({"db.password": "s3cret", "url": "https://a:s3cret@host/", "topics": "t"})");
  EXPECT_EQ(resolve_masks(with_hidden_secrets(stored), stored).value(), stored);
  for (const std::string value : {R"("")", "null", R"("****")"}) {
    const Json config = settings_of(R"({"url": "", "topics": "", "db.password": )" + value + "}");
    ASSERT_TRUE(needs_stored_settings(settings_of(R"({"db.password": )" + value + "}")));
    EXPECT_EQ(resolve_masks(config, stored).value(),
              settings_of(R"({"url": "https://a:s3cret@host/", "topics": "", "db.password": "s3cret"})"));
  }
  const Json ordinary = settings_of(R"({"db.password": "new", "transforms.mask.replacement": "****"})");
  EXPECT_FALSE(needs_stored_settings(ordinary));
  EXPECT_EQ(resolve_masks(ordinary, stored).value(), ordinary);
}

TEST(MasksTest, MaskThatStandsForNothingIsRejected) {
  const Json stored = settings_of(R"({"db.password": "[hidden]", "url": "jdbc:x://old?password=[hidden]"})");
  EXPECT_TRUE(resolve_masks(stored, stored));
  EXPECT_FALSE(resolve_masks(stored, Json()));
  for (const char* config : {R"({"other.password": "[hidden]"})", R"({"db.password": "[hidden]new"})",
                             R"({"url": "jdbc:x://new?password=[hidden]"})", R"({"list": ["[hidden]"]})"}) {
    EXPECT_TRUE(needs_stored_settings(settings_of(config))) << config;
    EXPECT_FALSE(resolve_masks(settings_of(config), stored)) << config;
  }
}

TEST(MasksTest, StoredSecretDoesNotFollowAnEditedAddress) {
  const Json stored = settings_of(R"({"db.password": "s3cret", "db.hostname": "old"})");
  EXPECT_FALSE(resolve_masks(settings_of(R"({"db.password": "[hidden]", "db.hostname": "new"})"), stored));
  EXPECT_TRUE(resolve_masks(settings_of(R"({"db.password": "s3cret", "db.hostname": "new"})"), stored));
}

TEST(PlainSecrets, AreFoundExactlyWhereNoVariableReplacesThem) {
  const std::vector<std::pair<std::string, std::string>> places{
      {"connection.password", "SECRET"},
      {"value.converter.basic.auth.user.info", "USER:SECRET"},
      {"mongodb.connection.string", "mongodb://USER:SECRET@db/shop"},
      {"connection.url", "jdbc:postgresql://db/shop?password=SECRET&user=USER"},
      {"connection.url", "jdbc:sqlserver://db:1433;user=USER@server;password=SECRET"},
      {"connection.url", "jdbc:oracle:thin:USER/SECRET@db"},
      {"producer.override.sasl.jaas.config", R"(PlainLoginModule required username="USER" password="SECRET";)"},
      {"headers", "Authorization: Bearer SECRET"}};
  for (const auto& [name, form] : places) {
    for (const std::string user : {"ann", "${env:NAME}", "${file:/etc/db:name}"}) {
      for (const std::string secret : {"canary", "ab${cd", "${env:KEY}", "${file:/etc/db:key}"}) {
        std::string value = form;
        if (value.contains("USER")) value.replace(value.find("USER"), 4, user);
        value.replace(value.find("SECRET"), 6, secret);
        EXPECT_EQ(holds_plain_secret(name, value), !secret.ends_with('}')) << value;
      }
    }
  }
  EXPECT_FALSE(holds_plain_secret("query", "SELECT * FROM notes WHERE is_secret = 0"));
  EXPECT_FALSE(holds_plain_secret("useSessionCredentials", "false"));
  EXPECT_FALSE(holds_plain_secret("gcp.credentials", "/etc/gcp.json"));
}

}  // namespace
}  // namespace dohle::console
