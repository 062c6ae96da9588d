// The routes that return records: from an instance, by offset, as server-sent events, and from a share group.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "api/instance_calls.h"
#include "clients/consumer_instance.h"
#include "clients/share_instance.h"

namespace dohle::rest {
namespace {

using runtime::Task;

// A poll must outlast the fetch that it starts. Records that arrive after it may be dropped before the next one, which
// in a share group counts as a delivery attempt.
constexpr std::int64_t kMinPollTimeoutMs = 250;
constexpr std::int64_t kMaxPollTimeoutMs = 60'000;
constexpr std::int64_t kReaderLifeMs = 10'000;  // an unused reader keeps its connections for the next request
constexpr std::int64_t kEventKeepAliveMs = 15'000;

// Applies the query and the Accept header to the defaults.
Outcome<PollOptions> poll_options(const Call& call, PollOptions options) {
  const std::optional<Format> accepted = format_in_header(call.request.find_header("Accept"));
  const Format format = options.formats.value;
  if (accepted && accepted != format && !call.request.find_header("Accept")->contains(media_type_of(format))) {
    return reject(kFormatMismatch, fmt::format("The records are in the format {}; accept {}", format_name(format),
                                               media_type_of(format)));
  }
  DOHLE_TRY(call.check_format(format));
  DOHLE_TRY(call.check_format(options.formats.key));
  const std::int64_t timeout_ms = call.query.integer_of("timeout", -1);
  options.timeout_ms =
      std::clamp(timeout_ms < 0 ? options.timeout_ms : timeout_ms, kMinPollTimeoutMs, kMaxPollTimeoutMs);
  const std::int64_t max_bytes = call.query.integer_of("max_bytes", 0);
  options.max_json_bytes = call.proxy.config.max_response_bytes();
  options.max_bytes = std::min<std::int64_t>({max_bytes <= 0 ? INT64_MAX : max_bytes, call.proxy.config.poll_max_bytes,
                                              static_cast<std::int64_t>(options.max_json_bytes)});
  options.is_abandoned = [&call] { return call.is_abandoned(); };
  return options;
}

Payload records_payload(const Call& call, const std::vector<std::string>& records, const PollOptions& options) {
  call.proxy.counters.consumed_records += records.size();
  return {200, fmt::format("[{}]", fmt::join(records, ",")), media_type_of(options.formats.value)};
}

Handled poll_consumer(Call& call, ConsumerInstance& instance) {
  DOHLE_CO_ASSIGN(const PollOptions options, poll_options(call, instance.poll_defaults));
  DOHLE_CO_ASSIGN(const PolledRecords polled,
                  co_await instance.poll(call.proxy.schemas, options, OnUndecodable::kFail));
  co_return records_payload(call, polled.json, options);
}

// A browser that reconnects names the last event that it has received.
Task<Outcome<std::int64_t>> start_offset(const Call& call, const TopicPartition& partition) {
  const std::string* last_event = call.request.find_header("Last-Event-ID");
  const std::string text = last_event != nullptr ? *last_event : call.query.text_of("offset", "earliest");
  if (text == "earliest" || text == "latest") {
    const std::int64_t end = text == "latest" ? client::kLatestTimestamp : client::kEarliestTimestamp;
    auto listed = co_await call.admin().list_offsets({{partition, end}}, call.proxy.config.consumer.isolation_level);
    DOHLE_CO_ASSIGN(const client::ListedOffset found, listed[partition]);
    co_return found.offset;
  }
  const std::int64_t offset = parse_number<std::int64_t>(text).value_or(INT64_MAX);
  const std::int64_t skipped = last_event != nullptr ? 1 : 0;
  if (offset < -skipped || offset == INT64_MAX)
    co_return reject(kBadRequest, "The offset must be a number, earliest or latest");
  co_return offset + skipped;
}

// A reader is an instance without a group or a URL.
Task<Outcome<Instances::Lease>> lease_reader(const Call& call, const TopicPartition& partition, std::int64_t offset) {
  Proxy& proxy = call.proxy;
  const auto continues = [&](const Instance& reader) {
    return static_cast<const ConsumerInstance&>(reader).is_at(partition, offset);
  };
  std::optional<InstanceKey> key = proxy.instances.find_idle_reader(instance_owner(call), continues);
  if (!key) {
    key = {InstanceKey::Kind::kReader, instance_owner(call), "", proxy.shard.random().uuid().to_string()};
    client::ConsumerConfig config = proxy.config.consumer;
    config.auto_offset_reset = client::OffsetReset::kNone;
    config.allow_auto_create_topics = false;
    const auto make = [&] {
      return std::make_shared<ConsumerInstance>(proxy.shard, call.identity->consumer_connection(), config,
                                                proxy.memory);
    };
    DOHLE_CO_TRY(proxy.instances.add(*key, kReaderLifeMs, make));
  }
  co_return co_await proxy.instances.lease(*key);
}

// The id of an event is its record's offset.
Handled stream_events(const Call& call, ConsumerInstance& reader, PollOptions options, std::int64_t offset) {
  constexpr std::int64_t kMaxEventsBytes = 256 << 10;  // of one write
  const std::int64_t end_ms = call.proxy.now_ms() + call.proxy.config.max_stream_duration_ms;
  options.max_bytes = std::min(options.max_bytes, kMaxEventsBytes);
  // The first id lets a client that began at `latest` resume without a gap.
  std::string events = fmt::format("id: {}\n\n", offset - 1);
  while (co_await call.stream.write(kEventsMediaType, std::move(events)) && !call.is_abandoned()) {
    call.stream.charge_response(call.proxy.memory.polls, 0);
    options.timeout_ms = std::min(kEventKeepAliveMs, end_ms - call.proxy.now_ms());
    if (options.timeout_ms <= 0) break;
    auto polled = co_await reader.poll(call.proxy.schemas, options, OnUndecodable::kReport);
    if (!polled && polled.error().code == kTooManyRequests) polled = PolledRecords();  // a stream keeps waiting
    const Outcome<> login = co_await call.proxy.identities.check_again(call.request);
    if (!login) polled = std::unexpected(login.error());
    if (!polled) {
      co_await call.stream.write(kEventsMediaType,
                                 fmt::format("event: failure\ndata: {}\n\n", polled.error().to_json().dump()));
      break;
    }
    call.proxy.counters.consumed_records += polled->json.size();
    events = polled->json.empty() ? ":\n\n" : "";
    for (std::size_t i = 0; i < polled->json.size(); ++i) {
      events += fmt::format("id: {}\ndata: {}\n\n", polled->offsets[i], polled->json[i]);
    }
    call.stream.charge_response(call.proxy.memory.polls, 3 * events.size());  // write() makes two copies
  }
  co_return Payload();
}

Handled read_by_offset(Call& call) {
  const std::string* accept = call.request.find_header("Accept");
  const Format value =
      parse_format(call.query.text_of("format")).value_or(format_in_header(accept).value_or(Format::kBinary));
  const Formats formats{parse_format(call.query.text_of("key_format")).value_or(value), value};
  DOHLE_CO_ASSIGN(PollOptions options, poll_options(call, {formats, call.proxy.config.poll_timeout_ms}));
  const TopicPartition partition{call.topic, call.partition};
  DOHLE_CO_TRY(co_await call.identity->check_partition(partition));
  DOHLE_CO_ASSIGN(const std::int64_t offset, co_await start_offset(call, partition));
  DOHLE_CO_ASSIGN(const Instances::Lease lease, co_await lease_reader(call, partition, offset));
  auto& reader = lease.as<ConsumerInstance>();
  co_await reader.read_from(partition, offset);
  if (accept != nullptr && accept->contains(kEventsMediaType)) {
    co_return co_await stream_events(call, reader, std::move(options), offset);
  }
  DOHLE_CO_ASSIGN(const PolledRecords polled,
                  co_await reader.poll(call.proxy.schemas, options, OnUndecodable::kReport));
  co_return records_payload(call, polled.json, options);
}

Handled create_share_consumer(Call& call) {
  constexpr std::int64_t kDefaultMaxRecords = 100;
  constexpr std::int64_t kMaxMaxRecords = 10'000;
  DOHLE_CO_ASSIGN(const std::vector<std::string> topics, topics_in_body(call));
  const std::int64_t max_records = call.body.integer_of("max.poll.records", kDefaultMaxRecords);
  if (topics.empty() || max_records < 1 || max_records > kMaxMaxRecords) {
    co_return reject(kInvalidConsumerConfig, "topics must not be empty, and max.poll.records must be from 1 to 10000");
  }
  const ProxyConfig& proxy = call.proxy.config;
  const client::ShareConsumerConfig config{
      .group_id = call.parameter("group"),
      .explicit_acknowledgement = true,
      .acquire_mode = client::ShareAcquireMode::kRecordLimit,
      .fetch_max_wait_ms = static_cast<std::int32_t>(proxy.consumer.fetch_max_wait_ms),
      .fetch_max_bytes = proxy.consumer.fetch_max_bytes,
      .max_poll_records = static_cast<std::int32_t>(max_records),
      .max_poll_interval_ms = proxy.instance_timeout_ms,
      .allow_auto_create_topics = proxy.consumer.allow_auto_create_topics};
  co_return co_await create_instance(call, [&] {
    auto instance = std::make_shared<ShareInstance>(call.proxy.shard, call.identity->consumer_connection(), config,
                                                    topics, call.proxy.memory, proxy.max_response_bytes());
    instance->poll_defaults.timeout_ms = proxy.poll_timeout_ms;
    return instance;
  });
}

Handled receive_records(Call& call, ShareInstance& instance) {
  DOHLE_CO_ASSIGN(const PollOptions options, poll_options(call, instance.poll_defaults));
  DOHLE_CO_ASSIGN(const std::vector<std::string> records, co_await instance.receive(call.proxy.schemas, options));
  co_return records_payload(call, records, options);
}

Handled acknowledge_records(Call& call, ShareInstance& instance) {
  using enum client::AcknowledgeType;
  std::vector<Acknowledgement> acknowledgements;
  for (const Json& item : call.body.member("acknowledgements").items()) {
    const std::string type = ascii_lower(item.text_of("type", "accept"));
    acknowledgements.push_back({partition_in(item), item.integer_of("offset", -1),
                                type == "accept" ? kAccept : (type == "release" ? kRelease : kReject)});
  }
  const std::vector<Outcome<>> outcomes = co_await instance.acknowledge(acknowledgements);
  const auto first_failure = std::ranges::find(outcomes, false, &Outcome<>::has_value);
  if (first_failure == outcomes.end()) co_return Payload();
  Json failures = Json::array();
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    if (outcomes[i]) continue;
    const auto& [partition, offset, type] = acknowledgements[i];
    Json failure = outcomes[i].error().to_json();
    failures.add(failure.add("topic", partition.topic).add("partition", partition.partition).add("offset", offset));
  }
  const ApiError& error = first_failure->error();
  co_return Payload(error.status(), error.to_json().add("failures", std::move(failures)).dump());
}

}  // namespace

RouteTable poll_routes() {
  const std::string share = "/share-consumers/{group}/instances/{instance}";
  const std::string records = R"([{"topic": "string", "key?": "any", "value?": "any", "error?": "string",
      "partition": "int32", "offset": "int64", "timestamp?": "int64", "delivery_count?": "int32",
      "headers?": [{"name": "string", "value?": "string"}]}])";
  // Routes that Confluent lacks have the names of their closest counterparts, so that a blocklist covers them.
  return {
      {"GET", "/consumers/{group}/instances/{instance}/records", "api.v2.consumers.consume-", "Poll for records",
       on_instance(poll_consumer), 200, records, "", R"({"timeout?": "int64", "max_bytes?": "int64"})"},
      {"GET", "/topics/{topic_name}/partitions/{partition}/records", "api.v2.consumers.consume-",
       "Read from an offset, or follow the partition with Accept: text/event-stream", read_by_offset, 200, records, "",
       R"({"offset?": "string", "timeout?": "int64", "max_bytes?": "int64", "format?": )" DOHLE_REST_FORMATS
       R"(, "key_format?": )" DOHLE_REST_FORMATS "}"},
      {"POST", "/share-consumers/{group}", "api.v2.consumers.create", "Create a member of a share group",
       create_share_consumer, 200, kInstanceShape,
       R"({"topics": ["string"], "name?": "string", "max.poll.records?": "int32", "format?": )" DOHLE_REST_FORMATS
       R"(, "key.format?": )" DOHLE_REST_FORMATS "}"},
      {"GET", share, "api.v2.consumers.create", "Check that a member exists", describe_instance, 200, kInstanceShape},
      {"DELETE", share, "api.v2.consumers.delete", "Release a member's records, and delete it", delete_instance, 204},
      {"GET", share + "/records", "api.v2.consumers.consume-", "Release unacknowledged records, and receive the next",
       on_instance(receive_records), 200, records, "", R"({"timeout?": "int64"})"},
      {"POST", share + "/acknowledgements", "api.v2.consumers.commit-offsets", "Acknowledge received records",
       on_instance(acknowledge_records), 204, "",
       R"({"acknowledgements": [{"topic": "string", "partition": "int32", "offset": "int64",
       "type?": "accept|release|reject"}]})"}};
}

}  // namespace dohle::rest
