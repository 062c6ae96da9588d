// The parts of kafka-consumer-perf-test and kafka-share-consumer-perf-test that are the same.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <client/consumer.h>

#include "cli/tool.h"
#include "perf/perf_text.h"

namespace dohle::app {

struct ConsumerPerfJob {
  const ParsedOptions& options;
  std::int64_t records = options.number(options.has("messages") ? "messages" : "num-records", 0);
  std::int64_t timeout_ms = options.number("timeout", 10'000);
  std::int64_t interval_ms = options.number("reporting-interval", 5'000);
  bool detailed = options.has("show-detailed-stats");
  std::string date_format = options.text("date-format", "yyyy-MM-dd HH:mm:ss:SSS");
};

// The options that both tools have.
[[nodiscard]] std::vector<Option> consumer_perf_options();
// Also prints the warnings about deprecated options.
[[nodiscard]] Checked<> check_consumer_perf(const ParsedOptions& options);
[[nodiscard]] Checked<client::Properties> consumer_perf_properties(const ParsedOptions& options);

void count_records(const client::ConsumerRecords& records, ConsumerStats& stats);
void warn_if_incomplete(const ConsumerPerfJob& job, const ConsumerStats& stats);

}  // namespace dohle::app
