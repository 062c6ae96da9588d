// kafka-console-share-consumer: prints the records of a topic as a member of a share group.
#include <chrono>
#include <cstdio>
#include <limits>
#include <utility>

#include <client/share_consumer.h>
#include <fmt/core.h>

#include "cli/closing.h"
#include "cli/tool.h"
#include "console/console_consuming.h"
#include "tools.h"

namespace dohle::app::console_tool {

using client::AcknowledgeType;
using client::ShareConsumer;

namespace {

constexpr auto kCloseTimeout = std::chrono::seconds(5);

OptionParser share_parser() {
  std::vector<Option> own = {
      {"consumer-config", Takes::kText, "config file", "(DEPRECATED) The same as --command-config."},
      {"reject", Takes::kNothing, "", "Reject each record after printing it, instead of accepting it."},
      {"release", Takes::kNothing, "", "Release each record after printing it, so that it is delivered again."},
      {"reject-message-on-error", Takes::kNothing, "", "Reject a record that cannot be formatted, and continue."},
      {"group", Takes::kText, "share group id", "The share group to join. (default: console-share-consumer)"}};
  return {"This tool helps to read data from Kafka topics using share groups and outputs it to standard output.",
          consumer_options(""), own};
}

class SharePrinter {
 public:
  SharePrinter(const ParsedOptions& options, MessageFormatter formatter)
      : options_(options), formatter_(std::move(formatter)), max_messages_(options.number("max-messages", -1)) {
    if (options.has("reject")) type_ = AcknowledgeType::kReject;
    if (options.has("release")) type_ = AcknowledgeType::kRelease;
  }

  StopSignal signal;

  // Returns the exit code.
  Task<int> run(client::Cluster& cluster, client::ShareConsumerConfig config) {
    ShareConsumer consumer(cluster, std::move(config));
    signal.handler = [&consumer] { consumer.wakeup(); };
    consumer.subscribe({options_.text("topic", "")});
    const int code = co_await print_all(consumer);
    signal.handler = nullptr;
    report_count(count_);
    end_within(kCloseTimeout, code);
    co_await consumer.close();
    co_return code;
  }

 private:
  // Returns the exit code, which is 0 after --timeout-ms.
  Task<int> print_all(ShareConsumer& consumer) {
    std::int64_t timeout_ms = options_.number("timeout-ms", -1);
    if (timeout_ms < 0) timeout_ms = std::numeric_limits<std::int64_t>::max();
    while (count_ != max_messages_ && signal.number == 0) {
      const auto records = co_await consumer.poll(timeout_ms);
      if (signal.number != 0) break;
      if (!records) {
        report_poll_failure(records.error().message);
        co_return 1;
      }
      if ((*records)->empty()) {
        report_poll_failure();
        break;
      }
      if (const auto code = print(consumer, **records)) co_return *code;
    }
    co_return signal.exit_code();
  }

  // Acknowledges the records only after they are written; closing releases the others. Returns an exit code to stop.
  std::optional<int> print(ShareConsumer& consumer, const client::ConsumerRecords& records) {
    std::string out;
    std::vector<AcknowledgeType> types;
    std::optional<int> code;
    while (types.size() < records.size() && count_ != max_messages_ && !code) {
      ++count_;
      const Result<> formatted = format_record(formatter_, records[types.size()], out);
      if (formatted) {
        types.push_back(type_);
      } else if (options_.has("reject-message-on-error")) {
        fmt::print(stderr, "ERROR Error processing message, rejecting this message: {}\n", formatted.error().message);
        types.push_back(AcknowledgeType::kReject);
      } else {
        fmt::print(stderr, "ERROR Error processing message: {}\n", formatted.error().message);
        code = 1;
      }
    }
    if (!write_output(out)) return 0;
    for (std::size_t i = 0; i < types.size(); ++i) {
      const auto done = consumer.acknowledge(records[i].topic, records[i].partition, records[i].offset, types[i]);
      DOHLE_CHECK(done.has_value());
    }
    return code;
  }

  const ParsedOptions& options_;
  MessageFormatter formatter_;
  std::int64_t max_messages_;
  AcknowledgeType type_ = AcknowledgeType::kAccept;
  std::int64_t count_ = 0;
};

// In this tool's complaint the deprecated option comes first.
Checked<std::string_view> share_spelling(const ParsedOptions& options, std::string_view name,
                                         std::string_view old_name) {
  if (options.count({name, old_name}) < 2) return spelling(options, name, old_name, kOptionDeprecated);
  return complain_with_usage(fmt::format("Options --{} and --{} cannot be specified together.", old_name, name));
}

Checked<client::Properties> share_properties(const ParsedOptions& options) {
  DOHLE_ASSIGN(const auto property, share_spelling(options, "command-property", "consumer-property"));
  DOHLE_ASSIGN(const auto config, share_spelling(options, "command-config", "consumer-config"));
  DOHLE_ASSIGN(client::Properties out, client_properties(options, config, property, "consumer-config"));
  out.try_emplace("client.id", "console-share-consumer");
  out.try_emplace("group.id", "console-share-consumer");
  out["share.acknowledgement.mode"] = "explicit";
  return out;
}

Checked<int> run_share(const ParsedOptions& options) {
  if (options.text("topic", "").empty()) return complain_with_usage("--topic is a required argument", {"topic"});
  DOHLE_TRY(require(options, {"bootstrap-server"}));
  if (options.count({"reject", "release"}) == 2) {
    return complain_with_usage("At most one of --reject and --release may be specified.");
  }
  DOHLE_ASSIGN(const client::Properties properties, share_properties(options));
  DOHLE_ASSIGN(const auto property, share_spelling(options, "formatter-property", "property"));
  DOHLE_ASSIGN(const client::Properties formatting, formatter_properties(options, property));
  DOHLE_ASSIGN(auto formatter, MessageFormatter::make(options.text("formatter", kDefaultFormatter), formatting));
  DOHLE_ASSIGN(const auto config, client::ShareConsumerConfig::from(properties));
  SharePrinter printer(options, std::move(formatter));
  auto code =
      with_clients(properties, [&](Session session) { return printer.run(session.cluster, config); }, &printer.signal);
  if (options.has("enable-systest-events")) std::puts("shutdown_complete");
  return code;
}

}  // namespace
}  // namespace dohle::app::console_tool

int dohle::app::run_console_share_consumer(const Arguments& arguments) {
  return run_tool(console_tool::share_parser(), arguments, console_tool::run_share);
}
