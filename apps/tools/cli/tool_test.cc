#include "cli/tool.h"

#include <cstdio>
#include <fstream>

#include <gtest/gtest.h>

namespace dohle::app {
namespace {

TEST(ToolProperties, ResolveConfigProviders) {
  const std::string path = testing::TempDir() + "tool-" +
                           std::to_string(testing::UnitTest::GetInstance()->start_timestamp()) + ".properties";
  const std::string variable = "${file:" + path + ":name}";
  std::ofstream(path) << "config.providers=file\n"
                      << "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n"
                      << "name=anna\nclient.id=" << variable << "\n";
  const OptionParser parser{"", {{"config", Takes::kText, "", ""}, {"property", Takes::kText, "", "", true}}};
  const auto options = parser.parse({"--config", path, "--property", "group.id=" + variable}).value();
  EXPECT_EQ(file_properties(options, "config").value().at("client.id"), "anna");
  EXPECT_EQ(merged_properties(options, "config", "property").value().at("group.id"), "anna");
  EXPECT_EQ(unresolved_properties(options, "config").value().at("client.id"), variable);
  std::remove(path.c_str());
}

}  // namespace
}  // namespace dohle::app
