#include "config/resolved_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::connect {
namespace {

using testing::ElementsAre;
using testing::Pair;

Result<std::string> look_up(const std::string& key, const std::string& reference) {
  if (reference == "${file:/db:password}") return "geheim";
  if (reference.starts_with("${file:"))
    return fail(Errc::kNotFound, "there is no value for " + reference + " in " + key);
  return reference;
}

TEST(ResolvedConfig, HasWhatItsSettingsReferTo) {
  const ResolvedConfig config(
      {{"a", "plain"}, {"b", "x${file:/db:password}-${file:/db:password}y"}, {"c", "${topic}-${vault:a:b} $ ${"}},
      look_up);
  EXPECT_THAT(config.values(),
              ElementsAre(Pair("a", "plain"), Pair("b", "xgeheim-geheimy"), Pair("c", "${topic}-${vault:a:b} $ ${")));
  EXPECT_TRUE(config.errors().empty());
  EXPECT_EQ(config.concealed("no login with 'geheim'"), "no login with '${file:/db:password}'");
}

TEST(ResolvedConfig, HasNoBlanksAroundValues) {
  const ResolvedConfig config({{"insert.mode", "upsert "}, {"password", "${file:/db}"}, {"query", "\tselect 1\r\n"}},
                              [](const auto&...) -> Result<std::string> { return "geheim\n"; });
  EXPECT_THAT(config.values(),
              ElementsAre(Pair("insert.mode", "upsert"), Pair("password", "geheim"), Pair("query", "select 1")));
  EXPECT_EQ(config.concealed("no login with 'geheim'"), "no login with '${file:/db}'");
}

TEST(ResolvedConfig, ConcealsPasswordsInAddresses) {
  const ResolvedConfig config({{"connection.url", "http://host,http://a:geheim@other"}}, {});
  EXPECT_EQ(config.concealed("http://a:geheim@other is away"), "http://a:[hidden]@other is away");
}

TEST(ResolvedConfig, NamesTheSettingThatCannotBeLookedUp) {
  const ResolvedConfig config({{"a", "${file:/db:none}"}, {"b", "c"}}, look_up);
  ASSERT_EQ(config.errors().size(), 1U);
  EXPECT_EQ(config.errors().front().key, "a");
  EXPECT_EQ(config.errors().front().why, "there is no value for ${file:/db:none} in a");
}

TEST(ResolvedConfig, ShowsReferencesAsTheyAre) {
  const ConfigKeys keys{{.name = "password", .type = KeyType::kPassword}};
  EXPECT_EQ(shown(keys, "password", "${env:A}"), "${env:A}");
  EXPECT_EQ(shown(keys, "password", "a${env:A}"), kHidden);
}

TEST(ProviderLimits, SubmittedSettingsNeedAProviderWithALimit) {
  for (const auto& [type, limit] : {std::pair("File", "allowed.paths"), std::pair("Directory", "allowed.paths"),
                                    std::pair("EnvVar", "allowlist.pattern")}) {
    const std::string key = std::string("config.providers.p.param.") + limit;
    PropertyMap worker{
        {"config.providers", "vault, p"},
        {"config.providers.vault.class", "com.example.Vault"},
        {"config.providers.p.class", std::string("org.apache.kafka.common.config.provider.") + type + "ConfigProvider"},
        {key, " "}};
    const PropertyMap settings{{"password", "a${vault:b}${p:c}"}};
    EXPECT_TRUE(check_provider_limits({{"topic", "${topic}-${vault:a:b}"}}, worker));
    const auto rejected = check_provider_limits(settings, worker);
    ASSERT_FALSE(rejected) << type;
    EXPECT_TRUE(rejected.error().message.contains(key));
    worker[key] = "/";
    EXPECT_TRUE(check_provider_limits(settings, worker));
  }
}

TEST(ProviderLimits, SubmittedSettingsDeclareNoProviderForJavaPlugins) {
  PropertyMap worker{{"plugin.path", "/plugins"}};
  const PropertyMap settings{{"producer.override.config.providers", "own"}};
  EXPECT_FALSE(check_provider_limits(settings, worker));
  worker["java.options"] = "-Dorg.apache.kafka.automatic.config.providers=com.example.Vault";
  EXPECT_TRUE(check_provider_limits(settings, worker));
}

}  // namespace
}  // namespace dohle::connect
