// kafka-console-consumer: records of topics, as lines on standard output.
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <set>

#include <base/ascii.h>
#include <client/consumer.h>
#include <fmt/core.h>
#include <runtime/live/system.h>

#include "cli/closing.h"
#include "cli/name_matcher.h"
#include "cli/profile_use.h"
#include "cli/tool.h"
#include "console/console_consuming.h"
#include "console/console_plugins.h"
#include "console/message_formatter.h"
#include "tools.h"

namespace dohle::app {

using client::Consumer;
using client::ConsumerRecords;
using client::Properties;
using console_tool::kDefaultFormatter;
using console_tool::report_count;
using console_tool::report_poll_failure;

namespace {

constexpr std::int64_t kLongestPollMs = 60'000;
constexpr std::uint64_t kRandomGroups = 100'000;
constexpr auto kLongestClosing = std::chrono::seconds(5);
constexpr auto kLongestClosingAlone = std::chrono::milliseconds(500);

OptionParser parser(const ConsumerPlugin& plugin) {
  std::vector<Option> own = {
      {"include", Takes::kText, "Java regex (String)", "A regular expression for the topics to read."},
      {"partition", Takes::kInt, "partition", "The partition to read, from its end unless --offset is given."},
      {"offset", Takes::kText, "consume offset", "The start offset: a number, earliest or latest."},
      {"consumer.config", Takes::kText, "config file", "(DEPRECATED) The same as --command-config."},
      {"from-beginning", Takes::kNothing, "", "Start at the earliest offset if none is committed."},
      {"skip-message-on-error", Takes::kNothing, "", "Skip a record that cannot be formatted."},
      {"isolation-level", Takes::kText, "",
       "read_committed omits records of aborted transactions. (default: read_uncommitted)"},
      {"group", Takes::kText, "consumer group id", "The group to join."}};
  return {std::string(plugin.about), console_tool::consumer_options(plugin.properties_help), own};
}

struct Job {
  const ParsedOptions& options;
  std::optional<std::string> topic = options.text("topic");
  std::optional<std::int32_t> partition = options.int32("partition");
  std::int64_t max_messages = options.number("max-messages", -1);
  std::int64_t timeout_ms = options.number("timeout-ms", -1);
  bool skip_on_error = options.has("skip-message-on-error");
  NameMatcher includes;
  std::int64_t offset = client::kLatestTimestamp;
  MessageFormatter formatter;
  std::unique_ptr<RecordDeserializer> deserializer = {};  // null: the formatter gets the bytes
  std::int64_t count = 0;
};

Checked<> check(const ParsedOptions& options) {
  DOHLE_TRY(require_one(options, {"topic", "include"}));
  if (options.has("partition")) {
    if (!options.has("topic"))
      return complain_with_usage("The topic is required when partition is specified.", {"topic"});
    if (options.count({"from-beginning", "offset"}) == 2) {
      return complain_with_usage("Options from-beginning and offset cannot be specified together.");
    }
  } else if (options.has("offset")) {
    return complain_with_usage("The partition is required when offset is specified.", {"partition"});
  }
  return require(options, {"bootstrap-server"});
}

Checked<std::string_view> spelling_of(const ParsedOptions& options, const ConsumerPlugin& plugin, std::string_view name,
                                      std::string_view old_name) {
  if (plugin.make) return options.has(name) ? name : old_name;
  return spelling(options, name, old_name, console_tool::kOptionDeprecated);
}

Checked<> set_offset_reset(const ParsedOptions& options, Properties& properties) {
  const bool from_beginning = options.has("from-beginning");
  const auto given = properties.try_emplace("auto.offset.reset", from_beginning ? "earliest" : "latest").first;
  if (from_beginning && given->second != "earliest") {
    return complain(fmt::format(
        "Can't simultaneously specify --from-beginning and 'auto.offset.reset={}', please remove one option",
        given->second));
  }
  return {};
}

Checked<Properties> consumer_properties(const ParsedOptions& options, const ConsumerPlugin& plugin) {
  DOHLE_ASSIGN(const auto property, spelling_of(options, plugin, "command-property", "consumer-property"));
  DOHLE_ASSIGN(const auto config, spelling_of(options, plugin, "command-config", "consumer.config"));
  DOHLE_ASSIGN(Properties out, console_tool::client_properties(options, config, property, "consumer.config"));
  if (out.contains("group.id") && options.has("partition")) {
    return complain_with_usage("Options group and partition cannot be specified together.");
  }
  DOHLE_TRY(set_offset_reset(options, out));
  out.try_emplace("client.id", "console-consumer");
  out.try_emplace("isolation.level", "read_uncommitted");  // as in Kafka's tool
  if (options.has("isolation-level")) out["isolation.level"] = options.text("isolation-level", "");
  if (!out.contains("group.id")) {
    // Of no use after this run: its offsets are not committed.
    const auto random = runtime::make_system_random();
    out["group.id"] = fmt::format("console-consumer-{}", random->below(kRandomGroups));
    out.try_emplace("enable.auto.commit", "false");
  }
  return out;
}

Checked<std::int64_t> offset_of(const ParsedOptions& options) {
  const std::string text = options.text("offset", options.has("from-beginning") ? "earliest" : "latest");
  const std::string lower = ascii_lower(text);
  if (lower == "earliest") return client::kEarliestTimestamp;
  if (lower == "latest") return client::kLatestTimestamp;
  const auto number = parse_number(text);
  if (number && *number >= 0) return *number;
  return complain_with_usage(fmt::format(
      "The provided offset value '{}' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long.",
      text));
}

Checked<Job> job_of(const ParsedOptions& options, const ConsumerPlugin& plugin) {
  DOHLE_ASSIGN(const auto property, spelling_of(options, plugin, "formatter-property", "property"));
  DOHLE_ASSIGN(Properties properties, console_tool::formatter_properties(options, property));
  std::string formatter_class = options.text("formatter", kDefaultFormatter);
  Job job{options};
  if (plugin.make) {
    DOHLE_TRY(add_profile_registry(options, properties));
    DOHLE_ASSIGN(job.deserializer, plugin.make(properties));
    if (formatter_class.starts_with(plugin.formatter_package)) formatter_class = kDefaultFormatter;
  }
  DOHLE_ASSIGN(job.formatter, MessageFormatter::make(formatter_class, properties));
  DOHLE_ASSIGN(job.offset, offset_of(options));
  DOHLE_ASSIGN(job.includes, name_matcher(options.text("include", ".*")));
  if (job.timeout_ms < 0) job.timeout_ms = INT64_MAX;
  return job;
}

void start(Consumer& consumer, const Job& job) {
  if (!job.topic) return consumer.subscribe(job.includes);
  if (!job.partition) return consumer.subscribe(std::vector{*job.topic});
  const TopicPartition partition{*job.topic, *job.partition};
  consumer.assign({partition});
  if (job.offset == client::kEarliestTimestamp) return consumer.seek_to_beginning({partition});
  if (job.offset == client::kLatestTimestamp) return consumer.seek_to_end({partition});
  consumer.seek(partition, job.offset);
}

// What was fetched and not written must not be committed.
void give_back(Consumer& consumer, const ConsumerRecords& records, std::size_t from) {
  std::set<TopicPartition> seen;
  for (std::size_t i = from; i < records.size(); ++i) {
    const TopicPartition partition{std::string(records[i].topic), records[i].partition};
    if (seen.insert(partition).second) consumer.seek(partition, records[i].offset);
  }
}

// An exit code when that was the last of it.
Task<std::optional<int>> write_records(Consumer& consumer, Job& job, const ConsumerRecords& records) {
  std::string out;
  std::optional<int> code;
  std::size_t i = 0;
  for (; i < records.size() && job.count != job.max_messages && !code; ++i) {
    ++job.count;
    client::ConsumerRecord record = records[i];
    Result<> done;
    if (job.deserializer) done = co_await job.deserializer->deserialize(&record);
    if (done) done = console_tool::format_record(job.formatter, record, out);
    if (done) continue;
    const bool skips = job.skip_on_error && done.error().code == Errc::kMalformed;
    const std::string place =
        job.deserializer ? fmt::format(" at offset {} of {}-{}", record.offset, record.topic, record.partition) : "";
    fmt::print(stderr, "ERROR Error processing message{}{}: {}\n", place, skips ? ", skipping this message" : "",
               done.error().message);
    if (!skips) code = 1;
  }
  // Kafka's tool commits the record that it fails on. With a registry the failure may be temporary.
  if (code && job.deserializer) --i;
  if (!console_tool::write_output(out)) {
    code = 0;
    i = 0;
  }
  if (job.count == job.max_messages) code = code.value_or(0);
  if (code) give_back(consumer, records, i);
  co_return code;
}

// A poll() that has other things to wait for than records, like a coordinator that does not answer, is not waited for
// much longer than --timeout-ms.
Task<Answer<ConsumerRecords>> poll_in_time(Consumer& consumer, client::Cluster& cluster, const Job& job,
                                           std::int64_t waited_ms) {
  constexpr std::int64_t kGraceMs = 1'000;
  runtime::Executor& executor = cluster.shard().executor();
  runtime::TimerId late = runtime::kNoTimer;
  if (job.timeout_ms < kLongestPollMs) {
    late = executor.start_timer(std::chrono::milliseconds(job.timeout_ms + kGraceMs), [&job] {
      report_poll_failure();
      report_count(job.count);
      end_within(std::chrono::milliseconds(0), 0);
    });
  }
  auto records = co_await consumer.poll(std::clamp<std::int64_t>(job.timeout_ms - waited_ms, 0, kLongestPollMs));
  if (late != runtime::kNoTimer) executor.cancel_timer(late);
  co_return records;
}

// Returns the exit code, which is 0 after --timeout-ms.
Task<int> write_all(Consumer& consumer, client::Cluster& cluster, Job& job, const StopSignal& signal) {
  std::int64_t waiting_since_ms = cluster.now().ms();
  while (job.max_messages < 0 || job.count < job.max_messages) {
    const auto records = co_await poll_in_time(consumer, cluster, job, cluster.now().ms() - waiting_since_ms);
    if (signal.number != 0) {
      if (records) give_back(consumer, *records, 0);
      co_return signal.exit_code();
    }
    if (!records) {
      report_poll_failure(records.error().message);
      co_return 1;
    }
    if (records->empty()) {
      if (cluster.now().ms() - waiting_since_ms < job.timeout_ms) continue;
      report_poll_failure();
      co_return 0;
    }
    if (const auto code = co_await write_records(consumer, job, *records)) co_return *code;
    waiting_since_ms = cluster.now().ms();
  }
  co_return 0;
}

Task<int> consume(Session session, Job& job, client::ConsumerConfig config, StopSignal& signal) {
  if (const auto opened = job.deserializer ? job.deserializer->open(session.shards.at(0)) : Result<>(); !opened) {
    co_return exit_with(opened.error().message);
  }
  Consumer consumer(session.cluster, std::move(config));
  signal.handler = [&consumer] { consumer.wakeup(); };
  start(consumer, job);
  const int code = co_await write_all(consumer, session.cluster, job, signal);
  signal.handler = nullptr;
  if (job.deserializer) job.deserializer->close();
  report_count(job.count);
  // Without a group there is nothing that the broker has to hear.
  end_within(job.partition ? kLongestClosingAlone : kLongestClosing, code);
  co_await consumer.close();
  co_return code;
}

Checked<int> run(const ParsedOptions& options, const ConsumerPlugin& plugin) {
  DOHLE_TRY(check(options));
  DOHLE_ASSIGN(const auto properties, consumer_properties(options, plugin));
  DOHLE_ASSIGN(auto job, job_of(options, plugin));
  DOHLE_ASSIGN(auto config, client::ConsumerConfig::from(properties));
  StopSignal signal;
  const auto work = [&](Session session) { return consume(session, job, std::move(config), signal); };
  const auto code = with_clients(properties, work, &signal);
  if (options.has("enable-systest-events")) std::puts("shutdown_complete");
  return code;
}

}  // namespace

int run_console_consumer_with(const Arguments& arguments, const ConsumerPlugin& plugin) {
  return run_tool(parser(plugin), arguments, [&](const ParsedOptions& options) { return run(options, plugin); });
}

int run_console_consumer(const Arguments& arguments) {
  return run_console_consumer_with(
      arguments, {"This tool helps to read data from Kafka topics and outputs it to standard output.", "", "", {}});
}

}  // namespace dohle::app
