// dohle topics: lists, shows, creates, changes and deletes topics.
#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include <apply/log_ranges.h>
#include <fmt/core.h>
#include <mirror/log_bounds.h>

#include "dohle/command.h"
#include "dohle/resources/noun.h"
#include "tools/cli/registry_warning.h"
#include "tools/tools.h"

namespace dohle::app {
namespace {

Json topic_summary(const client::TopicInfo& topic) {
  const auto factors = to_vector(topic.partitions, [](const auto& one) { return std::ssize(one.replicas); });
  return Json::object({{"name", topic.name},
                       {"partition_count", std::ssize(topic.partitions)},
                       {"replication_factor", factors.empty() ? Json() : Json(std::ranges::min(factors))}});
}

Task<Checked<>> list_topics(const VerbCall& call) {
  DOHLE_CO_TRY(co_await call.admin->refresh_metadata());
  Json rows = Json::array();
  for (const auto& [name, topic] : call.admin->cluster().metadata().topics) rows.add(topic_summary(topic));
  call.print(rows);
  co_return Checked<>{};
}

Task<Checked<>> show_topic(const VerbCall& call) {
  Admin& admin = *call.admin;
  const std::string& name = call.operand();
  const Names names{name};
  DOHLE_CO_TRY(co_await admin.refresh_metadata(names));
  if (mirror::partition_count(admin, name) == 0)
    co_return complain(fmt::format("The topic {} does not exist, or you may not describe it.", name));
  const client::TopicInfo topic = *admin.cluster().metadata().topic(name);
  const apply::LogRanges logs = co_await apply::read_log_ranges(admin, mirror::partitions_of(admin.cluster(), names));
  auto described = co_await mirror::describe_exact_settings(admin, mirror::ConfigResource::kTopic, names);
  if (!described && described.error().code != ErrorCode::kTopicAuthorizationFailed) DOHLE_CO_TRY(described);
  Json configs = described ? Json::object() : Json();
  const mirror::EffectiveSettings settings = described ? find_or(*described, name) : mirror::EffectiveSettings();
  for (const auto& [key, value] : settings.values) {
    if (call.options.has("all") || settings.is_from(key, mirror::SettingOrigin::kOwn)) configs.add(key, value);
  }
  const auto partition_json = [&](const client::PartitionInfo& partition) {
    const auto log = find_or(logs, TopicPartition{name, partition.index});
    return Json::object({{"partition", partition.index},
                         {"leader", partition.leader == client::kNoNode ? Json() : Json(partition.leader)},
                         {"replicas", Json::array_of(partition.replicas)},
                         {"isr", Json::array_of(partition.isr)},
                         {"start_offset", log ? Json(log->start) : Json()},
                         {"end_offset", log ? Json(log->end) : Json()}});
  };
  Json shown = topic_summary(topic);
  shown.add("id", topic.id.to_string()).add("configs", std::move(configs));
  call.print(shown.add("partitions", Json::array_of(topic.partitions, partition_json)));
  co_return Checked<>{};
}

Checked<std::int32_t> count_option(const ParsedOptions& options, std::string_view name, std::int32_t max) {
  const auto count = options.int32(name);
  if (count && (*count < 1 || *count > max)) return complain(fmt::format("--{} must be from 1 to {}.", name, max));
  return count.value_or(apply::kUnspecified);
}

Task<Checked<>> put_topic(const VerbCall& call) {
  const ParsedOptions& options = call.options;
  const std::string& name = call.operand();
  const bool is_new = options.verb() == "create";
  DOHLE_CO_TRY(validate_topic_name(name));
  apply::Topic topic;
  DOHLE_CO_ASSIGN(topic.settings, parse_assignments(std::span(options.operands()).subspan(1)));
  DOHLE_CO_ASSIGN(topic.partitions, count_option(options, "partitions", INT32_MAX));
  DOHLE_CO_ASSIGN(topic.replicas, count_option(options, "replication-factor", INT16_MAX));
  const Names unset = options.all("unset");
  if (!is_new && topic == apply::Topic{} && unset.empty())
    co_return complain("Pass KEY=VALUE, --unset, --partitions or --replication-factor.");
  auto declared = edit_of({name}, apply::topic_owner, is_new ? Intent::kCreate : Intent::kAlter);
  declared.topics[name] = topic;
  declared.edit->removed_settings[apply::topic_owner(name)].insert(unset.begin(), unset.end());
  DOHLE_CO_TRY(co_await change(call, std::move(declared)));
  co_await warn_of_brokers_without_registry(*call.admin, topic.settings);
  co_return Checked<>{};
}

Task<Checked<>> delete_topics(const VerbCall& call) {
  return change(call, edit_of(call.options.operands(), apply::topic_owner, Intent::kDelete));
}

}  // namespace

int manage_topics(const Arguments& arguments) {
  return run_noun(
      {.about = "Manages topics. A setting may have a unit, as in retention.ms=7d or retention.bytes=10GiB.",
       .options = {{"partitions", Takes::kInt, "N", "The number of partitions."},
                   {"replication-factor", Takes::kInt, "N", "The number of replicas of each partition."},
                   {"all", Takes::kNothing, "", "Also show the settings that it inherits."},
                   unset_option()},
       .verbs = {{{"list", "", "List the topics."}, list_topics},
                 {{"show", "TOPIC", "Show its settings and partitions.", {"all"}}, show_topic},
                 {{"create", "NAME [KEY=VALUE...]", "Create a topic.", {"partitions", "replication-factor"}},
                  put_topic,
                  kPlanned},
                 {{"set",
                   "TOPIC [KEY=VALUE...]",
                   "Change settings, partitions or replicas.",
                   {"partitions", "replication-factor", "unset"}},
                  put_topic,
                  kPlanned},
                 {{"delete", "TOPIC...", "Delete topics with their records."}, delete_topics, kPlanned}},
       .kafka_tool = run_topics},
      arguments);
}

}  // namespace dohle::app
