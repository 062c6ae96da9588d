#include <connect/mirror_maker.h>

#include <string>
#include <vector>

#include <connect/json_text.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "config/resolved_config.h"
#include "connectors/mirror/copy_evidence.h"

namespace dohle::connect {
namespace {

std::vector<std::string> mirror_file_warnings(PropertyMap file) {
  file.insert({{"clusters", "a,b"},
               {"a.bootstrap.servers", "127.0.0.1:1"},
               {"b.bootstrap.servers", "127.0.0.1:2"},
               {"a->b.enabled", "true"}});
  std::vector<std::string> warnings;
  EXPECT_TRUE(mirror_maker_workers(file, {}, warnings));
  return warnings;
}

TEST(MirrorMakerTest, AcceptsConverterSettingsThatReachAFlow) {
  for (const std::string prefix : {"b.", "a->b."}) {
    EXPECT_THAT(mirror_file_warnings({{prefix + "header.converter", "JsonConverter"},
                                      {prefix + "header.converter.schemas.enable", "false"}}),
                testing::IsEmpty());
  }
  EXPECT_THAT(
      mirror_file_warnings({{"header.converter", "JsonConverter"}, {"a->b.header.converter.schemas.enable", "false"}}),
      testing::IsEmpty());
  EXPECT_THAT(mirror_file_warnings({{"b->a.enabled", "true"}, {"a.header.converter", "JsonConverter"}}),
              testing::IsEmpty());
}

TEST(MirrorMakerTest, NamesConverterSettingsThatReachNoFlow) {
  EXPECT_THAT(
      mirror_file_warnings({{"header.converter", "JsonConverter"}, {"header.converter.schemas.enable", "false"}}),
      testing::ElementsAre("header.converter.schemas.enable has no effect on copied records; "
                           "use a->b.header.converter.schemas.enable"));
  EXPECT_THAT(mirror_file_warnings({{"a.header.converter", "JsonConverter"}}),
              testing::ElementsAre("a.header.converter has no effect on copied records; use a->b.header.converter"));
  EXPECT_THAT(mirror_file_warnings({{"value.converter", "JsonConverter"}, {"b.value.converter", "StringConverter"}}),
              testing::ElementsAre(testing::StartsWith("b.value.converter has no effect")));
}

TEST(MirrorMakerTest, NamesSettingsThatKafka4Ignores) {
  EXPECT_THAT(mirror_file_warnings({{"a->b.topics.blacklist", "local.*"}}),
              testing::ElementsAre(testing::StartsWith("a->b.topics.blacklist applies as in Kafka 3")));
}

TEST(MirrorMakerTest, KeepsSecretsOutOfTheStoredSettings) {
  const PropertyMap file{{"clusters", "a,b"},
                         {"a.bootstrap.servers", "127.0.0.1:1"},
                         {"b.bootstrap.servers", "127.0.0.1:2"},
                         {"a.sasl.jaas.config", "Module required username=${env:NAME} password=SESAME;"},
                         {"a->b.enabled", "true"}};
  std::vector<std::string> warnings;
  WorkerOptions worker = mirror_maker_workers(file, {"b"}, warnings).value().front();
  worker.look_up = [](const std::string& /*key*/, const std::string& /*reference*/) { return std::string("anna"); };
  keep_secrets_in_memory(worker);
  const std::string key = "source.cluster.sasl.jaas.config";
  for (const auto& [flow, settings] : worker.connectors) {
    EXPECT_THAT(settings.at(key), testing::Not(testing::HasSubstr("SESAME")));
    EXPECT_EQ(ResolvedConfig(settings, worker.look_up).values().at(key),
              "Module required username=anna password=SESAME;");
    // A user of the REST API can neither see nor send the reference.
    EXPECT_EQ(shown({}, settings).at(key), kHidden);
    EXPECT_FALSE(check_provider_limits(settings, worker.settings));
  }
}

TEST(MirrorMakerTest, DisablesAFlowDespiteATrailingComment) {
  const PropertyMap file{{"clusters", "a,b"},
                         {"a.bootstrap.servers", "127.0.0.1:1"},
                         {"b.bootstrap.servers", "127.0.0.1:2"},
                         {"a->b.enabled", "true"},
                         {"b->a.enabled", "false # passive"}};
  std::vector<std::string> warnings;
  const auto workers = mirror_maker_workers(file, {"a"}, warnings);
  ASSERT_TRUE(workers);
  EXPECT_EQ(workers->at(0).connectors.at(0).second.at("enabled"), "false");
}

// The flow into b, or into a, as the worker of a file with these settings stores it.
std::optional<mm2::StoredFlow> stored_flow(PropertyMap file, const std::string& target = "b") {
  file.insert({{"clusters", "a,b"},
               {"a.bootstrap.servers", "One.example:9092, 127.0.0.1:9093"},
               {"b.bootstrap.servers", "two.example:9092"},
               {"a->b.enabled", "true"}});
  std::vector<std::string> warnings;
  const auto workers = mirror_maker_workers(file, {target}, warnings);
  Value::Map properties;
  for (const auto& [key, value] : workers->front().connectors.front().second) properties.push_back({key, value});
  return mm2::StoredFlow::parse(to_json(object({{"properties", std::move(properties)}})));
}

TEST(StoredFlowTest, RecognizesItsSourceByAliasOrAddress) {
  const auto flow = stored_flow({});
  ASSERT_TRUE(flow);
  const auto reads_from = [&flow](std::string_view id, const runtime::Endpoint& address) {
    return flow->reads_from(id, std::span(&address, 1));
  };
  EXPECT_TRUE(reads_from("a", {"three.example", 9092}));
  EXPECT_TRUE(reads_from("id", {"one.example", 9092}));
  EXPECT_TRUE(reads_from("id", {"localhost", 9093}));
  EXPECT_FALSE(reads_from("id", {"one.example", 9093}));
  EXPECT_FALSE(reads_from("b", {"two.example", 9092}));
}

TEST(StoredFlowTest, WritesTheChosenTopicsUnderTheIdentityPolicy) {
  const auto flow =
      stored_flow({{"replication.policy.class", "org.apache.kafka.connect.mirror.IdentityReplicationPolicy"},
                   {"topics", "orders.*"},
                   {"topics.exclude", "orders-local"}});
  ASSERT_TRUE(flow);
  for (const char* topic : {"orders", "orders-eu", "a.heartbeats"}) EXPECT_TRUE(flow->writes(topic)) << topic;
  for (const char* topic : {"orders-local", "payments", "a.orders", "heartbeats"})
    EXPECT_FALSE(flow->writes(topic)) << topic;
}

TEST(StoredFlowTest, WritesOnlyPrefixedTopicsUnderTheDefaultPolicy) {
  const auto flow = stored_flow({{"replication.policy.separator", "_"}});
  ASSERT_TRUE(flow);
  EXPECT_TRUE(flow->writes("a_orders"));
  for (const char* topic : {"orders", "a.orders", "c_orders"}) EXPECT_FALSE(flow->writes(topic)) << topic;
}

TEST(StoredFlowTest, IgnoresHeartbeatFlowsAndMalformedValues) {
  EXPECT_FALSE(stored_flow({}, "a"));
  for (const char* value : {"", "{", "[]", R"({"properties":1})", R"({"properties":{"topics":"("}})"})
    EXPECT_FALSE(mm2::StoredFlow::parse(value)) << value;
}

TEST(CopyEvidenceTest, RecordsMatchByTimestampKeyAndValue) {
  const std::vector<mm2::RecordContent> records{{-1, "k", "v"}, {5, "k", "v"}, {6, "k", std::nullopt}};
  const auto has = [&records](const mm2::RecordContent& record) {
    return mm2::share_a_record(std::span(&record, 1), records);
  };
  EXPECT_TRUE(has({5, "k", "v"}));
  EXPECT_TRUE(has({6, "k", std::nullopt}));
  EXPECT_FALSE(has({6, "k", "v"}));
  EXPECT_FALSE(has({6, "k", ""}));
  EXPECT_FALSE(has({5, "l", "v"}));
  EXPECT_FALSE(has({-1, "k", "v"}));
}

TEST(CopyEvidenceTest, AbbreviatesLongLists) {
  const std::vector<std::string> names{"a", "b", "c", "d", "e"};
  EXPECT_EQ(mm2::abbreviated_list(std::span(names).first(3)), "a, b, c");
  EXPECT_EQ(mm2::abbreviated_list(names), "a, b, c and 2 more");
}

}  // namespace
}  // namespace dohle::connect
