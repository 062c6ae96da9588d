// The part of a platform that files can declare, and what a command or a form can ask for in addition.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <base/json.h>
#include <mirror/describing/cluster_admin.h>

namespace dohle::apply {

using Messages = std::vector<std::string>;
using Credential = mirror::ScramUsers::value_type;  // a user and a mechanism

inline constexpr std::int32_t kUnspecified = -1;
inline constexpr std::string_view kDefaultEntityName = "<default>";

struct Topic {
  std::int32_t partitions = kUnspecified;
  std::int32_t replicas = kUnspecified;
  PropertyMap settings = {};  // only the topic's overrides
  friend bool operator==(const Topic&, const Topic&) = default;
};

struct State {
  std::map<std::string, Topic> topics;
  PropertyMap defaults;  // the dynamic settings of all brokers
  mirror::ScramUsers credentials;
  std::set<security::Acl> acls;
  mirror::Quotas quotas;
  friend bool operator==(const State&, const State&) = default;
};

// Everything in a State has one owner, whose name is what --scope matches and what messages begin with:
// "topic:orders", "user:alice", "principal:Group:ops", "client:etl", "ip:10.0.0.1" or "cluster".
// The other owners are "connector:sink", "subject:orders-value" and "group:billing".
inline constexpr const char* kClusterOwner = "cluster";
[[nodiscard]] std::string topic_owner(std::string_view name);
[[nodiscard]] std::string user_owner(std::string_view name);
[[nodiscard]] std::string group_owner(std::string_view name);
[[nodiscard]] std::string connector_owner(std::string_view name);
[[nodiscard]] std::string subject_owner(std::string_view name);
[[nodiscard]] std::string principal_owner(std::string_view principal);
[[nodiscard]] std::string quota_owner(const mirror::QuotaEntity& entity);
// "config:topic:orders/retention.ms"
[[nodiscard]] std::string setting_name(std::string_view owner, std::string_view key);
// "client-id=etl, user=<default>"
[[nodiscard]] std::string entity_text(const mirror::QuotaEntity& entity);

// Whether a reassignment, a mirror or the balancer keeps its own state in this setting. It is neither exported nor
// pruned.
[[nodiscard]] bool is_operational_setting(std::string_view key);

struct Password {
  std::string secret;  // the name of a Kubernetes Secret, and of its entry
  std::string key;
  bool is_required = false;  // otherwise an existing credential is kept if the entry is not found
  std::optional<std::string> value = {};
  bool is_generated = false;  // so it differs from the present one

  // The environment variable that may have the value.
  [[nodiscard]] std::string variable() const;
};

struct Connector {
  Json config;             // all settings, with "name"
  std::string state = {};  // RUNNING, PAUSED or STOPPED; empty: not compared
};

// The subject kDefaultEntityName stands for the registry's defaults.
struct Subject {
  std::string schema = {};  // of the latest version; empty: not compared
  std::string type = {};    // AVRO, PROTOBUF or JSON; empty: whatever `file` and `schema` look like
  std::string file = {};    // that has the schema, if any
  Json references = Json::array();
  std::string compatibility = {};  // empty: the default

  // The body with which the registry's API takes the schema.
  [[nodiscard]] Json request_body() const;
};
// "/subjects/NAME", "/config/NAME" and "/connectors/NAME"
[[nodiscard]] std::string subject_path(std::string_view name);
[[nodiscard]] std::string subject_config_path(std::string_view name);
[[nodiscard]] std::string connector_path(std::string_view name);

struct GroupReset {
  std::int64_t timestamp = client::kEarliestTimestamp;  // or kLatestTimestamp, or milliseconds since 1970
  std::vector<std::string> topics = {};                 // empty: the input topics that the group has offsets for
  std::map<TopicPartition, std::int64_t> offsets = {};  // if there are any, they replace the other members
};

struct SchemaDeletion {
  std::string version = {};  // a number or "latest"; empty: all
  bool is_permanent = false;
};

// Makes a DeclaredState the request of a command or a form: it changes only what it names.
struct Edit {
  // kCreate fails if the owner exists; kAlter and kDelete fail if it does not.
  enum class Intent : std::uint8_t { kCreate, kAlter, kDelete };
  std::map<std::string, Intent> owners = {};  // of topics, users, groups and connectors
  // Each of these must exist.
  std::map<std::string, std::set<std::string>> removed_settings = {};  // by owner
  std::set<security::Acl> removed_acls = {};
  std::set<mirror::Quotas::key_type> removed_quotas = {};
  std::map<std::string, SchemaDeletion> removed_schemas = {};  // by subject

  std::map<std::string, GroupReset> resets = {};  // by group

  [[nodiscard]] bool deletes(const std::string& owner) const;
  // The names of the owners of one kind, such as "group:".
  [[nodiscard]] std::vector<std::string> names_of(std::string_view kind) const;
};

struct DeclaredState : State {
  std::map<std::string, Connector> connectors;
  std::map<std::string, Subject> subjects;
  std::optional<Edit> edit;  // none for files
  // "file:line" of each declared owner, setting_name() and entity_text().
  std::map<std::string, std::string> locations;
  std::map<std::string, Password> passwords;  // by user
  std::set<std::string> unmanaged;            // owners that are neither changed nor pruned
  std::set<std::string> create_only;          // the same, except that a missing topic is created
};

struct Diagnostics {
  Messages errors;
  Messages warnings;
};

// "file:line: text", or only the text if there is no location.
[[nodiscard]] std::string located(std::string_view location, std::string_view text);

}  // namespace dohle::apply
