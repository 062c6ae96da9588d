#include "dohle/container_settings.h"

#include <fstream>
#include <sstream>

#include <broker/config/server_config.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <base/properties.h>

namespace dohle::app {
namespace {

using broker::config::ServerConfig;
using broker::config::TextMap;
using testing::HasSubstr;

std::string shipped_defaults() {
  std::ifstream file("docker/server.properties");
  std::stringstream text;
  text << file.rdbuf();
  return text.str();
}

Result<std::string> properties(TextMap environment, std::optional<std::string> mounted = std::nullopt) {
  return container_properties({.environment = std::move(environment),
                               .defaults = shipped_defaults(),
                               .mounted = std::move(mounted),
                               .log_dir = "/data"});
}

// What a node reads from the file.
TextMap read(const Result<std::string>& text) {
  EXPECT_TRUE(text) << text.error().message;
  return *parse_java_properties(*text);
}

ServerConfig config(const Result<std::string>& text) {
  auto out = ServerConfig::from(read(text));
  EXPECT_TRUE(out) << out.error().message;
  return std::move(*out);
}

TEST(ContainerSettings, ReadsStoresAndPasswordsFromTheSecretsFolder) {
  ContainerInput input{.environment = {{"KAFKA_SSL_KEYSTORE_FILENAME", "node.jks"},
                                       {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "store"},
                                       {"KAFKA_SSL_KEY_CREDENTIALS", "key"},
                                       {"KAFKA_SSL_TRUSTSTORE_FILENAME", ""}}};
  input.read_file = [](const std::string& path) -> Result<std::string> { return "a\\b " + path + "\r\n"; };
  TextMap ssl = read(container_properties(input));
  std::erase_if(ssl, [](const auto& entry) { return !entry.first.starts_with("ssl."); });
  EXPECT_EQ(ssl, (TextMap{{"ssl.keystore.location", "/etc/kafka/secrets/node.jks"},
                          {"ssl.keystore.password", "a\\b /etc/kafka/secrets/store"},
                          {"ssl.key.password", "a\\b /etc/kafka/secrets/key"}}));
}

const TextMap kRoles = {{"KAFKA_PROCESS_ROLES", "broker,controller"}, {"KAFKA_NODE_ID", "1"}};

TextMap with_roles(TextMap more) {
  more.insert(kRoles.begin(), kRoles.end());
  return more;
}

TEST(ContainerSettings, NothingGivenIsASingleNode) {
  const auto node = config(properties({{"PATH", "/bin"}, {"CLUSTER_ID", "x"}}));
  EXPECT_TRUE(node.is_combined());
  EXPECT_EQ(node.node_id(), 1);
  EXPECT_EQ(node.log_dirs(), std::vector<std::string>{"/data"});
  EXPECT_EQ(node.advertised_broker_listeners().front().host, "localhost");
}

TEST(ContainerSettings, UnderscoresStandForDotsUnderscoresAndDashes) {
  const auto text = read(properties(with_roles({{"KAFKA_LOG_RETENTION_MS", "1"},
                                                {"KAFKA_A__B_C___D", "2"},
                                                {"KAFKA_LISTENER_NAME_X_SCRAM___SHA___256_SASL_JAAS_CONFIG", "3"},
                                                {"KAFKA_FOUR____OF", "4"}})));
  EXPECT_EQ(text.at("log.retention.ms"), "1");
  EXPECT_EQ(text.at("a_b.c-d"), "2");
  EXPECT_EQ(text.at("listener.name.x.scram-sha-256.sasl.jaas.config"), "3");
  EXPECT_EQ(text.at("four-.of"), "4");
}

TEST(ContainerSettings, BitnamiClusterKeepsThreeReplicasOfInternalTopics) {
  for (const std::string voters : {"1@a:9093", "1@a:9093,2@b:9093,3@c:9093"}) {
    const auto text = read(properties({{"KAFKA_CFG_PROCESS_ROLES", "broker,controller"},
                                       {"KAFKA_CFG_NODE_ID", "1"},
                                       {"KAFKA_CFG_CONTROLLER_QUORUM_VOTERS", voters}}));
    EXPECT_EQ(text.contains("offsets.topic.replication.factor"), !voters.contains(','));
  }
}

TEST(ContainerSettings, RolesGivenMeansThatNothingComesFromTheDefaults) {
  EXPECT_EQ(read(properties(kRoles)),
            (TextMap{{"process.roles", "broker,controller"},
                     {"node.id", "1"},
                     {"log.dirs", "/data"}}));
}

TEST(ContainerSettings, VariablesThatAreNoSettingsStayOutside) {
  const auto text = read(properties(with_roles({{"KAFKA_HEAP_OPTS", "-Xmx1G"},
                                                {"KAFKA_OPTS", "-Dx"},
                                                {"KAFKA_JMX_PORT", "9101"},
                                                {"KAFKA_LOG4J_ROOT_LOGLEVEL", "WARN"},
                                                {"KAFKA_VERSION", "4.4.0"},
                                                {"KAFKA_PORT", "tcp://10.0.0.1:9092"},
                                                {"KAFKA_SERVICE_HOST", "10.0.0.1"},
                                                {"KAFKA_PORT_9092_TCP_ADDR", "10.0.0.1"},
                                                {"KAFKA_CONTROLLER_SERVICE_PORT", "9093"}})));
  EXPECT_EQ(text, read(properties(kRoles)));
}

// As compose files for the images of Kafka Connect and of Schema Registry have them.
TEST(ContainerSettings, WorkersAndRegistriesHavePrefixesOfTheirOwn) {
  const TextMap environment = {{"CONNECT_BOOTSTRAP_SERVERS", "kafka:9092"},
                               {"CONNECT_VALUE_CONVERTER_SCHEMA_REGISTRY_URL", "http://schema-registry:8081"},
                               {"CONNECT_PRODUCER_COMPRESSION_TYPE", "zstd"},
                               {"CONNECT_LOG4J_ROOT_LOGLEVEL", "WARN"},
                               {"CONNECT_SERVICE_HOST", "10.0.0.1"},
                               {"KAFKA_HEAP_OPTS", "-Xmx1G"},
                               {"SCHEMA_REGISTRY_HOST_NAME", "schema-registry"},
                               {"SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS", "PLAINTEXT://kafka:9092"},
                               {"SCHEMA_REGISTRY_PORT", "tcp://10.0.0.2:8081"},
                               {"SCHEMA_REGISTRY_JMX_OPTS", "-D"}};
  EXPECT_EQ(settings_from_variables(environment, "CONNECT_"),
            (TextMap{{"bootstrap.servers", "kafka:9092"},
                     {"value.converter.schema.registry.url", "http://schema-registry:8081"},
                     {"producer.compression.type", "zstd"}}));
  EXPECT_EQ(
      settings_from_variables(environment, "SCHEMA_REGISTRY_"),
      (TextMap{{"host.name", "schema-registry"}, {"kafkastore.bootstrap.servers", "PLAINTEXT://kafka:9092"}}));
}

TEST(ContainerSettings, ListenersFollowWhatIsAdvertised) {
  const auto text = read(properties(with_roles(
      {{"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://kafka-1:19092, HOST://[::1]:9092"}, {"KAFKA_LISTENERS", ""}})));
  EXPECT_EQ(text.at("listeners"), "PLAINTEXT://:19092,HOST://:9092");
}

TEST(ContainerSettings, WhatIsGivenLiesOverTheMountedFile) {
  const auto text = read(properties({{"KAFKA_NODE_ID", "7"}, {"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://a:1"}},
                                    "process.roles=broker\nnode.id=1\nlisteners=PLAINTEXT://:2\nlog.dir=/mine"));
  EXPECT_EQ(text, (TextMap{{"process.roles", "broker"},
                           {"node.id", "7"},
                           {"listeners", "PLAINTEXT://:2"},
                           {"advertised.listeners", "PLAINTEXT://a:1"},
                           {"log.dir", "/mine"}}));
}

TEST(ContainerSettings, AFewSettingsAreEnoughForASingleNode) {
  const auto node = config(properties(
      {{"KAFKA_BROKER_ID", "5"}, {"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://10.1.2.3:9092"}}, "num.partitions=3"));
  EXPECT_EQ(node.node_id(), 5);
  EXPECT_EQ(node.values().get_int("num.partitions"), 3);
  EXPECT_EQ(node.advertised_broker_listeners().front().host, "10.1.2.3");
  EXPECT_EQ(node.controller_listeners().size(), 1U);
}

TEST(ContainerSettings, AZooKeeperBrokerIsASingleNodeUnlessItNeedsReplicas) {
  TextMap old = {{"KAFKA_BROKER_ID", "1"},
                 {"KAFKA_ZOOKEEPER_CONNECT", "zookeeper:2181"},
                 {"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", "PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT"},
                 {"KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://kafka:29092,PLAINTEXT_HOST://localhost:9092"},
                 {"KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", "1"}};
  EXPECT_TRUE(config(properties(old)).is_combined());
  old["KAFKA_DEFAULT_REPLICATION_FACTOR"] = "2";
  const auto refused = properties(old);
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().message, HasSubstr("KAFKA_PROCESS_ROLES=broker,controller"));
  EXPECT_TRUE(properties(with_roles(old)));  // as a setting that Kafka does not know
  old.erase("KAFKA_ZOOKEEPER_CONNECT");
  EXPECT_EQ(config(properties(old)).broker_listeners().size(), 2U);
}

}  // namespace
}  // namespace dohle::app
