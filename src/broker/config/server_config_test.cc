#include <broker/config/server_config.h>

#include <algorithm>

#include <broker/config/module_settings.h>
#include <broker/config/node_config.h>
#include <gtest/gtest.h>
#include <security/options.h>

namespace dohle::broker::config {
namespace {

// Kafka's shipped config/server.properties, without what plays no part here.
TextMap combined() {
  return {{"process.roles", "broker,controller"},
          {"node.id", "1"},
          {"controller.quorum.bootstrap.servers", "localhost:9093"},
          {"listeners", "PLAINTEXT://:9092,CONTROLLER://:9093"},
          {"inter.broker.listener.name", "PLAINTEXT"},
          {"advertised.listeners", "PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093"},
          {"controller.listener.names", "CONTROLLER"},
          {"listener.security.protocol.map", "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL"},
          {"log.dirs", "/tmp/kraft-combined-logs"}};
}

TextMap with(std::initializer_list<std::pair<const std::string, std::string>> changes) {
  TextMap out = combined();
  for (const auto& [key, value] : changes) {
    if (value == "(none)") {
      out.erase(key);
    } else {
      out.insert_or_assign(key, value);
    }
  }
  return out;
}

ServerConfig good(TextMap map) {
  auto config = ServerConfig::from(std::move(map));
  EXPECT_TRUE(config) << config.error().message;
  return std::move(*config);
}

std::string refused(TextMap map) {
  const auto config = ServerConfig::from(std::move(map));
  EXPECT_FALSE(config);
  return config ? "" : config.error().message;
}

std::int64_t retention_ms(const ServerConfig& config) { return NodeConfig(config).topic({})->get_long("retention.ms"); }

TEST(ServerConfig, ShardsDivideTheBytesOfReplicaFetches) {
  const auto bytes_of = [](const char* setting, std::size_t shards) {
    const ServerConfig config = good(with({{"replica.fetch.response.max.bytes", setting}}));
    return replication_config(config, shards).fetcher.response_bytes;
  };
  EXPECT_EQ(bytes_of("8000000", 1), 8'000'000);
  EXPECT_EQ(bytes_of("8000000", 4), 2'000'000);
  EXPECT_EQ(bytes_of("8000000", 16), 1 << 20);
  EXPECT_EQ(bytes_of("1000", 16), 1000);
}

TEST(ServerConfig, KafkasShippedFile) {
  const ServerConfig config = good(combined());
  EXPECT_TRUE(config.is_combined());
  EXPECT_EQ(config.node_id(), 1);
  EXPECT_EQ(config.listeners().size(), 2U);
  EXPECT_EQ(config.broker_listeners(),
            (std::vector{Endpoint{"PLAINTEXT", SecurityProtocol::kPlaintext, std::nullopt, 9092}}));
  EXPECT_EQ(config.advertised_broker_listeners(),
            (std::vector{Endpoint{"PLAINTEXT", SecurityProtocol::kPlaintext, "localhost", 9092}}));
  EXPECT_EQ(config.advertised_controller_listeners(),
            (std::vector{Endpoint{"CONTROLLER", SecurityProtocol::kPlaintext, "localhost", 9093}}));
  EXPECT_EQ(config.inter_broker_listener(), "PLAINTEXT");
  EXPECT_EQ(config.quorum_bootstrap_servers(), (std::vector{HostPort{"localhost", 9093}}));
  EXPECT_EQ(config.metadata_log_dir(), "/tmp/kraft-combined-logs");
  EXPECT_EQ(retention_ms(config), 168LL * 3600 * 1000);
  EXPECT_TRUE(config.warnings().empty());
  EXPECT_TRUE(check_served(config));
}

TEST(ServerConfig, NodeIdAndBrokerIdAreOne) {
  EXPECT_EQ(good(with({{"node.id", "(none)"}, {"broker.id", "7"}})).node_id(), 7);
  EXPECT_NE(refused(with({{"broker.id", "2"}})).find("must be the same"), std::string::npos);
  EXPECT_NE(refused(with({{"node.id", "(none)"}})).find("node.id"), std::string::npos);
}

TEST(ServerConfig, NamesProcessRolesForAZooKeeperEraFile) {
  const std::string message = refused({{"broker.id", "0"}, {"zookeeper.connect", "localhost:2181"}});
  EXPECT_NE(message.find("process.roles"), std::string::npos);
  EXPECT_NE(message.find("ZooKeeper"), std::string::npos);
  EXPECT_NE(refused({{"broker.id", "0"}}).find("process.roles"), std::string::npos);
}

TEST(ServerConfig, AdvertisedFallsBackToListenersAndThenToTheHostName) {
  const ServerConfig config =
      good(with({{"advertised.listeners", "(none)"}, {"listeners", "PLAINTEXT://:9092,CONTROLLER://0.0.0.0:9093"}}));
  EXPECT_EQ(config.advertised_broker_listeners()[0].host, std::nullopt);
  EXPECT_EQ(config.advertised_controller_listeners()[0].host, std::nullopt);
  EXPECT_EQ(with_hosts(config.advertised_broker_listeners(), "box.example")[0].host, "box.example");
  // A broker listener on 0.0.0.0 cannot be advertised as it is.
  EXPECT_NE(
      refused(with({{"advertised.listeners", "(none)"}, {"listeners", "PLAINTEXT://0.0.0.0:9092,CONTROLLER://:9093"}}))
          .find("0.0.0.0"),
      std::string::npos);
}

TEST(ServerConfig, ControllerAddressComesFromTheVoters) {
  const ServerConfig config = good(with({{"advertised.listeners", "(none)"},
                                         {"controller.quorum.bootstrap.servers", "(none)"},
                                         {"controller.quorum.voters", "1@ctrl.example:19093"}}));
  EXPECT_EQ(config.advertised_controller_listeners(),
            (std::vector{Endpoint{"CONTROLLER", SecurityProtocol::kPlaintext, "ctrl.example", 19093}}));
  EXPECT_EQ(config.voters().at(1), (HostPort{"ctrl.example", 19093}));
}

TEST(ServerConfig, ControllerListenersSpeakPlaintextByDefault) {
  const auto config = good(with({{"listener.security.protocol.map", "(none)"}}));
  EXPECT_EQ(config.protocol_map().at("CONTROLLER"), SecurityProtocol::kPlaintext);
  EXPECT_NE(
      refused(with({{"listener.security.protocol.map", "(none)"}, {"listeners", "SSL://:9092,CONTROLLER://:9093"}}))
          .find("CONTROLLER"),
      std::string::npos);
}

TEST(ServerConfig, Listeners) {
  EXPECT_NE(
      refused(with({{"listeners", "PLAINTEXT://:9092,PLAINTEXT://:9094,CONTROLLER://:9093"}})).find("different name"),
      std::string::npos);
  EXPECT_NE(refused(with({{"listeners", "PLAINTEXT://:9092,CONTROLLER://:9092"}})).find("different port"),
            std::string::npos);
  EXPECT_NE(refused(with({{"listeners", "PLAINTEXT:9092,CONTROLLER://:9093"}})).find("NAME://host:port"),
            std::string::npos);
  EXPECT_NE(refused(with({{"listeners", "PLAIN://:9092,CONTROLLER://:9093"}})).find("no protocol for PLAIN"),
            std::string::npos);
  good(with({{"listeners", "PLAINTEXT://:0,CONTROLLER://:0"}}));
  good(with({{"listeners", "PLAINTEXT://127.0.0.1:9092,SSL://[::1]:9092,CONTROLLER://:9093"}}));
  EXPECT_NE(refused(with({{"listeners", "PLAINTEXT://127.0.0.1:9092,SSL://127.0.0.2:9092,CONTROLLER://:9093"}}))
                .find("different port"),
            std::string::npos);
  EXPECT_NE(refused(with({{"advertised.listeners", "SSL://h:1"}})).find("inter.broker.listener.name"),
            std::string::npos);
  EXPECT_NE(refused(with({{"controller.listener.names", "OTHER"}})).find("controller.listener.names"),
            std::string::npos);
}

TEST(ServerConfig, Roles) {
  const TextMap broker =
      with({{"process.roles", "broker"}, {"listeners", "PLAINTEXT://:9092"}, {"advertised.listeners", "(none)"}});
  EXPECT_FALSE(good(broker).is_controller());
  EXPECT_NE(refused(with({{"process.roles", "broker"}})).find("does not contain controller"), std::string::npos);
  EXPECT_NE(refused(with({{"process.roles", "boss"}})).find("broker, controller"), std::string::npos);
  EXPECT_NE(refused(with({{"controller.quorum.voters", "2@h:1"}})).find("not in controller.quorum.voters"),
            std::string::npos);
  EXPECT_NE(refused(with({{"controller.quorum.bootstrap.servers", "(none)"}})).find("names a controller"),
            std::string::npos);
  const TextMap controller = with({{"process.roles", "controller"},
                                   {"listeners", "CONTROLLER://:9093"},
                                   {"advertised.listeners", "(none)"},
                                   {"inter.broker.listener.name", "(none)"}});
  EXPECT_TRUE(good(controller).advertised_broker_listeners().empty());
}

TEST(ServerConfig, AcrossSettings) {
  EXPECT_NE(refused(with({{"log.retention.ms", "0"}})).find("log.retention.ms"), std::string::npos);
  EXPECT_EQ(retention_ms(good(with({{"log.retention.ms", "-5"}}))), -1);
  EXPECT_EQ(retention_ms(good(with({{"log.retention.minutes", "2"}, {"log.retention.hours", "1"}}))), 120'000);
  EXPECT_NE(refused(with({{"log.roll.ms", "0"}})).find("log.roll.ms"), std::string::npos);
  EXPECT_NE(refused(with({{"queued.max.request.bytes", "1000"}})).find("socket.request.max.bytes"), std::string::npos);
  EXPECT_NE(refused(with({{"max.connections.per.ip", "0"}})).find("overrides"), std::string::npos);
  EXPECT_NE(refused(with({{"listener.name.plaintext.max.connections", "many"}})).find("listener.name.plaintext"),
            std::string::npos);
  EXPECT_NE(refused(with({{"replica.fetch.wait.max.ms", "40000"}})).find("replica.socket.timeout.ms"),
            std::string::npos);
  EXPECT_NE(refused(with({{"cordoned.log.dirs", "/other"}})).find("/other"), std::string::npos);
}

TEST(ServerConfig, WarnsAboutSmallFixedSocketBuffers) {
  for (const std::string name : {"socket.receive.buffer.bytes", "socket.send.buffer.bytes"}) {
    const auto warnings = good(with({{name, "102400"}})).warnings();
    ASSERT_EQ(warnings.size(), 1U);
    EXPECT_TRUE(warnings.front().starts_with(name + " is fixed at 102400 bytes"));
    EXPECT_TRUE(good(with({{name, "-1"}})).warnings().empty());
    EXPECT_TRUE(good(with({{name, "4194304"}})).warnings().empty());
  }
}

TEST(ServerConfig, DirectoriesLoseTheirTrailingSlashes) {
  const auto config = good(with({{"log.dirs", "/a/, b//,/,/a"}, {"metadata.log.dir", "/a//"}, {"cordoned.log.dirs", "b/"}}));
  EXPECT_EQ(config.log_dirs(), (std::vector<std::string>{"/a", "b", "/"}));
  EXPECT_EQ(config.metadata_log_dir(), "/a");
  EXPECT_EQ(config.values().get_list("cordoned.log.dirs"), std::vector<std::string>{"b"});
}

TEST(ServerConfig, ConsumerGroups) {
  const auto said = [](std::string key, std::string value) {
    return refused(with({{"group.consumer." + std::move(key), std::move(value)}}));
  };
  EXPECT_NE(said("max.session.timeout.ms", "1000").find("group.consumer.min.session.timeout.ms"), std::string::npos);
  EXPECT_NE(said("session.timeout.ms", "44999").find("it must be 45000 to 60000"), std::string::npos);
  EXPECT_NE(said("heartbeat.interval.ms", "15001").find("it must be 5000 to 15000"), std::string::npos);
  EXPECT_NE(
      refused(with({{"group.consumer.min.session.timeout.ms", "5000"}, {"group.consumer.session.timeout.ms", "5000"}}))
          .find("it must be less than group.consumer.session.timeout.ms"),
      std::string::npos);
  EXPECT_NE(said("assignors", "uniform,com.example.Mine").find("'com.example.Mine'"), std::string::npos);
  EXPECT_NE(said("assignors", "range,org.apache.kafka.coordinator.group.assignor.RangeAssignor").find("range twice"),
            std::string::npos);
  good(with({{"group.consumer.assignors", "org.apache.kafka.coordinator.group.assignor.UniformAssignor,range"}}));
}

TEST(ServerConfig, FirstElectionWaitsForAllVoters) {
  EXPECT_EQ(raft_config(good(combined()), "host").first_election_wait_ms, -1);
}

TEST(ServerConfig, Warnings) {
  const auto config = good(with({{"log.dirz", "/x"},
                                 {"num.io.threads", "16"},
                                 {"num.network.threads", "3"},
                                 {"controller.quorum.append.linger.ms", "1"},
                                 {"rsm.config.x", "1"},
                                 {"listener.name.plaintext.max.connections", "5"}}));
  EXPECT_EQ(config.warnings(),
            (std::vector<std::string>{
                "configuration log.dirz is not known and is ignored",
                "ignoring settings that are not implemented: controller.quorum.append.linger.ms",
                "ignoring settings that do not apply to Dohle: num.io.threads",
            }));
}

TEST(ServerConfig, MisplacedSettingsAreNamedInTheFileAndWhenDynamic) {
  const TextMap ignored = {{"listener.name.plaintext.message.max.bytes", "5"}, {"log.retension.ms", "1"}};
  for (const auto& [key, text] : ignored) {
    const auto warnings = good(with({{key, text}})).warnings();
    ASSERT_EQ(warnings.size(), 1U) << key;
    EXPECT_NE(warnings[0].find(key), std::string::npos);
    EXPECT_EQ(dynamic_setting_warning(key), warnings[0]);
  }
  EXPECT_EQ(good(with({{"leader.replication.throttled.rate", "5"}})).warnings().size(), 1U);
  for (const char* key : {"leader.replication.throttled.rate", "listener.name.plaintext.max.connections",
                          "listener.name.plaintext.plain.connections.max.reauth.ms"}) {
    EXPECT_EQ(dynamic_setting_warning(key), std::nullopt) << key;
  }
}

TEST(ServerConfig, ConnectionOverridesMatchEverySpellingOfAnAddress) {
  const auto limits_of = [](const char* text) {
    return connection_limits(good(with({{"max.connections.per.ip.overrides", text}}))).max_per_address_overrides;
  };
  using Limits = std::map<std::string, std::int32_t>;
  EXPECT_EQ(limits_of("2001:DB8::1:2, [fe80::1]:3,::ffff:10.0.0.1:4"),
            (Limits{{"2001:db8:0:0:0:0:0:1", 2}, {"fe80:0:0:0:0:0:0:1", 3}, {"10.0.0.1", 4}}));
  EXPECT_EQ(limits_of("127.0.0.1:1,LocalHost:5"), (Limits{{"127.0.0.1", 1}, {"0:0:0:0:0:0:0:1", 5}}));
}

TEST(ServerConfig, MapsMayEndInCommas) {
  const auto config = good(with({{"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT, ,"},
                                 {"max.connections.per.ip.overrides", "10.0.0.1:4,"}}));
  EXPECT_EQ(config.protocol_map().size(), 2U);
  EXPECT_EQ(connection_limits(config).max_per_address_overrides.at("10.0.0.1"), 4);
}

TEST(ServerConfig, InterBrokerListenerIsProtectedOnlyBesideAnotherListener) {
  EXPECT_EQ(connection_limits(good(with({}))).inter_broker_listener, "");
  const auto two = good(with({{"listeners", "PLAINTEXT://:9092,CLIENT://:9094,CONTROLLER://:9093"},
                              {"listener.security.protocol.map",
                               "PLAINTEXT:PLAINTEXT,CLIENT:PLAINTEXT,CONTROLLER:PLAINTEXT"}}));
  EXPECT_EQ(connection_limits(two).inter_broker_listener, "PLAINTEXT");
}

TEST(ServerConfig, ChangedSettingsHideSecrets) {
  const auto config = good(with({{"ssl.key.password", "s3cret"}, {"num.partitions", "1"}}));
  const auto changed = config.changed_settings();
  EXPECT_NE(std::ranges::find(changed, "ssl.key.password=(hidden)"), changed.end());
  EXPECT_EQ(std::ranges::count_if(changed, [](const std::string& s) { return s.starts_with("num.partitions"); }), 0);
}

TEST(ServerConfig, MetricsListenWhereTheyAreTold) {
  EXPECT_FALSE(good(with({})).metrics_listener());
  EXPECT_FALSE(good(with({{"metrics.listener", ""}})).metrics_listener());
  EXPECT_EQ(good(with({{"metrics.listener", "[::1]:9404"}})).metrics_listener(), (HostPort{"::1", 9404}));
  EXPECT_EQ(good(with({{"metrics.listener", ":0"}})).metrics_listener(), (HostPort{"", 0}));
  for (const char* text : {"9404", "localhost:", "localhost:70000", "http://localhost:9404", "a b:1"}) {
    const auto config = ServerConfig::from(with({{"metrics.listener", text}}));
    ASSERT_FALSE(config) << text;
    EXPECT_EQ(config.error().message,
              std::string("'") + text + "' for configuration metrics.listener is not allowed; it must be host:port");
  }
}

TEST(ServerConfig, WhatIsNotServedIsNotIgnored) {
  const auto result = check_served(good(with({{"authorizer.class.name", "com.example.OwnAuthorizer"}})));
  ASSERT_FALSE(result);
  EXPECT_NE(result.error().message.find("authorizer.class.name"), std::string::npos);
}

TEST(ServerConfig, ConflictingDynamicSettingLeavesTheOthersInEffect) {
  const NodeConfig file(good(combined()));
  const NodeConfig node = file.with_dynamic({{"message.max.bytes", "1000"}, {"max.connections.per.ip", "0"}},
                                            {{"log.cleaner.threads", "2"}});
  EXPECT_EQ(node.current().values().get_int("message.max.bytes"), 1000);
  EXPECT_EQ(node.current().values().get_int("log.cleaner.threads"), 2);
  EXPECT_FALSE(node.cluster().contains("max.connections.per.ip"));
  EXPECT_EQ(node.rejected().size(), 1);
}

// A setting without a row would stop every node that uses it.
TEST(ServerConfig, TableOfSecurityOptionsKnowsEverySetting) {
  for (const Setting& setting : settings(Table::kServer)) {
    const std::string name(setting.name);
    const PropertyMap all = {{name, "plain"}, {"listener.name.l.plain." + name, "x"}, {"sasl.enabled.mechanisms", "PLAIN"}};
    const security::OptionScope scope{security::OptionScope::Program::kNode, true, true, {"l"}};
    for (const auto& finding : security::review_options(all, {}, scope)) {
      const std::string& key = finding.option;
      if (!key.ends_with(name)) continue;
      EXPECT_FALSE(finding.reason.contains("this security option")) << key;
      if (finding.support == security::OptionSupport::kWorks) EXPECT_NE(setting.effect, Effect::kMoot) << key;
    }
  }
}

}  // namespace
}  // namespace dohle::broker::config
