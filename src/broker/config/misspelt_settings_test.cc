#include "config/misspelt_settings.h"

#include <cstddef>
#include <string>
#include <utility>

#include <broker/config/alter.h>
#include <broker/config/node_config.h>
#include <gtest/gtest.h>

namespace dohle::broker::config {
namespace {

ServerConfig single_node_with(TextMap settings) {
  settings.insert({{"process.roles", "broker,controller"},
                   {"node.id", "1"},
                   {"listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093"},
                   {"controller.listener.names", "CONTROLLER"},
                   {"controller.quorum.bootstrap.servers", "localhost:9093"}});
  return *ServerConfig::from(std::move(settings));
}

TEST(MisspeltSettings, NamesTheIntendedSetting) {
  const TextMap mistakes = {
      {"authorizer.classname", "authorizer.class.name"},
      {"authoriser.class.name", "authorizer.class.name"},
      {"authorizer.class", "authorizer.class.name"},
      {"AUTHORIZER_CLASS_NAME", "authorizer.class.name"},
      {"auto.topics.create.enable", "auto.create.topics.enable"},
      {"log.dri", "log.dir"},
      {"log.retention.days", "log.retention.ms"},
      {"log.retention.hour", "log.retention.hours"},
      {"log.retention.gb", "log.retention.bytes"},
      {"log.segment.ms", "log.roll.ms"},
      {"max.message.bytes", "message.max.bytes"},
      {"min.in.sync.replica", "min.insync.replicas"},
      {"offsets.retention.days", "offsets.retention.minutes"},
      {"retention.hours", "log.retention.ms"},
      {"retention.ms", "log.retention.ms"},
  };
  for (const auto& [typed, intended] : mistakes) EXPECT_EQ(intended_setting(typed), intended) << typed;
}

TEST(MisspeltSettings, RecognizesEveryTopicSettingThatHasAServerSetting) {
  for (const Setting& setting : settings(Table::kTopic)) {
    if (setting.synonyms.empty() || find_setting(Table::kServer, setting.name) != nullptr) continue;
    EXPECT_EQ(intended_setting(setting.name), setting.synonyms.front().name);
  }
}

TEST(MisspeltSettings, RecognizesADroppedOrDoubledCharacterInEveryName) {
  std::size_t position = 0;
  for (const Setting& setting : settings(Table::kServer)) {
    // Those that are spared begin like a plug-in's settings.
    if (intended_setting(std::string(setting.name) + ".").empty()) continue;
    std::string typed(setting.name);
    const std::size_t at = ++position % typed.size();
    typed = position % 2 == 0 ? typed.erase(at, 1) : typed.insert(at, 1, typed[at]);
    EXPECT_TRUE(find_setting(Table::kServer, typed) != nullptr || !intended_setting(typed).empty()) << typed;
  }
  EXPECT_GT(position, 300U);
}

TEST(MisspeltSettings, SettingsOfOtherProgramsPass) {
  for (const char* key :
       {// Clients.
        "bootstrap.servers", "client.id", "client.rack", "group.id", "acks", "max.request.size", "session.timeout.ms",
        "heartbeat.interval.ms", "fetch.min.bytes", "fetch.max.wait.ms", "fetch.message.max.bytes",
        "max.partition.fetch.bytes", "metadata.max.age.ms", "metadata.max.idle.ms", "transaction.timeout.ms",
        "security.protocol", "sasl.mechanism", "replication.factor", "allow.auto.create.topics",
        // Earlier releases of Kafka.
        "port", "host.name", "advertised.host.name", "advertised.port", "zookeeper.connect",
        "zookeeper.session.timeout.ms", "inter.broker.protocol.version", "log.message.format.version",
        "log.message.timestamp.difference.max.ms", "log.message.downconversion.enable", "reserved.broker.max.id",
        "broker.id.generation.enable", "controlled.shutdown.max.retries", "leader.imbalance.per.broker.percentage",
        "offsets.commit.required.acks", "control.plane.listener.name", "group.share.enable", "quota.producer.default",
        // Plug-ins, distributions and images.
        "confluent.balancer.enable", "confluent.metrics.reporter.topic.replicas", "confluent.tier.enable",
        "confluent.license.topic.replication.factor", "strimzi.authorization.client.id", "opa.authorizer.url",
        "client.quota.callback.static.produce", "cruise.control.metrics.topic", "kafka.csv.metrics.dir",
        "remote.log.msk.disable.policy", "rsm.config.chunk.size", "listener.name.client.oauthbearer.anything",
        "cluster.id", "kraft.cluster.id", "enable.kraft", "inter.broker.user", "controller.user", "client.users",
        "client.listener.name", "broker.id.command", "broker.ip", "create.topics", "data.dirs"}) {
    EXPECT_EQ(intended_setting(key), "") << key;
  }
}

TEST(MisspeltSettings, StopTheNodeOnlyIfTheyWouldChangeSomething) {
  const auto served = check_served(single_node_with({{"log.retention.days", "365"}, {"log.retention.hours", "168"}}));
  ASSERT_FALSE(served);
  EXPECT_TRUE(served.error().message.contains("did you mean log.retention.ms?"));
  EXPECT_FALSE(check_served(single_node_with({{"log.retention.days", "7"}, {"log.retention.ms", "7"}})));
  EXPECT_TRUE(check_served(single_node_with({{"max.message.bytes", "5"}, {"message.max.bytes", "5"}})));
  EXPECT_TRUE(check_served(single_node_with({{"delete.topics.enable", "true"}})));
  EXPECT_TRUE(check_served(single_node_with({{"retention.ms", ""}})));
  EXPECT_TRUE(check_served(single_node_with({{"num.io.thread", "16"}}))) << "that setting has no effect";
}

TEST(MisspeltSettings, AreRejectedAsDynamicSettingsUnlessAlreadyStored) {
  const NodeConfig node(single_node_with({}));
  const TextMap mistake = {{"retention.ms", "-1"}};
  EXPECT_FALSE(validate_broker(node, mistake, false));
  EXPECT_FALSE(validate_broker(node, mistake, true));
  EXPECT_TRUE(validate_broker(node.with_dynamic(mistake, {}), mistake, false));
}

}  // namespace
}  // namespace dohle::broker::config
