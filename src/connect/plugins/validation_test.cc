#include "plugins/validation.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::connect {
namespace {

TEST(InheritedSettings, RejectConverterSettingsWithoutEffect) {
  const PropertyMap worker{{"value.converter", "JsonConverter"}, {"value.converter.schemas.enable", "true"}};
  const std::string key = "value.converter.schemas.enable";
  EXPECT_THAT(sentence(check_inherited_settings({{key, "false"}}, worker)), testing::HasSubstr("add value.converter"));
  EXPECT_TRUE(check_inherited_settings({{key, "true"}}, worker).empty());
  EXPECT_TRUE(check_inherited_settings({{key, "false"}, {"value.converter", "JsonConverter"}}, worker).empty());
}

TEST(InheritedSettings, KeepTheWorkersLoginFromOtherAddresses) {
  const PropertyMap worker{{"bootstrap.servers", "a:1"}, {"security.protocol", "SASL_SSL"}, {"sasl.jaas.config", "x"}};
  for (const std::string prefix : {"producer.override.", "consumer.override.", "admin.override."}) {
    const auto errors = [&](const std::string& key, const char* value, PropertyMap more = {}) {
      more[prefix + key] = value;
      return sentence(check_inherited_settings(more, worker));
    };
    EXPECT_THAT(errors("bootstrap.servers", "b:1"), testing::EndsWith("set " + prefix + "sasl.jaas.config"));
    EXPECT_NE(errors("sasl.oauthbearer.token.endpoint.url", "https://b"), "");
    EXPECT_EQ(errors("bootstrap.servers", "a:1"), "");
    EXPECT_EQ(errors("bootstrap.servers", "b:1", {{prefix + "sasl.jaas.config", "y"}}), "");
    EXPECT_EQ(errors("bootstrap.servers", "b:1", {{prefix + "security.protocol", "SSL"}}), "");
  }
}

}  // namespace
}  // namespace dohle::connect
