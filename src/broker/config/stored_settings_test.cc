// Stored settings that Kafka 4.4 would reject, that older releases do not know, or that override a node's file.
#include <broker/config/stored_settings.h>

#include <string>

#include <broker/config/alter.h>
#include <broker/config/describe.h>
#include <broker/config/module_settings.h>
#include <gtest/gtest.h>
#include <metadata/kafka_rollback.h>

namespace dohle::broker::config {
namespace {

class StoredTopicSettings : public ::testing::Test {
 protected:
  [[nodiscard]] bool may_set(const std::string& name, const std::string& value) const {
    TextMap changed = stored_;
    changed[name] = value;
    return validate_topic(NodeConfig(server_), changed, stored_).has_value();
  }

  ServerConfig server_ = *ServerConfig::from({{"process.roles", "broker"},
                                              {"node.id", "1"},
                                              {"controller.listener.names", "CONTROLLER"},
                                              {"controller.quorum.voters", "2@localhost:9093"}});
  TextMap stored_{{"cleanup.policy", "compact"}, {"segment.bytes", "1000000"}, {"message.format.version", "2.8"}};
};

TEST_F(StoredTopicSettings, ValueBelowMinimumKeepsOtherSettings) {
  const NodeConfig node(server_);
  const auto values = node.topic_under({}, {}, stored_);
  ASSERT_TRUE(values);
  EXPECT_FALSE(log_config(*values).cleanup_delete);
  EXPECT_EQ(log_config(*values).segment_bytes, 1048576);
  EXPECT_TRUE(describe_topic(node, stored_));
}

TEST_F(StoredTopicSettings, OnlyChangedValuesAreRejected) {
  EXPECT_TRUE(may_set("retention.ms", "1"));
  EXPECT_FALSE(may_set("retention.ms", "-2"));
  EXPECT_FALSE(may_set("segment.bytes", "999999"));
  EXPECT_FALSE(may_set("message.format.version", "3.0"));
  EXPECT_FALSE(validate_topic(NodeConfig(server_), stored_, {}));
}

// Dohle's own topic settings are all internal.
TEST(NewerTopicSettings, MatchTheTableOfSettings) {
  for (const Setting& setting : settings(Table::kTopic)) {
    EXPECT_TRUE(!setting.internal || metadata::find_newer_topic_setting(setting.name) != nullptr) << setting.name;
  }
  for (const auto& setting : metadata::kNewerTopicSettings) {
    EXPECT_NE(find_setting(Table::kTopic, setting.name), nullptr) << setting.name;
  }
}

TEST(FileOverrides, EveryDynamicSettingIsReportedIfItDiffersFromTheFile) {
  for (const Setting& setting : settings(Table::kServer)) {
    if (setting.change == Change::kStatic) continue;
    const std::string name(setting.name);
    const bool is_boolean = setting.type == ValueType::kBoolean;
    const TextMap file{{name, is_boolean ? "false" : "7701"}};
    const TextMap same{{name, is_boolean ? "FALSE" : " 7701"}};
    const TextMap other{{name, is_boolean ? "true" : "7702"}};
    EXPECT_TRUE(find_file_overrides(5, {.file = file, .cluster = other, .node = same}).empty()) << name;
    EXPECT_TRUE(find_file_overrides(5, {.cluster = other}).empty()) << name;
    const auto found = find_file_overrides(5, {.file = file, .cluster = same, .node = other});
    ASSERT_EQ(found.size(), 1U) << name;
    EXPECT_TRUE(found[0].description.ends_with("--entity-name 5 --delete-config " + name)) << name;
    EXPECT_EQ(found[0].description.contains("770"), !is_boolean && !setting.sensitive()) << name;
  }
}

TEST(FileOverrides, ComparesAcrossUnitsAndListeners) {
  const auto count = [](const TextMap& file, const TextMap& node) {
    return find_file_overrides(1, {.file = file, .node = node}).size();
  };
  EXPECT_EQ(count({{"log.retention.hours", "2"}}, {{"log.retention.ms", "7200000"}}), 0U);
  EXPECT_EQ(count({{"log.retention.hours", "-1"}}, {{"log.retention.ms", "-1"}}), 0U);
  EXPECT_EQ(count({{"log.retention.minutes", "2"}}, {{"log.retention.ms", "2"}}), 1U);
  EXPECT_EQ(count({{"ssl.keystore.location", "/a"}}, {{"listener.name.x.ssl.keystore.location", "/b"}}), 1U);
  EXPECT_EQ(count({{"max.connections", "9"}}, {{"listener.name.x.max.connections", "3"}}), 0U);
  const std::string jaas = "listener.name.x.plain.sasl.jaas.config";
  const auto secret = find_file_overrides(1, {.file = {{jaas, "secret 1"}}, .node = {{jaas, "secret 2"}}});
  EXPECT_FALSE(secret.at(0).description.contains("secret"));
}

TEST(FileOverrides, OnlyOneDirectionWeakensDurability) {
  const auto weakens = [](const char* name, const char* in_file, const char* stored) {
    return find_file_overrides(1, {.file = {{name, in_file}}, .cluster = {{name, stored}}}).at(0).weakens_durability;
  };
  const auto expect_order = [&weakens](const char* name, const char* strong, const char* weak) {
    EXPECT_TRUE(weakens(name, strong, weak)) << name;
    EXPECT_FALSE(weakens(name, weak, strong)) << name;
  };
  expect_order("min.insync.replicas", "10", "2");
  expect_order("unclean.leader.election.enable", "false", "true");
  expect_order("log.flush.interval.messages", "2", "10");
  expect_order("log.flush.interval.ms", "2", "10");
  EXPECT_FALSE(weakens("message.max.bytes", "1", "2") || weakens("message.max.bytes", "2", "1"));
}

}  // namespace
}  // namespace dohle::broker::config
