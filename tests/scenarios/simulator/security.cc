#include "security.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include <base/ascii.h>
#include <client/admin.h>
#include <client/security_config.h>
#include <protocol/messages/create_acls_request.h>
#include <protocol/messages/metadata_request.h>

#include "test_authority.h"

namespace dohle::scenarios {
namespace {

constexpr const char* kBrokerUser = "node";
constexpr const char* kControllerUser = "quorum";

// Every user's password is its name.
std::string jaas_of(const std::string& mechanism, const std::string& user) {
  if (mechanism == "OAUTHBEARER") {
    return fmt::format(
        "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required "
        R"(unsecuredLoginStringClaim_sub="{}")",
        user);
  }
  return fmt::format(R"(org.apache.kafka.common.security.{0} required username="{1}" password="{1}")",
                     mechanism == "PLAIN" ? "plain.PlainLoginModule" : "scram.ScramLoginModule", user);
}

// Keys differ from process to process, but the sizes of all TLS messages do not, so a seed has one history.
const tls::TestAuthority& authority_of(const Listener& listener) {
  static std::map<std::string, tls::TestAuthority> authorities;
  return authorities.try_emplace(listener.name, listener.name).first->second;
}

std::string prefix_of(const Listener& listener) { return "listener.name." + ascii_lower(listener.name) + "."; }

void append_item(std::string& list, const std::string& item) { list += (list.empty() ? "" : ",") + item; }

void add_mechanism(const Listener& listener, const std::string& mechanism, const std::string& user,
                   broker::config::TextMap& out) {
  std::string jaas = jaas_of(mechanism, user);
  if (mechanism == "PLAIN") {
    jaas += fmt::format(R"( user_{0}="{0}" user_admin="admin" user_app="app" user_intruder="intruder")", user);
  }
  if (mechanism == "OAUTHBEARER") {
    out[prefix_of(listener) + "oauthbearer.sasl.server.callback.handler.class"] =
        "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler";
  }
  append_item(out[prefix_of(listener) + "sasl.enabled.mechanisms"], mechanism);
  out[prefix_of(listener) + ascii_lower(mechanism) + ".sasl.jaas.config"] = jaas + ";";
}

// A listener with SSL authenticates by certificates.
void add_listener(const Listener& listener, const std::string& user, const std::string& address,
                  broker::config::TextMap& out) {
  append_item(out["listener.security.protocol.map"], listener.name + ":" + listener.protocol);
  if (listener.has_sasl()) add_mechanism(listener, listener.mechanism, user, out);
  if (!listener.has_tls()) return;
  for (const auto& [key, value] : authority_of(listener).issue({{{"CN", user}}, "IP:" + address})) {
    out[prefix_of(listener) + key] = value;
  }
  if (listener.has_sasl()) return;
  out[prefix_of(listener) + "ssl.client.auth"] = "required";
  out["ssl.principal.mapping.rules"] = "RULE:^CN=(.*)$/$1/";
}

class AclSetup final : public ClientProgram {
 public:
  using ClientProgram::ClientProgram;

 private:
  static void add_all_operations(protocol::CreateAclsRequest& request, const std::string& principal,
                                 std::int8_t permission) {
    constexpr std::int8_t kAllOperations = 2;
    constexpr std::int8_t kTopic = 2;
    constexpr std::int8_t kCluster = 4;
    constexpr std::int8_t kTransactionalId = 5;
    for (std::int8_t type = kTopic; type <= kTransactionalId; ++type) {
      auto& acl = request.creations.emplace_back();
      acl.resource_type = type;
      acl.resource_name = Text(std::string(type == kCluster ? "kafka-cluster" : "*"));
      acl.principal = Text(principal);
      acl.host = Text(std::string("*"));
      acl.operation = kAllOperations;
      acl.permission_type = permission;
    }
  }

  runtime::Task<void> body(client::Cluster& cluster) override {
    constexpr std::int8_t kDeny = 2;
    constexpr std::int8_t kAllow = 3;
    protocol::CreateAclsRequest request;
    add_all_operations(request, "User:*", kAllow);
    add_all_operations(request, "User:intruder", kDeny);
    client::Admin admin(cluster);
    const auto response = co_await admin.call(std::move(request));
    if (!response || std::ranges::any_of(response->body.results, [](const auto& it) { return it.error_code != 0; })) {
      note("misconfigured", sim::Json().field("why", "the ACLs were not created"));
    }
    static_cast<void>(co_await pause(2));  // until every broker has them
  }
};

class Intruder final : public ClientProgram {
 public:
  using ClientProgram::ClientProgram;

 private:
  runtime::Task<void> body(client::Cluster& cluster) override {
    const std::size_t brokers = client_config().bootstrap_servers.size();
    while (co_await pause(0.2)) {
      const auto broker = static_cast<std::int32_t>(1 + random().below(brokers));
      if (!cluster.metadata().nodes.contains(broker)) {
        static_cast<void>(co_await cluster.refresh_metadata(std::vector<std::string>{}));
      }
      co_await describe(cluster, broker);
      co_await alter(cluster, broker);
    }
  }

  // The broker decides.
  runtime::Task<void> describe(client::Cluster& cluster, std::int32_t broker) {
    protocol::MetadataRequest request;
    request.topics.emplace().emplace_back().name = Text(topics().front().name);
    const auto response = co_await cluster.send(broker, std::move(request));
    if (response) judge("Metadata", broker, response->body.topics.at(0).error_code);
  }

  // The controller decides, for the principal that the broker forwards.
  runtime::Task<void> alter(client::Cluster& cluster, std::int32_t broker) {
    constexpr std::int8_t kTopicResource = 2;
    protocol::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = kTopicResource;
    resource.resource_name = topics().front().name;
    auto& config = resource.configs.emplace_back();
    config.name = "max.message.bytes";
    config.value = Text(std::string("2000000"));
    const auto response = co_await cluster.send(broker, std::move(request));
    if (response) judge("IncrementalAlterConfigs", broker, response->body.responses.at(0).error_code);
  }

  void judge(std::string_view request, std::int32_t broker, std::int16_t error) {
    note(error == 0 ? "intruded" : "denied", sim::Json().field("why", fmt::format("{} at broker {}", request, broker)));
  }
};

}  // namespace

void add_broker_listeners(const Listeners& listeners, const std::string& address, broker::config::TextMap& out) {
  const Listener& client = listeners.client;
  const Listener internal = listeners.inter_broker.value_or(Listener{client.name, client.port, client.protocol});
  add_listener(client, kBrokerUser, address, out);
  if (listeners.inter_broker) {
    add_listener(internal, kBrokerUser, address, out);
  } else if (client.has_sasl() && client.mechanism != internal.mechanism) {
    add_mechanism(client, internal.mechanism, kBrokerUser, out);
  }
  out["inter.broker.listener.name"] = internal.name;
  if (internal.has_sasl()) out["sasl.mechanism.inter.broker.protocol"] = internal.mechanism;
}

void add_controller_listener(const Listener& listener, const std::string& address, broker::config::TextMap& out) {
  add_listener(listener, kControllerUser, address, out);
  out["controller.listener.names"] = listener.name;
  if (listener.has_sasl()) out["sasl.mechanism.controller.protocol"] = listener.mechanism;
}

void add_authorizer(const Listeners& listeners, broker::config::TextMap& out) {
  out["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  out["super.users"] = fmt::format("User:{};User:{};User:admin", kBrokerUser, kControllerUser);
  if (listeners.controller.protocol == "PLAINTEXT" ||
      listeners.inter_broker.value_or(listeners.client).protocol == "PLAINTEXT") {
    out["super.users"] += ";User:ANONYMOUS";
  }
}

std::vector<std::string> scram_users(const Listeners& listeners) {
  std::vector<std::string> users;
  const auto add = [&users](const Listener& listener, const char* user) {
    if (!listener.mechanism.starts_with("SCRAM")) return;
    // With a salt, so that all nodes are formatted alike and a seed has one history.
    users.push_back(fmt::format("{0}=[name={1},password={1},salt=c2FsdA==]", listener.mechanism, user));
  };
  for (const char* user : {"admin", "app", "intruder"}) add(listeners.client, user);
  if (listeners.inter_broker) add(*listeners.inter_broker, kBrokerUser);
  add(listeners.controller, kControllerUser);
  return users;
}

std::shared_ptr<const client::SecurityConfig> login(const Listener& listener, const std::string& user,
                                                    runtime::FileSystem& files) {
  if (listener.protocol == "PLAINTEXT") return nullptr;
  client::Properties properties;
  if (listener.has_tls()) {
    const tls::TestAuthority& authority = authority_of(listener);
    properties = listener.has_sasl() ? authority.trust() : authority.issue({{{"CN", user}}, ""});
  }
  properties["security.protocol"] = listener.protocol;
  if (listener.has_sasl()) {
    properties["sasl.mechanism"] = listener.mechanism;
    properties["sasl.jaas.config"] = jaas_of(listener.mechanism, user) + ";";
  }
  auto config = client::SecurityConfig::from(properties, files, "");
  DOHLE_CHECK(config.has_value());
  return std::make_shared<client::SecurityConfig>(std::move(*config));
}

std::unique_ptr<ClientProgram> make_acl_setup(ClientSurroundings surroundings) {
  return std::make_unique<AclSetup>(std::move(surroundings));
}

std::unique_ptr<ClientProgram> make_intruder(ClientSurroundings surroundings) {
  return std::make_unique<Intruder>(std::move(surroundings));
}

}  // namespace dohle::scenarios
