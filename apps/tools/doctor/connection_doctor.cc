// dohle doctor --bootstrap-server: says in a sentence why a client cannot use a cluster.
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/property_lists.h>
#include <client/silence_probe.h>
#include <fmt/format.h>
#include <protocol/health_report.h>
#include <protocol/messages/describe_delegation_token_request.h>
#include <protocol/messages/describe_quorum_request.h>
#include <protocol/messages/end_txn_request.h>
#include <protocol/messages/heartbeat_request.h>
#include <protocol/messages/metadata_request.h>
#include <protocol/messages/sasl_handshake_request.h>

#include "cli/admin_calls.h"
#include "doctor/expiry_report.h"
#include "doctor/migration_doctor.h"
#include "doctor/replica_shortage.h"
#include "doctor/tiering_doctor.h"
#include "tools.h"

namespace dohle::app {
namespace {

using client::Cluster;
using client::KafkaError;
using client::Properties;
// Why the client cannot go on; nothing if it can.
using Verdict = std::optional<std::string>;

// A port's response to a SASL handshake for a mechanism that does not exist.
struct PortProbe {
  bool responds = false;
  std::vector<std::string> mechanisms;  // empty without SASL
  std::optional<Errc> tls_failure;
};

Task<PortProbe> probe_port(runtime::Shard& shard, Properties properties, const runtime::Endpoint& address,
                           bool with_tls) {
  std::erase_if(properties, [](const auto& entry) { return entry.first.starts_with("sasl."); });
  properties["security.protocol"] = with_tls ? "SSL" : "PLAINTEXT";
  properties["bootstrap.servers"] = address.to_string();
  PortProbe probe;
  auto config = client::ClientConfig::from(properties);
  if (!config) co_return probe;
  Cluster cluster(shard, std::move(*config));
  if (const auto reply = co_await cluster.send_any(protocol::SaslHandshakeRequest{.mechanism = "DOCTOR"})) {
    probe.responds = true;
    for (const Text& mechanism : reply->body.mechanisms) probe.mechanisms.push_back(mechanism.str());
  } else if (reply.error().is_authentication_failure()) {
    probe.tls_failure = reply.error().security_cause;
  }
  co_await cluster.close();
  co_return probe;
}

std::string_view advice_for(Errc cause) {
  switch (cause) {
    case Errc::kCertificateUntrusted:
      return "Put the authority that signed the broker's certificate into ssl.truststore.location.";
    case Errc::kCertificateExpired:
      return "Renew the broker's certificate, or correct this machine's clock.";
    case Errc::kHostNameMismatch:
      return "Connect by a name that the certificate has, or add this one to its subject alternative names.";
    case Errc::kCertificateRejected:
      return "The listener needs a client certificate that it trusts and that has not expired: see "
             "ssl.keystore.location.";
    case Errc::kUnsupportedMechanism:
      return "Set sasl.mechanism to one that the listener has enabled.";
    case Errc::kAuthenticationFailed:
      return "Check the user and the password or token in sasl.jaas.config, and that the user exists for this "
             "mechanism.";
    default:
      return "Compare ssl.enabled.protocols and ssl.cipher.suites with the listener's.";
  }
}

// `failure` is what a client with these properties got from `address`.
Task<std::string> explain(runtime::Shard& shard, const Properties& properties, runtime::Endpoint address,
                          KafkaError failure) {
  if (failure.is_authentication_failure()) {
    if (failure.message.ends_with('.')) failure.message.pop_back();
    co_return fmt::format("{}. {}", failure.message, advice_for(*failure.security_cause));
  }
  const std::string configured = ascii_upper(setting_text(properties, "security.protocol", "PLAINTEXT"));
  const PortProbe plain = co_await probe_port(shard, properties, address, false);
  const PortProbe port = plain.responds ? plain : co_await probe_port(shard, properties, address, true);
  if (port.tls_failure && !configured.ends_with("SSL")) {
    co_return fmt::format("{} uses TLS, but security.protocol is {}. Set it to SSL or SASL_SSL.", address.to_string(),
                          configured);
  }
  const std::string spoken =
      fmt::format("{}{}", port.mechanisms.empty() ? "" : "SASL_", plain.responds ? "PLAINTEXT" : "SSL");
  if (port.responds && spoken != configured) {
    co_return fmt::format("{} uses {}{}{}, but security.protocol is {}.", address.to_string(), spoken,
                          port.mechanisms.empty() ? "" : " with the mechanisms ", fmt::join(port.mechanisms, ", "),
                          configured);
  }
  if (failure.detail == client::ErrorDetail::kControllerListener) {
    co_return fmt::format("{} is a controller listener; use a broker's address.", address.to_string());
  }
  co_return fmt::format(
      "{} cannot be reached, or is not a Kafka listener ({}). Check the address, and that the broker is running.",
      address.to_string(), failure.message);
}

// Without topics.
protocol::MetadataRequest brokers_request() { return {.allow_auto_topic_creation = false}; }

// A client gets by with one bootstrap server. If none works, each is explained.
Task<Verdict> check_bootstrap(Cluster& cluster, const Properties& properties) {
  // Together, so that a frozen one is left as soon as another responds.
  if (cluster.config().bootstrap_servers.size() > 1 && co_await cluster.refresh_metadata(Names()))
    co_return std::nullopt;
  std::vector<std::string> causes;
  for (const runtime::Endpoint& address : cluster.config().bootstrap_servers) {
    client::ClientConfig config = cluster.config();
    config.bootstrap_servers = {address};
    Cluster single(cluster.shard(), std::move(config));
    const auto reply = co_await single.send_any(brokers_request());
    co_await single.close();
    if (reply) co_return std::nullopt;
    causes.push_back(co_await explain(cluster.shard(), properties, address, reply.error()));
  }
  co_return fmt::format("{}", fmt::join(causes, "\n"));
}

Task<client::Answer<client::SilentBrokers>> find_silent_brokers(client::Admin& admin) {
  Cluster& cluster = admin.cluster();
  if (cluster.metadata().nodes.empty()) DOHLE_CO_TRY(co_await admin.brokers());
  client::SilenceProbe probe(cluster);
  co_return co_await probe.run(cluster.config().request_timeout_ms);
}

Task<Verdict> check_advertised(Cluster& cluster, const Properties& properties, const client::SilentBrokers& silent,
                               bool is_degraded) {
  for (const auto nodes = cluster.metadata().nodes; const auto& [id, node] : nodes) {
    KafkaError failure;
    if (const client::SilentBroker* broker = find_or_null(silent, id)) {
      if (broker->is_confirmed) co_return broker->error.message + ". Whether this client can use it is unknown.";
      failure = broker->error;
    } else {
      const auto reply = co_await cluster.send(id, brokers_request());
      if (reply) continue;
      failure = reply.error();
    }
    co_return fmt::format(
        "The bootstrap server works, but not the address that broker {} has in advertised.listeners: {}{}", id,
        co_await explain(cluster.shard(), properties, node.endpoint, failure),
        is_degraded ? " If that is the degraded broker, its condition above is the likely cause." : "");
  }
  co_return std::nullopt;
}

// Prints the fenced brokers, which Metadata omits. Returns whether there is one; fails with Kafka before 4.0.
Task<client::Answer<bool>> report_fenced_brokers(client::Admin& admin) {
  DOHLE_CO_ASSIGN(const auto registered, co_await admin.describe_cluster(/*include_fenced=*/true));
  bool has_fenced = false;
  for (const auto& broker : registered.body.brokers) {
    if (!broker.is_fenced) continue;
    fmt::print("Broker {} is down or fenced. Whether this client can use it is unknown; see dohle status.\n",
               broker.broker_id);
    has_fenced = true;
  }
  co_return has_fenced;
}

std::string missing_acl(std::string_view operation, std::string_view resource, std::string_view name) {
  return fmt::format(
      "An ACL is missing: this user needs {0} on the {1} {2}. Grant it with kafka-acls.sh --add --allow-principal USER "
      "--operation {0} --{1} {2}",
      operation, resource, name);
}

// A consumer reads the topic; without a group the client is taken for a producer.
Task<Verdict> check_topic(client::Admin& admin, const std::string& name, bool is_consumer) {
  constexpr unsigned kRead = 3;
  constexpr unsigned kWrite = 4;
  const auto reply = co_await admin.describe_topics(std::vector{name});
  if (!reply) co_return reply.error().message;
  for (const auto& topic : reply->body.topics) {
    const ErrorCode error = protocol::error_code_from(topic.error_code);
    if (error == ErrorCode::kUnknownTopicOrPartition) co_return fmt::format("The topic {} does not exist.", name);
    if (error != ErrorCode::kNone && error != ErrorCode::kTopicAuthorizationFailed)
      co_return std::string(protocol::message(error));
    const auto allowed = static_cast<std::uint32_t>(topic.topic_authorized_operations);
    if (error != ErrorCode::kNone || (allowed >> (is_consumer ? kRead : kWrite) & 1U) == 0) {
      co_return missing_acl(is_consumer ? "Read" : "Write", "topic", name);
    }
  }
  co_return std::nullopt;
}

// The heartbeat of an unknown member needs Read, and changes nothing.
Task<Verdict> check_group(client::Admin& admin, const std::string& name) {
  protocol::HeartbeatRequest request{.group_id = name, .member_id = "dohle-doctor"};
  const auto reply = co_await call_group(admin, name, std::move(request));
  const ErrorCode error = reply ? protocol::error_code_from(reply->body.error_code) : reply.error().code;
  if (error == ErrorCode::kGroupAuthorizationFailed) co_return missing_acl("Read", "group", name);
  co_return reply ? Verdict() : "The group's coordinator is not available: " + reply.error().message;
}

// Ending the transaction of a producer id that does not exist needs Write, and changes nothing. Every broker
// authorizes the request before it checks whether it is the coordinator.
Task<Verdict> check_transactional_id(Cluster& cluster, const std::string& id) {
  protocol::EndTxnRequest request{.transactional_id = id, .producer_id = std::numeric_limits<std::int64_t>::max()};
  const auto reply = co_await cluster.send_any(std::move(request));
  if (!reply) co_return reply.error().message;
  if (protocol::error_code_from(reply->body.error_code) == ErrorCode::kTransactionalIdAuthorizationFailed)
    co_return missing_acl("Write", "transactional-id", id);
  co_return std::nullopt;
}

// Those that the client may describe.
Task<void> add_delegation_tokens(client::Admin& admin, std::vector<Expiry>& expiries) {
  protocol::DescribeDelegationTokenRequest request{.owners = std::nullopt};
  const auto reply = co_await admin.cluster().send_any(std::move(request));
  if (!reply) co_return;
  for (const auto& token : reply->body.tokens) {
    expiries.push_back(Expiry::of_token(fmt::format("{}:{}", token.principal_type.get(), token.principal_name.get()),
                                        token.issue_timestamp, token.expiry_timestamp, token.max_timestamp));
    expiries.back().subject = token.token_id.str();
  }
}

// Prints the problems that the quorum's leader knows of. Returns whether a broker is degraded, or a
// stored setting weakens durability.
Task<client::Answer<bool>> report_node_problems(client::Admin& admin) {
  protocol::UnknownTags with_health;
  protocol::add_health_reports(with_health);
  DOHLE_CO_ASSIGN(const auto quorum, co_await admin.describe_quorum(std::move(with_health)));
  const auto reports = protocol::read_health_reports(quorum.body.unknown_tags);
  if (!reports) {
    fmt::print(
        "The nodes' conditions are unknown, because the active controller does not report them, as in Apache Kafka. "
        "--migration compares the stored settings with the brokers' files.\n");
    co_return false;
  }
  bool is_degraded = false;
  for (const protocol::HealthReport& report : *reports) {
    for (const protocol::HealthProblem& problem : report.problems) {
      fmt::print("Node {} has the condition {}: {}.\n", report.node_id, problem.condition, problem.detail);
      is_degraded |= problem.condition == "degraded" || problem.condition == "durability_weakened";
    }
  }
  co_return is_degraded;
}

// Most clients may not describe the cluster, which does not change the verdict about the client.
std::string unknown_health_remark(const KafkaError& error) {
  return fmt::format(" The nodes' health is unknown: {}", error.code == ErrorCode::kClusterAuthorizationFailed
                                                              ? "this user lacks Describe on the cluster."
                                                              : error.message);
}

Task<int> diagnose_connection(client::Admin& admin, const Properties& properties, const ParsedOptions& options) {
  Verdict verdict = co_await check_bootstrap(admin.cluster(), properties);
  if (!verdict && options.has("migration")) co_return co_await diagnose_migration(admin);
  if (!verdict && options.has("delete-unknown-segments"))
    co_return co_await delete_unknown_segments(admin, *options.text("topic"));
  if (!verdict && options.has("tiered-storage"))
    co_return co_await diagnose_tiered_storage(admin, options.text("topic"));
  bool is_degraded = false;
  client::Answer<bool> has_fenced = false;
  std::string remark;
  if (!verdict) {
    const auto silent = co_await find_silent_brokers(admin);
    if (silent) {
      const auto has_problems = co_await report_node_problems(admin);
      if (!has_problems) remark = unknown_health_remark(has_problems.error());
      is_degraded = has_problems.value_or(false);
      verdict = co_await check_advertised(admin.cluster(), properties, *silent, is_degraded);
      if (!verdict) has_fenced = co_await report_fenced_brokers(admin);
    } else {
      verdict = silent.error().message;
    }
  }
  if (!verdict && !options.has("topic") && !options.has("group")) {
    const auto topics = co_await admin.describe_topics(std::nullopt);
    if (topics) fmt::print("{}", replica_shortage_text(topics->body));
  }
  if (!verdict && options.has("topic"))
    verdict = co_await check_topic(admin, *options.text("topic"), options.has("group"));
  if (!verdict && options.has("group")) verdict = co_await check_group(admin, *options.text("group"));
  const std::string transactional_id(setting_text(properties, "transactional.id"));
  if (!verdict && !transactional_id.empty())
    verdict = co_await check_transactional_id(admin.cluster(), transactional_id);
  std::vector<Expiry> expiries = current_expiries();
  if (!verdict) co_await add_delegation_tokens(admin, expiries);
  print_expiries(std::move(expiries), admin.cluster().shard().clock().wall_ms());
  const bool has_checked_acls = options.has("topic") || options.has("group");
  fmt::print("{}\n",
             verdict.value_or(fmt::format(
                 "This client can connect to every {}broker{}.{}", has_fenced.value_or(true) ? "active " : "",
                 has_checked_acls ? ", and has the ACLs it needs" : "; --topic and --group check its ACLs", remark)));
  co_return verdict || is_degraded || has_fenced.value_or(false) ? 1 : 0;
}

}  // namespace

int run_connection_doctor(const Arguments& arguments) {
  const OptionParser parser{
      "This tool diagnoses why a client cannot connect to a cluster, or use a topic or group.",
      {{"bootstrap-server", Takes::kText, "server(s) to use for bootstrapping",
        "REQUIRED: The client's bootstrap.servers."},
       {"command-config", Takes::kText, "properties file",
        "The client's settings. The ACL for its transactional.id is checked too."},
       {"topic", Takes::kText, "topic", "Check the ACLs for producing to it or, with --group, for consuming it."},
       {"group", Takes::kText, "consumer group", "Check the ACLs for joining it."},
       {"migration", Takes::kNothing, "",
        "Report the methods by which this Kafka cluster can move to Dohle, what would stop working, the next step, and "
        "what would block a rollback."},
       {"tiered-storage", Takes::kNothing, "",
        "Report the sizes, upload lag and problems of all tiered topics, or of --topic."},
       {"delete-unknown-segments", Takes::kNothing, "",
        "Delete the remote segments of --topic that are reported as not part of its log."}}};
  return run_tool(parser, arguments, [](const ParsedOptions& options) -> Checked<int> {
    DOHLE_TRY(require(options, {"bootstrap-server"}));
    if (options.has("delete-unknown-segments")) DOHLE_TRY(require(options, {"tiered-storage", "topic"}));
    DOHLE_ASSIGN(Properties properties, admin_properties(options));
    properties.insert({{"request.timeout.ms", "5000"},
                       {"default.api.timeout.ms", "15000"},
                       {"socket.connection.setup.timeout.ms", "5000"}});
    return with_admin(properties,
                      [&](client::Admin& admin) { return diagnose_connection(admin, properties, options); });
  });
}

}  // namespace dohle::app
