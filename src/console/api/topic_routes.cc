// Topics: list, describe, create, delete, add partitions, delete records.
#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <utility>
#include <vector>

#include <apply/log_ranges.h>
#include <base/collections.h>
#include <console/secrets.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <protocol/messages/create_partitions_request.h>
#include <protocol/messages/create_topics_request.h>
#include <protocol/messages/delete_topics_request.h>
#include <protocol/messages/metadata_request.h>
#include <runtime/start_all.h>

#include "api/api.h"
#include "api/internal_topics.h"
#include "api/json_fields.h"
#include "api/service_topics.h"
#include "core/requests.h"

namespace dohle::console {
namespace {

// Null unless the topic is known to be tiered.
Json topic_tiering_json(const TopicState& topic, const TopicSummary& summary) {
  if (!topic.is_tiered()) return {};
  return object({{"remoteBytes", known(summary.remote_bytes)},
                 {"uploadLagBytes", known(summary.upload_lag_bytes)},
                 {"problems", summary.tiering_problems}});
}

Json partition_tiering_json(const TopicState& topic, std::int32_t index) {
  if (!topic.is_tiered()) return {};
  const placement::TieringStatus& status = topic.tiering_of(index);
  const auto problem = [](const std::string& text) {
    return text.empty() ? Json() : with_hidden_secrets(Json::array_of(std::array{text})).items().front();
  };
  return object({{"remoteBytes", known(status.remote_bytes)},
                 {"uploadLagBytes", known(status.upload_lag_bytes)},
                 {"uploadProblem", problem(status.upload_problem)},
                 {"readProblem", problem(status.read_problem)},
                 {"deleteProblem", problem(status.delete_problem)}});
}

Json summary_json(const std::string& name, const TopicState& topic, const TopicSummary& summary,
                  std::size_t cluster_brokers, const std::set<std::string>& internal) {
  const auto percent = [](auto part, auto whole) {
    return whole == 0 ? std::int64_t{0} : static_cast<std::int64_t>(100 * part / static_cast<std::int64_t>(whole));
  };
  const auto brokers_with = [&](bool BrokerShare::* flag) {
    return std::ranges::count_if(summary.brokers, [flag](const auto& entry) { return entry.second.*flag; });
  };
  return object({{"name", name},
                 {"internal", internal.contains(name)},
                 {"partitions", std::ssize(topic.partitions)},
                 {"replicationFactor", summary.replication_factor},
                 {"records", exact(summary.records)},
                 {"bytes", known(summary.leader_bytes)},
                 {"tiering", topic_tiering_json(topic, summary)},
                 {"cleanupPolicy", topic.retention ? Json(topic.retention->cleanup_policy) : Json()},
                 {"retentionMs", topic.retention ? Json(std::to_string(topic.retention->ms)) : Json()},
                 {"retentionBytes", topic.retention ? Json(std::to_string(topic.retention->bytes)) : Json()},
                 {"offline", summary.offline},
                 {"underReplicated", summary.under_replicated},
                 {"underMinIsr", known(summary.under_min_isr)},
                 {"spread", percent(std::ssize(summary.brokers), cluster_brokers)},
                 {"skew", percent(brokers_with(&BrokerShare::is_skewed), summary.brokers.size())},
                 {"leaderSkew", percent(brokers_with(&BrokerShare::is_leader_skewed), summary.brokers.size())},
                 {"preferredLeaders", percent(summary.preferred_leaders, topic.partitions.size())}});
}

Reply list_topics(Call& call) {
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.snapshot());
  std::map<std::string_view, std::int64_t> readers;
  for (const auto& [id, group] : snapshot->groups) {
    for (std::string_view last; const auto& [partition, offset] : group.offsets) {
      if (std::exchange(last, partition.topic) != partition.topic) ++readers[partition.topic];
    }
  }
  const History& history = call.monitor.history();
  const bool has_all_groups = snapshot->is_complete("groups");
  const std::set<std::string> internal = find_internal_topics(*snapshot, call.monitor.config());
  Rows rows;
  for (const auto& [name, topic] : snapshot->topics) {
    const TopicSummary summary = summarize(topic);
    Json row = summary_json(name, topic, summary, snapshot->brokers.size(), internal);
    const auto& rate = history.topic(name).rates[kRecordsIn];
    const bool has_rate = history.cluster().rates[kRecordsIn] && summary.end_offsets >= 0;
    rows.add(row.add("recordsPerSecond", has_rate ? decimal(rate ? rate->now : 0) : Json())
                 .add("groups", lower_bound_json(readers[name], has_all_groups)));
  }
  co_return Body(rows.finish("topics", object({{"gaps", gaps_json(*snapshot, {"offsets", "log_dirs", "groups"})}})));
}

Json shares_json(const TopicSummary& summary) {
  Json brokers = Json::array();
  for (const auto& [id, share] : summary.brokers) {
    brokers.add(object({{"id", id},
                        {"replicas", share.replicas},
                        {"leaders", share.leaders},
                        {"bytes", known(share.bytes)},
                        {"skewed", share.is_skewed},
                        {"leaderSkewed", share.is_leader_skewed}}));
  }
  return brokers;
}

Json readers_json(const Snapshot& snapshot, const std::string& topic) {
  Json groups = Json::array();
  for (const auto& [id, group] : snapshot.groups) {
    GroupState part;
    part.offsets.insert(group.offsets.lower_bound({topic, 0}), group.offsets.upper_bound({topic, INT32_MAX}));
    const bool is_assigned = std::ranges::any_of(group.members, [&](const GroupMemberState& member) {
      return std::ranges::count(member.partitions, topic, &TopicPartition::topic) > 0;
    });
    if (part.offsets.empty() && !is_assigned) continue;
    groups.add(object({{"id", id},
                       {"type", group.type},
                       {"state", group.state},
                       {"lag", exact(part.lag())},
                       {"lagMs", known(part.lag_ms())}}));
  }
  return groups;
}

Json schema_violations_json(const Snapshot& snapshot, const std::string& topic) {
  std::int64_t total = kUnknown;
  for (const auto& [id, broker] : snapshot.brokers) {
    if (!broker.counters) continue;
    const double count = std::min(find_or(*broker.counters, topic)[kSchemaViolations], 1e15);
    total = std::max<std::int64_t>(total, 0) + static_cast<std::int64_t>(count);
  }
  return exact(total);
}

Reply get_topic(Call& call) {
  DOHLE_CO_ASSIGN(const auto snapshot, co_await call.snapshot());
  const std::string& name = call.parameter("topic");
  const auto found = snapshot->topics.find(name);
  if (found == snapshot->topics.end()) {
    co_return client::failure(protocol::ErrorCode::kUnknownTopicOrPartition,
                              "There is no such topic, or you may not describe it.");
  }
  const TopicState& topic = found->second;
  const std::set<std::string> internal = find_internal_topics(*snapshot, call.monitor.config());
  Rows partitions;
  for (std::int32_t index = 0; index < std::ssize(topic.partitions); ++index) {
    const PartitionState& partition = topic.partitions.begin()[index];
    partitions.add(object(
        {{"partition", index},
         {"leader", known(partition.leader)},
         {"replicas", Json::array_of(partition.replicas)},
         {"isr", Json::array_of(partition.isr)},
         {"adding", Json::array_of(partition.adding)},
         {"startOffset", exact(partition.start_offset)},
         {"stableOffset", exact(partition.stable_offset)},
         {"endOffset", exact(partition.end_offset)},
         {"bytes", known(partition.bytes_on(partition.leader))},
         {"tiering", partition_tiering_json(topic, index)},
         {"underMinIsr", topic.is_under_min_isr(partition)},
         {"hangingTransaction", std::ranges::count(snapshot->hanging_transactions, TopicPartition{name, index}) > 0}}));
  }
  const History& history = call.monitor.history();
  const TopicSummary summary = summarize(topic);
  // An Apache Kafka controller, which sends no health reports, rejects the validation settings.
  const bool is_kafka =
      !snapshot->is_complete("client_traffic") && snapshot->quorum && snapshot->quorum->health.empty();
  co_return Body(partitions.finish(
      "partitions", object({{"topic", summary_json(name, topic, summary, snapshot->brokers.size(), internal)},
                            {"id", topic.id.to_string()},
                            {"sumOfEndOffsets", exact(summary.end_offsets)},
                            {"schemaViolations", schema_violations_json(*snapshot, name)},
                            {"hasValidation", !is_kafka},
                            {"brokers", shares_json(summary)},
                            {"groups", readers_json(*snapshot, name)},
                            {"rates", rates_json(history.topic(name))},
                            {"graphs", graphs_json(history, history.topic(name))},
                            {"gaps", gaps_json(*snapshot, {"offsets", "log_dirs", "groups", "metrics"})}})));
}

// The expected state of a topic after a change.
struct ChangedTopic {
  std::string name;
  std::int64_t partitions = 0;  // 0: it was deleted
  Uuid deleted_id{};            // zero if unknown; a client may re-create the topic at once

  [[nodiscard]] bool is_shown_by(const protocol::MetadataResponse::MetadataResponseTopic& topic) const {
    if (topic.error_code == protocol::number(protocol::ErrorCode::kTopicAuthorizationFailed)) return true;
    if (partitions > 0) return std::ssize(topic.partitions) >= partitions;
    return topic.partitions.empty() || (!deleted_id.is_zero() && topic.topic_id != deleted_id);
  }
};

runtime::Task<runtime::Unit> await_on_broker(client::Cluster& cluster, std::int32_t broker, ChangedTopic changed) {
  const std::int64_t deadline_ms = runtime::deadline_ms(cluster.now().ms(), cluster.config().request_timeout_ms);
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics->emplace_back().name = changed.name;
  for (std::int64_t left_ms = 0; (left_ms = deadline_ms - cluster.now().ms()) > 0;) {
    const auto reply = co_await cluster.send(broker, request, {.timeout_ms = left_ms});
    if (!reply || reply->body.topics.empty() || changed.is_shown_by(reply->body.topics.front())) break;
    co_await runtime::sleep_for(std::chrono::milliseconds(50), &cluster.stop());
  }
  co_return runtime::Unit{};
}

// The next request may go to any broker, and each learns of a change later than the controller responds. Waits for at
// most request.timeout.ms.
runtime::Task<void> await_on_all_brokers(client::Cluster& cluster, ChangedTopic changed) {
  if (cluster.metadata().nodes.empty() && !co_await cluster.refresh_metadata(std::vector<std::string>{})) co_return;
  std::vector<runtime::Task<runtime::Unit>> waits;
  for (const auto& [id, node] : cluster.metadata().nodes) waits.push_back(await_on_broker(cluster, id, changed));
  co_await runtime::start_all(std::move(waits));
}

Reply create_topic(Call& call) {
  DOHLE_CO_ASSIGN(const std::string name, read_name(call.body, "name"));
  DOHLE_CO_ASSIGN(const auto partitions, read_integer(call.body, "partitions", 1, INT32_MAX, -1));
  DOHLE_CO_ASSIGN(const auto factor, read_integer(call.body, "replicationFactor", 1, INT16_MAX, -1));
  if (!call.administers(name) && has_service_topic_name(name, call.monitor.config())) co_return service_topic_denial();
  protocol::CreateTopicsRequest request{.timeout_ms = call.controller_timeout_ms()};
  request.topics.push_back({name, static_cast<std::int32_t>(partitions), static_cast<std::int16_t>(factor)});
  for (const auto& [key, value] : call.body.member("configs").members()) {
    if (!value.is_string() || std::max(key.size(), value.as_string().size()) > INT16_MAX) {
      co_return bad_request("Each setting must be a string of at most 32,767 bytes.");
    }
    DOHLE_CO_TRY(reject_mask(key, value.as_string()));
    request.topics.back().configs.push_back({.name = key, .value = value.as_string()});
  }
  call.details = call.body.dump();
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request)));
  for (const auto& result : reply->topics) DOHLE_CO_TRY(outcome_of(result));
  co_await await_on_all_brokers(call.monitor.cluster(), {name, 1});
  co_return Body("{}", 201);
}

PreviewTask preview_topic_deletion(Call& call) {
  const std::string owner = apply::topic_owner(call.parameter("topic"));
  if (mirror::is_broker_topic(call.parameter("topic")))
    co_return Preview{{{.sign = '-', .owner = owner, .text = "delete", .harm = "the brokers lose the state in it"}}};
  apply::DeclaredState declared;
  declared.edit.emplace().owners[owner] = apply::Edit::Intent::kDelete;
  co_return co_await preview_edit(call, std::move(declared));
}

Reply delete_topic(Call& call) {
  const std::string& name = call.parameter("topic");
  protocol::DeleteTopicsRequest request{.topics = {{.name = name}}, .timeout_ms = call.controller_timeout_ms()};
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request), {.min_version = 6}));
  for (const auto& result : reply->responses) DOHLE_CO_TRY(outcome_of(result));
  const Uuid id = reply->responses.empty() ? Uuid() : reply->responses.front().topic_id;
  co_await await_on_all_brokers(call.monitor.cluster(), {name, 0, id});
  co_return Json::object();
}

// It does not read the topic's settings, for which adding partitions needs no permission.
PreviewTask preview_partitions(Call& call) {
  DOHLE_CO_ASSIGN(const auto count, read_integer(call.body, "count", 1, INT32_MAX));
  const std::string& name = call.parameter("topic");
  apply::DeclaredState declared;
  declared.edit.emplace();
  declared.topics[name].partitions = static_cast<std::int32_t>(count);
  apply::ObservedState observed;
  observed.topics[name].partitions = mirror::partition_count(call.admin(), name);
  co_return preview_of_plan(apply::make_plan(declared, observed, plan_options(call)));
}

Reply add_partitions(Call& call) {
  DOHLE_CO_ASSIGN(const auto count, read_integer(call.body, "count", 1, INT32_MAX));
  call.details = fmt::format("count={}", count);
  protocol::CreatePartitionsRequest request{.timeout_ms = call.controller_timeout_ms()};
  request.topics.push_back(
      {.name = call.parameter("topic"), .count = static_cast<std::int32_t>(count), .assignments = std::nullopt});
  DOHLE_CO_ASSIGN(const auto reply, co_await call.admin().call(std::move(request)));
  for (const auto& result : reply->results) DOHLE_CO_TRY(outcome_of(result));
  co_await await_on_all_brokers(call.monitor.cluster(), {call.parameter("topic"), count});
  co_return Json::object();
}

// Each leader deletes on its own, so all partitions are checked before the first record is deleted.
runtime::Task<client::Answer<>> check_deletion(Call& call, const std::map<TopicPartition, std::int64_t>& offsets) {
  auto latest = offsets;
  for (auto& [partition, timestamp] : latest) timestamp = client::kLatestTimestamp;
  for (const auto answers = co_await call.admin().list_offsets(std::move(latest));
       const auto& [partition, end] : answers) {
    if (!end) {
      co_return client::failure(end.error().code, fmt::format("Nothing was deleted. Partition {}: {}",
                                                              partition.partition, end.error().message));
    }
    if (offsets.at(partition) > end->offset) {
      co_return bad_request(fmt::format("Nothing was deleted: partition {} ends at offset {}, before {}.",
                                        partition.partition, end->offset, offsets.at(partition)));
    }
  }
  co_return client::Answer<>{};
}

constexpr std::int64_t kHighWatermark = -1;

// `partitions` is an array or "all", and `before` an offset or "end".
runtime::Task<client::Answer<std::map<TopicPartition, std::int64_t>>> read_deletion(Call& call) {
  const std::string& name = call.parameter("topic");
  const auto before =
      call.body.text_of("before") == "end" ? kHighWatermark : read_integer(call.body, "before", 0, INT64_MAX);
  if (!before) co_return bad_request(R"(before must be an offset or "end".)");
  DOHLE_CO_ASSIGN(const bool is_all, selects_all(call.body, "partitions"));
  DOHLE_CO_ASSIGN(auto partitions, is_all ? std::vector<std::int32_t>() : read_ids(call.body, "partitions"));
  DOHLE_CO_ASSIGN(const std::int32_t count, co_await count_partitions(call, name));
  for (std::int32_t index = 0; is_all && index < count; ++index) partitions.push_back(index);
  std::map<TopicPartition, std::int64_t> offsets;
  for (const std::int32_t index : partitions) {
    if (index >= count) co_return bad_request(fmt::format("The topic has no partition {}.", index));
    offsets[{name, index}] = *before;
  }
  DOHLE_CO_TRY(co_await check_deletion(call, offsets));
  co_return offsets;
}

// It shows no old start offsets, which retention moves all the time.
PreviewTask preview_record_deletion(Call& call) {
  DOHLE_CO_ASSIGN(const auto offsets, co_await read_deletion(call));
  std::int64_t total = 0;
  std::int64_t deleted = 0;
  const std::int64_t before = offsets.begin()->second;
  for (const auto ranges = co_await apply::read_log_ranges(call.admin(), map_keys(offsets));
       const auto& [partition, log] : ranges) {
    if (!log) co_return client::failure(protocol::ErrorCode::kLeaderNotAvailable);
    total += log->end - log->start;
    deleted += std::max<std::int64_t>((before == kHighWatermark ? log->end : before) - log->start, 0);
  }
  const auto indexes = to_vector(map_keys(offsets), &TopicPartition::partition);
  co_return Preview{
      {{.owner = apply::topic_owner(call.parameter("topic")),
        .text = fmt::format("delete the records before {} in partition{} {}",
                            before == kHighWatermark ? "the end" : fmt::format("offset {}", before),
                            indexes.size() > 1 ? "s" : "", fmt::join(indexes, ", ")),
        .harm = "deleted records cannot be restored",
        .consequence = {
            fmt::format("deletes {} of {}{}", apply::count_text(deleted), apply::count_text(total, "record"),
                        before == kHighWatermark ? ", and those that arrive until you confirm" : ""),
            deleted}}}};
}

Reply delete_records(Call& call) {
  call.details = call.body.dump();
  DOHLE_CO_ASSIGN(auto offsets, co_await read_deletion(call));
  client::PerPartition<void> results;
  for (const auto answers = co_await call.admin().delete_records(std::move(offsets));
       const auto& [partition, result] : answers) {
    results[partition] = result ? client::Answer<>() : std::unexpected(result.error());
    if (result) call.details += fmt::format(" start[{}]={}", partition.partition, *result);
    if (!result && result.error().code == protocol::ErrorCode::kPolicyViolation) {
      results[partition].error().message = "Records can be deleted only if cleanup.policy includes delete.";
    }
  }
  co_return partitions_response(call, results);
}

}  // namespace

runtime::Task<client::Answer<std::int32_t>> count_partitions(Call& call, std::string topic) {
  DOHLE_CO_TRY(co_await call.admin().refresh_metadata(std::vector{topic}));
  const client::TopicInfo* info = call.monitor.cluster().metadata().topic(topic);
  if (info != nullptr && !info->partitions.empty()) co_return static_cast<std::int32_t>(info->partitions.size());
  const bool has_cause = info != nullptr && info->error != protocol::ErrorCode::kNone;
  co_return client::failure(has_cause ? info->error : protocol::ErrorCode::kUnknownTopicOrPartition);
}

PreviewTask preview_on_topic(Call& call, Previewer previewer) {
  DOHLE_CO_TRY(co_await count_partitions(call, call.parameter("topic")));
  const Uuid id = call.monitor.cluster().metadata().topic(call.parameter("topic"))->id;
  DOHLE_CO_ASSIGN(Preview preview, co_await previewer(call));
  preview.basis = id.to_string();
  co_return preview;
}

void add_topic_routes(Api& api) {
  const auto on_topic = [](Previewer previewer) {
    return [previewer = std::move(previewer)](Call& call) { return preview_on_topic(call, previewer); };
  };
  api.add("GET", "/topics", Effect::kReads, list_topics);
  api.add("POST", "/topics", Effect::kChanges, create_topic,
          R"({"name":"","partitions":0,"replicationFactor":0,"configs":{}})");
  api.add("GET", "/topics/{topic}", Effect::kReads, get_topic);
  api.add("DELETE", "/topics/{topic}", on_topic(preview_topic_deletion), delete_topic);
  api.add("POST", "/topics/{topic}/partitions", on_topic(preview_partitions), add_partitions, R"({"count":0})");
  api.add("POST", "/topics/{topic}/delete-records", on_topic(preview_record_deletion), delete_records,
          R"({"partitions":null,"before":0})");
}

}  // namespace dohle::console
