#include "handlers/encoded_descriptions.h"

#include <string>
#include <variant>

#include <gtest/gtest.h>

namespace dohle::broker {
namespace {

std::string encoded_text(const auto& response, std::int16_t version) {
  protocol::Writer writer;
  response.encode(writer, version);
  std::string text;
  for (const auto& fragment : writer.finish()) text += as_text(std::get<Slice>(fragment).bytes());
  return text;
}

TEST(EncodedDescriptions, EqualsTheGeneratedEncoding) {
  using Response = protocol::DescribeConfigsResponse;
  for (std::int16_t version = Response::kMinVersion; version <= Response::kMaxUnstableVersion; ++version) {
    for (const std::size_t results : {0, 1, 127, 1000}) {
      Response whole;
      EncodedDescriptions stepwise;
      whole.throttle_time_ms = stepwise.throttle_time_ms = 7;
      for (std::size_t i = 0; i < results; ++i) {
        auto& result = whole.results.emplace_back();
        result.resource_name = Text(std::to_string(i));
        result.configs.emplace_back().value = Text(std::string(i, 'v'));
        stepwise.add(result, version);
      }
      EXPECT_TRUE(encoded_text(stepwise, version) == encoded_text(whole, version)) << version << ", " << results;
    }
  }
}

}  // namespace
}  // namespace dohle::broker
