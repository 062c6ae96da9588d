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
  std::int64_t records = 0;
  std::int64_t timeout_ms = 10'000;
  std::int64_t interval_ms = 5'000;
  bool detailed = false;
  std::string date_format;
};

// The options that both tools have, followed by `own`.
[[nodiscard]] std::vector<Option> consumer_perf_options(std::vector<Option> own);
// Also prints the warnings about deprecated options.
[[nodiscard]] Checked<> check_consumer_perf(const ParsedOptions& options);
[[nodiscard]] Checked<client::Properties> consumer_perf_properties(const ParsedOptions& options);
[[nodiscard]] ConsumerPerfJob consumer_perf_job(const ParsedOptions& options);

void count_records(const client::ConsumerRecords& records, ConsumerStats& stats);
void warn_if_incomplete(const ConsumerPerfJob& job, const ConsumerStats& stats);

}  // namespace dohle::app
