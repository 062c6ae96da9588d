// How settings are read, and what people are shown of them.
#include <connect/config.h>

#include <gtest/gtest.h>

namespace dohle::connect {
namespace {

TEST(Config, HasAWordAsItsKeySpellsIt) {
  const ConfigKeys keys{{.name = "mode", .allowed = {"bulk", "incrementing"}}, {.name = "table"}};
  const PropertyMap values{{"mode", "Incrementing"}, {"table", "Items"}};
  EXPECT_TRUE(check(keys, values).empty());
  EXPECT_EQ(Config(keys, values).text("mode"), "incrementing");
  EXPECT_EQ(Config(keys, values).text("table"), "Items");
}

TEST(Config, ShowsNoPasswords) {
  for (const char* key : {"producer.override.sasl.jaas.config", "value.converter.basic.auth.user.info", "my.api.key",
                          "consumer.override.ssl.keystore.password", "oauth.client.secret"}) {
    EXPECT_EQ(shown({}, key, "geheim"), kHidden) << key;
  }
  EXPECT_EQ(shown({}, "name", "geheim"), "geheim");
}

TEST(Config, ShowsAddressesWithoutTheirPasswords) {
  const auto url = [](const std::string& text) { return shown({}, "connection.url", text); };
  const std::string hidden(kHidden);
  EXPECT_EQ(url("jdbc:sqlserver://h;password={a;b}}c;d};user=x"), "jdbc:sqlserver://h;password=" + hidden + ";user=x");
  EXPECT_EQ(url("jdbc:sqlserver://h;password=a&b"), "jdbc:sqlserver://h;password=" + hidden);
  EXPECT_EQ(url("jdbc:oracle:thin:x/\"a@b\"@//h/s"), "jdbc:oracle:thin:x/" + hidden + "@//h/s");
  EXPECT_EQ(url("jdbc:oracle:thin:@//h/s"), "jdbc:oracle:thin:@//h/s");
  EXPECT_EQ(url("https://anna:geheim@host:9200/a@b,http://ben:x:y@other"),
            "https://anna:[hidden]@host:9200/a@b,http://ben:[hidden]@other");
  EXPECT_EQ(url("jdbc:postgresql://host/base?password=geheim&ssl=true"),
            "jdbc:postgresql://host/base?password=[hidden]&ssl=true");
  EXPECT_EQ(url("http://host:9200/a@b"), "http://host:9200/a@b");
  EXPECT_EQ(url("http://anna@host:9200"), "http://anna@host:9200");
}

TEST(Config, TakesBackWhatItHasHidden) {
  const PropertyMap before{
      {"connection.url", "http://a:geheim@host"}, {"x.password", "geheim"}, {"y.password", "geheim"}};
  PropertyMap after{{"connection.url", "http://a:[hidden]@host"}, {"x.password", "[hidden]"}, {"y.password", "other"}};
  ASSERT_TRUE(restore_hidden({}, before, after));
  EXPECT_EQ(after, (PropertyMap{
                       {"connection.url", "http://a:geheim@host"}, {"x.password", "geheim"}, {"y.password", "other"}}));
}

TEST(Config, RestoresASecretOnlyForItsAddress) {
  const PropertyMap before{{"connection.url", "jdbc:postgresql://db/shop"},
                           {"connection.password", "p"},
                           {"value.converter.schema.registry.url", "registry:8081"}};
  const auto accepts = [&before](PropertyMap changes) {
    changes.merge(shown({}, before));
    return restore_hidden({}, before, changes).has_value();
  };
  for (const char* key : {"connection.url", "proxy.host", "database.port", "database.hostname", "connector.class",
                          "source.cluster.bootstrap.servers", "contactPoints"}) {
    EXPECT_FALSE(accepts({{key, "other"}})) << key;
    EXPECT_TRUE(accepts({{key, "other"}, {"connection.password", "new"}})) << key;
  }
  EXPECT_TRUE(accepts({{"value.converter.schema.registry.url", "other"}, {"exactly.once.support", "required"}}));
}

}  // namespace
}  // namespace dohle::connect
