// kafka-verifiable-consumer: reads a topic as a member of a group, and tells what happens to it.
#include <client/consumer.h>
#include <fmt/core.h>

#include "cli/closing.h"
#include "cli/tool.h"
#include "perf/test_events.h"
#include "tools.h"

namespace dohle::app {

using client::Consumer;
using client::ConsumerRecords;
using client::Properties;

namespace {

constexpr std::int64_t kPollMs = 1'000;

OptionParser parser() {
  return {
      "This tool consumes messages from a specific topic and emits consumer events (e.g. group rebalances, received "
      "messages, and offsets committed) as JSON objects to STDOUT.",
      {{"bootstrap-server", Takes::kText, "HOST1:PORT1[,...]", "REQUIRED: The server(s) to connect to."},
       {"topic", Takes::kText, "TOPIC", "Consumes messages from this topic."},
       {"group-protocol", Takes::kText, "GROUP-PROTOCOL", "classic or consumer. (default: classic)"},
       {"group-remote-assignor", Takes::kText, "GROUP-REMOTE-ASSIGNOR", "With --group-protocol consumer."},
       {"group-id", Takes::kText, "GROUP-ID", "The group id of the consumer group"},
       {"group-instance-id", Takes::kText, "GROUP-INSTANCE-ID", "The group.instance.id, for static membership."},
       {"max-messages", Takes::kInt, "MAX-MESSAGES", "How many to consume; -1: until it is stopped. (default: -1)"},
       {"session-timeout", Takes::kInt, "TIMEOUT-MS", "session.timeout.ms, with --group-protocol classic."},
       {"verbose", Takes::kNothing, "", "Report each record."},
       {"enable-autocommit", Takes::kNothing, "", "Commit periodically, instead of after each poll."},
       {"close-timeout", Takes::kInt, "CLOSE-TIMEOUT-MS", "How long closing may take. (default: 30000)"},
       {"reset-policy", Takes::kText, "RESET-POLICY", "earliest, latest or none. (default: earliest)"},
       {"assignment-strategy", Takes::kText, "ASSIGNMENT-STRATEGY",
        "With --group-protocol classic. (default: org.apache.kafka.clients.consumer.RangeAssignor)"},
       {"consumer.config", Takes::kText, "CONFIG-FILE", "(DEPRECATED) The same as --command-config."},
       {"command-config", Takes::kText, "CONFIG-FILE", "Properties file for the consumer."}}};
}

Checked<> check(const ParsedOptions& options) {
  DOHLE_TRY(require_arguments(options, {"topic", "group-id", "bootstrap-server"}));
  if (options.count({"consumer.config", "command-config"}) == 2) {
    return complain_with_usage("Options --consumer.config and --command-config are mutually exclusive.");
  }
  return {};
}

// What the command line says counts.
Checked<Properties> properties_of(const ParsedOptions& options) {
  DOHLE_ASSIGN(const auto file_option, spelling(options, "command-config", "consumer.config"));
  DOHLE_ASSIGN(Properties out, file_properties(options, file_option));
  out["group.protocol"] = options.text("group-protocol", "classic");
  if (out["group.protocol"] == "consumer") {
    if (const auto assignor = options.text("group-remote-assignor")) out["group.remote.assignor"] = *assignor;
  } else {
    out["partition.assignment.strategy"] =
        options.text("assignment-strategy", "org.apache.kafka.clients.consumer.RangeAssignor");
  }
  if (const auto timeout = options.text("session-timeout")) out["session.timeout.ms"] = *timeout;
  out["group.id"] = options.text("group-id", "");
  out.try_emplace("isolation.level", "read_uncommitted");  // as in Kafka's tool
  if (const auto instance = options.text("group-instance-id")) out["group.instance.id"] = *instance;
  out["bootstrap.servers"] = options.text("bootstrap-server", "");
  out["enable.auto.commit"] = options.has("enable-autocommit") ? "true" : "false";
  out["auto.offset.reset"] = options.text("reset-policy", "earliest");
  return out;
}

void print_rebalance(std::string_view name, const std::vector<TopicPartition>& partitions) {
  const Json places = Json::array_of(partitions, [](const TopicPartition& each) { return partition_json(each); });
  print_event(name, {{"partitions", places}});
}

// Prints the first `count` records, and returns the offsets to commit.
client::Offsets print_consumed(const ConsumerRecords& records, std::size_t count, bool verbose) {
  client::Offsets offsets;
  Json summaries = Json::array();
  for (std::size_t begin = 0, end = 0; begin < count; begin = end) {
    const auto& first = records[begin];
    for (; end < count && records[end].partition == first.partition && records[end].topic == first.topic; ++end) {
      if (verbose) print_event("record_data", record_fields(records[end]));
    }
    const TopicPartition partition{std::string(first.topic), first.partition};
    const std::int64_t last = records[end - 1].offset;
    const auto taken = static_cast<std::int64_t>(end - begin);
    offsets[partition].offset = last + 1;
    summaries.add(partition_json(partition, {{"count", taken}, {"minOffset", first.offset}, {"maxOffset", last}}));
  }
  print_event("records_consumed", {{"count", std::int64_t{std::ssize(records)}}, {"partitions", std::move(summaries)}});
  return offsets;
}

Task<void> commit_and_print(Consumer& consumer, client::Offsets offsets) {
  Json places = Json::array();
  for (const auto& [partition, offset] : offsets) places.add(partition_json(partition, {{"offset", offset.offset}}));
  const auto done = co_await consumer.commit(std::move(offsets));
  EventFields fields{{"offsets", std::move(places)}};
  if (!done) fields.emplace_back("error", done.error().message);
  fields.emplace_back("success", done.has_value());
  print_event("offsets_committed", std::move(fields));
}

Task<int> consume(Session session, client::ConsumerConfig config, const ParsedOptions& options, StopSignal& signal) {
  Consumer consumer(session.cluster, config);
  const auto assigned = std::bind_front(print_rebalance, "partitions_assigned");
  const auto revoked = std::bind_front(print_rebalance, "partitions_revoked");
  consumer.subscribe(options.all("topic"), {.assigned = assigned, .revoked = revoked, .lost = revoked});
  signal.handler = [&consumer] {
    print_event("shutdown_requested");
    consumer.wakeup();
  };
  print_event("startup_complete");
  const std::int64_t max_messages = options.number("max-messages", -1);
  std::size_t left = max_messages < 0 ? SIZE_MAX : max_messages;
  while (signal.number == 0 && left > 0) {
    const auto records = co_await consumer.poll(kPollMs);
    if (!records) {
      fmt::print(stderr, "Error during processing, terminating consumer process: {}\n",
                 exception_text(records.error()));
      break;
    }
    if (records->empty()) continue;
    const std::size_t count = std::min(left, records->size());
    left -= count;
    client::Offsets offsets = print_consumed(*records, count, options.has("verbose"));
    if (!config.enable_auto_commit) co_await commit_and_print(consumer, std::move(offsets));
  }
  end_within(std::chrono::milliseconds(options.number("close-timeout", 30'000)), 0);
  co_await consumer.close();
  signal.handler = nullptr;
  print_event("shutdown_complete");
  if (signal.number == 0) print_event("shutdown_requested");  // Kafka's tool says so whenever it ends
  co_return signal.exit_code();
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(const auto properties, properties_of(options));
  DOHLE_ASSIGN(const auto config, client::ConsumerConfig::from(properties));
  StopSignal signal;
  return with_clients(properties, [&](Session session) { return consume(session, config, options, signal); }, &signal);
}

}  // namespace

int run_verifiable_consumer(const Arguments& arguments) {
  return run_tool(parser().in_argparse_words("verifiable-consumer"), arguments, run);
}

}  // namespace dohle::app
