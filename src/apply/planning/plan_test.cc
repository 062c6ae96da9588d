#include <apply/plan.h>

#include <vector>

#include <base/collections.h>
#include <gmock/gmock.h>

namespace dohle::apply {
namespace {

using security::AclOperation;
using security::AclPermission;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class PlanTest : public ::testing::Test {
 protected:
  PlanTest() {
    options_.prune = Scope::parse({"all"}).value();
    options_.caller = {"User:me", true};
    observed_.broker = {{"log.cleanup.policy", "delete"}, {"log.retention.hours", "1"}, {"log.retention.bytes", "-1"}};
    options_.unlisted_broker_settings = {"log.retention.ms"};
  }

  [[nodiscard]] Plan plan() const { return make_plan(declared_, observed_, options_); }

  // For a topic whose overrides change.
  bool is_destructive(const PropertyMap& before, const PropertyMap& after) {
    observed_.topics["t"].settings = before;
    observed_.limits["t"] = before;
    observed_.limits["t"].insert(
        {{"cleanup.policy", "delete"}, {"retention.ms", "3600000"}, {"retention.bytes", "-1"}});
    declared_.topics["t"].settings = after;
    const Plan made = plan();
    EXPECT_FALSE(made.changes.empty());
    return std::ranges::any_of(made.changes, [](const Change& change) { return !change.harm.empty(); });
  }

  static security::Acl on_cluster(const char* principal, AclOperation operation,
                                  AclPermission permission = AclPermission::kAllow) {
    return {security::AclResource::kCluster,
            "kafka-cluster",
            security::AclPattern::kLiteral,
            principal,
            "*",
            operation,
            permission};
  }

  DeclaredState declared_;
  ObservedState observed_;
  PlanOptions options_;
};

TEST_F(PlanTest, LowerEffectiveRetentionIsDestructive) {
  const std::vector<PropertyMap> ascending{
      {{"retention.ms", "+1"}}, {}, {{"retention.ms", "3600001"}}, {{"retention.ms", "-1"}}};
  for (std::size_t from = 1; from < ascending.size(); ++from) {
    for (std::size_t to = 0; to < ascending.size(); ++to) {
      if (from != to) EXPECT_EQ(is_destructive(ascending[from], ascending[to]), to < from) << from << " to " << to;
    }
  }
  EXPECT_TRUE(is_destructive({}, {{"retention.bytes", "1000"}}));
  EXPECT_TRUE(is_destructive({}, {{"cleanup.policy", "compact"}}));
  EXPECT_TRUE(is_destructive({{"cleanup.policy", "compact"}}, {}));
  EXPECT_FALSE(is_destructive({{"cleanup.policy", "compact,delete"}}, {}));
}

TEST_F(PlanTest, MinIsrThatTheControllerGaveATopicIsPrunedOnlyByName) {
  observed_.topics["t"].settings = {{"min.insync.replicas", "2"}};
  declared_.topics["t"] = {};
  EXPECT_THAT(plan().changes, IsEmpty());
  options_.prune = Scope::parse({setting_name("topic:t", "min.insync.replicas")}).value();
  EXPECT_EQ(plan().changes.size(), 1U);
}

TEST_F(PlanTest, UnknownDefaultIsDestructive) {
  EXPECT_FALSE(is_destructive({{"retention.ms", "1"}}, {}));
  observed_.broker.reset();
  EXPECT_TRUE(is_destructive({{"retention.ms", "1"}}, {}));
}

TEST_F(PlanTest, TopicIsNeverExposedToTheShorterDefault) {
  declared_.defaults = {{"log.retention.ms", "1"}};
  EXPECT_TRUE(is_destructive({{"retention.bytes", "1"}}, {{"retention.ms", "-1"}}));
  EXPECT_THAT(to_vector(plan().changes, &Change::owner), ElementsAre("topic:t", "cluster"));
  declared_.defaults = {{"log.retention.ms", "-1"}};
  EXPECT_FALSE(is_destructive({{"retention.ms", "-1"}}, {}));
  EXPECT_THAT(to_vector(plan().changes, &Change::owner), ElementsAre("cluster", "topic:t"));
}

TEST_F(PlanTest, KeepsThrottlesAndUnmanagedTopics) {
  observed_.topics = {{"t", {.settings = {{"leader.replication.throttled.replicas", "*"}}}}, {"paused", {}}};
  declared_.topics["t"] = {};
  declared_.unmanaged = {"topic:paused"};
  EXPECT_THAT(plan().changes, IsEmpty());
}

TEST_F(PlanTest, FirstAclLocksOutOnlyOnAnOpenCluster) {
  declared_.acls = {on_cluster("User:app", AclOperation::kIdempotentWrite)};
  EXPECT_THAT(plan().errors, IsEmpty());
  (*observed_.broker)["allow.everyone.if.no.acl.found"] = "true";
  EXPECT_THAT(plan().errors, ElementsAre(HasSubstr("lock you out")));
  declared_.acls.insert(on_cluster("User:me", AclOperation::kAll));
  EXPECT_THAT(plan().errors, IsEmpty());
  EXPECT_EQ(plan().changes.front().owner, "user:me");
}

TEST_F(PlanTest, RemovalThatGrantsAccessIsDestructive) {
  observed_.acls = {on_cluster("User:app", AclOperation::kDescribe, AclPermission::kDeny)};
  EXPECT_THAT(plan().changes.back().harm, IsEmpty());
  (*observed_.broker)["allow.everyone.if.no.acl.found"] = "true";
  EXPECT_THAT(plan().changes.back().harm, HasSubstr("all users"));
  declared_.acls = {on_cluster("User:*", AclOperation::kDescribe)};
  EXPECT_THAT(plan().changes.back().harm, HasSubstr("removed user"));
}

TEST_F(PlanTest, WarnsAboutPasswordThatWasNotFound) {
  observed_.credentials = declared_.credentials = {{"ann", "SCRAM-SHA-512"}};
  declared_.passwords["ann"] = {"ann", "password"};
  EXPECT_THAT(plan().warnings, ElementsAre(HasSubstr("DOHLE_SECRET_ANN_PASSWORD")));
}

TEST_F(PlanTest, HiddenDefaultAccessBlocksNoTopicAcl) {
  (*observed_.broker)["allow.everyone.if.no.acl.found"] = mirror::kHiddenValue;
  declared_.topics["t"] = {};
  declared_.acls = {{security::AclResource::kTopic, "t", security::AclPattern::kLiteral, "User:app", "*",
                     AclOperation::kRead, AclPermission::kAllow}};
  EXPECT_THAT(plan().errors, IsEmpty());
  observed_.acls.swap(declared_.acls);
  EXPECT_THAT(plan().changes.back().harm, HasSubstr("brokers hide"));
}

TEST_F(PlanTest, HiddenDefaultAccessLetsTheCallerConfirmTheFirstClusterAcl) {
  (*observed_.broker)["allow.everyone.if.no.acl.found"] = mirror::kHiddenValue;
  declared_.acls = {on_cluster("User:app", AclOperation::kDescribe)};
  EXPECT_THAT(plan().errors, IsEmpty());
  EXPECT_THAT(plan().changes.back().harm, HasSubstr("unless you are a super user"));
}

TEST_F(PlanTest, RejectsADenialInANotationThatKafkaIgnores) {
  declared_.acls = {{security::AclResource::kTopic, "t", security::AclPattern::kLiteral, "User:app", "2001:db8::5",
                     AclOperation::kRead, AclPermission::kDeny}};
  EXPECT_THAT(plan().errors, ElementsAre(HasSubstr("write 2001:db8:0:0:0:0:0:5")));
}

TEST_F(PlanTest, WarnsThatOlderKafkaIgnoresADenialOfACidrBlock) {
  declared_.acls = {{security::AclResource::kTopic, "t", security::AclPattern::kLiteral, "User:app", "10.0.0.0/8",
                     AclOperation::kRead, AclPermission::kDeny}};
  EXPECT_THAT(plan().warnings, ElementsAre(HasSubstr("denies nobody")));
}

TEST_F(PlanTest, RejectsAMinIsrThatOnlyIncompleteCopiesWouldMeet) {
  (*observed_.broker)["min.insync.replicas"] = "2";
  observed_.topics["t"] = {1, 1};
  declared_.topics["t"] = {1, 3};
  EXPECT_THAT(plan().errors, ElementsAre(HasSubstr("set min.insync.replicas=1 until then")));
  declared_.topics["t"].settings = {{"min.insync.replicas", "1"}};
  EXPECT_THAT(plan().errors, IsEmpty());
  observed_.topics["t"] = declared_.topics["t"];
  observed_.in_sync["t"] = 1;
  declared_.topics["t"].settings.clear();
  EXPECT_THAT(plan().errors, ElementsAre(HasSubstr("writes would fail")));
  observed_.in_sync["t"] = 2;
  EXPECT_THAT(plan().errors, IsEmpty());
}

TEST_F(PlanTest, EditRemovesOnlyWhatItNames) {
  options_.prune = {};
  observed_.credentials = {{"ann", "SCRAM-SHA-512"}, {"bob", "SCRAM-SHA-512"}};
  observed_.acls = {on_cluster("User:CN=ann", AclOperation::kDescribe)};
  declared_.edit = {.owners = {{"user:ann", Edit::Intent::kDelete}}};
  EXPECT_THAT(to_vector(plan().changes, &Change::owner), ElementsAre("user:ann"));
  declared_.edit = {.owners = {{"user:*", Edit::Intent::kDelete}}};
  EXPECT_THAT(plan().errors, ElementsAre(HasSubstr("does not exist")));
}

TEST_F(PlanTest, ResetCountsOnlyRecordsThatStillExist) {
  declared_.edit = {.owners = {{"group:g", Edit::Intent::kAlter}}};
  ObservedGroup& group = observed_.groups["g"];
  group.offsets = {{{"t", 0}, 5}, {{"t", 1}, 90}};
  group.logs = {{{"t", 0}, LogRange{1'000, 9'000'000, 1'201'000}}, {{"t", 1}, LogRange{0, 50, 49}}};
  EXPECT_EQ(plan().changes.at(0).consequence.text, "skips 1.2 million unread records and reads 1 record again");
  group.logs[{"t", 2}] = std::nullopt;
  EXPECT_THAT(plan().errors, ElementsAre(HasSubstr("t-2 are not available")));
}

TEST_F(PlanTest, ShowsNoConnectorValueByDefault) {
  observed_.connectors["c"].config = Json::object({{"key", "canary"}});
  declared_.connectors["c"].config = Json::object({{"key", "canary2"}});
  EXPECT_THAT(change_json(plan().changes.at(0)).dump(), ::testing::Not(HasSubstr("canary")));
}

TEST_F(PlanTest, ProtectsAllAdministratorsIfTheCallerIsUnknown) {
  observed_.acls = {on_cluster("User:CN=ci", AclOperation::kAlter)};
  EXPECT_THAT(plan().errors, IsEmpty());
  options_.caller.is_certain = false;
  EXPECT_THAT(plan().errors, ElementsAre(HasSubstr("--principal")));
}

}  // namespace
}  // namespace dohle::apply
