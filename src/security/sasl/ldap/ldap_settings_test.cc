#include "sasl/ldap/ldap_settings.h"

#include <string>

#include <gtest/gtest.h>
#include <security/options.h>

#include "testing/sasl_world.h"

namespace dohle::security {
namespace {

constexpr const char* kUrlKey = "ldap.java.naming.provider.url";

Result<LdapSettings> ldap_settings_of(PropertyMap settings) {
  settings.try_emplace(kUrlKey, "ldaps://directory.test");
  const SettingLookup lookup = lookup_in(settings);
  const JavaEnvironment java;
  return read_ldap_settings(MechanismSettings(lookup, java, SaslMechanism::kPlain, "L"));
}

TEST(LdapSettings, ParsesUrls) {
  const auto servers = ldap_settings_of({{kUrlKey, "ldap://a.test  LDAPS://[::1]/o=My%20Shop ldap://c.test:10389/"},
                                         {"ldap.starttls", "true"}})
                           .value()
                           .servers;
  ASSERT_EQ(servers.size(), 3U);
  EXPECT_EQ(servers[0].endpoint.port, 389);
  EXPECT_EQ(servers[0].transport, LdapTransport::kStartTls);
  EXPECT_EQ(servers[1].endpoint.port, 636);
  EXPECT_EQ(servers[1].transport, LdapTransport::kLdaps);
  EXPECT_EQ(servers[1].base_dn, "o=My Shop");
  EXPECT_EQ(servers[2].endpoint.port, 10389);
  for (const char* url :
       {"a.test", "ldapi://a", "ldap://", "ldap:///o=x", "ldap://u:p@a", "ldap://a/o=x??sub", "ldap://a,ldap://b"}) {
    EXPECT_FALSE(ldap_settings_of({{kUrlKey, url}})) << url;
  }
}

TEST(LdapSettings, PlaintextBeyondLoopbackNeedsAnExplicitSetting) {
  for (const char* url : {"ldap://a.test", "ldaps://a.test ldap://b.test", "ldap://127.a.test"}) {
    EXPECT_FALSE(ldap_settings_of({{kUrlKey, url}})) << url;
    EXPECT_FALSE(ldap_settings_of({{kUrlKey, url}, {"ldap.starttls", " "}})) << url;
    EXPECT_TRUE(ldap_settings_of({{kUrlKey, url}, {"listener.name.l.ldap.starttls", "false"}})) << url;
    EXPECT_TRUE(ldap_settings_of({{kUrlKey, url}, {"ldap.java.naming.security.protocol", "SSL"}})) << url;
  }
  EXPECT_TRUE(ldap_settings_of({{kUrlKey, "ldap://localhost ldap://127.0.0.1:10389 ldap://[::1]"}}));
}

TEST(LdapSettings, RejectsLookupsThatCannotWork) {
  for (const char* filter : {"(a=b", "(a=b))(|(c=*", "(a=b)c", "(uid={0})"}) {
    EXPECT_FALSE(ldap_settings_of({{"ldap.user.search.filter", filter}})) << filter;
  }
  EXPECT_FALSE(ldap_settings_of({{"ldap.user.name.attribute", "uid)(x"}}));
  EXPECT_FALSE(ldap_settings_of({{"ldap.user.dn.template", "uid=anna"}}));
  EXPECT_FALSE(ldap_settings_of({{"ldap.user.dn.template", "uid={0}"}, {"ldap.user.search.base", "o=x"}}));
}

TEST(LdapSettings, EscapesTheUserName) {
  const LdapSettings settings{.dn_template = "uid={0},o={0}", .search_filter = "(a=b)"};
  EXPECT_EQ(ldap_user_dn(settings, "#a,{0} "), R"(uid=\23a\2c\7b0\7d\20,o=\23a\2c\7b0\7d\20)");
  EXPECT_EQ(ldap_user_filter(settings, "*)(\\ü"), R"((&(objectClass=person)(uid=\2a\29\28\5c\c3\bc)(a=b)))");
}

TEST(LdapSettings, PrincipalHasTheSpellingOfTheDirectory) {
  EXPECT_EQ(ldap_principal({}, "anna", {"a", "anna"}).value(), "anna");
  EXPECT_FALSE(ldap_principal({}, "Anna", {"anna"}));
  EXPECT_FALSE(ldap_principal({}, "anna", {}));
  EXPECT_EQ(ldap_principal({.takes_name_from_directory = true}, "Anna", {"a", "anna"}).value(), "anna");
  EXPECT_FALSE(ldap_principal({.takes_name_from_directory = true}, " anna", {"a", "anna"}));
  EXPECT_EQ(ldap_principal({.needs_exact_name = false}, "Anna", {"anna"}).value(), "Anna");
}

TEST(LdapSettings, PasswordsOfTheJaasEntryAreReportedAsUnused) {
  const PropertyMap settings = {
      {"sasl.enabled.mechanisms", "PLAIN"},
      {"listener.name.l.plain.sasl.jaas.config", jaas_of("plain.PlainLoginModule", "user_anna=secret")},
      {"listener.name.l.plain.sasl.server.callback.handler.class", std::string(kLdapHandlerClass)}};
  for (const auto& finding : review_options(settings, {}, {OptionScope::Program::kNode, true, true, {"l"}})) {
    EXPECT_EQ(finding.support,
              finding.option.starts_with("user_anna") ? OptionSupport::kNoEffect : OptionSupport::kWorks)
        << finding.option;
  }
}

}  // namespace
}  // namespace dohle::security
