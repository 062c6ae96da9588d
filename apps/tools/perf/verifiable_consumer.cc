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
using runtime::Task;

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
  auto loaded = file_properties(options, file_option);
  if (!loaded) return loaded;
  Properties& out = *loaded;
  out["group.protocol"] = options.text("group-protocol", "classic");
  if (out["group.protocol"] == "consumer") {
    if (const auto assignor = options.text("group-remote-assignor")) out["group.remote.assignor"] = *assignor;
  } else {
    out["partition.assignment.strategy"] =
        options.text("assignment-strategy", "org.apache.kafka.clients.consumer.RangeAssignor");
  }
  if (const auto timeout = options.text("session-timeout")) out["session.timeout.ms"] = *timeout;
  out["group.id"] = options.text("group-id", "");
  if (const auto instance = options.text("group-instance-id")) out["group.instance.id"] = *instance;
  out["bootstrap.servers"] = options.text("bootstrap-server", "");
  out["enable.auto.commit"] = options.has("enable-autocommit") ? "true" : "false";
  out["auto.offset.reset"] = options.text("reset-policy", "earliest");
  return loaded;
}

class Run {
 public:
  Run(client::Cluster& cluster, client::ConsumerConfig config, const ParsedOptions& options)
      : cluster_(cluster),
        commits_(!config.enable_auto_commit),
        verbose_(options.has("verbose")),
        most_(options.number("max-messages", -1)),
        consumer_(cluster, std::move(config)) {
    consumer_.subscribe(
        {options.text("topic", "")},
        {.assigned = [this](const auto& partitions) { tell_rebalance("partitions_assigned", partitions); },
         .revoked = [this](const auto& partitions) { tell_rebalance("partitions_revoked", partitions); },
         .lost = [this](const auto& partitions) { tell_rebalance("partitions_revoked", partitions); }});
  }

  void stop() {
    is_stopped_ = true;
    event("shutdown_requested");
    consumer_.wakeup();
  }

  Task<void> all(std::int64_t close_timeout_ms) {
    event("startup_complete");
    while (!is_stopped_ && (most_ < 0 || count_ < most_)) {
      const auto records = co_await consumer_.poll(kPollMs);
      if (!records) {
        fmt::print(stderr, "Error during processing, terminating consumer process: {}\n",
                   exception_text(records.error()));
        break;
      }
      if (records->empty()) continue;
      client::Offsets offsets = take(*records);
      if (commits_) co_await commit(std::move(offsets));
    }
    end_within(std::chrono::milliseconds(close_timeout_ms), 0);
    co_await consumer_.close();
    event("shutdown_complete");
    if (!is_stopped_) event("shutdown_requested");  // Kafka's tool says so whenever it ends
  }

 private:
  void event(std::string_view name, EventFields fields = {}) {
    print_event(cluster_.shard().clock().wall_ms(), name, std::move(fields));
  }

  void tell_rebalance(std::string_view name, const std::vector<TopicPartition>& partitions) {
    Json places = Json::array();
    for (const auto& each : partitions) places.add(Json::object(place_of(each.topic, each.partition)));
    event(name, {{"partitions", std::move(places)}});
  }

  // Tells of the records, up to --max-messages, and says what is to be committed.
  client::Offsets take(const ConsumerRecords& records) {
    client::Offsets offsets;
    Json summaries = Json::array();
    for (std::size_t begin = 0, end = 0; begin < records.size() && (most_ < 0 || count_ < most_); begin = end) {
      const auto& first = records[begin];
      while (end < records.size() && records[end].partition == first.partition && records[end].topic == first.topic)
        ++end;
      std::size_t taken = end - begin;
      if (most_ >= 0) taken = std::min(taken, static_cast<std::size_t>(most_ - count_));
      const std::int64_t last = records[begin + taken - 1].offset;
      offsets[{std::string(first.topic), first.partition}].offset = last + 1;
      EventFields summary = place_of(first.topic, first.partition);
      summary.emplace_back("count", static_cast<std::int64_t>(taken));
      summary.emplace_back("minOffset", first.offset);
      summary.emplace_back("maxOffset", last);
      summaries.add(Json::object(std::move(summary)));
      for (std::size_t i = begin; verbose_ && i < begin + taken; ++i) event("record_data", record_fields(records[i]));
      count_ += static_cast<std::int64_t>(taken);
    }
    event("records_consumed",
          {{"count", static_cast<std::int64_t>(records.size())}, {"partitions", std::move(summaries)}});
    return offsets;
  }

  Task<void> commit(client::Offsets offsets) {
    Json places = Json::array();
    for (const auto& [partition, offset] : offsets) {
      EventFields place = place_of(partition.topic, partition.partition);
      place.emplace_back("offset", offset.offset);
      places.add(Json::object(std::move(place)));
    }
    const auto done = co_await consumer_.commit(std::move(offsets));
    EventFields fields{{"offsets", std::move(places)}};
    if (!done) fields.emplace_back("error", done.error().message);
    fields.emplace_back("success", done.has_value());
    event("offsets_committed", std::move(fields));
  }

  client::Cluster& cluster_;
  const bool commits_;
  const bool verbose_;
  const std::int64_t most_;  // -1: no end
  std::int64_t count_ = 0;
  bool is_stopped_ = false;
  Consumer consumer_;
};

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(const auto properties, properties_of(options));
  DOHLE_ASSIGN(const auto config, client::ConsumerConfig::from(properties));
  Run* running = nullptr;
  int signal = 0;
  return with_cluster(
      properties,
      [&](Session session) -> Task<int> {
        Run all(session.cluster, config, options);
        running = &all;
        co_await all.all(options.number("close-timeout", 30'000));
        running = nullptr;
        co_return signal == 0 ? 0 : kSignalExit + signal;
      },
      [&](int number) {
        signal = number;
        if (running != nullptr) running->stop();
      });
}

}  // namespace

int run_verifiable_consumer(const Arguments& arguments) {
  return run_tool(parser().in_argparse_words("verifiable-consumer"), arguments, run);
}

}  // namespace dohle::app
