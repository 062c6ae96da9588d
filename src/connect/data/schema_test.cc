#include <connect/schema.h>

#include <gtest/gtest.h>

namespace dohle::connect {
namespace {

TEST(ToText, KeepsLeadingEmptyStringsOfAList) { EXPECT_EQ(to_text({{}, Value::List{"", "", "a"}}), "[, , a]"); }

}  // namespace
}  // namespace dohle::connect
