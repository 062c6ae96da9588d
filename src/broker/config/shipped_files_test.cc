// The files in config/ are what people start with: they must be accepted without a warning.
#include <fstream>
#include <sstream>

#include <gtest/gtest.h>

#include <broker/config/server_config.h>
#include <base/properties.h>

namespace dohle::broker::config {
namespace {

class ShippedFiles : public testing::TestWithParam<const char*> {};

TEST_P(ShippedFiles, AreAccepted) {
  std::ifstream file(std::string("config/") + GetParam());
  std::stringstream text;
  text << file.rdbuf();
  auto properties = parse_java_properties(text.str());
  ASSERT_TRUE(properties);
  ASSERT_FALSE(properties->empty());
  const auto config = ServerConfig::from(std::move(*properties));
  ASSERT_TRUE(config) << config.error().message;
  for (const auto& warning : config->warnings()) ADD_FAILURE() << warning;
  EXPECT_TRUE(check_served(*config));
}

INSTANTIATE_TEST_SUITE_P(All, ShippedFiles,
                         testing::Values("server.properties", "broker.properties", "controller.properties"));

}  // namespace
}  // namespace dohle::broker::config
