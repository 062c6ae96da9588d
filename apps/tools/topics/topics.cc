// kafka-topics: create, delete, alter, describe and list topics.
#include <algorithm>
#include <cstdio>
#include <set>

#include <base/collections.h>
#include <base/property_lists.h>
#include <fmt/core.h>
#include <protocol/messages/create_partitions_request.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/describe_cluster_request.h>
#include <protocol/messages/describe_topic_partitions_request.h>

#include "cli/admin_calls.h"
#include "cli/name_matcher.h"
#include "cli/registry_warning.h"
#include "tools.h"
#include "topics/topic_text.h"

namespace dohle::app {

namespace {

constexpr std::int8_t kDefaultConfigSource = 5;
constexpr std::int64_t kPartitionsPerResponse = 2000;
const std::vector<std::string_view> kPartitionReports = {"under-replicated-partitions", "under-min-isr-partitions",
                                                         "at-min-isr-partitions", "unavailable-partitions"};
constexpr std::string_view kUseConfigs = " (To alter topic configurations, the kafka-configs tool can be used.)";

OptionParser parser() {
  return {"This tool helps to create, delete, describe, or change a topic.",
          {{"bootstrap-server", Takes::kText, "server to connect to", "REQUIRED: The Kafka server to connect to."},
           {"command-config", Takes::kText, "command config property file", "Properties file for the admin client."},
           {"list", Takes::kNothing, "", "List the names of all topics."},
           json_option(),
           {"create", Takes::kNothing, "", "Create a topic."},
           {"delete", Takes::kNothing, "", "Delete topics."},
           {"alter", Takes::kNothing, "", "Add partitions to topics. Settings are changed with kafka-configs."},
           {"describe", Takes::kNothing, "", "Show topics with their partitions."},
           {"topic", Takes::kText, "topic", "The topic. Except with --create, also a list or a regular expression."},
           {"topic-id", Takes::kText, "topic-id", "The id of the topic to describe."},
           {"config", Takes::kText, "name=value", "A setting of the topic to create. Can be repeated.", true},
           {"delete-config", Takes::kText, "name", "No longer supported since 4.0; use kafka-configs.", true},
           {"partitions", Takes::kInt, "# of partitions",
            "The number of partitions. Adding partitions changes which partition a key maps to."},
           {"replication-factor", Takes::kInt, "replication factor", "The replication factor of each partition."},
           {"replica-assignment", Takes::kText, "broker_id : broker_id , ...",
            "Which brokers hold each partition: 0:1,1:2 puts partition 0 on 0 and 1, partition 1 on 1 and 2."},
           {"under-replicated-partitions", Takes::kNothing, "", "Describe only under-replicated partitions."},
           {"unavailable-partitions", Takes::kNothing, "", "Describe only partitions without a live leader."},
           {"under-min-isr-partitions", Takes::kNothing, "", "Describe only partitions below min.insync.replicas."},
           {"at-min-isr-partitions", Takes::kNothing, "", "Describe only partitions right at min.insync.replicas."},
           {"topics-with-overrides", Takes::kNothing, "", "Describe only topics with config overrides."},
           {"if-exists", Takes::kNothing, "", "Do nothing when the topic does not exist."},
           {"if-not-exists", Takes::kNothing, "", "Do nothing when the topic exists already."},
           {"exclude-internal", Takes::kNothing, "", "Exclude internal topics from lists and descriptions."},
           {"partition-size-limit-per-response", Takes::kInt, "maximum number of partitions per response",
            "How many partitions to ask for at a time."}}};
}

Checked<> check(const ParsedOptions& options) {
  if (options.count({"create", "list", "alter", "describe", "delete"}) != 1) {
    return complain_with_usage(
        "Command must include exactly one action: --list, --describe, --create, --alter or --delete");
  }
  DOHLE_TRY(check_json_option(options));
  if (options.has("delete-config")) {
    std::fputs(
        "delete-config option is no longer supported and deprecated since version 4.0. The config will be fully "
        "removed in future releases.\n",
        stderr);
  }
  if (!options.has("bootstrap-server")) return complain("--bootstrap-server must be specified");
  if (options.has("describe") && options.has("if-exists") && options.count({"topic", "topic-id"}) == 0) {
    return complain_with_usage("--topic or --topic-id is required to describe a topic", {"topic", "topic-id"});
  }
  if (options.count({"list", "describe"}) == 0) DOHLE_TRY(require(options, {"topic"}));
  if (options.has("alter")) {
    if (options.has("config")) {
      return complain_with_usage(
          fmt::format("Option combination \"[[config], [bootstrap-server]]\" can't be used with option \"[alter]\"{}",
                      kUseConfigs));
    }
    DOHLE_TRY(require(options, {"partitions"}));
  }
  DOHLE_TRY(forbid(options, "config", {"list", "describe", "delete"}));
  DOHLE_TRY(forbid(options, "partitions", {"list", "describe", "delete"}));
  DOHLE_TRY(forbid(options, "replication-factor", {"list", "alter", "describe", "delete"}));
  DOHLE_TRY(forbid(options, "replica-assignment", {"list", "describe", "delete"}));
  DOHLE_TRY(forbid(options, "topics-with-overrides", kPartitionReports));
  DOHLE_TRY(forbid(options, "topics-with-overrides", {"create", "list", "alter", "delete"}));
  DOHLE_TRY(forbid(options, "if-exists", {"create", "list"}));
  DOHLE_TRY(forbid(options, "if-not-exists", {"list", "alter", "describe", "delete"}));
  DOHLE_TRY(forbid(options, "exclude-internal", {"create", "alter", "delete"}));
  for (const auto report : kPartitionReports) DOHLE_TRY(forbid(options, report, {"create", "list", "alter", "delete"}));
  if (options.has("create")) DOHLE_TRY(forbid(options, "replica-assignment", {"partitions", "replication-factor"}));
  return {};
}

int fail_with(const Complaint& failure) {
  fmt::print("Error while executing topic command : {}\n", failure.cause ? failure.cause->message : failure.message);
  return 1;
}

// What --topic and --exclude-internal let through, by name.
Task<Answer<std::vector<std::string>>> matching_topics(Admin& admin, const ParsedOptions& options) {
  const auto pattern = topic_matcher(options.text("topic", ".*"));
  if (!pattern) co_return client::failure(ErrorCode::kInvalidRequest, pattern.error().message);
  DOHLE_CO_TRY(co_await admin.refresh_metadata());
  std::vector<std::string> out;
  for (const auto& [name, topic] : admin.cluster().metadata().topics) {
    if (options.has("exclude-internal") && is_internal_topic(name)) continue;
    if (!options.has("topic") || (*pattern)(name)) out.push_back(name);
  }
  if (out.empty() && !options.text("topic", "").empty() && !options.has("if-exists") && !options.has("list")) {
    co_return client::failure(ErrorCode::kUnknownTopicOrPartition,
                              fmt::format("Topic '{}' does not exist as expected", options.text("topic", "")));
  }
  co_return out;
}

Answer<protocol::CreateTopicsRequest> creation_of(const ParsedOptions& options) {
  protocol::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = Text(options.text("topic", ""));
  const auto refuse = [](std::string message) { return client::failure(ErrorCode::kInvalidRequest, message); };
  for (const std::string& text : options.all("config")) {
    const auto equals = text.find('=');
    if (equals == std::string::npos || trimmed_setting(text.substr(equals + 1)).empty()) {
      return refuse(
          "requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\".");
    }
    auto& config = topic.configs.emplace_back();
    config.name = Text(trimmed_setting(std::string_view(text).substr(0, equals)));
    config.value = Text(trimmed_setting(std::string_view(text).substr(equals + 1)));
  }
  topic.num_partitions = static_cast<std::int32_t>(options.number("partitions", -1));
  const std::int64_t factor = options.number("replication-factor", -1);
  if (options.has("replication-factor") && (factor < 1 || factor > INT16_MAX)) {
    return refuse("The replication factor must be between 1 and 32767 inclusive");
  }
  if (options.has("partitions") && topic.num_partitions < 1) return refuse("The partitions must be greater than 0");
  topic.replication_factor = static_cast<std::int16_t>(factor);
  const auto assignment = parse_replica_assignment(options.text("replica-assignment", ""));
  if (!assignment) return refuse(assignment.error());
  for (std::size_t i = 0; i < assignment->size(); ++i) {
    topic.assignments.push_back({static_cast<std::int32_t>(i), (*assignment)[i], {}});
  }
  return request;
}

Task<Checked<>> create(Admin& admin, const ParsedOptions& options) {
  const std::string name = options.text("topic", "");
  DOHLE_CO_ASSIGN(auto request, creation_of(options));
  if (name.find_first_of("._") != std::string::npos) {
    std::puts(
        "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. "
        "To avoid issues it is best to use either, but not both.");
  }
  client::Properties configs;
  for (const auto& config : request.topics.front().configs) configs[config.name.str()] = config.value->str();
  DOHLE_CO_ASSIGN(const auto answer, co_await admin.call(std::move(request)));
  for (const auto& topic : answer->topics) {
    if (topic.error_code == number(ErrorCode::kTopicAlreadyExists) && options.has("if-not-exists")) continue;
    DOHLE_CO_TRY(outcome_of(topic));
    fmt::print("Created topic {}.\n", name);
    co_await warn_of_brokers_without_registry(admin, configs);
  }
  co_return Checked<>{};
}

Task<Checked<>> remove(Admin& admin, const ParsedOptions& options) {
  DOHLE_CO_ASSIGN(const auto names, co_await matching_topics(admin, options));
  if (names.empty()) co_return Checked<>{};
  auto request = deletion_request(names, admin.cluster().config().request_timeout_ms);
  DOHLE_CO_ASSIGN(const auto answer, co_await admin.call(std::move(request)));
  co_return check_items(answer->responses);
}

// Compaction works within a partition, so the last value of a key that moves is never removed, even by a tombstone.
// The controller cannot check this: it does not know whether a topic is empty, and a mirror must follow its source.
Task<Checked<>> check_no_compacted_keys_move(Admin& admin, const std::vector<std::string>& names, std::int64_t count) {
  std::map<std::string, std::vector<TopicPartition>> growing;
  protocol::DescribeConfigsRequest request;
  for (const std::string& name : names) {
    const auto& partitions = admin.cluster().metadata().topic(name)->partitions;
    if (is_internal_topic(name) || count <= std::ssize(partitions)) continue;
    for (const auto& partition : partitions) growing[name].push_back({name, partition.index});
    add_resource(request, ConfigScope::kTopic, name, {Text("cleanup.policy")});
  }
  if (growing.empty()) co_return Checked<>{};
  std::map<TopicPartition, std::int64_t> compacted;
  DOHLE_CO_ASSIGN(const auto replies, co_await admin.describe_configs(std::move(request)));
  for (const auto& reply : replies) {
    // A user without DescribeConfigs gets no settings, and is not stopped.
    for (const auto& resource : reply->results) {
      const auto compacts = [](const auto& config) { return config.value && config.value->get().contains("compact"); };
      if (!std::ranges::any_of(resource.configs, compacts)) continue;
      for (const auto& each : growing[resource.resource_name.str()]) compacted[each] = client::kLatestTimestamp;
    }
  }
  if (compacted.empty()) co_return Checked<>{};
  const auto ends = co_await admin.list_offsets(std::move(compacted));
  for (const auto& [partition, end] : ends) {
    if (end && end->offset == 0) continue;
    co_return client::failure(
        ErrorCode::kInvalidPartitions,
        fmt::format("Topic {0} is compacted, and a key that moves to another partition would keep its old value, even "
                    "after a tombstone. To accept that, run: dohle topics set {0} --partitions {1} --yes",
                    partition.topic, count));
  }
  co_return Checked<>{};
}

Task<Checked<>> alter(Admin& admin, const ParsedOptions& options) {
  DOHLE_CO_ASSIGN(const auto names, co_await matching_topics(admin, options));
  if (names.empty()) co_return Checked<>{};
  const auto assignment = parse_replica_assignment(options.text("replica-assignment", ""));
  if (!assignment) co_return complain(assignment.error());
  protocol::CreatePartitionsRequest request;
  for (const std::string& name : names) {
    auto& topic = request.topics.emplace_back();
    topic.name = Text(name);
    topic.count = static_cast<std::int32_t>(options.number("partitions", 0));
    topic.assignments.reset();
    if (assignment->empty()) continue;
    auto& assigned = topic.assignments.emplace();
    const std::size_t there = admin.cluster().metadata().topic(name)->partitions.size();
    for (std::size_t i = there; i < assignment->size(); ++i) assigned.emplace_back().broker_ids = (*assignment)[i];
  }
  DOHLE_CO_TRY(co_await check_no_compacted_keys_move(admin, names, options.number("partitions", 0)));
  request.timeout_ms = static_cast<std::int32_t>(admin.cluster().config().request_timeout_ms);
  DOHLE_CO_ASSIGN(const auto answer, co_await admin.call(std::move(request)));
  co_return check_items(answer->results);
}

Task<Checked<>> list(Admin& admin, const ParsedOptions& options) {
  DOHLE_CO_ASSIGN(const auto names, co_await matching_topics(admin, options));
  fmt::print("{}\n", options.has("json") ? Json::array_of(names).dump() : join(names, "\n"));
  co_return Checked<>{};
}

// Of a broker that has no DescribeTopicPartitions: what Metadata says.
void describe_from_metadata(const client::ClusterMetadata& metadata, const std::vector<std::string>& names,
                            std::map<std::string, TopicText>& out) {
  for (const std::string& name : names) {
    const client::TopicInfo* topic = metadata.topic(name);
    if (topic == nullptr) continue;
    TopicText& text = out[name];
    text.name = name;
    text.id = topic->id;
    for (const auto& partition : topic->partitions) {
      text.partitions.push_back(
          {.index = partition.index, .leader = partition.leader, .replicas = partition.replicas, .isr = partition.isr});
    }
  }
}

Task<Answer<>> describe_partitions(Admin& admin, const ParsedOptions& options, std::vector<std::string> names,
                                   std::map<std::string, TopicText>& out) {
  protocol::DescribeTopicPartitionsRequest request;
  for (const std::string& name : names) request.topics.emplace_back().name = Text(name);
  request.response_partition_limit =
      static_cast<std::int32_t>(options.number("partition-size-limit-per-response", kPartitionsPerResponse));
  for (;;) {
    const auto answer = co_await admin.call(request);
    if (!answer && answer.error().code == ErrorCode::kUnsupportedVersion) {
      describe_from_metadata(admin.cluster().metadata(), names, out);
      co_return Answer<>{};
    }
    if (!answer) co_return std::unexpected(answer.error());
    for (const auto& topic : answer->body.topics) {
      if (topic.error_code != 0) co_return client::failure(topic.error_code);
      TopicText& text = out[topic.name->str()];
      text.name = topic.name->str();
      text.id = topic.topic_id;
      for (const auto& partition : topic.partitions) {
        text.partitions.push_back({partition.partition_index,
                                   partition.leader_id,
                                   partition.replica_nodes,
                                   partition.isr_nodes,
                                   partition.eligible_leader_replicas,
                                   partition.last_known_elr,
                                   {}});
      }
    }
    const auto& next = answer->body.next_cursor;
    if (!next) co_return Answer<>{};
    request.cursor = {.topic_name = next->topic_name.str(), .partition_index = next->partition_index};
    std::erase_if(request.topics, [&](const auto& topic) { return topic.name.get() < next->topic_name.get(); });
  }
}

Task<Answer<>> describe_settings(Admin& admin, std::map<std::string, TopicText>& topics) {
  protocol::DescribeConfigsRequest request;
  for (const auto& [name, topic] : topics) {
    add_resource(request, ConfigScope::kTopic, name);
  }
  const auto add = [&](const auto& resource, const auto& config) {
    TopicText& topic = topics[resource.resource_name.str()];
    const std::string value = config.value ? config.value->str() : "null";
    if (config.name.get() == "min.insync.replicas") {
      topic.min_isr = static_cast<std::int32_t>(parse_number(value).value_or(1));
    }
    if (config.config_source != kDefaultConfigSource) topic.configs.push_back(config.name.str() + "=" + value);
  };
  co_return co_await for_each_config(admin, std::move(request), add);
}

Task<Answer<>> describe_reassignments(Admin& admin, std::map<std::string, TopicText>& topics) {
  std::vector<TopicPartition> partitions;
  for (const auto& [name, topic] : topics) {
    for (const auto& partition : topic.partitions) partitions.push_back({name, partition.index});
  }
  const auto ongoing = co_await admin.list_reassignments(std::move(partitions));
  if (!ongoing) {
    const ErrorCode code = ongoing.error().code;
    if (code == ErrorCode::kUnsupportedVersion || code == ErrorCode::kClusterAuthorizationFailed) {
      co_return Answer<>{};
    }
    co_return std::unexpected(ongoing.error());
  }
  for (auto& [name, topic] : topics) {
    for (auto& partition : topic.partitions) {
      if (const auto* found = find_or_null(*ongoing, {name, partition.index})) partition.reassignment = *found;
    }
  }
  co_return Answer<>{};
}

// With --json, it adds the topic to `json` instead.
void print_topic(const ParsedOptions& options, const TopicText& topic, Json& json) {
  const bool reports = options.count(kPartitionReports) > 0;
  const bool only_overrides = options.has("topics-with-overrides");
  if (only_overrides && topic.configs.empty()) return;
  std::vector<PartitionText> partitions;
  const auto min_isr = static_cast<std::size_t>(topic.min_isr);
  for (const PartitionText& partition : topic.partitions) {
    const bool has_leader = partition.leader >= 0;
    const bool shown = !reports || (options.has("under-replicated-partitions") && partition.is_under_replicated()) ||
                       (options.has("unavailable-partitions") && !has_leader) ||
                       (options.has("under-min-isr-partitions") && (!has_leader || partition.isr.size() < min_isr)) ||
                       (options.has("at-min-isr-partitions") && partition.isr.size() == min_isr);
    if (shown) partitions.push_back(partition);
  }
  if (options.has("json")) {
    if (!partitions.empty()) json.add(topic.json(partitions));
    return;
  }
  if (!reports) fmt::print("{}\n", topic.line());
  if (only_overrides) return;
  for (const PartitionText& partition : partitions) fmt::print("{}\n", partition.line(topic.name));
}

// The names to describe: of --topic-id, else of --topic.
Task<Answer<std::vector<std::string>>> described_topics(Admin& admin, const ParsedOptions& options) {
  const std::string id_text = options.text("topic-id", "");
  const auto id = Uuid::parse(id_text);
  if (id_text.empty() || (id && id->is_zero())) co_return co_await matching_topics(admin, options);
  if (!id) co_return client::failure(ErrorCode::kInvalidRequest, id.error().message);
  DOHLE_CO_TRY(co_await admin.refresh_metadata());
  if (const auto* topic = admin.cluster().metadata().topic(*id)) co_return std::vector{topic->name};
  if (options.has("if-exists")) co_return std::vector<std::string>{};
  co_return client::failure(ErrorCode::kUnknownTopicId,
                            fmt::format("TopicId '{}' does not exist as expected", id_text));
}

Task<Checked<>> describe(Admin& admin, const ParsedOptions& options) {
  if (options.has("if-exists") && options.count({"topic", "topic-id"}) == 2 && !options.has("json")) {
    std::puts(
        "Only topic id will be used when both --topic and --topic-id are specified and topicId is not "
        "Uuid.ZERO_UUID");
  }
  DOHLE_CO_ASSIGN(const auto names, co_await described_topics(admin, options));
  Json json = Json::array();
  if (names.empty() && options.has("json")) print_json(json);
  if (names.empty()) co_return Checked<>{};
  std::map<std::string, TopicText> topics;
  DOHLE_CO_TRY(co_await describe_partitions(admin, options, names, topics));
  DOHLE_CO_TRY(co_await describe_settings(admin, topics));
  DOHLE_CO_TRY(co_await describe_reassignments(admin, topics));
  DOHLE_CO_ASSIGN(const auto brokers, co_await admin.brokers());
  const std::set<std::int32_t> live(brokers.begin(), brokers.end());
  for (auto& [name, topic] : topics) {
    std::ranges::sort(topic.partitions, {}, &PartitionText::index);
    for (PartitionText& partition : topic.partitions) {
      if (!live.contains(partition.leader)) partition.leader = client::kNoNode;  // as Kafka's tool sees it
    }
    print_topic(options, topic, json);
  }
  if (options.has("json")) print_json(json);
  co_return Checked<>{};
}

Task<Checked<>> act(Admin& admin, const ParsedOptions& options) {
  if (options.has("create")) return create(admin, options);
  if (options.has("alter")) return alter(admin, options);
  if (options.has("delete")) return remove(admin, options);
  return options.has("list") ? list(admin, options) : describe(admin, options);
}

}  // namespace

int run_topics(const Arguments& arguments) {
  return run_tool(parser(), arguments, [](const ParsedOptions& options) -> Checked<int> {
    DOHLE_TRY(check(options));
    DOHLE_ASSIGN(const auto properties, admin_properties(options));
    const auto work = [&](Admin& admin) { return act(admin, options); };
    return run_admin(properties, work, options.has("json") ? nullptr : fail_with);
  });
}

}  // namespace dohle::app
