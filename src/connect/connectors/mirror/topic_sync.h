// TopicSync: makes the target's topics, their settings and their ACLs follow the source's.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <client/admin.h>
#include <connect/config.h>
#include <mirror/migrating/dependency_reader.h>
#include <mirror/migrating/setting_copies.h>
#include <mirror/topic_limits.h>

#include "connectors/mirror/created_acls.h"
#include "connectors/mirror/replication_policy.h"

namespace dohle::connect::mm2 {

// Compacted, with one partition. Succeeds if it exists.
[[nodiscard]] runtime::Task<Result<>> create_internal_topic(client::Admin& admin, std::string name,
                                                            std::int64_t replication_factor, PropertyMap configs = {});

// Refreshes the metadata of all topics, and returns those that the policy copies. `cluster` is for messages.
[[nodiscard]] runtime::Task<Result<std::vector<std::string>>> list_selected_topics(client::Admin& admin,
                                                                                   const ReplicationPolicy& policy,
                                                                                   std::string cluster);

// Tests whether the admin's metadata has a topic.
[[nodiscard]] inline std::function<bool(std::string_view)> topics_of(client::Admin& admin) {
  return [&admin](std::string_view name) { return admin.cluster().metadata().topic(name) != nullptr; };
}

// The filters, and these topics as the copied ones.
[[nodiscard]] mirror::AclScope migration_scope(const ReplicationPolicy& policy, const std::vector<std::string>& topics);

class TopicSync {
 public:
  struct Topic {
    Uuid id;
    std::int32_t partitions = 0;
    Uuid target_id = {};  // of its copy; set by create_missing()
    bool is_repartition = false;
    friend bool operator==(const Topic&, const Topic&) = default;
  };
  using Topics = std::map<std::string, Topic, std::less<>>;  // by their names on the source

  // The arguments outlive this object.
  TopicSync(const Config& config, const ReplicationPolicy& policy, client::Admin& source, client::Admin& target)
      : config_(config), policy_(policy), source_(source), target_(target) {}

  [[nodiscard]] runtime::Task<Result<Topics>> list_source_topics();
  // Creates topics and partitions that the target lacks. Those that it cannot are removed from `topics`, and the first
  // of them is the error.
  [[nodiscard]] runtime::Task<Result<>> create_missing(Topics& topics);
  [[nodiscard]] runtime::Task<Result<>> copy_configs(const Topics& topics);
  // ACLs, and in a migration also quotas and the settings of groups. An ACL is created only after `created` has stored
  // it, so that no crash leaves one that is never revoked. Waits for that until `stop`, or for some seconds.
  [[nodiscard]] runtime::Task<Result<>> copy_access(const Topics& topics, CreatedAcls& created,
                                                    runtime::StopSource& stop);

  // Raises retention.ms of the copies that would expire early with these MarkerLeads, if the settings allow it. Returns
  // the topics that it has not corrected; each is logged, and returned again only when its finding has changed.
  [[nodiscard]] runtime::Task<Result<std::vector<std::string>>> prevent_early_expiry(
      std::map<std::string, std::int64_t> leads_ms);

  // These two write nothing.
  struct PlannedTopic {
    mirror::NewTopic request;
    mirror::CreatedTopic result;  // only in a migration
  };
  [[nodiscard]] runtime::Task<Result<PlannedTopic>> plan_topic(std::string name, std::int32_t partitions);
  [[nodiscard]] mirror::SettingRules setting_rules() const;

 private:
  struct Comparison {
    mirror::EffectiveSettings source;
    mirror::EffectiveSettings copy;
    std::vector<mirror::Shortfall> shortfalls;
  };
  using Comparisons = std::map<std::string, Comparison, std::less<>>;  // by the names of the source
  // Leaves out topics that the brokers of either cluster do not know.
  [[nodiscard]] runtime::Task<Result<Comparisons>> compare_settings(std::vector<std::string> names);
  [[nodiscard]] bool may_correct(const mirror::Shortfall& shortfall, const mirror::EffectiveSettings& copy) const;
  // Changes the copies that would reject or delete records which their sources keep. The error names a copy that would
  // still delete records.
  [[nodiscard]] runtime::Task<Result<>> widen_copies(const Comparisons& comparisons);
  // Before a copy gets its first record. Removes the topics whose settings are not known yet.
  [[nodiscard]] runtime::Task<Result<>> prepare_copies(Topics& topics);
  void log_excluded(const std::string& topic, const mirror::EffectiveSettings& source);
  // MirrorMaker's: literal topic ACLs, without the right to write. Prefixed and wildcard ACLs that deny are copied with
  // them, so that the copy allows nothing that its origin denies. They have the source's names.
  [[nodiscard]] mirror::Acls read_only_acls(const mirror::Acls& originals, const Topics& topics) const;
  [[nodiscard]] mirror::Acls on_target(const mirror::Acls& acls) const;
  [[nodiscard]] runtime::Task<client::Answer<>> remove_revoked(const mirror::Acls& originals, const Topics& topics,
                                                               CreatedAcls& created);
  [[nodiscard]] runtime::Task<Result<>> create_or_grow(const std::string& name, std::int32_t partitions);

  const Config& config_;
  const ReplicationPolicy& policy_;
  client::Admin& source_;
  client::Admin& target_;
  std::set<Uuid> widened_;  // IDs of the copies that were compared with their sources before copying
  const bool is_migration_ = config_.flag("migration.enabled");
  std::map<std::string, PropertyMap> previous_source_;               // as of the last copy_configs()
  std::set<std::pair<std::string, std::string>> logged_exclusions_;  // topics, with keys or shortfalls
};

}  // namespace dohle::connect::mm2
