#include "source/cluster_state.h"

#include <set>
#include <utility>

#include <base/collections.h>
#include <fmt/ranges.h>
#include <mirror/describing/cluster_admin.h>
#include <mirror/preserving/topic_links.h>
#include <protocol/messages/list_config_resources_request.h>

#include "cluster/in_batches.h"
#include "cluster/kafka_result.h"

namespace dohle::backup {
namespace {

using protocol::ErrorCode;
using runtime::Task;

Task<Result<>> read_group(BackupRun& run, std::string name, bool is_share_group) {
  const auto offsets = mirror::offsets_in(co_await mirror::list_group_offsets(run.admin, name, is_share_group));
  if (!offsets) {
    Error error = error_of(offsets.error(), "read the offsets of the group " + name);
    if (error.code == kClusterChanged) co_return fail(std::move(error));
    add_sentence(run.manifest.summary.doubts, error.message);
    co_return Result<>{};
  }
  Group group{.is_share_group = is_share_group, .offsets = *offsets};
  std::erase_if(group.offsets, [&run](const auto& entry) { return run.log_of(entry.first) == nullptr; });
  if (!group.offsets.empty()) run.manifest.groups[name] = std::move(group);
  co_return Result<>{};
}

// A part that the source denies access to is left out, and named in the summary.
template <typename T>
Result<T> optional_part(client::Answer<T> answer, std::string_view what, Summary& summary) {
  if (answer || is_temporary(answer.error())) return result_of(std::move(answer), fmt::format("read {}", what));
  if (answer.error().code != ErrorCode::kSecurityDisabled)
    add_sentence(summary.lacks, fmt::format("{}, which could not be read: {}", what, answer.error().message));
  return T{};
}

// Kafka lists them since 4.1 (KIP-1142).
Task<client::Answer<std::set<std::string>>> list_configured_groups(BackupRun& run) {
  protocol::ListConfigResourcesRequest request{.resource_types = {std::to_underlying(mirror::ConfigResource::kGroup)}};
  DOHLE_CO_ASSIGN(const auto reply, co_await run.admin.call(std::move(request), {.min_version = 1}));
  if (reply->error_code != 0) co_return client::failure(reply->error_code);
  std::set<std::string> names;
  for (const auto& resource : reply->config_resources) {
    if (run.options.names.copies_group(resource.resource_name.get())) names.insert(resource.resource_name.str());
  }
  co_return names;
}

Task<Result<>> read_group_settings(BackupRun& run) {
  DOHLE_CO_ASSIGN(auto names, optional_part(co_await list_configured_groups(run),
                                            "the settings of groups without offsets", run.manifest.summary));
  for (const auto& [name, group] : run.manifest.groups) names.insert(name);
  for (auto& batch : in_batches(to_vector(names))) {
    auto answer = co_await mirror::describe_settings(run.admin, mirror::ConfigResource::kGroup, std::move(batch));
    DOHLE_CO_ASSIGN(const auto described,
                    optional_part(std::move(answer), "the settings of groups", run.manifest.summary));
    for (const auto& [name, settings] : described) {
      for (const auto& [key, value] : settings.values) {
        if (settings.is_from(key, mirror::SettingOrigin::kOwn)) run.manifest.groups[name].settings[key] = value;
      }
    }
  }
  co_return Result<>{};
}

std::vector<std::string> excluded_topics(const BackupRun& run) {
  std::vector<std::string> names = map_keys(run.cluster.metadata().topics);
  std::erase_if(names, [&run](const auto& name) { return mirror::is_broker_topic(name) || run.copies_topic(name); });
  return names;
}

Task<Result<>> find_blind_spots(BackupRun& run) {
  Summary& summary = run.manifest.summary;
  mirror::NameFilters filters = run.options.names;
  filters.copier = "backup";
  filters.copies_topic = [&run](std::string_view name) { return run.copies_topic(name); };
  DOHLE_CO_ASSIGN(const auto hidden, result_of(co_await mirror::find_hidden_names(run.admin, filters, {}),
                                               "look for topics that ACLs hide"));
  for (const std::string& sentence : hidden) add_sentence(summary.doubts, sentence);
  const std::vector<std::string> needed{std::string(kConsumerOffsetsTopic), run.options.schemas_topic};
  DOHLE_CO_ASSIGN(const auto denied,
                  result_of(co_await mirror::find_hidden_topics(run.admin, needed), "look for topics that ACLs hide"));
  for (const std::string& name : denied) {
    add_sentence(summary.doubts, fmt::format("The backup may not read {}, so {}", name,
                                             name == kConsumerOffsetsTopic
                                                 ? "the offsets of transactions may not agree with their output"
                                                 : "the schemas of records may be missing"));
  }
  for (auto& batch : in_batches(map_keys(run.manifest.topics))) {
    DOHLE_CO_ASSIGN(const auto links,
                    result_of(co_await mirror::describe_links(run.admin, std::move(batch)), "look for mirror topics"));
    for (const auto& [name, link] : links) {
      if (link.mirror_source.empty()) continue;
      add_sentence(summary.doubts, fmt::format("{} is being mirrored or restored, which hides its transactions", name));
    }
  }
  co_return Result<>{};
}

}  // namespace

Result<> check_selection(const BackupRun& run) {
  for (const auto& [name, info] : run.cluster.metadata().topics) {
    if (!mirror::is_broker_topic(name) && run.options.names.copies_topic(name)) return {};
  }
  for (const auto& [name, topic] : run.baseline.selected) {
    if (run.options.names.copies_topic(name)) return {};
  }
  if (excluded_topics(run).empty()) return {};
  return fail(Errc::kNotFound, "--topics and --exclude-topics select none of the topics that the backup may describe");
}

Task<Result<>> read_groups(BackupRun& run) {
  mirror::GroupList listed = co_await mirror::list_groups(run.admin);
  if (!listed.errors.empty()) co_return fail(error_of(listed.errors.begin()->second, "list the groups"));
  std::erase_if(listed.groups, [&run](const auto& entry) { return !run.options.names.copies_group(entry.first); });
  run.manifest.groups.clear();
  const auto read = [&](const std::string& name) {
    return read_group(run, name, listed.groups.at(name).is_share_group);
  };
  co_return co_await for_each_concurrently(map_keys(listed.groups), read);
}

Task<Result<>> read_access(BackupRun& run) {
  Manifest& manifest = run.manifest;
  Summary& summary = manifest.summary;
  const std::vector<std::string> excluded = excluded_topics(run);
  manifest.unselected_topics = {excluded.begin(), excluded.end()};
  if (!excluded.empty()) {
    add_sentence(summary.lacks,
                 fmt::format("{} topics that were not selected: {}", excluded.size(), fmt::join(excluded, ", ")));
  }
  DOHLE_CO_ASSIGN(manifest.acls, optional_part(co_await mirror::list_acls(run.admin), "the ACLs", summary));
  DOHLE_CO_ASSIGN(manifest.quotas, optional_part(co_await mirror::list_quotas(run.admin), "the quotas", summary));
  DOHLE_CO_ASSIGN(const auto users,
                  optional_part(co_await mirror::list_scram_users(run.admin), "the names of SCRAM users", summary));
  std::set<std::string> names;
  for (const auto& [name, mechanism] : users) names.insert(name);
  if (!names.empty())
    add_sentence(summary.lacks,
                 fmt::format("the passwords of {} SCRAM users: {}", names.size(), fmt::join(names, ", ")));
  add_sentence(summary.lacks,
               "the settings of brokers, delegation tokens, and the secrets that Connect reads from files");
  DOHLE_CO_TRY(co_await read_group_settings(run));
  co_return co_await find_blind_spots(run);
}

}  // namespace dohle::backup
