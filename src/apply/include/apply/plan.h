// Decides which changes make a cluster match the declared state. No I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include <apply/scope.h>
#include <apply/state.h>

namespace dohle::apply {

struct PasswordCheck {
  enum class Verdict : std::uint8_t { kSame, kDifferent, kUnknown };
  Verdict verdict = Verdict::kSame;
  std::string reason = {};  // for kUnknown
};

// The available records of a partition.
struct LogRange {
  std::int64_t start = 0;
  std::int64_t end = 0;
  std::int64_t at_time = 0;  // the first offset at or after the time in question, or `end`
};

struct ObservedGroup {
  bool exists = false;
  bool is_share_group = false;
  bool has_members = false;
  std::map<TopicPartition, std::int64_t> offsets = {};
  // The partitions that the edit concerns; no value if the leader is not available.
  std::map<TopicPartition, std::optional<LogRange>> logs = {};
};

struct ObservedSubject {
  std::vector<std::int64_t> versions = {};            // ascending
  std::vector<std::int64_t> deleted_versions = {};    // read only for a permanent deletion
  std::optional<std::int64_t> declared_version = {};  // the one that has the declared schema
  std::string compatibility = {};                     // its own level
  std::string latest_schema = {};
};

// A platform, as far as the files and the scope need it.
struct ObservedState : State {
  std::map<std::string, PropertyMap> limits;    // each declared topic's effective values of mirror::is_topic_limit()
  std::map<std::string, std::int32_t> in_sync;  // the size of each topic's smallest ISR
  std::optional<PropertyMap> broker;            // one broker's effective settings, if the caller may read them
  bool has_authorizer = true;
  bool may_hide_topics = false;
  std::map<Credential, PasswordCheck> passwords;  // those that were checked
  std::map<std::string, ObservedGroup> groups;
  std::map<std::string, Connector> connectors;  // only the declared ones have their settings and state
  std::map<std::string, ObservedSubject> subjects;
};

struct Caller {
  std::string principal;
  bool is_certain = false;  // false if brokers derive the principal from a certificate, ticket or token
  std::optional<Credential> credential = {};
};

struct PlanOptions {
  Scope prune;
  bool keeps_passwords = false;
  bool is_rotation = false;  // a password changes for the declared SCRAM mechanism only
  bool checks_edit = true;   // false once it has been made, and its conditions no longer hold
  Caller caller;
  // Settings that a broker accepts, but describes only once they are set.
  std::set<std::string, std::less<>> unlisted_broker_settings;
  // Returns a connector's settings as a plan may show them. Without it, a plan shows none of their values.
  std::function<Json(const Json&)> hide_secrets = {};
};

struct CreateTopic {
  std::string name;
  Topic topic;
};
struct AddPartitions {
  std::string name;
  std::int32_t total = 0;
};
struct SetReplicas {
  std::string name;
  std::int32_t factor = 0;
};
struct DeleteTopic {
  std::string name;
};
struct AlterSettings {
  std::string topic;  // empty: the cluster's defaults
  mirror::SettingChanges changes;
  PropertyMap retention = {};  // the topic settings that decide which records stay afterwards, as far as they are known
};
struct AlterQuotas {
  mirror::QuotaEntity entity;
  std::map<std::string, std::optional<double>> changes;  // no value: remove
};
struct CreateAcl {
  security::Acl acl;
};
struct DeleteAcl {
  security::Acl acl;
};
struct AlterCredential {
  Credential credential;
  std::optional<std::string> password;  // none: delete
};
struct SetOffsets {
  std::string group;
  bool is_share_group = false;
  client::Offsets offsets;
};
struct DeleteGroup {
  std::string group;
};
struct RestRequest {
  std::string method;
  std::string target;
  Json body = {};  // may have secrets
};
struct CallService {
  enum class Service : std::uint8_t { kRegistry, kConnect };
  Service service = Service::kRegistry;
  RestRequest request;
  std::optional<RestRequest> validation = {};  // changes nothing
};

// The order of changes. Wherever a run is interrupted, a topic that gains or loses an override is not exposed to the
// wrong default, no ALLOW is in force without its DENY, and no new user can log in without its quotas.
enum class Step : std::uint8_t {
  kHaltConnectors,
  kSetOverrides,
  kAlterDefaults,
  kRemoveOverrides,
  kCreateTopics,
  kSetReplicas,
  kAddPartitions,
  kDeleteTopics,
  kSetCompatibility,
  kRegisterSchemas,
  kDeleteSchemas,
  kSetOffsets,
  kDeleteGroups,
  kAlterQuotas,
  kAllowAdministrators,  // the first ACL on the cluster closes it to all other principals
  kCreateDenials,
  kCreateGrants,
  kSetSha256,  // a request can name a user only once
  kSetSha512,
  kSetConnectors,  // after the topics, schemas and users that they need
  kDeleteSha256,
  kDeleteSha512,
  kDeleteGrants,
  kDeleteDenials,
};

// No value stands for the default, or for something that does not exist. Never has a secret.
struct ValueChange {
  std::string name;
  std::optional<std::string> before;
  std::optional<std::string> after;
};

// What a change does to the data that exists now. Records are counted as offsets.
struct Consequence {
  std::string text;  // "deletes 1.2 million of 1.3 million records now"; empty if there is none
  std::optional<std::int64_t> lost_records = {};  // deleted or skipped; none if they cannot be counted
};

struct Change {
  Step step = Step::kSetOverrides;  // the changes of one step have the same type of action
  std::variant<CreateTopic, AddPartitions, SetReplicas, DeleteTopic, AlterSettings, AlterQuotas, CreateAcl, DeleteAcl,
               AlterCredential, SetOffsets, DeleteGroup, CallService>
      action;
  char sign = '~';  // + creates, - removes, ~ alters, and ? sets a password that may be the same already
  std::string owner;
  std::string text;       // has no password
  std::string harm = {};  // why it needs consent; otherwise empty. Unlike `consequence`, it does not vary with traffic
  std::vector<ValueChange> values = {};
  Consequence consequence = {};
};

struct Plan : Diagnostics {
  std::vector<Change> changes;  // by step; they must not be made if there is an error
  Messages kept;                // differences of declared owners that the scope does not allow to remove
  protocol::ErrorCode error_code = protocol::ErrorCode::kInvalidRequest;  // of the first error

  // Fails with the errors, one on each line.
  [[nodiscard]] client::Answer<> outcome() const;
};

[[nodiscard]] Plan make_plan(const DeclaredState& declared, const ObservedState& observed, const PlanOptions& options);

// Everything but the action, so it has no secret.
[[nodiscard]] Json change_json(const Change& change);

// "1 record", "12,345 records" or "1.2 million records"; only the number if `noun` is empty.
[[nodiscard]] std::string count_text(std::int64_t count, std::string_view noun = {});

// "file:line: owner: text: problem", with the line of the setting that `problem` names, if it names one.
[[nodiscard]] std::string describe_problem(const DeclaredState& declared, const Change& change,
                                           std::string_view problem);

}  // namespace dohle::apply
