// Client quotas and SCRAM credentials: what is stored, and what a snapshot keeps of it. Which error a bad request gets
// is compared with Kafka's in tests/oracle/admin.
#include <controller/core/mutation_allowance.h>
#include <controller/security/client_quota_control.h>
#include <controller/security/scram_control.h>

#include <gtest/gtest.h>

#include <protocol/messages/alter_client_quotas_request.h>
#include <protocol/messages/alter_user_scram_credentials_request.h>
#include <testing/control_fixture.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;

class SecurityControl : public ControlFixture {
 protected:
  void SetUp() override { set_levels(33, 1); }

  std::int16_t set_quota(const std::string& user, const std::string& key, std::optional<double> value) {
    protocol::AlterClientQuotasRequest request;
    auto& entry = request.entries.emplace_back();
    entry.entity.push_back({Text("user"), Text(user), {}});
    entry.ops.push_back({Text(key), value.value_or(0), !value, {}});
    auto decided = alter_client_quotas(view(), request);
    apply(decided->records);
    return decided->response.entries.at(0).error_code;
  }
  ErrorCode set_password(const std::string& user, std::int32_t iterations) {
    protocol::AlterUserScramCredentialsRequest request;
    auto& upsertion = request.upsertions.emplace_back();
    upsertion.name = user;
    upsertion.mechanism = 1;
    upsertion.iterations = iterations;
    upsertion.salted_password = std::vector<std::uint8_t>(32, 7);
    auto decided = alter_scram_credentials(view(), request);
    apply(decided.records);
    return static_cast<ErrorCode>(decided.response.results.at(0).error_code);
  }
  // As a node that starts from a snapshot has it.
  ImageRef from_snapshot() const {
    MetadataDelta delta(MetadataImage::empty());
    EXPECT_TRUE(write_image(*image, [&delta](EncodedRecord record) { return delta.replay(record); }).has_value());
    return delta.apply(image->provenance());
  }
};

TEST_F(SecurityControl, QuotasComeAndGo) {
  EXPECT_EQ(set_quota("a", "producer_byte_rate", 1000), 0);
  EXPECT_EQ(set_quota("a", "request_percentage", 12.5), 0);
  EXPECT_EQ(set_quota("a", "producer_byte_rate", 0), number(ErrorCode::kInvalidRequest));
  const QuotaKey key{{{"user", "a"}}, "request_percentage"};
  EXPECT_EQ(*image->security().client_quotas.find(key), 12.5);
  EXPECT_EQ(*from_snapshot()->security().client_quotas.find(key), 12.5);
  const Offset before = next;
  EXPECT_EQ(set_quota("a", "request_percentage", 12.5), 0);
  EXPECT_EQ(next, before) << "it is so already";
  EXPECT_EQ(set_quota("a", "request_percentage", std::nullopt), 0);
  EXPECT_EQ(image->security().client_quotas.size(), 1U);
}

TEST_F(SecurityControl, CredentialsKeepNoPassword) {
  EXPECT_EQ(set_password("anna", 4095), ErrorCode::kUnacceptableCredential);
  EXPECT_EQ(set_password("anna", 4096), ErrorCode::kNone);
  const auto kept = from_snapshot();
  const auto* credential = kept->security().scram.find(ScramKey{1, "anna"});
  ASSERT_NE(credential, nullptr);
  EXPECT_EQ((*credential)->iterations, 4096);
  EXPECT_EQ((*credential)->stored_key.size(), 32U);
  EXPECT_NE((*credential)->stored_key, std::vector<std::uint8_t>(32, 7));
}

TEST_F(SecurityControl, PartitionsAreCreatedAtTheirRate) {
  using std::chrono::seconds;
  EXPECT_EQ(set_quota("a", "controller_mutation_rate", 2), 0);
  add_broker(1);
  MutationQuotas quotas(seconds(10));
  const auto create = [&](const std::string& name, std::int32_t count, bool strict) {
    auto allowance = quotas.allowance(image->security(), "a", "tool", strict, now);
    ControlView limited = view();
    limited.mutations = &allowance;
    protocol::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = count;
    topic.replication_factor = 1;
    auto decided = topics.create_topics(limited, request, true);
    apply(decided->records);
    return std::pair(decided->response.topics.at(0).error_code, allowance.throttle_time_ms());
  };
  const auto refused = number(ErrorCode::kThrottlingQuotaExceeded);
  EXPECT_EQ(create("first", 30, true), (std::pair<std::int16_t, std::int32_t>(0, 0))) << "not used up before";
  EXPECT_EQ(create("second", 1, true), (std::pair(refused, 5000)));
  EXPECT_EQ(image->topics().find("second"), nullptr);
  EXPECT_EQ(create("second", 1, false), (std::pair<std::int16_t, std::int32_t>(0, 5500))) << "older clients wait";
  now = now + seconds(6);
  EXPECT_EQ(create("third", 1, true).first, 0);
}

}  // namespace
}  // namespace dohle::metadata
