#include <security/authorizer.h>

#include <algorithm>
#include <array>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

namespace dohle::security {
namespace {

using enum AclOperation;

// The rules stated directly, over a list of entries.
struct NaiveAuthorizer {
  std::map<Uuid, Acl> acls;
  bool allow_if_no_acl = false;

  static bool names(const Acl& acl, AclResource type, const std::string& name) {
    if (acl.resource != type) return false;
    return acl.pattern == AclPattern::kPrefixed ? name.starts_with(acl.name) : acl.name == name || acl.name == "*";
  }

  static bool concerns(const Acl& acl, const Caller& caller) {
    static const std::map<std::string, std::set<std::string_view>> kClientsOfHost = {
        {"10.0.0.1", {"10.0.0.1", "::ffff:10.0.0.1"}},
        {"10.0.0.0/23", {"10.0.0.1", "::ffff:10.0.0.1", "10.0.1.255"}},
        {"0:0:0:0:0:0:0:1", {"::1"}},
        {"::/0", {"::1"}},
        {"::1", {"::1"}}};
    // Only a DENY matches in a notation other than Java's.
    if (acl.host == "::1" && acl.permission == AclPermission::kAllow) return false;
    return (acl.principal == caller.principal || acl.principal == "User:*") &&
           (acl.host == "*" || kClientsOfHost.at(acl.host).contains(caller.host));
  }

  [[nodiscard]] bool allows(const Caller& caller, AclOperation operation, AclResource type,
                            const std::string& name) const {
    std::set granting{operation, kAll};
    if (operation == kDescribe) granting.insert({kRead, kWrite, kDelete, kAlter});
    if (operation == kDescribeConfigs) granting.insert(kAlterConfigs);
    bool has_acls = false;
    bool allowed = false;
    for (const auto& [id, acl] : acls) {
      if (!names(acl, type, name)) continue;
      has_acls = true;
      if (!concerns(acl, caller)) continue;
      if (acl.permission == AclPermission::kDeny && (acl.operation == operation || acl.operation == kAll)) return false;
      allowed = allowed || (acl.permission == AclPermission::kAllow && granting.contains(acl.operation));
    }
    return allowed || (!has_acls && allow_if_no_acl);
  }

  // Tries a name for each entry: its own, or its prefix with an ending that no other entry has.
  [[nodiscard]] bool allows_writing_any_topic(const Caller& caller) const {
    if (allows(caller, kWrite, AclResource::kTopic, "hardcode")) return true;
    const NaiveAuthorizer strict{.acls = acls};
    return std::ranges::any_of(acls, [&](const auto& entry) {
      const Acl& acl = entry.second;
      return strict.allows(caller, kWrite, AclResource::kTopic,
                           acl.pattern == AclPattern::kPrefixed ? acl.name + "z" : acl.name);
    });
  }
};

class AclGenerator {
 public:
  explicit AclGenerator(std::uint64_t seed) : random_(seed) {}

  template <typename T>
  T pick(std::initializer_list<T> choices) {
    return std::vector(choices).at(random_() % choices.size());
  }
  std::string name() {
    if (random_() % 12 == 0) return "*";
    std::string out;
    for (auto left = 1 + (random_() % 3); left > 0; --left) out += pick({'a', 'b', '\xe4'});
    return out;
  }
  Uuid id() { return {.high = 1, .low = random_() % 30}; }
  AclOperation operation() {
    return pick({kRead, kWrite, kWrite, kCreate, kDelete, kAlter, kDescribe, kDescribeConfigs, kAlterConfigs});
  }
  AclResource type() { return pick({AclResource::kTopic, AclResource::kTopic, AclResource::kGroup}); }
  Acl acl() {
    return {.resource = type(),
            .name = name(),
            .pattern = pick({AclPattern::kLiteral, AclPattern::kPrefixed}),
            .principal = pick({"User:a", "User:ab", "User:*", "Group:*"}),
            .host = pick({"*", "*", "*", "10.0.0.1", "10.0.0.0/23", "0:0:0:0:0:0:0:1", "::/0", "::1"}),
            .operation = pick({kAll, operation(), operation()}),
            .permission = pick({AclPermission::kAllow, AclPermission::kAllow, AclPermission::kDeny})};
  }

 private:
  std::mt19937_64 random_;
};

Authorizer make_authorizer(AuthorizerConfig config, const AclSet* acls) {
  return {std::make_shared<const AuthorizerConfig>(std::move(config)),
          {.acls = [acls] { return acls; }, .now_ms = [] { return 0; }}};
}

void expect_same_decisions(const AclSet& acls, const NaiveAuthorizer& model, AclGenerator& generate, int& allowed) {
  Authorizer authorizer = make_authorizer({.super_users = {}, .allow_if_no_acl = model.allow_if_no_acl}, &acls);
  const std::string principal = generate.pick({"User:a", "User:ab", "Group:a"});
  const std::string host = generate.pick({"10.0.0.1", "::ffff:10.0.0.1", "10.0.1.255", "10.0.2.0", "::1"});
  const Caller caller{.principal = principal, .host = host};
  const Access access(authorizer, principal, host, "test");
  ASSERT_EQ(access.allows_any(kWrite, AclResource::kTopic), model.allows_writing_any_topic(caller));
  for (int i = 0; i < 8; ++i) {
    const AclOperation operation = generate.operation();
    const AclResource type = generate.type();
    const std::string name = generate.name();
    const bool expected = model.allows(caller, operation, type, name);
    ASSERT_EQ(access.allows(operation, type, name, Audit::kSilent), expected)
        << principal << ' ' << host << ' ' << name;
    allowed += expected ? 1 : 0;
  }
}

// Also covers CVE-2024-27309: removing one entry must not affect the others of its resource.
TEST(Authorizer, AgreesWithNaiveModelAndOldCopiesStayUnchanged) {
  constexpr int kSeeds = 60;
  constexpr int kSteps = 60;
  int allowed = 0;
  for (int seed = 1; seed <= kSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    AclGenerator generate(static_cast<std::uint64_t>(seed));
    AclSet acls;
    NaiveAuthorizer model{.acls = {}, .allow_if_no_acl = seed % 2 == 0};
    for (int step = 0; step < kSteps; ++step) {
      const AclSet old_acls = acls;
      const NaiveAuthorizer old_model = model;
      const Uuid id = generate.id();
      const Acl acl = model.acls.contains(id) && step % 2 == 0 ? model.acls.at(id) : generate.acl();
      if (generate.pick({true, true, false})) {
        acls.add(id, acl);
        model.acls[id] = acl;
      } else {
        acls.remove(id);
        model.acls.erase(id);
      }
      ASSERT_EQ(acls.size(), model.acls.size());
      ASSERT_EQ(acls.contains(acl),
                std::ranges::any_of(model.acls, [&](const auto& entry) { return entry.second == acl; }));
      expect_same_decisions(acls, model, generate, allowed);
      expect_same_decisions(old_acls, old_model, generate, allowed);
    }
  }
  constexpr int kChecks = kSeeds * kSteps * 16;
  EXPECT_GT(allowed, kChecks / 10);
  EXPECT_LT(allowed, kChecks * 9 / 10);
}

TEST(Authorizer, AllowsOnlySuperUsersUntilAclsAreLoaded) {
  Authorizer authorizer = make_authorizer({.super_users = {"User:root"}, .allow_if_no_acl = true}, nullptr);
  const std::string root = "User:root";
  const std::string alice = "User:alice";
  const std::string host = "10.0.0.1";
  EXPECT_FALSE(authorizer.is_ready());
  EXPECT_TRUE(Access(authorizer, root, host, "test").allows_cluster(kClusterAction));
  const Access access(authorizer, alice, host, "test");
  EXPECT_FALSE(access.allows_cluster(kClusterAction));
  EXPECT_FALSE(access.allows_any(kWrite, AclResource::kTopic));
  EXPECT_FALSE(access.detached(kDescribe, AclResource::kTopic)("orders"));
}

TEST(DenialLimiter, LimitsEachHostAndCountsWhatItSuppressed) {
  DenialLimiter limiter;
  for (std::uint64_t i = 0; i < DenialLimiter::kLinesPerWindow; ++i) EXPECT_EQ(limiter.admit("a", 0), 0U);
  EXPECT_FALSE(limiter.admit("a", 1));
  EXPECT_FALSE(limiter.admit("a", DenialLimiter::kWindowMs - 1));
  EXPECT_EQ(limiter.admit("b", 1), 0U);
  EXPECT_EQ(limiter.admit("a", DenialLimiter::kWindowMs), 2U);
}

TEST(DenialLimiter, HostsBeyondTheTableShareOneLimit) {
  DenialLimiter limiter;
  std::size_t lines = 0;
  for (std::size_t i = 0; i < 3 * DenialLimiter::kMaxHosts; ++i) lines += limiter.admit(std::to_string(i), 0) ? 1 : 0;
  EXPECT_EQ(lines, DenialLimiter::kMaxHosts + DenialLimiter::kLinesPerWindow);
  EXPECT_EQ(limiter.admit("later", DenialLimiter::kWindowMs), 0U);
}

TEST(IpAddress, ParsesNumericFormsOnly) {
  const std::map<std::string_view, std::string_view> printed = {{"10.0.0.7", "10.0.0.7"},
                                                                {"::", "0:0:0:0:0:0:0:0"},
                                                                {"FE80::1%eth0", "fe80:0:0:0:0:0:0:1"},
                                                                {"::ffff:a00:7", "10.0.0.7"},
                                                                {"64:ff9b::1.2.3.4", "64:ff9b:0:0:0:0:102:304"}};
  for (const auto& [text, expected] : printed)
    EXPECT_EQ(IpAddress::parse(text).value_or(IpAddress()).to_string(), expected);
  for (const std::string_view text : {"", "a.name", "1.2.3", "1.2.3.4.", "1.2.3.256", " 1.2.3.4", ":::", "1::2::3",
                                      "1:2:3:4:5:6:7", "1:2:3:4:5:6:7:8:9", "1:2:3:4::5:6:7:8", "1.2.3.4::", "::1:"}) {
    EXPECT_FALSE(IpAddress::parse(text)) << text;
  }
  for (const std::string_view text :
       {"10.0.0.0", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/-1", "::/129", "::ffff:1.2.3.4/24"}) {
    EXPECT_FALSE(IpNetwork::parse(text)) << text;
  }
}

}  // namespace
}  // namespace dohle::security
