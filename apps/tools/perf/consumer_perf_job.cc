#include "perf/consumer_perf_job.h"

#include <cstdio>

#include <fmt/core.h>

namespace dohle::app {

std::vector<Option> consumer_perf_options() {
  return {{"bootstrap-server", Takes::kText, "server to connect to", "REQUIRED: The server(s) to connect to."},
          {"topic", Takes::kText, "topic", "The topic to consume from."},
          {"command-property", Takes::kText, "prop1=val1", "Settings of the consumer.", true},
          {"socket-buffer-size", Takes::kInt, "size", "Accepted and without effect: the kernel sizes the buffer."},
          {"consumer.config", Takes::kText, "config file", "(DEPRECATED) The same as --command-config."},
          {"command-config", Takes::kText, "config file", "Properties file for the consumer."},
          {"show-detailed-stats", Takes::kNothing, "", "Report each reporting interval."},
          {"timeout", Takes::kLong, "milliseconds", "Exit if no record arrives for this long. (default: 10000)"},
          {"messages", Takes::kLong, "count", "(DEPRECATED) The same as --num-records."},
          {"num-records", Takes::kLong, "count", "REQUIRED: The number of records to consume."},
          {"reporting-interval", Takes::kLong, "interval_ms", "How often to report progress. (default: 5000)"},
          {"date-format", Takes::kText, "date format", "The date format. (default: yyyy-MM-dd HH:mm:ss:SSS)"},
          {"hide-header", Takes::kNothing, "", "Omit the header."}};
}

Checked<> check_consumer_perf(const ParsedOptions& options) {
  DOHLE_TRY(require_one(options, {"messages", "num-records"}));
  DOHLE_TRY(forbid(options, "consumer.config", {"command-config"}));
  if (options.number("reporting-interval", 1) <= 0) return complain("Reporting interval must be greater than 0.");
  if (options.has("messages")) std::puts("Warning: --messages is deprecated. Use --num-records instead.");
  if (options.has("consumer.config"))
    std::puts("Warning: --consumer.config is deprecated. Use --command-config instead.");
  return {};
}

Checked<client::Properties> consumer_perf_properties(const ParsedOptions& options) {
  const std::string_view file_option = options.has("consumer.config") ? "consumer.config" : "command-config";
  DOHLE_ASSIGN(client::Properties out, merged_properties(options, file_option, "command-property"));
  out["bootstrap.servers"] = options.text("bootstrap-server", "");
  out["check.crcs"] = "false";
  return out;
}

void count_records(const client::ConsumerRecords& records, ConsumerStats& stats) {
  for (const auto& record : records) {
    ++stats.records;
    if (record.key) stats.bytes += static_cast<std::int64_t>(record.key->size());
    if (record.value) stats.bytes += static_cast<std::int64_t>(record.value->size());
  }
}

void warn_if_incomplete(const ConsumerPerfJob& job, const ConsumerStats& stats) {
  if (stats.records >= job.records) return;
  fmt::print(
      "WARNING: Exiting before consuming the expected number of records: timeout ({} ms) exceeded. You can use the "
      "--timeout option to increase the timeout.\n",
      job.timeout_ms);
}

}  // namespace dohle::app
