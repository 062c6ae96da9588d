#include "target/restore_checks.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <base/log_text.h>
#include <fmt/ranges.h>
#include <mirror/describing/cluster_admin.h>
#include <mirror/preserving/topic_links.h>
#include <protocol/messages/describe_cluster_request.h>
#include <protocol/messages/offset_commit_request.h>
#include <protocol/mirror_produce.h>

#include "cluster/in_batches.h"
#include "cluster/kafka_result.h"
#include "stored/chunk_reader.h"

namespace dohle::backup {
namespace {

using protocol::ErrorCode;
using runtime::Task;
using security::AclOperation;

// Whether the target rejects a topic whose only setting is the link, as Apache Kafka does.
Task<bool> rejects_link(client::Admin& admin, std::string name, std::string link) {
  mirror::NewTopic probe{.name = std::move(name), .replicas = 1};
  probe.settings[std::string(protocol::kMirrorSourceConfig)] = std::move(link);
  const auto validated = co_await mirror::create_topic(admin, std::move(probe), true);
  co_return !validated && validated.error().code == ErrorCode::kInvalidConfig;
}

// By the authorized operations of a response (KIP-430), which are INT32_MIN if the broker does not report them.
bool is_denied(std::int32_t operations, AclOperation operation) {
  return operations != INT32_MIN && (operations & (1 << std::to_underlying(operation))) == 0;
}

class RestoreChecker {
 public:
  RestoreChecker(client::Cluster& target, const RestorePoint& point, const RestoreOptions& options)
      : cluster_(target), point_(point), options_(options) {}

  Task<Result<CheckedRestore>> run(Archive& archive) {
    DOHLE_CO_TRY(result_of(co_await admin_.refresh_metadata(), "reach the target"));
    DOHLE_CO_ASSIGN(plan_, plan_restore(point_, options_));
    list_unselected_topics();
    DOHLE_CO_TRY(co_await check_existing_topics());
    DOHLE_CO_TRY(co_await for_each_concurrently(map_keys(plan_),
                                                [this](const std::string& name) { return check_creation(name); }));
    DOHLE_CO_TRY(co_await check_topic_rights());
    list_topics();
    DOHLE_CO_TRY(co_await check_groups());
    DOHLE_CO_TRY(co_await check_access());
    DOHLE_CO_TRY(co_await check_objects(archive));
    DOHLE_CO_TRY(co_await check_schemas());
    co_return CheckedRestore{std::move(plan_), std::move(preview_), std::ssize(earlier_), std::move(acls_)};
  }

 private:
  void refuse(std::string sentence) {
    if (std::ranges::count(preview_.refusals, sentence) == 0) preview_.refusals.push_back(std::move(sentence));
  }

  void list_unselected_topics() {
    std::set<std::string> planned;
    for (const auto& [name, topic] : plan_) planned.insert(topic.source_name);
    for (const auto& [name, topic] : point_.manifest.topics) {
      if (!planned.contains(name)) preview_.left_out.push_back(fmt::format("topic {}: not selected", name));
    }
  }

  // Removes the topics that need no work from the plan.
  Task<Result<>> check_existing_topics() {
    std::vector<std::string> existing = map_keys(plan_);
    std::erase_if(existing, [this](const std::string& name) { return cluster_.metadata().topic(name) == nullptr; });
    for (auto& names : in_batches(existing)) {
      DOHLE_CO_ASSIGN(const auto links, result_of(co_await mirror::describe_links(admin_, std::move(names)),
                                                  "read the settings of existing topics"));
      for (const auto& [name, link] : links) {
        const PlannedTopic& topic = plan_.at(name);
        if (link.mirror_source == topic.link) continue;
        if (link.promoted_from == topic.link && link.mirror_source.empty()) {
          earlier_.emplace(name, topic);
          preview_.left_out.push_back(fmt::format("topic {}: restored before", name));
        } else if (!topic.is_optional) {
          refuse(conflict_text(name, link));
        } else {
          preview_.left_out.push_back(fmt::format("topic {}: the target has it", name));
        }
        plan_.erase(name);
      }
    }
    co_return Result<>{};
  }

  Task<Result<>> check_creation(std::string name) {
    if (cluster_.metadata().topic(name) != nullptr) co_return Result<>{};
    const PlannedTopic& topic = plan_.at(name);
    const auto validated =
        co_await mirror::create_topic(admin_, topic_to_create(point_.manifest, name, topic, options_), true);
    // An interrupted restore may have created it a moment ago. The restore checks its link before it writes to it.
    if (validated || validated.error().code == ErrorCode::kTopicAlreadyExists) co_return Result<>{};
    if (is_temporary(validated.error())) co_return fail(error_of(validated.error(), "check the topic " + name));
    if (validated.error().code == ErrorCode::kInvalidConfig && co_await rejects_link(admin_, name, topic.link)) {
      refuse("The target cannot keep offsets: it is not Dohle");
    } else if (validated.error().code == ErrorCode::kInvalidReplicationFactor && !options_.replicas) {
      refuse(
          fmt::format("The target has too few brokers for topics with {} replicas; add brokers, or accept fewer "
                      "replicas with --replication-factor",
                      topic.replicas));
    } else {
      refuse(fmt::format("The target cannot create the topic {}: {}", name, validated.error().message));
    }
    plan_.erase(name);
    co_return Result<>{};
  }

  Task<Result<>> check_topic_rights() {
    using enum AclOperation;
    constexpr auto kNeeded = std::to_array<std::pair<AclOperation, std::string_view>>(
        {{kWrite, "Write"}, {kRead, "Read"}, {kDescribeConfigs, "DescribeConfigs"}, {kAlterConfigs, "AlterConfigs"}});
    for (auto& names : in_batches(map_keys(plan_))) {
      DOHLE_CO_ASSIGN(const auto reply,
                      result_of(co_await admin_.describe_topics(std::move(names)), "check the ACLs of the topics"));
      for (const auto& topic : reply->topics) {
        const bool is_hidden = topic.error_code == number(ErrorCode::kTopicAuthorizationFailed);
        std::vector<std::string_view> denied;
        for (const auto& [operation, text] : kNeeded) {
          if (is_hidden || is_denied(topic.topic_authorized_operations, operation)) denied.push_back(text);
        }
        if (topic.name && !denied.empty())
          refuse(fmt::format("The restore needs {} on the topic {}", fmt::join(denied, ", "), topic.name->get()));
      }
    }
    co_return Result<>{};
  }

  void list_topics() {
    for (const auto& [name, topic] : plan_) {
      std::int64_t offsets = 0;
      for (const Log& log : topic.stored->logs) offsets += log.end - log.start;
      preview_.created.push_back(fmt::format("topic {}{}: {} partitions, {} replicas, {} offsets", name,
                                             name == topic.source_name ? "" : " from " + topic.source_name,
                                             topic.stored->logs.size(), topic.replicas, offsets));
    }
  }

  // Any broker checks the group's ACL before it rejects a partition that cannot exist.
  Task<Result<>> check_group_rights(std::string name) {
    constexpr std::int16_t kLastCommitByName = 9;
    protocol::OffsetCommitRequest request;
    request.group_id = name;
    auto& topic = request.topics.emplace_back();
    topic.name = plan_.begin()->first;
    topic.partitions.emplace_back().partition_index = INT32_MAX;
    DOHLE_CO_ASSIGN(const auto reply,
                    result_of(co_await admin_.call(std::move(request), {.max_version = kLastCommitByName}),
                              "check the ACLs of the groups"));
    for (const auto& result : reply->topics) {
      if (!result.partitions.empty() &&
          result.partitions.front().error_code == number(ErrorCode::kGroupAuthorizationFailed))
        refuse("The restore needs Read on the group " + log::single_line(name));
    }
    co_return Result<>{};
  }

  Task<client::Answer<mirror::GroupList>> list_all_groups() {
    mirror::GroupList listed = co_await mirror::list_groups(admin_);
    if (!listed.errors.empty()) co_return std::unexpected(listed.errors.begin()->second);
    co_return listed;
  }

  // A member would read the new topic from its start, before the group's offsets are restored.
  Task<Result<>> check_groups() {
    const auto groups = plan_groups(point_.manifest, plan_, {.selects_topic = options_.selects_topic});
    if (groups.empty()) co_return Result<>{};
    auto answer =
        co_await cluster_.retry(cluster_.config().default_api_timeout_ms, [this] { return list_all_groups(); });
    DOHLE_CO_ASSIGN(const mirror::GroupList present, result_of(std::move(answer), "list the groups of the target"));
    std::vector<std::string> committed;
    for (const auto& [name, group] : groups) {
      const std::string shown = log::single_line(name);
      const bool is_active = !group.offsets.empty() && find_or(present.groups, name).has_members;
      if (!options_.selects_group(name)) {
        preview_.left_out.push_back(fmt::format("group {}: not selected", shown));
        if (is_active)
          options_.warn(fmt::format(
              "The group {} has members and gets no offsets, so it may process the restored records again", shown));
      } else if (is_active) {
        refuse(active_group_text(name));
      } else {
        preview_.created.push_back(
            fmt::format("group {}: {} offsets, {} settings", shown, group.offsets.size(), group.settings.size()));
        if (!group.offsets.empty()) committed.push_back(name);
      }
    }
    co_return co_await for_each_concurrently(std::move(committed),
                                             [this](const std::string& name) { return check_group_rights(name); });
  }

  // A restore of some topics leaves out the ACLs that allow, which may have been all that closed the originals.
  Task<void> close_open_topics(const RestorePlan& restored, const mirror::Acls& present, bool is_source) {
    constexpr const char* kSetting = "allow.everyone.if.no.acl.found";
    const std::int32_t broker = cluster_.metadata().nodes.begin()->first;
    const std::vector names{std::to_string(broker)};
    const auto settings = co_await mirror::describe_exact_settings(admin_, mirror::ConfigResource::kBroker, names,
                                                                   broker, std::vector{Text(kSetting)});
    if (!settings || settings->empty() || find_or(settings->begin()->second.values, kSetting) != "true") co_return;
    const auto covers = [](const mirror::Acls& acls, const std::string& topic) {
      return std::ranges::any_of(acls, [&topic](const security::Acl& acl) {
        return acl.resource == security::AclResource::kTopic && mirror::matches_name(acl, topic);
      });
    };
    for (const auto& [name, topic] : restored) {
      if ((is_source && name == topic.source_name) || covers(present, name)) continue;
      if (covers(point_.manifest.acls, topic.source_name)) acls_.after_writing.insert(mirror::closing_acl(name));
    }
  }

  Task<void> check_acls() {
    const bool is_source = cluster_.metadata().cluster_id == point_.manifest.summary.cluster_id;
    // A part is unread if the backup lacked the right to read it, which takes an authorizer.
    const bool had_acls = !point_.manifest.acls.empty() ||
                          std::ranges::any_of(point_.manifest.summary.lacks,
                                              [](const std::string& part) { return part.starts_with("the ACLs"); });
    if (options_.excludes_acls || (!had_acls && !is_source)) co_return;
    const auto present = co_await mirror::list_acls(admin_);
    if (present || present.error().code != ErrorCode::kSecurityDisabled) {
      RestorePlan restored = plan_;
      restored.insert(earlier_.begin(), earlier_.end());
      acls_ = plan_acls(point_.manifest, restored, options_, present.value_or(mirror::Acls{}), is_source);
      if (present && options_.selects_topic) co_await close_open_topics(restored, *present, is_source);
    } else if (had_acls) {
      refuse(
          "The source had ACLs, but the target has no authorizer, so everyone would have access to the restored "
          "topics; set authorizer.class.name there, or accept that with --exclude-acls");
    }
  }

  Task<Result<>> check_access() {
    co_await check_acls();
    const std::size_t acls = acls_.before_writing.size() + acls_.after_writing.size();
    std::size_t quotas = point_.manifest.quotas.size();
    if (options_.selects_topic && point_.manifest.acls.size() + quotas > 0) {
      options_.warn(
          fmt::format("--topics leaves out the point's {} ACLs and {} quotas, except denials on the restored "
                      "topics; a restore with only --exclude-topics includes them",
                      point_.manifest.acls.size(), std::exchange(quotas, 0)));
    }
    if (acls + quotas == 0) co_return Result<>{};
    protocol::DescribeClusterRequest request;
    request.include_cluster_authorized_operations = true;
    DOHLE_CO_ASSIGN(const auto reply,
                    result_of(co_await admin_.call(std::move(request)), "check the ACLs of the cluster"));
    // Without Describe, which Alter implies, a broker reports no operation at all.
    const std::int32_t operations = reply->cluster_authorized_operations;
    if (acls > 0 && is_denied(operations, AclOperation::kAlter))
      refuse("The restore needs Alter on the cluster for the ACLs, or --exclude-acls");
    if (quotas > 0 && operations != 0 && is_denied(operations, AclOperation::kAlterConfigs))
      refuse("The restore needs AlterConfigs on the cluster for the quotas");
    preview_.created.push_back(fmt::format("{} ACLs and {} quotas, unless the target has them", acls, quotas));
    co_return Result<>{};
  }

  Task<Result<>> check_objects(Archive& archive) {
    WantedOffsets wanted;
    for (const auto& [name, topic] : plan_) want_topic(*topic.stored, wanted);
    DOHLE_CO_ASSIGN(const Damage damage, co_await find_missing_chunks(archive, point_.manifest, std::move(wanted)));
    for (std::string& sentence : damage_sentences(damage))
      (options_.skips_damage ? preview_.left_out : preview_.refusals).push_back(std::move(sentence));
    if (!damage.ranges.empty() && !options_.skips_damage)
      refuse("Add --skip-damaged to restore the rest, or choose another point with --at");
    co_return Result<>{};
  }

  Task<Result<>> check_schemas() {
    const std::string& schemas = point_.manifest.schemas_topic;
    if (!options_.find_schema_conflict || !point_.manifest.topics.contains(schemas)) co_return Result<>{};
    if (cluster_.metadata().topic(schemas) == nullptr || plan_.contains(schemas) || earlier_.contains(schemas))
      co_return Result<>{};
    std::vector<std::string> topics;
    for (const auto& [name, topic] : plan_) {
      if (topic.source_name != schemas) topics.push_back(topic.source_name);
    }
    if (topics.empty()) co_return Result<>{};
    DOHLE_CO_ASSIGN(const auto conflict, co_await options_.find_schema_conflict(std::move(topics)));
    if (conflict) refuse(*conflict);
    co_return Result<>{};
  }

  client::Cluster& cluster_;
  client::Admin admin_{cluster_};
  const RestorePoint& point_;
  const RestoreOptions& options_;
  RestorePlan plan_;
  RestorePreview preview_;
  RestorePlan earlier_;  // that an earlier restore has finished
  AclSteps acls_;
};

}  // namespace

Task<Result<CheckedRestore>> check_restore(client::Cluster& target, Archive& archive, const RestorePoint& point,
                                           const RestoreOptions& options) {
  RestoreChecker checker(target, point, options);
  co_return co_await checker.run(archive);
}

std::string conflict_text(const std::string& name, const mirror::LinkedTopic& link) {
  if (!link.mirror_source.starts_with("backup/"))
    return fmt::format("The target already has the topic {}; leave it out with --exclude-topics, or use --rename",
                       name);
  return fmt::format("{} is being restored from another restore point ({}); choose that with --at, or delete the topic",
                     name, log::single_line(link.mirror_source));
}

std::string active_group_text(const std::string& name) {
  return fmt::format("The group {} has members; stop them or leave it out with --groups, and run this again",
                     log::single_line(name));
}

}  // namespace dohle::backup
