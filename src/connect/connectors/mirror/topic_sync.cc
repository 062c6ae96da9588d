#include "connectors/mirror/topic_sync.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include <base/collections.h>
#include <base/log.h>
#include <base/streams_topics.h>
#include <fmt/format.h>

#include "connectors/mirror/copy_evidence.h"
#include "connectors/mirror/mirror_clients.h"

namespace dohle::connect::mm2 {
namespace {

using mirror::ConfigResource;
using protocol::ErrorCode;
using runtime::Task;

Task<Result<>> create_if_missing(client::Admin& admin, mirror::NewTopic topic) {
  const auto created = co_await mirror::create_topic(admin, topic);
  if (created || created.error().code == ErrorCode::kTopicAlreadyExists) co_return Result<>{};
  co_return failed_to("create the topic " + topic.name, created.error());
}

// According to the metadata that `admin` has; 0 for an unknown topic.
std::int32_t replica_count(client::Admin& admin, std::string_view topic) {
  const client::PartitionInfo* first = admin.cluster().metadata().partition(topic, 0);
  return first == nullptr ? 0 : static_cast<std::int32_t>(first->replicas.size());
}

Task<client::Answer<>> await_stored(const CreatedAcls& created, runtime::StopSource& stop) {
  constexpr int kMaxChecks = 150;
  for (int checks = 0; !created.is_stored(); ++checks) {
    if (checks == kMaxChecks || !co_await runtime::sleep_for(std::chrono::milliseconds(20), &stop))
      co_return client::failure(ErrorCode::kRequestTimedOut, "The mirror's offsets topic has not stored them yet");
  }
  co_return client::Answer<>{};
}

// For the topics whose copies lose their last ACL, while ACLs that are not copied still protect the originals.
mirror::Acls closing_acls(const mirror::Acls& revoked, const mirror::Acls& originals, const mirror::Acls& copies) {
  mirror::Acls closing;
  for (const security::Acl& acl : revoked) {
    const auto covers = [&acl](const security::Acl& other) {
      return other.resource == security::AclResource::kTopic && mirror::matches_name(other, acl.name);
    };
    if (std::ranges::any_of(originals, covers) && std::ranges::none_of(copies, covers))
      closing.insert(mirror::closing_acl(acl.name));
  }
  return closing;
}

}  // namespace

mirror::AclScope migration_scope(const ReplicationPolicy& policy, const std::vector<std::string>& topics) {
  return {{std::set(topics.begin(), topics.end()),
           {},
           [&policy](std::string_view name) { return policy.copies_topic(name); },
           [&policy](std::string_view name) { return policy.is_internal(name); }},
          {{},
           {},
           [&policy](std::string_view name) { return policy.copies_group(name); },
           [&policy](std::string_view name) { return name == policy.source() + "-mm2"; }},
          policy.offsets_topic()};
}

Task<Result<>> create_internal_topic(client::Admin& admin, std::string name, std::int64_t replication_factor,
                                     PropertyMap configs) {
  // A principal may use a topic that it may not create.
  DOHLE_CO_TRY(result_of(co_await admin.refresh_metadata(std::vector{name}), "look up the topic " + name));
  if (admin.cluster().metadata().partition(name, 0) != nullptr) co_return Result<>{};
  configs["cleanup.policy"] = "compact";
  mirror::NewTopic topic{name, 1, static_cast<std::int32_t>(replication_factor), configs};
  co_return co_await create_if_missing(admin, std::move(topic));
}

Task<Result<std::vector<std::string>>> list_selected_topics(client::Admin& admin, const ReplicationPolicy& policy,
                                                            std::string cluster) {
  DOHLE_CO_TRY(result_of(co_await admin.refresh_metadata(), "reach " + cluster));
  std::vector<std::string> names = map_keys(admin.cluster().metadata().topics);
  std::erase_if(names, [&policy](const std::string& name) { return !policy.copies_topic(name); });
  co_return names;
}

Task<Result<TopicSync::Topics>> TopicSync::list_source_topics() {
  DOHLE_CO_ASSIGN(const auto names, co_await list_selected_topics(source_, policy_, "the cluster " + policy_.source()));
  Topics topics;
  for (const std::string& name : names) {
    const client::TopicInfo* topic = source_.cluster().metadata().topic(name);
    if (topic != nullptr && !topic->partitions.empty())
      topics[name] = {topic->id, static_cast<std::int32_t>(topic->partitions.size())};
  }
  std::vector<std::string> candidates = map_keys(topics);
  std::erase_if(candidates, [](const auto& name) { return streams_topic_kind(name) != StreamsTopic::kRepartition; });
  if (candidates.empty()) co_return topics;
  const auto described = co_await mirror::describe_settings(source_, ConfigResource::kTopic, std::move(candidates));
  if (!described && described.error().is_retriable())
    co_return failed_to("read the settings of topics on " + policy_.source(), described.error());
  // Without the right to read their settings, they count as users' topics.
  if (!described) co_return topics;
  for (const auto& [name, settings] : *described) {
    PropertyMap own;
    for (const auto& [key, value] : settings.values) {
      if (settings.is_from(key, mirror::SettingOrigin::kOwn)) own[key] = value;
    }
    if (const auto topic = topics.find(name); topic != topics.end())
      topic->second.is_repartition = streams_topic_kind(name, {.own_settings = &own}) == StreamsTopic::kRepartition;
  }
  co_return topics;
}

void TopicSync::log_excluded(const std::string& topic, const mirror::EffectiveSettings& source) {
  for (const auto& [key, value] : source.values) {
    // Throttles belong to a reassignment on the source.
    if (policy_.copies_config(key) || !source.is_from(key, mirror::SettingOrigin::kOwn) ||
        key.ends_with(".throttled.replicas"))
      continue;
    if (!logged_exclusions_.emplace(topic, key).second) continue;
    log::warn("mirror", "The setting {}={} of the topic {} is not copied; set it on the copy when clients switch to it",
              key, value, topic);
  }
}

mirror::SettingRules TopicSync::setting_rules() const {
  return {is_migration_, config_.flag("offsets.preserved"), config_.is("use.defaults.from", "source"),
          [this](std::string_view key) { return policy_.copies_config(key); }};
}

Task<Result<TopicSync::PlannedTopic>> TopicSync::plan_topic(std::string name, std::int32_t partitions) {
  PlannedTopic plan{
      {policy_.remote_topic(name), partitions, static_cast<std::int32_t>(config_.number("replication.factor"))}, {}};
  if (!config_.flag("sync.topic.configs.enabled")) co_return plan;
  const std::vector names{name};
  auto originals = co_await mirror::describe_settings(source_, ConfigResource::kTopic, names);
  if (!originals) co_return failed_to("read the settings of topics on " + policy_.source(), originals.error());
  mirror::EffectiveSettings& original = (*originals)[name];
  if (is_migration_) {
    // This returns the target's defaults.
    const auto defaults = co_await mirror::create_topic(target_, plan.request, true);
    if (!defaults && defaults.error().code == ErrorCode::kTopicAlreadyExists) co_return plan;
    if (!defaults) co_return failed_to("create the topic " + name, defaults.error());
    plan.result = *defaults;
  }
  if (is_migration_ && plan.request.replicas < 0) {
    // The verifier reports a factor that cannot be read, or that the target has too few brokers for.
    const auto factors = co_await mirror::describe_replication_factors(source_, names);
    const auto brokers = static_cast<std::int32_t>(target_.cluster().metadata().nodes.size());
    if (factors && factors->contains(name))
      plan.request.replicas = std::max(plan.result.replicas, std::min(factors->at(name), brokers));
  }
  mirror::limit_min_isr(original, replica_count(source_, name),
                        plan.request.replicas > 0 ? plan.request.replicas : plan.result.replicas);
  for (const auto& [key, value] : mirror::settings_to_copy(original, plan.result.settings, nullptr, setting_rules()))
    plan.request.settings[key] = *value;
  if (!is_migration_) co_return plan;
  auto validated = co_await mirror::create_topic(target_, plan.request, true);
  if (!validated &&
      (validated.error().code == ErrorCode::kInvalidConfig || validated.error().code == ErrorCode::kPolicyViolation)) {
    // A value from the source's brokers must not keep the records from being copied.
    std::erase_if(plan.request.settings, [&original](const auto& entry) {
      return !original.is_from(entry.first, mirror::SettingOrigin::kOwn);
    });
    validated = co_await mirror::create_topic(target_, plan.request, true);
  }
  if (!validated && validated.error().code != ErrorCode::kTopicAlreadyExists)
    co_return failed_to("create the topic " + name, validated.error());
  plan.result = validated.value_or(plan.result);
  co_return plan;
}

Task<Result<>> TopicSync::create_or_grow(const std::string& name, std::int32_t partitions) {
  const std::string remote = policy_.remote_topic(name);
  std::int64_t present = mirror::partition_count(target_, remote);
  if (present == 0) {
    DOHLE_CO_ASSIGN(const PlannedTopic plan, co_await plan_topic(name, partitions));
    DOHLE_CO_TRY(co_await create_if_missing(target_, plan.request));
    present = std::min(partitions, mirror::kMaxPartitionsPerRequest);
    log::info("mirror", "Created the topic {} on {} with {} partitions", remote, policy_.target(), present);
  }
  const auto added = co_await mirror::add_partitions(target_, remote, present, partitions);
  co_return result_of(added, "add partitions to " + remote);
}

Task<Result<>> TopicSync::create_missing(Topics& topics) {
  if (const auto listed = co_await target_.refresh_metadata(); !listed) {
    topics.clear();
    co_return failed_to("reach the cluster " + policy_.target(), listed.error());
  }
  Result<> outcome;
  for (auto entry = topics.begin(); entry != topics.end();) {
    auto& [name, topic] = *entry;
    Result<> made = co_await create_or_grow(name, topic.partitions);
    if (made) {
      const std::string remote_name = policy_.remote_topic(name);
      const auto copy = co_await target_.cluster().topic(remote_name, 5'000);
      if (copy) topic.target_id = (*copy)->id;
      if (!copy) made = failed_to("look up the topic " + remote_name, copy.error());
    }
    if (outcome) outcome = made;
    entry = made ? std::next(entry) : topics.erase(entry);
  }
  if (const Result<> prepared = co_await prepare_copies(topics); outcome) outcome = prepared;
  co_return outcome;
}

Task<Result<>> TopicSync::prepare_copies(Topics& topics) {
  Topics fresh = topics;
  std::erase_if(fresh, [this](const auto& entry) { return widened_.contains(entry.second.target_id); });
  if (fresh.empty() || !config_.flag("sync.topic.configs.enabled")) co_return Result<>{};
  // A failure, such as a missing ACL, does not delay copying: copy_configs() repeats this, and reports it.
  const auto comparisons = co_await compare_settings(map_keys(fresh));
  if (comparisons) static_cast<void>(co_await widen_copies(*comparisons));
  Result<> outcome;
  for (const auto& [name, topic] : fresh) {
    if (!comparisons || comparisons->contains(name)) {
      widened_.insert(topic.target_id);
      continue;
    }
    outcome = fail(Errc::kWouldBlock, fmt::format("The settings of {} are not known to every broker yet", name));
    topics.erase(name);
  }
  co_return outcome;
}

Task<Result<TopicSync::Comparisons>> TopicSync::compare_settings(std::vector<std::string> names) {
  auto remote_names = to_vector(names, [this](const std::string& name) { return policy_.remote_topic(name); });
  const auto sources = co_await mirror::describe_settings(source_, ConfigResource::kTopic, std::move(names));
  if (!sources) co_return failed_to("read the settings of topics on " + policy_.source(), sources.error());
  const auto copies = co_await mirror::describe_settings(target_, ConfigResource::kTopic, std::move(remote_names));
  if (!copies) co_return failed_to("read the settings of topics on " + policy_.target(), copies.error());
  Comparisons comparisons;
  for (const auto& [name, source] : *sources) {
    const auto copy = copies->find(policy_.remote_topic(name));
    if (copy == copies->end()) continue;
    std::vector<mirror::Shortfall> shortfalls = mirror::find_shortfalls(copy->second.values, source.values);
    // A mirror topic takes batches as they are.
    if (config_.flag("offsets.preserved"))
      std::erase_if(shortfalls,
                    [](const mirror::Shortfall& one) { return one.effect != mirror::Shortfall::Effect::kDeletes; });
    comparisons[name] = {source, copy->second, std::move(shortfalls)};
    mirror::limit_min_isr(comparisons[name].source, replica_count(source_, name), replica_count(target_, copy->first));
  }
  co_return comparisons;
}

bool TopicSync::may_correct(const mirror::Shortfall& shortfall, const mirror::EffectiveSettings& copy) const {
  const bool keeps_all = config_.flag("keep.source.retention.enabled") && config_.flag("sync.topic.configs.enabled");
  switch (shortfall.effect) {
    case mirror::Shortfall::Effect::kRejects:
      return policy_.copies_config(shortfall.key);
    case mirror::Shortfall::Effect::kDeletes:
      return keeps_all && policy_.copies_config(shortfall.key);
    // These two are not copied while records are, so a value on the copy is an operator's.
    case mirror::Shortfall::Effect::kRejectsOld:
      return !copy.is_from(shortfall.key, mirror::SettingOrigin::kOwn);
    case mirror::Shortfall::Effect::kChangesTimestamps:
      return keeps_all && !copy.is_from(shortfall.key, mirror::SettingOrigin::kOwn);
  }
  return false;
}

Task<Result<>> TopicSync::widen_copies(const Comparisons& comparisons) {
  std::map<std::string, mirror::SettingChanges> changes;
  std::vector<std::string> remaining;
  for (const auto& [name, comparison] : comparisons) {
    const std::string remote = policy_.remote_topic(name);
    for (const mirror::Shortfall& shortfall : comparison.shortfalls) {
      const std::string text = fmt::format("The copy {} has {}", remote, shortfall.describe());
      if (may_correct(shortfall, comparison.copy)) {
        changes[remote][shortfall.key] = shortfall.needed;
        if (logged_exclusions_.emplace(name, text).second) log::warn("mirror", "{}; changing it", text);
      } else if (shortfall.effect == mirror::Shortfall::Effect::kDeletes) {
        remaining.push_back(text);
      } else if (logged_exclusions_.emplace(name, text).second) {
        // A record that is rejected is reported, and not lost.
        log::warn("mirror", "{}", text);
      }
    }
  }
  const auto altered = co_await mirror::alter_settings(target_, ConfigResource::kTopic, std::move(changes));
  DOHLE_CO_TRY(result_of(altered, "raise the retention or the limits of topics on " + policy_.target()));
  if (remaining.empty()) co_return Result<>{};
  co_return fail(Errc::kWouldBlock, first_of(remaining, "settings"));
}

Task<Result<std::vector<std::string>>> TopicSync::prevent_early_expiry(std::map<std::string, std::int64_t> leads_ms) {
  DOHLE_CO_ASSIGN(const Comparisons comparisons, co_await compare_settings(map_keys(leads_ms)));
  std::vector<std::string> remaining;
  for (const auto& [name, comparison] : comparisons) {
    const auto early = mirror::find_early_expiry(comparison.copy.values, comparison.source.values, leads_ms.at(name));
    if (!early) continue;
    const Comparisons one{{name, {comparison.source, comparison.copy, {*early}}}};
    const Result<> raised = co_await widen_copies(one);
    if (raised || !logged_exclusions_.emplace(name, raised.error().message).second) continue;
    log::warn("mirror", "{}", raised.error().message);
    remaining.push_back(name);
  }
  co_return remaining;
}

Task<Result<>> TopicSync::copy_configs(const Topics& topics) {
  DOHLE_CO_ASSIGN(Comparisons comparisons, co_await compare_settings(map_keys(topics)));
  const mirror::SettingRules rules = setting_rules();
  std::map<std::string, mirror::SettingChanges> changes;
  std::map<std::string, PropertyMap> sources;
  for (const auto& [name, comparison] : comparisons) {
    log_excluded(name, comparison.source);
    auto wanted = mirror::settings_to_copy(comparison.source, comparison.copy, &previous_source_[name], rules);
    if (!wanted.empty()) changes[policy_.remote_topic(name)] = std::move(wanted);
    sources[name] = comparison.source.values;
  }
  const auto altered = co_await mirror::alter_settings(target_, ConfigResource::kTopic, changes);
  if (altered) previous_source_ = std::move(sources);
  if (!changes.empty()) {
    DOHLE_CO_ASSIGN(comparisons, co_await compare_settings(map_keys(topics)));
  }
  // Also after a failure, so that a setting that the target rejects costs no record.
  const Result<> widened = co_await widen_copies(comparisons);
  co_return altered ? widened : failed_to("change the settings of topics on " + policy_.target(), altered.error());
}

mirror::Acls TopicSync::read_only_acls(const mirror::Acls& originals, const Topics& topics) const {
  using enum security::AclOperation;
  const auto allows = [](const security::Acl& acl) { return acl.permission == security::AclPermission::kAllow; };
  std::vector<security::Acl> broad_denials;
  std::map<std::string, std::vector<security::Acl>> by_topic;
  for (const security::Acl& acl : originals) {
    if (acl.resource != security::AclResource::kTopic) continue;
    const bool is_broad = acl.pattern == security::AclPattern::kPrefixed || acl.name == security::kWildcard;
    if (is_broad && !allows(acl) && acl.operation != kWrite) broad_denials.push_back(acl);
    if (!is_broad && topics.contains(acl.name)) by_topic[acl.name].push_back(acl);
  }
  mirror::Acls copies;
  for (auto& [topic, acls] : by_topic) {
    for (const security::Acl& denial : broad_denials) {
      if (denial.pattern == security::AclPattern::kLiteral || topic.starts_with(denial.name)) acls.push_back(denial);
    }
    for (const security::Acl& acl : acls) {
      // A topic that is frozen for a migration denies everyone writing, which would include the mirror.
      if (acl.operation == kWrite && (allows(acl) || acl.principal == security::kWildcardPrincipal)) continue;
      copies.insert({acl.resource, topic, security::AclPattern::kLiteral, acl.principal, acl.host,
                     allows(acl) && acl.operation == kAll ? kRead : acl.operation, acl.permission});
    }
  }
  return copies;
}

mirror::Acls TopicSync::on_target(const mirror::Acls& acls) const {
  mirror::Acls renamed;
  for (security::Acl acl : acls) {
    if (acl.resource == security::AclResource::kTopic) acl.name = policy_.remote_topic(acl.name);
    renamed.insert(std::move(acl));
  }
  return renamed;
}

Task<client::Answer<>> TopicSync::remove_revoked(const mirror::Acls& originals, const Topics& topics,
                                                 CreatedAcls& created) {
  mirror::Acls revoked = created.revoked(originals, source_.cluster().metadata().cluster_id);
  // A copy that was promoted, or whose original was deleted, no longer follows the source.
  std::erase_if(revoked, [&](const security::Acl& acl) {
    return acl.resource == security::AclResource::kTopic && acl.pattern == security::AclPattern::kLiteral &&
           !topics.contains(acl.name) && mirror::partition_count(target_, policy_.remote_topic(acl.name)) > 0;
  });
  if (revoked.empty()) co_return client::Answer<>{};
  if (!is_migration_ && !config_.flag("offsets.preserved")) {
    const mirror::Acls closing = closing_acls(revoked, originals, read_only_acls(originals, topics));
    DOHLE_CO_TRY(co_await mirror::create_acls(target_, on_target(closing)));
  }
  DOHLE_CO_TRY(co_await mirror::delete_acls(target_, on_target(revoked)));
  created.remove(revoked);
  log::info("mirror", "Removed {} ACLs from {} that {} has revoked", revoked.size(), policy_.target(),
            policy_.source());
  co_return client::Answer<>{};
}

Task<Result<>> TopicSync::copy_access(const Topics& topics, CreatedAcls& created, runtime::StopSource& stop) {
  const std::string action = is_migration_ ? "copy ACLs" : "copy ACLs (see sync.topic.acls.enabled)";
  mirror::MigrationState state{migration_scope(policy_, map_keys(topics))};
  mirror::AccessChanges changes;
  if (is_migration_ || config_.flag("offsets.preserved")) {
    DOHLE_CO_TRY(result_of(co_await mirror::read_access(source_, target_, state, is_migration_), action));
    changes = mirror::access_to_copy(state.source, state.target, state.scope);
  } else {
    state.source.acls = co_await mirror::list_acls(source_);
    if (state.source.acls) changes.acls = read_only_acls(*state.source.acls, topics);
    if (!changes.acls.empty()) state.target.acls = co_await mirror::list_acls(target_);
    std::erase_if(changes.acls, [&](const security::Acl& acl) {
      return !state.target.acls || state.target.acls->contains(*on_target({acl}).begin());
    });
  }
  if (!is_migration_ && state.source.acls && !state.source.acls->empty() && !state.target.acls)
    co_return failed_to(action, state.target.acls.error());
  if (!is_migration_ && !state.source.acls && state.source.acls.error().code != ErrorCode::kSecurityDisabled)
    co_return failed_to(action, state.source.acls.error());
  std::erase_if(changes.acls, [this](const security::Acl& acl) {
    const bool is_named =
        acl.resource == security::AclResource::kTopic || acl.resource == security::AclResource::kGroup;
    return !config_.flag("sync.topic.acls.enabled") || (!is_migration_ && !is_named);
  });
  created.add(changes.acls, source_.cluster().metadata().cluster_id);
  client::Answer<> acls = co_await await_stored(created, stop);
  if (acls) acls = co_await mirror::create_acls(target_, on_target(changes.acls));
  // Only after the new ones exist, since one of them may replace a revoked denial.
  if (acls && state.source.acls && config_.flag("sync.topic.acls.enabled"))
    acls = co_await remove_revoked(*state.source.acls, topics, created);
  const auto quotas = co_await mirror::set_quotas(target_, std::move(changes.quotas));
  const auto groups = co_await mirror::alter_settings(target_, ConfigResource::kGroup, std::move(changes.groups));
  DOHLE_CO_TRY(result_of(acls, action));
  DOHLE_CO_TRY(result_of(quotas, "copy quotas"));
  co_return result_of(groups, "copy the settings of groups");
}

}  // namespace dohle::connect::mm2
