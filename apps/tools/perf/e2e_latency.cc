// kafka-e2e-latency: how long a record takes from a producer to a consumer, one after the other.
#include <algorithm>
#include <chrono>
#include <vector>

#include <client/consumer.h>
#include <client/producer.h>
#include <fmt/core.h>
#include <protocol/messages/create_topics_request.h>

#include "cli/admin_calls.h"
#include "tools.h"

namespace dohle::app {

using client::Consumer;
using client::Producer;
using client::Properties;

namespace {

constexpr std::int64_t kPollTimeoutMs = 60'000;
constexpr std::int64_t kReportEvery = 1'000;

OptionParser parser() {
  return {"This tool measures end-to-end latency in Kafka by sending messages and timing their reception.",
          {{"bootstrap-server", Takes::kText, "bootstrap-server", "REQUIRED: The server(s) to connect to."},
           {"topic", Takes::kText, "topic-name", "REQUIRED: The topic to use for the test."},
           {"num-records", Takes::kInt, "count", "REQUIRED: The number of messages to send."},
           {"producer-acks", Takes::kText, "producer-acks", "REQUIRED: Producer acknowledgements: '1' or 'all'."},
           {"record-size", Takes::kInt, "bytes", "REQUIRED: The size of each message payload in bytes."},
           {"record-key-size", Takes::kInt, "bytes", "The size of each key. (default: 0)"},
           {"record-header-key-size", Takes::kInt, "bytes", "The size of each header's key. (default: 0)"},
           {"record-header-size", Takes::kInt, "bytes", "The size of each header's value; -1: null. (default: 0)"},
           {"num-headers", Takes::kInt, "count", "Headers of each message. (default: 0)"},
           {"command-config", Takes::kText, "config-file", "Properties file for all clients."}}};
}

// `broker topic count acks bytes [file]`, as it was before there were options.
Checked<Arguments> with_names(const Arguments& given) {
  constexpr std::array<std::string_view, 6> kNames{"--bootstrap-server", "--topic",       "--num-records",
                                                   "--producer-acks",    "--record-size", "--command-config"};
  const auto is_name = [&](const std::string& argument) { return argument.starts_with("--"); };
  if (given.empty() || std::ranges::any_of(given, is_name)) return given;
  if (given.size() != 5 && given.size() != 6) {
    return complain(
        fmt::format("Invalid number of arguments. Expected 5 or 6 positional arguments, but got {}. Usage: "
                    "bootstrap-server topic num-records producer-acks record-size [optional] command-config",
                    given.size()));
  }
  std::puts(
      "WARNING: Positional argument usage is deprecated and will be removed in Apache Kafka 5.0. Please use named "
      "arguments instead: --bootstrap-server, --topic, --num-records, --producer-acks, --record-size, "
      "--command-config");
  Arguments out;
  for (std::size_t i = 0; i < given.size(); ++i) {
    out.emplace_back(kNames[i]);
    out.push_back(given[i]);
  }
  return out;
}

Checked<> check(const ParsedOptions& options) {
  DOHLE_TRY(require(options, {"bootstrap-server", "topic", "num-records", "producer-acks", "record-size"}));
  const std::string acks = options.text("producer-acks", "");
  if (acks != "1" && acks != "all") {
    return complain_with_usage(
        "Invalid value for --producer-acks. Latency testing requires synchronous acknowledgement. Please use '1' or "
        "'all'.");
  }
  if (options.number("num-records", 0) <= 0) {
    return complain_with_usage("Value for --num-records must be a positive integer.");
  }
  for (const std::string_view name : {"record-size", "record-key-size", "record-header-key-size", "num-headers"}) {
    if (options.number(name, 0) < 0) {
      return complain_with_usage(fmt::format("Value for --{} must be a non-negative integer.", name));
    }
  }
  if (options.number("record-header-size", 0) < -1) {
    return complain_with_usage(
        "Value for --record-header-size must be a non-negative integer or -1 for null header value.");
  }
  return {};
}

bool equal(const std::optional<Bytes>& one, const std::optional<Bytes>& other) {
  return one.has_value() == other.has_value() && (!one || std::ranges::equal(*one, *other));
}

Checked<> check_received(const client::ProducerRecord& sent, const client::ConsumerRecords& records) {
  if (records.empty()) {
    return complain(fmt::format("poll() timed out before finding a result (timeout:[{}ms])", kPollTimeoutMs));
  }
  const client::ConsumerRecord& record = records[0];
  const auto mismatch = [](std::string_view part, const std::optional<Bytes>& read, Bytes expected) {
    return complain(fmt::format("The message {0} read [{1}] did not match the message {0} sent [{2}]", part,
                                as_text(read.value_or(Bytes{})), as_text(expected)));
  };
  if (!equal(record.value, sent.value)) return mismatch("value", record.value, *sent.value);
  if (!equal(record.key, sent.key)) return mismatch("key", record.key, *sent.key);
  const auto same = [](const records::Header& one, const records::Header& other) {
    return one.key == other.key && equal(one.value, other.value);
  };
  if (!std::ranges::equal(record.headers, sent.headers, same)) {
    return complain("The message headers read did not match those sent");
  }
  if (records.size() == 1) return {};
  return complain(fmt::format("Only one result was expected during this test. We found [{}]", records.size()));
}

Task<client::Answer<>> create_where_missing(client::Admin& admin, std::string topic) {
  DOHLE_CO_TRY(co_await admin.refresh_metadata(std::vector<std::string>{topic}));
  const client::TopicInfo* const info = admin.cluster().metadata().topic(topic);
  if (info != nullptr && info->error == protocol::ErrorCode::kNone) co_return client::Answer<>{};
  fmt::print("Topic \"{}\" does not exist. Will create topic with 1 partition(s) and the default replication factor\n",
             topic);
  protocol::CreateTopicsRequest request{.timeout_ms = 30'000};
  request.topics.push_back({.name = topic, .num_partitions = 1, .replication_factor = -1});
  DOHLE_CO_ASSIGN(const auto answer, co_await admin.call(std::move(request)));
  const Answer<> created = check_items(answer->topics);
  if (!created) fmt::print("Creation of topic {} failed\n", topic);
  co_return created;
}

// At the end of each partition.
Task<client::Answer<>> stand_at_end(client::Admin& admin, Consumer& consumer, std::string topic) {
  DOHLE_CO_TRY(co_await admin.cluster().topic(topic, 30'000, false, 0));
  std::vector<TopicPartition> partitions;
  for (const auto& partition : admin.cluster().metadata().topic(topic)->partitions) {
    partitions.push_back({topic, partition.index});
  }
  consumer.assign(partitions);
  consumer.seek_to_end(partitions);
  for (const auto& partition : partitions) {
    DOHLE_CO_TRY(co_await consumer.position(partition, 30'000));
  }
  co_return client::Answer<>{};
}

void print_results(std::vector<double> latencies_ms) {
  double total_ms = 0;
  for (const double each : latencies_ms) total_ms += each;
  std::ranges::sort(latencies_ms);
  const auto at = [&](double share) {
    const auto index = static_cast<std::size_t>(static_cast<double>(latencies_ms.size()) * share);
    return static_cast<std::int64_t>(latencies_ms[index]);
  };
  fmt::print("Avg latency: {:.4f} ms\n", total_ms / static_cast<double>(latencies_ms.size()));
  fmt::print("Percentiles: 50th = {}, 99th = {}, 99.9th = {}\n", at(0.5), at(0.99), at(0.999));
}

Task<Checked<>> time_round_trips(Admin& admin, const ParsedOptions& options, Producer& producer, Consumer& consumer) {
  const std::string topic = options.text("topic", "");
  DOHLE_CO_TRY(co_await stand_at_end(admin, consumer, topic));
  std::vector<double> latencies_ms;
  const runtime::Clock& clock = admin.cluster().shard().clock();
  const auto size = [&](std::string_view option) { return std::max(options.int32(option).value_or(0), 0); };
  for (std::int64_t i = 0; i < size("num-records"); ++i) {
    const auto letter = static_cast<char>('A' + i % 26);
    const std::string key(size("record-key-size"), letter);
    const std::string value(size("record-size"), letter);
    const std::string header_key(size("record-header-key-size"), letter);
    const std::string header_value(size("record-header-size"), letter);
    records::Header header{header_key, as_bytes(header_value)};
    if (options.number("record-header-size") == -1) header.value.reset();
    const std::vector<records::Header> headers(size("num-headers"), header);
    client::ProducerRecord sent{.topic = topic, .key = as_bytes(key), .value = as_bytes(value), .headers = headers};
    const auto began = clock.now();
    DOHLE_CO_TRY(co_await producer.send_and_wait(sent));
    DOHLE_CO_ASSIGN(const auto records, co_await consumer.poll(kPollTimeoutMs));
    latencies_ms.push_back(std::chrono::duration<double, std::milli>(clock.now() - began).count());
    DOHLE_CO_TRY(check_received(sent, records));
    if (i % kReportEvery == 0) fmt::print("{}\t{}\n", i, latencies_ms.back());
  }
  print_results(std::move(latencies_ms));
  co_return Checked<>{};
}

Task<int> measure(Session session, const ParsedOptions& options, client::ProducerConfig producer_config,
                  client::ConsumerConfig consumer_config) {
  client::Admin admin(session.cluster);
  const std::string topic = options.text("topic", "");
  if (const auto there = co_await create_where_missing(admin, topic); !there) {
    co_return exit_with(there.error());
  }
  Consumer consumer(session.cluster, std::move(consumer_config));
  Producer producer(session.cluster, std::move(producer_config));
  const Checked<> done = co_await time_round_trips(admin, options, producer, consumer);
  co_await producer.close();
  co_await consumer.close();
  co_return done ? 0 : exit_with(done.error().message);
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(auto properties, file_properties(options, "command-config"));
  properties["bootstrap.servers"] = options.text("bootstrap-server", "");
  Properties for_producer = properties;
  for_producer["linger.ms"] = "0";
  for_producer["acks"] = options.text("producer-acks", "");
  Properties for_consumer = properties;
  for_consumer["enable.auto.commit"] = "false";
  for_consumer["auto.offset.reset"] = "latest";
  for_consumer["fetch.max.wait.ms"] = "0";
  for_consumer.try_emplace("isolation.level", "read_uncommitted");  // as in Kafka's tool
  DOHLE_ASSIGN(const auto producer, client::ProducerConfig::from(for_producer));
  DOHLE_ASSIGN(const auto consumer, client::ConsumerConfig::from(for_consumer));
  return with_clients(properties, [&](Session session) { return measure(session, options, producer, consumer); });
}

}  // namespace

int run_e2e_latency(const Arguments& arguments) {
  const auto named = with_names(arguments);
  if (!named) return exit_with(named.error().message);
  return run_tool(parser(), *named, run);
}

}  // namespace dohle::app
