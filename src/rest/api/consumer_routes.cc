// The consumer instances of v2: subscriptions, assignments, positions and offsets.
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/config_keys.h>
#include <fmt/format.h>

#include "api/instance_calls.h"
#include "clients/consumer_instance.h"

namespace dohle::rest {
namespace {

using runtime::Task;
using PartitionValues = std::map<TopicPartition, std::int64_t>;

Handled create_consumer(Call& call) {
  const ProxyConfig& proxy = call.proxy.config;
  PropertyMap given;
  for (const Json::Member& member : call.body.members()) {
    if (auto text = scalar_text(member.value)) given[member.name] = std::move(*text);
  }
  client::ConsumerConfig config = proxy.consumer;
  config.group_id = call.parameter("group");
  std::string reset;
  PollOptions defaults{.timeout_ms = proxy.poll_timeout_ms, .min_bytes = proxy.poll_min_bytes};
  const ConfigKeys keys{
      choice_key("auto.offset.reset", reset, {"earliest", "latest", "none"}, "Where to begin without an offset."),
      config_key("auto.commit.enable", config.enable_auto_commit),
      config_key("fetch.min.bytes", defaults.min_bytes, -1, INT32_MAX, "The data that a poll waits for."),
      config_key("consumer.request.timeout.ms", defaults.timeout_ms, 0, INT32_MAX, "The wait of a poll.")};
  if (const auto read = read_keys(given, keys); !read) co_return reject(kInvalidConsumerConfig, read.error().message);
  using enum client::OffsetReset;
  if (!reset.empty()) config.auto_offset_reset = reset == "none" ? kNone : (reset == "latest" ? kLatest : kEarliest);
  co_return co_await create_instance(call, [&] {
    auto instance = std::make_shared<ConsumerInstance>(call.proxy.shard, call.identity->consumer_connection(), config,
                                                       call.proxy.memory);
    instance->poll_defaults = defaults;
    return instance;
  });
}

Handled subscribe_consumer(Call& call, ConsumerInstance& instance) {
  DOHLE_CO_ASSIGN(std::vector<std::string> topics, topics_in_body(call));
  const Json& pattern = call.body.member("topic_pattern");
  if (!call.body.is_null() && pattern.is_null() == call.body.member("topics").is_null()) {
    co_return reject(pattern.is_null() ? kInvalidBody : kIllegalState, "Set either topics or topic_pattern");
  }
  std::optional<JavaRegex> regex;
  if (!pattern.is_null()) {
    auto compiled = JavaRegex::compile(pattern.as_string());
    if (!compiled) co_return reject(kInvalidBody, "topic_pattern: " + compiled.error().message);
    regex = std::move(*compiled);
  }
  DOHLE_CO_TRY(co_await instance.subscribe(std::move(topics), std::move(regex)));
  co_return Payload();
}

Handled get_subscription(Call& /*call*/, ConsumerInstance& instance) {
  co_return Json::object({{"topics", Json::array_of(instance.subscription())}});
}

// The body's `partitions`, which must exist.
Task<Outcome<std::vector<TopicPartition>>> existing_partitions(const Call& call) {
  std::vector<TopicPartition> partitions;
  for (const Json& item : call.body.member("partitions").items()) {
    DOHLE_CO_TRY(co_await call.identity->check_partition(partitions.emplace_back(partition_in(item))));
  }
  co_return partitions;
}

Handled assign_consumer(Call& call, ConsumerInstance& instance) {
  DOHLE_CO_ASSIGN(std::vector<TopicPartition> partitions, co_await existing_partitions(call));
  DOHLE_CO_TRY(co_await instance.assign(std::move(partitions)));
  co_return Payload();
}

Handled get_assignment(Call& /*call*/, ConsumerInstance& instance) {
  co_return Json::object({{"partitions", Json::array_of(instance.assignment(), partition_json)}});
}

// Seeks to `offsets` and to the first records at `timestamps`; to the end where there is none.
Handled seek_consumer(ConsumerInstance& instance, PartitionValues offsets, PartitionValues timestamps) {
  for (const auto& [partition, timestamp] : timestamps) DOHLE_CO_TRY(instance.check_assigned(partition));
  while (!timestamps.empty()) {
    for (const auto answers = co_await instance.consumer().offsets_for(timestamps);
         const auto& [partition, listed] : answers) {
      if (!listed) co_return std::unexpected(listed.error());
      if (listed->offset < 0 && timestamps[partition] >= 0) {
        timestamps[partition] = client::kLatestTimestamp;
        continue;
      }
      offsets[partition] = listed->offset;
      timestamps.erase(partition);
    }
  }
  DOHLE_CO_TRY(instance.seek(offsets));
  co_return Payload();
}

Handled seek_to_positions(Call& call, ConsumerInstance& instance) {
  PartitionValues offsets;
  for (const Json& item : call.body.member("offsets").items()) {
    const std::int64_t offset = offsets[partition_in(item)] = item.integer_of("offset", -1);
    if (offset < 0) co_return reject(kInvalidBody, "An offset must not be negative");
  }
  PartitionValues timestamps;
  for (const Json& item : call.body.member("timestamps").items()) {
    const auto timestamp_ms = parse_timestamp_ms(item.member("timestamp"));
    if (!timestamp_ms)
      co_return reject(kInvalidBody, "A timestamp must be an RFC 3339 time or milliseconds since 1970");
    timestamps[partition_in(item)] = *timestamp_ms;
  }
  co_return co_await seek_consumer(instance, std::move(offsets), std::move(timestamps));
}

Handled seek_to_either_end(Call& call, ConsumerInstance& instance) {
  const std::int64_t end = call.route.path.ends_with("/end") ? client::kLatestTimestamp : client::kEarliestTimestamp;
  PartitionValues timestamps;
  for (const Json& item : call.body.member("partitions").items()) timestamps[partition_in(item)] = end;
  if (timestamps.empty()) {
    for (const TopicPartition& partition : instance.assignment()) timestamps[partition] = end;
  }
  return seek_consumer(instance, {}, std::move(timestamps));
}

// As in Confluent's proxy, the body has the offset of the last processed record, and the next one is committed.
Handled commit_offsets(Call& call, ConsumerInstance& instance) {
  const Json& given = call.body.member("offsets");
  std::optional<client::Offsets> offsets;
  if (!given.is_null()) offsets.emplace();
  for (const Json& item : given.items()) {
    const std::int64_t offset = item.integer_of("offset", 0);
    if (offset < -1 || offset == INT64_MAX) co_return reject(kInvalidBody, fmt::format("Invalid offset {}", offset));
    DOHLE_CO_TRY(co_await call.identity->check_partition(partition_in(item)));
    if (offsets) (*offsets)[partition_in(item)] = {offset + 1, -1, item.text_of("metadata")};
  }
  DOHLE_CO_TRY(co_await instance.commit(std::move(offsets)));
  co_return Json::array();
}

Handled get_committed_offsets(Call& call, ConsumerInstance& instance) {
  DOHLE_CO_ASSIGN(std::vector<TopicPartition> partitions, co_await existing_partitions(call));
  if (call.body.is_null()) partitions = instance.assignment();
  DOHLE_CO_ASSIGN(const auto committed, co_await instance.consumer().committed(std::move(partitions)));
  Json offsets = Json::array();
  for (const auto& [partition, found] : committed) {
    if (!found) co_return std::unexpected(found.error());
    if (found->offset >= 0)
      offsets.add(partition_json(partition).add("offset", found->offset).add("metadata", found->metadata));
  }
  co_return Json::object({{"offsets", std::move(offsets)}});
}

}  // namespace

RouteTable consumer_routes() {
  const std::string at = "/consumers/{group}/instances/{instance}";
  const std::string partitions = R"({"partitions": [{"topic": "string", "partition": "int32"}]})";
  const std::string offsets =
      R"([{"topic": "string", "partition": "int32", "offset": "int64", "metadata?": "string"}])";
  return {
      {"POST", "/consumers/{group}", "api.v2.consumers.create", "Create a consumer instance", create_consumer, 200,
       kInstanceShape,
       R"({"name?": "string", "id?": "string", "format?": )" DOHLE_REST_FORMATS
       R"(, "key.format?": )" DOHLE_REST_FORMATS
       R"(, "auto.offset.reset?": "string", "auto.commit.enable?": "scalar", "fetch.min.bytes?": "scalar",
       "consumer.request.timeout.ms?": "scalar"})",
       "", BodyUse::kOptional},
      {"GET", at, "api.v2.consumers.create", "Check that an instance exists", describe_instance, 200, kInstanceShape},
      {"DELETE", at, "api.v2.consumers.delete", "Delete an instance", delete_instance, 204},
      {"POST", at + "/subscription", "api.v2.consumers.subscribe", "Subscribe, and join the group",
       on_instance(subscribe_consumer), 204, "", R"({"topics?": ["string"], "topic_pattern?": "string"})"},
      {"GET", at + "/subscription", "api.v2.consumers.get-subscription", "Get the subscribed topics",
       on_instance(get_subscription), 200, R"({"topics": ["string"]})"},
      {"DELETE", at + "/subscription", "api.v2.consumers.unsubscribe", "Unsubscribe", on_instance(subscribe_consumer),
       204},
      {"POST", at + "/assignments", "api.v2.consumers.assign", "Assign partitions without joining the group",
       on_instance(assign_consumer), 204, "", partitions},
      {"GET", at + "/assignments", "api.v2.consumers.get-assignments", "Get the assigned partitions",
       on_instance(get_assignment), 200, partitions},
      {"POST", at + "/positions", "api.v2.consumers.seek-to-offset", "Seek to offsets or timestamps",
       on_instance(seek_to_positions), 204, "",
       R"({"timestamps?": [{"topic": "string", "partition": "int32", "timestamp": "scalar", "metadata?": "string"}],
       "offsets?": )" +
           offsets + "}"},
      {"POST", at + "/positions/beginning", "api.v2.consumers.seek-to-beginning", "Seek to the first offsets",
       on_instance(seek_to_either_end), 204, "", partitions},
      {"POST", at + "/positions/end", "api.v2.consumers.seek-to-end", "Seek to the end offsets",
       on_instance(seek_to_either_end), 204, "", partitions},
      {"POST", at + "/offsets", "api.v2.consumers.commit-offsets",
       "Commit the records up to and including these offsets, or all that were returned", on_instance(commit_offsets),
       200, R"(["object"])", R"({"offsets?": )" + offsets + "}", "", BodyUse::kOptional},
      {"GET", at + "/offsets", "api.v2.consumers.get-committed-offsets",
       "Get the committed offsets of the body's partitions, or of the assigned ones",
       on_instance(get_committed_offsets), 200, R"({"offsets": )" + offsets + "}", partitions, "", BodyUse::kOptional}};
}

}  // namespace dohle::rest
