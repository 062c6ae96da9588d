#include <mirror/preserving/topic_links.h>

#include <utility>

#include <base/log.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <mirror/describing/cluster_admin.h>
#include <mirror/log_bounds.h>
#include <protocol/mirror_produce.h>

namespace dohle::mirror {
namespace {

constexpr std::string_view kCleanupPolicyConfig = "cleanup.policy";

runtime::Task<client::Answer<bool>> has_offsets(client::Admin& admin, std::string name) {
  const auto keys = partitions_of(admin.cluster(), {name});
  for (const auto logs = co_await list_log_bounds(admin, keys, client::IsolationLevel::kReadUncommitted);
       const auto& [key, log] : logs) {
    if (!log) co_return std::unexpected(log.error());
    if (log->end > 0) co_return true;
  }
  co_return false;
}

runtime::Task<client::Answer<LinkDecision>> link_topic(client::Admin& admin, std::string name, LinkedTopic source,
                                                       LinkedTopic target, bool may_fail_back) {
  DOHLE_CO_ASSIGN(target.has_offsets, co_await has_offsets(admin, name));
  const LinkDecision decision = decide_link(source, target, may_fail_back);
  if (decision.mirror_source.empty()) co_return decision;
  const auto linked = co_await set_link(admin, name, decision.mirror_source, target.promoted_from);
  if (!linked && linked.error().code == protocol::ErrorCode::kInvalidConfig) {
    co_return LinkDecision{.problem = "cannot keep its offsets: the target is not Dohle, or an older version"};
  }
  DOHLE_CO_TRY(linked);
  if (target.has_offsets)
    log::warn("mirror", "The topic {} is now read-only on the target, and is mirrored back", name);
  co_return decision;
}

}  // namespace

runtime::Task<client::Answer<LinkedTopics>> describe_links(client::Admin& admin, std::vector<std::string> names,
                                                           std::optional<std::int32_t> broker) {
  LinkedTopics topics;
  const std::vector<Text> keys{Text(protocol::kMirrorSourceConfig), Text(protocol::kMirrorPromotedFromConfig),
                               Text(kCleanupPolicyConfig)};
  DOHLE_CO_ASSIGN(const auto described,
                  co_await describe_settings(admin, ConfigResource::kTopic, std::move(names), broker, keys));
  const client::ClusterMetadata& metadata = admin.cluster().metadata();
  for (const auto& [name, settings] : described) {
    const client::TopicInfo* known = metadata.topic(name);
    if (known == nullptr) continue;
    topics[name] = {topic_identity(metadata.cluster_id, known->id),
                    std::string(setting_text(settings.values, protocol::kMirrorSourceConfig)),
                    std::string(setting_text(settings.values, protocol::kMirrorPromotedFromConfig)),
                    setting_text(settings.values, kCleanupPolicyConfig).contains("compact")};
  }
  co_return topics;
}

bool is_mirror_of(const LinkedTopic& copy, const client::ClusterMetadata& source, std::string_view name) {
  const client::TopicInfo* original = source.topic(name);
  return original != nullptr && names_topic(copy.mirror_source, topic_identity(source.cluster_id, original->id));
}

runtime::Task<client::Answer<>> set_link(client::Admin& admin, std::string name, std::string mirror_source,
                                         std::string promoted_from) {
  std::map<std::string, SettingChanges> changes;
  for (const auto& [key, value] : {std::pair(protocol::kMirrorSourceConfig, mirror_source),
                                   std::pair(protocol::kMirrorPromotedFromConfig, promoted_from)})
    changes[name][std::string(key)] = value.empty() ? std::nullopt : std::optional(value);
  co_return co_await alter_settings(admin, ConfigResource::kTopic, std::move(changes));
}

runtime::Task<client::Answer<Links>> link_topics(client::Admin& source, client::Admin& target,
                                                 std::vector<std::string> names, bool may_fail_back) {
  Links links;
  DOHLE_CO_ASSIGN(LinkedTopics copies, co_await describe_links(target, names));
  for (const auto& [name, copy] : copies) {
    if (is_mirror_of(copy, source.cluster().metadata(), name)) links.copied[name] = copy;
  }
  std::erase_if(names, [&links](const std::string& name) { return links.copied.contains(name); });
  DOHLE_CO_ASSIGN(const LinkedTopics originals, co_await describe_links(source, names));
  for (const std::string& name : names) {
    client::Answer<LinkDecision> decision = LinkDecision{.problem = "is not known to every broker yet"};
    if (originals.contains(name) && copies.contains(name)) {
      decision = co_await link_topic(target, name, originals.at(name), copies.at(name), may_fail_back);
    }
    if (!decision) decision = LinkDecision{.problem = "cannot be made a mirror topic: " + decision.error().message};
    if (decision->mirror_source.empty()) {
      links.problems.push_back(fmt::format("The topic {} {}", name, decision->problem));
    } else {
      links.copied.insert(copies.extract(name)).position->second.mirror_source = decision->mirror_source;
    }
  }
  co_return links;
}

}  // namespace dohle::mirror
