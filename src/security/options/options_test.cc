#include <security/options.h>

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <runtime/memory/memory_shards.h>

#include "options/jvm_network.h"

namespace dohle::security {
namespace {

using Program = OptionScope::Program;

// One letter for each finding: works, no effect, stops.
std::string supports(const PropertyMap& settings, const JavaEnvironment& java = {},
                     const OptionScope& scope = {Program::kNode, true, true, {"l"}}) {
  std::string letters;
  for (const auto& finding : review_options(settings, java, scope)) letters += "wns"[static_cast<int>(finding.support)];
  return letters;
}

TEST(SecurityOptions, ClassifiesSettingsWithAnyPrefix) {
  EXPECT_EQ(supports({{"log.dirs", "x"}, {"ssl.provider", " "}}), "");
  EXPECT_EQ(supports({{"listener.name.L.ssl.client.auth", "required"}}), "w");
  EXPECT_EQ(supports({{"ssl.provider", "sunjsse"}}), "n");
  EXPECT_EQ(supports({{"confluent.security.event.logger.exporter.kafka.topic.replicas", "1"}}), "n");
  EXPECT_EQ(supports({{"confluent.security.event.logger.enable", "true"}}), "s");
  for (const std::string prefix : {"", "listener.name.l.", "listener.name.l.plain.", "plain."}) {
    for (const char* name : {"ssl.provider", "ssl.unknown", "security.providers", "principal.builder.class",
                             "sasl.login.class", "sasl.server.callback.handler.class", "ssl.keymanager.algorithm"}) {
      EXPECT_EQ(supports({{prefix + name, "com.example.X"}}), "s") << prefix << name;
    }
  }
  EXPECT_EQ(supports({{"listener.name.other.sasl.login.class", "com.example.X"}}), "n");
  EXPECT_EQ(supports({{"sasl.jaas.config", "com.example.X required;"}}), "n");
}

TEST(SecurityOptions, ListenerNamesMayContainDots) {
  EXPECT_EQ(supports({{"listener.name.my.app.principal.builder.class", "X"}}, {},
                     {Program::kNode, true, true, {"my", "my.app"}}),
            "s");
}

TEST(SecurityOptions, MisplacedSettingsDoNotCountAsWorking) {
  const OptionScope scope{Program::kNode, true, true, {"l", "open"}, {"open"}, {"open"}};
  for (const char* key : {"ssl.client.auth", "listener.name.open.ssl.client.auth", "listener.name.l.super.users",
                          "listener.name.l.plain.ssl.client.auth", "plain.connections.max.reauth.ms",
                          "listener.name.open.sasl.enabled.mechanisms"}) {
    EXPECT_EQ(supports({{key, "x"}}, {}, scope), "n") << key;
  }
  const std::string audience = "listener.name.l.oauthbearer.sasl.oauthbearer.expected.audience";
  EXPECT_EQ(supports({{audience, "x"}, {"sasl.enabled.mechanisms", "PLAIN"}}, {}, scope), "nw");
  EXPECT_EQ(supports({{audience, "x"}, {"sasl.enabled.mechanisms", "OAUTHBEARER"}}, {}, scope), "ww");
}

TEST(SecurityOptions, OnlySslListenersTakeThePrincipalFromACertificate) {
  const OptionScope scope{Program::kNode, true, true, {"sasl", "ssl"}, {}, {"ssl"}};
  EXPECT_EQ(supports({{"listener.name.ssl.ssl.principal.alternative.name", "x"}}, {}, scope), "w");
  EXPECT_EQ(supports({{"listener.name.sasl.ssl.principal.alternative.name", "x"}}, {}, scope), "n");
  EXPECT_EQ(supports({{"ssl.principal.mapping.rules", "x"}}, {}, scope), "w");
  EXPECT_EQ(supports({{"ssl.principal.mapping.rules", "x"}}), "n");
}

TEST(SecurityOptions, LdapSettingsNeedTheHandlerAndItsStoresNeedTls) {
  const auto first = [](const std::string& key, const std::string& url) {
    return supports({{key, "x"},
                     {"listener.name.l.ldap.java.naming.provider.url", url},
                     {"listener.name.l.plain.sasl.server.callback.handler.class", "a.ldap.Handler"}},
                    {}, {Program::kNode, true, true, {"a", "l"}})
        .front();
  };
  EXPECT_EQ(first("ldap.ssl.truststore.location", "ldaps://a"), 'w');
  EXPECT_EQ(first("ldap.ssl.truststore.location", "ldap://a"), 'n');
  EXPECT_EQ(first("listener.name.a.ldap.user.search.filter", "ldap://a"), 'n');
}

TEST(SecurityOptions, LowerCasePrefixOverridesUpperCase) {
  EXPECT_EQ(supports({{"listener.name.L.ssl.client.auth", "required"}, {"listener.name.l.ssl.client.auth", "none"}}),
            "nw");
}

TEST(SecurityOptions, UpperCasePrefixDoesNotOverrideTheJaasFile) {
  const PropertyMap settings = {{"listener.name.L.plain.sasl.jaas.config", "x"}, {"sasl.enabled.mechanisms", "PLAIN"}};
  EXPECT_EQ(supports(settings), "ww");
  EXPECT_EQ(supports(settings, {.jaas_file = JaasFile{{"KafkaServer", {}}}}), "sw");
}

TEST(SecurityOptions, OnlyThePrincipalBuilderMattersWithoutTlsAndSasl) {
  const JavaEnvironment java{.properties = {{"jdk.tls.namedGroups", "x448"}}};
  const OptionScope open{.program = Program::kNode};
  EXPECT_EQ(supports({{"ssl.provider", "X"}, {"sasl.login.class", "X"}}, java, open), "nnn");
  EXPECT_EQ(supports({{"principal.builder.class", "X"}}, {}, open), "s");
}

TEST(SecurityOptions, StrimziOptionsMatterWithItsHandlers) {
  const JavaEnvironment java{.properties = {{"oauth.new.check", "x"}},
                             .oauth_variables = {{"OAUTH_CHECK_AUDIENCE", "true"}, {"OAUTH_NEW_CHECK", "secret"}}};
  const PropertyMap strimzi = {
      {"sasl.login.callback.handler.class", "io.strimzi.kafka.oauth.client.JaasClientOauthLoginCallbackHandler"}};
  EXPECT_EQ(supports({}, java, {.uses_sasl = true}), "nnn");
  EXPECT_EQ(supports(strimzi, java, {.uses_sasl = true}), "wsws");
  EXPECT_THAT(check_options(strimzi, java, {.uses_sasl = true}).error().message,
              testing::AllOf(testing::HasSubstr("-Doauth.new.check"), testing::HasSubstr("OAUTH_NEW_CHECK"),
                             testing::Not(testing::HasSubstr("secret"))));
}

TEST(SecurityOptions, AppliesTheListsOfLoginModules) {
  const std::string module = "org.apache.kafka.common.security.plain.PlainLoginModule";
  const PropertyMap settings = {{"sasl.jaas.config", module + " required;"}};
  const auto is_allowed = [&](const std::string& list, const std::string& value) {
    const JavaEnvironment java{.properties = {{"org.apache.kafka." + list + ".login.modules", value}}};
    return check_options(settings, java, {.uses_sasl = true}).has_value();
  };
  EXPECT_TRUE(is_allowed("allowed", "a, " + module));
  EXPECT_FALSE(is_allowed("allowed", "a"));
  EXPECT_TRUE(is_allowed("disallowed", "a"));
  EXPECT_FALSE(is_allowed("disallowed", module));
}

TEST(SecurityOptions, EveryExtensionOfARestApiMustBeKnown) {
  const std::string known = "io.debezium.kcrestextension.DebeziumConnectRestExtension";
  const OptionScope rest{.program = Program::kRestServer, .uses_tls = true};
  EXPECT_TRUE(check_options({{"rest.extension.classes", known}}, {}, rest));
  EXPECT_FALSE(check_options({{"rest.extension.classes", known + ",a.Filter," + known}}, {}, rest));
  EXPECT_FALSE(check_options({{"listener.name.external.ssl.client.authentication", "REQUIRED"}}, {}, rest));
}

TEST(SecurityOptions, UnreadableFilesAreNotTakenForEmpty) {
  runtime::MemoryShards shards{1};
  EXPECT_EQ(supports({}, load_java_environment("-Djava.security.properties=/absent", shards.files())), "ws");
}

TEST(JvmNetwork, SelectsTheProxyAsTheJvmDoes) {
  const auto proxy = [](std::string_view url, std::string_view options) {
    const auto found = jvm_proxy_for(http::parse_url(url).value(), parse_system_properties(options));
    return found ? found->endpoint().to_string() : "direct";
  };
  EXPECT_EQ(proxy("https://a.test", "-Dhttp.proxyHost=p"), "direct");
  EXPECT_EQ(proxy("https://a.test", "-Dhttps.proxyHost=p"), "p:443");
  EXPECT_EQ(proxy("http://a.test", "-DproxyHost=p -Dhttp.proxyPort=8"), "p:8");
  EXPECT_EQ(proxy("https://A.test", "-Dhttps.proxyHost=p -Dhttp.nonProxyHosts=b|*.TEST"), "direct");
  EXPECT_EQ(proxy("http://[::1]", "-Dhttp.proxyHost=p -Dhttp.nonProxyHosts=b"), "direct");
  EXPECT_EQ(proxy("http://localhost", "-Dhttp.proxyHost=p -Dhttp.nonProxyHosts="), "p:80");
}

TEST(JvmNetwork, OwnTrustStoreOverridesThatOfTheJvm) {
  const PropertyMap jvm = {{"javax.net.ssl.trustStore", "/jvm"}};
  EXPECT_EQ(with_jvm_tls_defaults({}, jvm).at("ssl.truststore.location"), "/jvm");
  EXPECT_EQ(with_jvm_tls_defaults({{"ssl.truststore.certificates", "x"}}, jvm).size(), 1);
}

}  // namespace
}  // namespace dohle::security
