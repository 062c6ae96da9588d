#include <backup/restore.h>

#include <algorithm>
#include <utility>
#include <vector>

#include <base/collections.h>
#include <base/log_text.h>
#include <fmt/ranges.h>
#include <mirror/offset_map.h>
#include <mirror/preserving/topic_links.h>

#include "cluster/in_batches.h"
#include "cluster/kafka_result.h"
#include "target/record_writer.h"
#include "target/restore_checks.h"

namespace dohle::backup {
namespace {

using protocol::ErrorCode;
using runtime::Task;

// Succeeds only if they are read back.
Task<client::Answer<>> write_group_offsets(client::Admin& admin, std::string name, const Group& group) {
  DOHLE_CO_TRY(co_await mirror::alter_group_offsets(admin, name, group.is_share_group, group.offsets));
  DOHLE_CO_ASSIGN(auto stored,
                  mirror::offsets_in(co_await mirror::list_group_offsets(admin, name, group.is_share_group)));
  for (const auto& [partition, wanted] : group.offsets) {
    if (stored[partition].offset != wanted.offset || stored[partition].metadata != wanted.metadata)
      co_return client::failure(ErrorCode::kRequestTimedOut, "The target returns other offsets");
  }
  co_return client::Answer<>{};
}

class Restorer {
 public:
  Restorer(client::Cluster& target, const RestorePoint& point, RestoreOptions options)
      : cluster_(target), point_(point), options_(std::move(options)) {}

  Task<Result<Restored>> run(Archive& archive, Meter& meter) {
    DOHLE_CO_ASSIGN(CheckedRestore checked, co_await check_restore(cluster_, archive, point_, options_));
    if (const auto& refusals = checked.preview.refusals; !refusals.empty())
      co_return fail(Errc::kInvalidRequest, fmt::format("{}\nThe target was not changed.", fmt::join(refusals, "\n")));
    plan_ = std::move(checked.plan);
    restored_.earlier_topics = checked.earlier_topics;
    Damage* const damage = options_.skips_damage ? &restored_.damage : nullptr;
    meter.begin("Creating topics", 0);
    DOHLE_CO_TRY(co_await create_acls(std::move(checked.acls.before_writing)));
    DOHLE_CO_TRY(co_await create_topics());
    const auto batches = in_batches(map_keys(plan_));
    for (const auto& names : batches) {
      DOHLE_CO_TRY(result_of(co_await retry([&] { return prepare_topics(names); }), "prepare the topics"));
    }
    if (!plan_.empty()) DOHLE_CO_TRY(co_await write_records(cluster_, archive, meter, point_.manifest, plan_, damage));
    meter.begin("Finishing", 0);
    DOHLE_CO_TRY(co_await restore_groups());
    for (const auto& names : batches) {
      DOHLE_CO_TRY(result_of(co_await retry([&] { return open_topics(names); }), "make the topics writable"));
    }
    if (!options_.selects_topic) DOHLE_CO_TRY(co_await restore_quotas());
    DOHLE_CO_TRY(co_await create_acls(std::move(checked.acls.after_writing)));
    restored_.topics = std::ssize(plan_);
    co_return restored_;
  }

 private:
  template <typename Attempt>
  Task<client::Answer<>> retry(Attempt attempt) {
    return cluster_.retry(cluster_.config().default_api_timeout_ms, std::move(attempt));
  }

  Task<Result<>> create_topics() {
    for (const auto& [name, topic] : plan_) {
      if (cluster_.metadata().topic(name) != nullptr) continue;
      const auto created =
          co_await mirror::create_topic(admin_, topic_to_create(point_.manifest, name, topic, options_));
      // It may be this client's own, after a lost response. prepare_topics() finds that out.
      if (created || created.error().code == ErrorCode::kTopicAlreadyExists) continue;
      co_return fail(error_of(created.error(), "create the topic " + name));
    }
    co_return Result<>{};
  }

  Task<client::Answer<>> prepare_topics(const std::vector<std::string>& names) {
    DOHLE_CO_TRY(co_await admin_.refresh_metadata(names));
    DOHLE_CO_ASSIGN(const auto links, co_await mirror::describe_links(admin_, names));
    DOHLE_CO_ASSIGN(const auto present,
                    co_await mirror::describe_settings(admin_, mirror::ConfigResource::kTopic, names));
    std::map<std::string, mirror::SettingChanges> changes;
    for (const std::string& name : names) {
      if (!links.contains(name) || !present.contains(name))
        co_return client::failure(ErrorCode::kUnknownTopicOrPartition);
      if (links.at(name).mirror_source != plan_.at(name).link)
        co_return client::failure(ErrorCode::kTopicAlreadyExists, conflict_text(name, links.at(name)));
      // Only now is it certain that the topic is this restore's own.
      const std::int64_t partitions = mirror::partition_count(admin_, name);
      DOHLE_CO_TRY(co_await mirror::add_partitions(admin_, name, partitions, std::ssize(plan_.at(name).stored->logs)));
      const std::int64_t now_ms = cluster_.shard().clock().wall_ms();
      SettingSteps planned = plan_settings(point_.manifest, plan_.at(name), options_, present.at(name), now_ms);
      changes[name] = std::exchange(planned.before_writing, {});
      steps_.try_emplace(name, std::move(planned));
    }
    co_return co_await mirror::alter_settings(admin_, mirror::ConfigResource::kTopic, std::move(changes));
  }

  // Succeeds when every broker accepts writes.
  Task<client::Answer<>> open_topics(const std::vector<std::string>& names) {
    std::map<std::string, mirror::SettingChanges> changes;
    for (const std::string& name : names) changes[name] = steps_.at(name).after_writing;
    DOHLE_CO_TRY(co_await mirror::alter_settings(admin_, mirror::ConfigResource::kTopic, std::move(changes)));
    for (const std::string& name : names) {
      SettingSteps& steps = steps_.at(name);
      if (steps.extended_retention_ms.empty()) continue;
      options_.warn(fmt::format(
          "{} has retention.ms={} instead of {}, because its records would otherwise expire at once", name,
          steps.after_writing["retention.ms"].value_or(""), std::exchange(steps.extended_retention_ms, {})));
    }
    DOHLE_CO_ASSIGN(const auto brokers, co_await admin_.brokers());
    for (const std::int32_t broker : brokers) {
      DOHLE_CO_ASSIGN(const auto links, co_await mirror::describe_links(admin_, names, broker));
      if (std::ranges::any_of(links, [](const auto& entry) { return !entry.second.mirror_source.empty(); }))
        co_return client::failure(ErrorCode::kRequestTimedOut, fmt::format("Broker {} has the old settings", broker));
    }
    co_return client::Answer<>{};
  }

  Task<Result<>> restore_group(std::string name, const Group& group) {
    if (group.offsets.empty()) co_return Result<>{};
    const auto written = co_await retry([&] { return write_group_offsets(admin_, name, group); });
    if (written) co_return Result<>{};
    const ErrorCode code = written.error().code;
    if (code != ErrorCode::kUnknownMemberId && code != ErrorCode::kNonEmptyGroup)
      co_return fail(error_of(written.error(), "restore the offsets of the group " + log::single_line(name)));
    co_return fail(Errc::kLocked, active_group_text(name));
  }

  Task<Result<>> restore_groups() {
    std::map<std::string, Group> groups = plan_groups(point_.manifest, plan_, options_);
    for (auto& [name, group] : groups) {
      for (auto& [partition, committed] : group.offsets) {
        const client::TopicInfo* topic = cluster_.metadata().topic(partition.topic);
        if (topic == nullptr) co_return fail(Errc::kNotFound, "The target has lost the topic " + partition.topic);
        committed.metadata =
            mirror::translate_metadata(committed.metadata, plan_.at(partition.topic).stored->id, topic->id);
      }
    }
    restored_.groups = std::ssize(groups);
    DOHLE_CO_TRY(co_await for_each_concurrently(
        map_keys(groups), [&](const std::string& name) { return restore_group(name, groups.at(name)); }));
    std::vector<std::string> configured = map_keys(groups);
    std::erase_if(configured, [&groups](const std::string& name) { return groups.at(name).settings.empty(); });
    for (auto& names : in_batches(configured)) {
      constexpr auto kGroup = mirror::ConfigResource::kGroup;
      DOHLE_CO_ASSIGN(const auto present,
                      result_of(co_await mirror::describe_settings(admin_, kGroup, std::move(names)),
                                "read the settings of groups"));
      std::map<std::string, mirror::SettingChanges> changes;
      for (const auto& [name, settings] : present) {
        for (const auto& [key, value] : groups.at(name).settings) {
          if (!settings.is_from(key, mirror::SettingOrigin::kOwn)) changes[name][key] = value;
        }
      }
      const auto altered = co_await mirror::alter_settings(admin_, kGroup, std::move(changes));
      if (!altered) options_.warn(error_of(altered.error(), "restore the settings of a group").message);
    }
    co_return Result<>{};
  }

  // Adds what the target lacks, and changes nothing that it has.
  Task<Result<>> restore_quotas() {
    if (mirror::Quotas quotas = point_.manifest.quotas; !quotas.empty()) {
      DOHLE_CO_ASSIGN(const auto present, result_of(co_await mirror::list_quotas(admin_), "read the quotas"));
      std::erase_if(quotas, [&present](const auto& quota) { return present.contains(quota.first); });
      DOHLE_CO_TRY(result_of(co_await mirror::set_quotas(admin_, std::move(quotas)), "restore the quotas"));
    }
    co_return Result<>{};
  }

  Task<Result<>> create_acls(mirror::Acls acls) {
    co_return result_of(co_await mirror::create_acls(admin_, std::move(acls)), "restore the ACLs");
  }

  client::Cluster& cluster_;
  client::Admin admin_{cluster_};
  const RestorePoint& point_;
  RestoreOptions options_;
  RestorePlan plan_;
  std::map<std::string, SettingSteps> steps_;
  Restored restored_;
};

}  // namespace

Task<Result<RestorePreview>> preview_restore(client::Cluster& target, Archive& archive, const RestorePoint& point,
                                             RestoreOptions options) {
  DOHLE_CO_ASSIGN(CheckedRestore checked, co_await check_restore(target, archive, point, options));
  co_return std::move(checked.preview);
}

Task<Result<Restored>> restore(client::Cluster& target, Archive& archive, Meter& meter, const RestorePoint& point,
                               RestoreOptions options) {
  Restorer restorer(target, point, std::move(options));
  co_return co_await restorer.run(archive, meter);
}

}  // namespace dohle::backup
