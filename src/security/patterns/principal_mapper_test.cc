#include <security/principal_mapper.h>

#include <gtest/gtest.h>

namespace dohle::security {
namespace {

std::string mapped_user(std::string_view rules, std::string_view subject) {
  return PrincipalMapper::parse(rules).value().map(subject).value_or("(no rule)");
}

TEST(PrincipalMapper, AppliesTheFirstRuleThatMatchesTheWholeSubject) {
  constexpr std::string_view kRules = " RULE:CN=([^,]*),OU=Ops/$1/L , RULE:^CN=(.*?),O=(.*)$/$1@$2/U,\n DEFAULT,";
  EXPECT_EQ(mapped_user(kRules, "CN=ÄNNE,OU=Ops"), "änne");
  EXPECT_EQ(mapped_user(kRules, "CN=a,OU=Ops,O=Straße"), "A,OU=OPS@STRASSE");
  EXPECT_EQ(mapped_user(kRules, "UID=x,CN=a,OU=Ops"), "UID=x,CN=a,OU=Ops");
  EXPECT_EQ(mapped_user("RULE:CN=a/b/", "CN=admin"), "(no rule)");
}

TEST(PrincipalMapper, ReadsEscapesAndGroupReferences) {
  EXPECT_EQ(mapped_user(R"(RULE:^CN=(\w{1,3})\/(.*)$/$2\/$1\$$3$11/)", "CN=a/b"), "b/a$$3a1");
  EXPECT_EQ(mapped_user("RULE:^CN=(?<name>.*)$/${name}/", "CN=a"), "a");
}

TEST(PrincipalMapper, PassesARuleWithARepeatedGroup) {
  EXPECT_EQ(mapped_user("RULE:^CN=([a-z0-9]+[-.]?)+,OU=Services$/svc/,RULE:^CN=(.*?),OU=Users$/$1/",
                        "CN=paymentsprovidercallbacks01,OU=Users"),
            "paymentsprovidercallbacks01");
}

TEST(PrincipalMapper, FailsWhenARuleExceedsALimit) {
  const auto name = PrincipalMapper::parse("RULE:CN=(a+)+\\1/$1/,DEFAULT")->map("CN=" + std::string(60, 'a') + "!");
  ASSERT_FALSE(name);
  EXPECT_EQ(name.error().code, Errc::kAuthenticationFailed);
}

TEST(PrincipalMapper, RejectsMalformedRules) {
  for (const char* rules :
       {"default", "DEFAULT x", "RULE:a/b", "RULE:a/b/X", "RULE:a/b/LU", "RULE:(/b/", "RULE:(?R)/b/"}) {
    EXPECT_FALSE(PrincipalMapper::parse(rules)) << rules;
  }
}

}  // namespace
}  // namespace dohle::security
