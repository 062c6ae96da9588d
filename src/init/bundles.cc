#include "bundles.h"

#include <algorithm>
#include <array>
#include <utility>

#include <base/base64.h>
#include <base/collections.h>
#include <base/json.h>
#include <base/property_text.h>
#include <fmt/format.h>
#include <packaged_files.h>
#include <security/digest.h>
#include <tls/certificate_authority.h>

#include "certificates.h"
#include "folder_files.h"

namespace dohle::init {
namespace {

constexpr int kClientPort = 9092;
constexpr int kControllerPort = 9093;
constexpr int kInternalPort = 9094;
constexpr int kMetricsPort = 9404;

struct ServiceKind {
  std::string_view name;
  std::string_view title;
  std::string_view kafka_user;  // a key of kServiceAcls; empty if it has none
  int port;
  std::string_view command;  // followed by its settings file
};
constexpr ServiceKind kConnect{"connect", "Connect worker", "connect", 8083, "connect-distributed"};
constexpr ServiceKind kRegistry{"registry", "Schema Registry", "registry", 8081, "schema-registry"};
constexpr ServiceKind kConsole{"console", "console", "", 9000, "console"};
constexpr ServiceKind kProxy{"proxy", "REST proxy", "rest", 8082, "rest-proxy"};
constexpr ServiceKind kBackup{"backup", "backup", "backup", 9405,
                              "backup --from ${BACKUP_FROM} --to ${BACKUP_TO} --every ${BACKUP_EVERY} $BACKUP_OPTIONS "
                              "--key-file /etc/dohle-backup/backup.key --metrics-listener https://:9405 "
                              "--metrics-config /etc/dohle-backup/metrics.properties --from-config"};
constexpr std::array kServiceKinds{kConnect, kRegistry, kConsole, kProxy, kBackup};

// Who may log in to which HTTP API. The metrics listeners have no roles.
struct ApiGrant {
  std::string_view api;
  std::string_view user;
  std::string_view role = {};
  std::string_view resources = {};
};
constexpr std::string_view kMetricsApi = "metrics";
constexpr auto kApiGrants = std::to_array<ApiGrant>({
    {kMetricsApi, "console"},
    {kMetricsApi, "prometheus"},
    {kConnect.name, "admin", "administrator", "*"},
    {kConnect.name, "console", "administrator", "*"},
    {kConnect.name, "prometheus", "viewer", "connector:*"},
    {kRegistry.name, "admin", "administrator", "*"},
    {kRegistry.name, "console", "administrator", "*"},
    {kRegistry.name, "applications", "operator", "subject:*"},
    {kRegistry.name, "rest", "operator", "subject:*"},
    {kRegistry.name, "prometheus", "viewer", "subject:prometheus"},  // any grant allows /metrics
});

std::string addresses(const Texts& hosts, int port, std::string_view before = "") {
  const Texts items = to_vector(hosts, [&](const auto& host) { return fmt::format("{}{}:{}", before, host, port); });
  return fmt::format("{}", fmt::join(items, ","));
}

Texts node_hosts(const std::vector<NodeDescription>& nodes) { return to_vector(nodes, &NodeDescription::host); }

std::string pem_store(std::string_view prefix, std::string_view kind, std::string_view path) {
  return fmt::format("{0}ssl.{1}.type=PEM\n{0}ssl.{1}.location={2}\n", prefix, kind, path);
}

// The package's unit, with the values of `changes`. An empty value removes a line.
std::string unit_text(const std::string& name, std::string_view title, PropertyMap changes) {
  // Unlike the package's two seconds, this stays below systemd's limit of restarts while the cluster forms.
  changes.insert({{"RestartSec", "5"},
                  {"Description", fmt::format("Dohle {}", title)},
                  {"User", name},
                  {"Group", name},
                  {"EnvironmentFile", "-/etc/default/" + name},
                  {"StateDirectory", name},
                  {"WorkingDirectory", "/var/lib/" + name}});
  std::string out;
  for (std::string_view rest = kServiceUnit; !rest.empty();) {
    const std::string_view line = take_text_line(rest);
    const std::string_view key = line.substr(0, line.find('='));
    if (const std::string* value = find_or_null(changes, key)) {
      if (!value->empty()) out += fmt::format("{}={}\n", key, *value);
    } else if (!line.starts_with('#')) {
      out += fmt::format("{}\n", line);
    }
  }
  return out;
}

class Generator {
 public:
  Generator(const Description& description, const Secrets& secrets, std::string client_ca, std::string own_ca)
      : description_(description), secrets_(secrets), client_ca_(std::move(client_ca)), own_ca_(std::move(own_ca)) {}

  GeneratedFiles generate(const Files& folder) && {
    for (const std::string& host : description_.machines()) {
      if (folder.contains(server_store_file(host))) add_bundle(host, folder);
    }
    add_clients();
    add_users();
    add_prometheus();
    return std::move(out_);
  }

 private:
  [[nodiscard]] bool has(const ServiceKind& kind) const { return !description_.hosts_of(kind.name).empty(); }
  [[nodiscard]] std::string urls(const ServiceKind& kind) const {
    return addresses(description_.hosts_of(kind.name), kind.port, "https://");
  }

  // The voters, or the first broker of each rack, so that the list survives the loss of a rack and rarely changes.
  [[nodiscard]] std::string bootstrap_servers() const {
    constexpr std::size_t kCount = 3;
    std::vector<NodeDescription> brokers = description_.brokers();
    std::ranges::sort(brokers, {}, [all = brokers](const NodeDescription& node) {
      const bool is_first_of_rack = find_by(all, &NodeDescription::rack, node.rack)->id == node.id;
      return std::pair(!node.is_voter() && !is_first_of_rack, node.id);
    });
    brokers.resize(std::min(brokers.size(), kCount));
    return addresses(node_hosts(brokers), kClientPort);
  }

  // A client file, which has no `directory`, contains the certificates, so that it can be copied alone.
  [[nodiscard]] std::string trust(std::string_view prefix, const std::string& directory) const {
    if (!directory.empty()) return pem_store(prefix, "truststore", directory + "/ca.crt");
    std::string line = client_ca_;
    std::ranges::replace(line, '\n', ' ');
    return fmt::format("{0}ssl.truststore.type=PEM\n{0}ssl.truststore.certificates={1}\n", prefix, line);
  }

  [[nodiscard]] std::string kafka_client(std::string_view prefix, std::string_view user,
                                         const std::string& directory) const {
    std::string out = fmt::format("{0}bootstrap.servers={1}\n{0}security.protocol=SASL_SSL\n{2}", prefix,
                                  bootstrap_servers(), trust(prefix, directory));
    if (user.empty()) return out + fmt::format("{}sasl.mechanism={}\n", prefix, kScramSha512);
    const UserSecret& secret = secrets_.user(user);
    return out + fmt::format("{}sasl.mechanism={}\n", prefix, secret.mechanism) +
           property_line(fmt::format("{}sasl.jaas.config", prefix),
                         fmt::format("org.apache.kafka.common.security.scram.ScramLoginModule required "
                                     "username=\"{}\" password=\"{}\";",
                                     user, secret.password));
  }

  [[nodiscard]] std::string user_info(std::string_view prefix, std::string_view api, std::string_view user) const {
    const ApiLogin login = secrets_.user(user).api_login(api);
    return property_line(fmt::format("{}basic.auth.user.info", prefix), login.name + ":" + login.password);
  }

  // Serializers take the login without a prefix.
  [[nodiscard]] std::string registry_client(std::string_view user, const std::string& directory) const {
    if (!has(kRegistry)) return "";
    const std::string_view prefix = directory.empty() ? "" : "schema.registry.";
    return fmt::format("\nschema.registry.url={}\n{}{}{}", urls(kRegistry), trust("schema.registry.", directory),
                       directory.empty() ? "basic.auth.credentials.source=USER_INFO\n" : "",
                       user_info(prefix, kRegistry.name, user));
  }

  [[nodiscard]] std::string connect_client(std::string_view user, const std::string& directory) const {
    if (!has(kConnect)) return "";
    return fmt::format("\nconnect.url={}\n{}{}", urls(kConnect), trust("connect.", directory),
                       user_info("connect.", kConnect.name, user));
  }

  [[nodiscard]] std::string password_file(std::string_view api) const {
    std::string out;
    for (const ApiGrant& grant : kApiGrants) {
      if (grant.api == api) out += secrets_.user(grant.user).password_lines(api);
    }
    return out;
  }

  [[nodiscard]] static std::string login_settings(std::string_view api, const std::string& directory) {
    std::string out = fmt::format("\nrest.password.file={}/{}.passwords\n", directory, api);
    for (const ApiGrant& grant : kApiGrants) {
      if (grant.api != api) continue;
      out += fmt::format(
          "authorization.{0}.members={0},{0}-2\nauthorization.{0}.role={1}\n"
          "authorization.{0}.resources={2}\n",
          grant.user, grant.role, grant.resources);
    }
    return out;
  }

  void add_bundle(const std::string& host, const Files& folder) {
    const std::string bundle = fmt::format("{}{}/", kBundlesFolder, host);
    out_.texts[bundle + "install"] = kInstallScript;
    out_.texts[bundle + "identity"] = fmt::format("{} in the cluster {}\n", host, description_.cluster_id);
    const auto add_stores = [&](const std::string& name) {
      out_.copies[bundle + name + "/server.pem"] = find_or(folder, server_store_file(host));
      out_.copies[bundle + name + "/ca.crt"] = client_ca_;
    };
    if (const NodeDescription* node = find_by(description_.nodes, &NodeDescription::host, host)) {
      add_stores("dohle");
      out_.copies[bundle + "dohle/node.pem"] = find_or(folder, node_store_file(host));
      add_node(*node, bundle + "dohle/");
    }
    for (const ServiceKind& kind : kServiceKinds) {
      if (std::ranges::count(description_.hosts_of(kind.name), host) == 0) continue;
      const std::string name = fmt::format("dohle-{}", kind.name);
      add_stores(name);
      add_service(kind, host, name, fmt::format("{}{}/", bundle, name));
    }
  }

  void add_node(const NodeDescription& node, const std::string& path) {
    out_.copies[path + "node-ca.crt"] = own_ca_;
    out_.texts[path + "server.properties"] = node_settings(node) + (node.is_broker ? broker_settings() : "");
    out_.texts[path + "metrics.passwords"] = password_file(kMetricsApi);
    out_.texts[path + std::string(kFormatFile)] = format_settings(node);
    out_.texts[path + "dohle.service"] =
        unit_text("dohle", "node", {{"ExecStart", "dohle server /etc/dohle/server.properties"}});
    out_.texts[path + "node-client.properties"] =
        "# For tools that connect to the listeners CONTROLLER and INTERNAL, as a super user.\nsecurity.protocol=SSL\n" +
        node_stores() + "request.timeout.ms=3000\ndefault.api.timeout.ms=3000\n";
  }

  [[nodiscard]] static std::string node_stores() {
    return pem_store("", "keystore", "/etc/dohle/node.pem") + pem_store("", "truststore", "/etc/dohle/node-ca.crt");
  }

  [[nodiscard]] std::string node_settings(const NodeDescription& node) const {
    const auto listeners = [&node](std::string_view host) {
      Texts items;
      if (node.is_broker) items.push_back(fmt::format("CLIENT://{}:{}", host, kClientPort));
      if (node.is_voter()) items.push_back(fmt::format("CONTROLLER://{}:{}", host, kControllerPort));
      if (node.is_broker) items.push_back(fmt::format("INTERNAL://{}:{}", host, kInternalPort));
      return fmt::format("{}", fmt::join(items, ","));
    };
    const Texts log_dirs = node.is_broker ? description_.log_dirs : Texts{description_.log_dirs.front()};
    std::string out =
        fmt::format("node.id={}\nprocess.roles={}\nlog.dirs={}\n", node.id, node.roles(), fmt::join(log_dirs, ","));
    if (node.is_broker && !node.rack.empty()) out += fmt::format("broker.rack={}\n", node.rack);
    out += fmt::format(
        "\nlisteners={}\nadvertised.listeners={}\nlistener.security.protocol.map={}CONTROLLER:SSL\n"
        "controller.listener.names=CONTROLLER\ncontroller.quorum.bootstrap.servers={}\n",
        listeners(""), listeners(node.host), node.is_broker ? "CLIENT:SASL_SSL,INTERNAL:SSL," : "",
        addresses(node_hosts(description_.voters()), kControllerPort));
    if (node.is_voter())
      out += "# After a disk is replaced, the node becomes a voter again.\ncontroller.quorum.auto.join.enable=true\n";
    out += "\n# Nodes authenticate each other with certificates.\n" + node_stores();
    if (node.is_voter()) out += "listener.name.controller.ssl.client.auth=required\n";
    return out + fmt::format(
                     "\n# All other users need ACLs.\n"
                     "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
                     "super.users=User:CN={};User:admin\naudit.log.file=/var/log/dohle/audit.json\n"
                     "\nmetrics.listener=https://0.0.0.0:{}\nmetrics.password.file=/etc/dohle/metrics.passwords\n{}",
                     kNodeCommonName, kMetricsPort,
                     pem_store("listener.name.metrics.", "keystore", "/etc/dohle/server.pem"));
  }

  [[nodiscard]] std::string broker_settings() const {
    const bool is_single = description_.brokers().size() == 1;
    return fmt::format(
        "\ninter.broker.listener.name=INTERNAL\nlistener.name.internal.ssl.client.auth=required\n"
        "\n# Clients log in with passwords. A rotation uses both mechanisms.\n{0}"
        "sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256\n"
        "listener.name.client.scram-sha-512.sasl.jaas.config={1}\n"
        "listener.name.client.scram-sha-256.sasl.jaas.config={1}\n"
        "# A renewed certificate may have another subject, or fewer names.\n"
        "ssl.allow.dn.changes=true\nssl.allow.san.changes=true\n"
        "\nauto.create.topics.enable=false\ndefault.replication.factor={2}\nmin.insync.replicas={3}\n"
        "offsets.topic.replication.factor={2}\n"
        "transaction.state.log.replication.factor={2}\ntransaction.state.log.min.isr={3}\n"
        "share.coordinator.state.topic.replication.factor={2}\nshare.coordinator.state.topic.min.isr={3}\n"
        "# A consumer that sets client.rack reads from the replica in its own rack.\n"
        "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector\n",
        pem_store("listener.name.client.", "keystore", "/etc/dohle/server.pem"),
        "org.apache.kafka.common.security.scram.ScramLoginModule required;", is_single ? 1 : 3, is_single ? 1 : 2);
  }

  [[nodiscard]] std::string format_settings(const NodeDescription& node) const {
    using enum security::HashAlgorithm;
    constexpr std::int32_t kIterations = 4096;
    std::string out = fmt::format("# The arguments of dohle storage format.\ncluster.id={}\n", description_.cluster_id);
    if (!node.is_voter()) return out;
    const Texts voters = to_vector(description_.voters(), [](const NodeDescription& voter) {
      return fmt::format("{}@{}:{}:{}", voter.id, voter.host, kControllerPort, voter.directory_id);
    });
    out += fmt::format("initial.controllers={}\n", fmt::join(voters, ","));
    const std::string& password = secrets_.user("admin").password;
    for (const auto& [mechanism, hash] : {std::pair(kScramSha256, kSha256), std::pair(kScramSha512, kSha512)}) {
      const std::string salt = security::hmac_of(kSha256, password, "salt");
      const std::string salted = security::pbkdf2_of(hash, password, salt, kIterations);
      out += fmt::format("add.scram.{0}={0}=[name=admin,iterations={1},salt=\"{2}\",saltedpassword=\"{3}\"]\n",
                         mechanism, kIterations, base64_encode(as_bytes(salt)), base64_encode(as_bytes(salted)));
    }
    return out;
  }

  void add_service(const ServiceKind& kind, const std::string& host, const std::string& name, const std::string& path) {
    const std::string directory = "/etc/" + name;
    const std::string file = fmt::format("{}.properties", kind.name);
    PropertyMap unit{{"ExecStart", fmt::format("dohle {} {}/{}", kind.command, directory, file)}};
    std::string& settings = out_.texts[path + file];
    if (kind.name == kBackup.name) {
      unit["EnvironmentFile"] = directory + "/backup.env";
      settings = kafka_client("", kind.kafka_user, directory);
      add_backup(path, directory);
    } else {
      settings = fmt::format("listeners=https://0.0.0.0:{}\naudit.log.file=/var/log/{}/audit.json\n", kind.port, name);
    }
    if (kind.name == kConnect.name) {
      unit["MemoryDenyWriteExecute"] = "";  // Java plugins need a JIT compiler
      settings += connect_settings(host, directory);
    }
    if (kind.name == kRegistry.name) settings += registry_settings(directory);
    if (kind.name == kConsole.name) settings += console_settings(host, directory);
    if (kind.name == kProxy.name) settings += proxy_settings(host, directory);
    if (std::string passwords = password_file(kind.name); !passwords.empty()) {
      out_.texts[fmt::format("{}{}.passwords", path, kind.name)] = std::move(passwords);
      settings += login_settings(kind.name, directory);
    }
    out_.texts[path + name + ".service"] = unit_text(name, kind.title, std::move(unit));
  }

  [[nodiscard]] std::string connect_settings(const std::string& host, const std::string& directory) const {
    std::string out =
        fmt::format("rest.advertised.host.name={}\n{}{}\n{}\ngroup.id=connect-cluster\n", host,
                    pem_store("listeners.https.", "keystore", directory + "/server.pem"),
                    trust("listeners.https.", directory), kafka_client("", kConnect.kafka_user, directory));
    for (const auto& [store, topic] : {std::pair("config", "configs"), {"offset", "offsets"}, {"status", "status"}})
      out += fmt::format("{0}.storage.topic=connect-{1}\n{0}.storage.replication.factor=-1\n", store, topic);
    for (const char* part : {"key", "value"})
      out += fmt::format("{}.converter=org.apache.kafka.connect.json.JsonConverter\n", part);
    return out;
  }

  [[nodiscard]] std::string registry_settings(const std::string& directory) const {
    return fmt::format(
        "{}\n{}kafkastore.topic.replication.factor={}\nkafkastore.topic.replication.factor.strict=true\n",
        pem_store("", "keystore", directory + "/server.pem"),
        kafka_client("kafkastore.", kRegistry.kafka_user, directory), description_.brokers().size() == 1 ? 1 : 3);
  }

  [[nodiscard]] std::string console_settings(const std::string& host, const std::string& directory) const {
    std::string out = fmt::format(
        "{}rest.allowed.hosts={}\n\n# Users log in with their Kafka passwords, and their ACLs apply.\n{}{}{}\n",
        pem_store("listeners.https.", "keystore", directory + "/server.pem"),
        fmt::join(description_.names_of(host), ","), kafka_client("", "", directory),
        registry_client("console", directory), connect_client("console", directory));
    for (const NodeDescription& node : description_.brokers())
      out += fmt::format("metrics.url.{}=https://{}:{}\n", node.id, node.host, kMetricsPort);
    out += trust("metrics.", directory) + user_info("metrics.", kMetricsApi, "console");
    if (!has(kBackup)) return out;
    return out + fmt::format("metrics.backup.url={}\n", urls(kBackup)) + trust("metrics.backup.", directory) +
           user_info("metrics.backup.", kMetricsApi, "console");
  }

  [[nodiscard]] std::string proxy_settings(const std::string& host, const std::string& directory) const {
    std::string out = fmt::format(
        "{}\n# Callers log in with their Kafka passwords, and their ACLs apply.\nlogin.propagation.enable=true\n{}{}",
        pem_store("", "keystore", directory + "/server.pem"), kafka_client("client.", kProxy.kafka_user, directory),
        has(kRegistry) ? registry_client(kProxy.kafka_user, directory) : "schema.registry.url=\n");
    if (description_.hosts_of(kProxy.name).size() == 1) return out;
    return out + fmt::format("\nhost.name={}\npeers={}\n{}", host, urls(kProxy), trust("peers.", directory));
  }

  void add_backup(const std::string& path, const std::string& directory) {
    out_.copies[path + "backup.key"] = secrets_.backup_key + "\n";
    out_.texts[path + "metrics.passwords"] = password_file(kMetricsApi);
    out_.texts[path + "metrics.properties"] = fmt::format("metrics.password.file={}/metrics.passwords\n{}", directory,
                                                          pem_store("", "keystore", directory + "/server.pem"));
    out_.texts[path + "backup.env"] = fmt::format(
        "BACKUP_FROM={}\n# A directory or a bucket. The bucket's variables, such as AWS_REGION, also go into this "
        "file.\n"
        "BACKUP_TO=/var/lib/dohle-backup\nBACKUP_EVERY=15m\nBACKUP_OPTIONS=\"--keep 2d --keep-daily 7\"\n",
        bootstrap_servers());
  }

  void add_clients() {
    out_.copies["clients/ca.crt"] = client_ca_;
    out_.texts[std::string(kAdminFile)] =
        kafka_client("", "admin", "") + registry_client("admin", "") + connect_client("admin", "");
    if (has(kRegistry)) {
      out_.texts["clients/applications.properties"] =
          "# For the serializers of applications, which may read and register schemas." +
          registry_client("applications", "");
    }
    for (const std::string& name : map_keys(secrets_.users)) {
      if (!is_built_in_user(name)) out_.texts[fmt::format("clients/{}.properties", name)] = kafka_client("", name, "");
    }
  }

  void add_users() {
    const Json acls = parse_json(kServiceAcls).value();
    std::string out;
    for (const ServiceKind& kind : kServiceKinds) {
      if (!has(kind) || kind.kafka_user.empty()) continue;
      const UserSecret& user = secrets_.user(kind.kafka_user);
      const auto declares = [&](std::string_view mechanism) {
        return !user.is_rotating || user.mechanism == mechanism;
      };
      Texts types;
      if (declares(kScramSha512)) types.emplace_back("scram-sha-512");
      if (declares(kScramSha256)) types.emplace_back("scram-sha-256");
      const Texts rules = to_vector(acls.member(user.name).items(), &Json::dump);
      out += fmt::format(
          "---\napiVersion: v1\nkind: Secret\nmetadata: {{name: {0}}}\nstringData: {{password: \"{1}\"}}\n"
          "---\napiVersion: kafka.strimzi.io/v1\nkind: KafkaUser\nmetadata: {{name: {0}}}\nspec:\n"
          "  authentication: {{type: [{2}]}}\n  authorization:\n    type: simple\n    acls: [\n      {3}\n    ]\n",
          user.name, user.password, fmt::join(types, ", "), fmt::join(rules, ",\n      "));
    }
    if (!out.empty()) out_.texts[std::string(kUsersFile)] = "# The services' users, for dohle apply.\n" + out;
  }

  [[nodiscard]] std::string scrape_job(std::string_view job, std::string_view api, const Texts& hosts, int port) const {
    if (hosts.empty()) return "";
    const ApiLogin login = secrets_.user("prometheus").api_login(api);
    const Texts targets = to_vector(hosts, [&](const auto& host) { return fmt::format("\"{}:{}\"", host, port); });
    return fmt::format(
        "  - job_name: {}\n    scheme: https\n    tls_config: {{ca_file: dohle-ca.crt}}\n"
        "    basic_auth: {{username: {}, password: \"{}\"}}\n    static_configs: [{{targets: [{}]}}]\n",
        job, login.name, login.password, fmt::join(targets, ", "));
  }

  void add_prometheus() {
    out_.copies["prometheus/dohle-ca.crt"] = client_ca_;
    out_.texts["prometheus/prometheus.yml"] =
        "global: {scrape_interval: 15s, evaluation_interval: 15s}\nrule_files: [alerts.yml]\n"
        "alerting: {alertmanagers: [{static_configs: [{targets: [\"127.0.0.1:9093\"]}]}]}\nscrape_configs:\n" +
        scrape_job("dohle", kMetricsApi, node_hosts(description_.nodes), kMetricsPort) +
        scrape_job("dohle-connect", kConnect.name, description_.hosts_of(kConnect.name), kConnect.port) +
        scrape_job("dohle-registry", kRegistry.name, description_.hosts_of(kRegistry.name), kRegistry.port) +
        scrape_job("dohle-backup", kMetricsApi, description_.hosts_of(kBackup.name), kBackup.port);
  }

  const Description& description_;
  const Secrets& secrets_;
  std::string client_ca_;
  std::string own_ca_;
  GeneratedFiles out_;
};

}  // namespace

Result<GeneratedFiles> generate_files(const Description& description, const Secrets& secrets, const Files& folder) {
  // Only the certificates, because the files may have been edited, and they leave the folder.
  const auto certificates = [&folder](std::string_view path) -> Result<std::string> {
    DOHLE_ASSIGN(const std::string text, required_file(folder, path));
    return in_file(path, tls::certificates_of(text));
  };
  DOHLE_ASSIGN(std::string client_ca, certificates(client_ca_file(description)));
  DOHLE_ASSIGN(std::string own_ca, certificates(kOwnCaFile));
  return Generator(description, secrets, std::move(client_ca), std::move(own_ca)).generate(folder);
}

}  // namespace dohle::init
