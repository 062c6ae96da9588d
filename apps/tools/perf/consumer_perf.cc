// kafka-consumer-perf-test: reads records as fast as it can and tells how fast that was.
#include <cstdio>
#include <set>

#include <client/consumer.h>
#include <fmt/core.h>
#include <runtime/live/system.h>

#include "cli/name_matcher.h"
#include "cli/tool.h"
#include "perf/consumer_perf_job.h"
#include "perf/perf_text.h"
#include "tools.h"

namespace dohle::app {

using client::Consumer;
using client::Properties;

namespace {

constexpr std::int64_t kPollMs = 100;
constexpr std::uint64_t kRandomGroups = 100'000;

OptionParser parser() {
  std::vector<Option> own = {
      {"include", Takes::kText, "Java regex (String)", "A regular expression for the topics to consume from."},
      {"group", Takes::kText, "gid", "The group id. (default: generated)"},
      {"fetch-size", Takes::kInt, "size", "max.partition.fetch.bytes. (default: 1048576)"},
      {"from-latest", Takes::kNothing, "", "Start at the latest offset if none is committed."},
      {"print-metrics", Takes::kNothing, "", "Print out the metrics; there are none yet."}};
  return {"This tool is used to verify the consumer performance.", consumer_perf_options(), own};
}

Checked<Properties> properties_of(const ParsedOptions& options) {
  DOHLE_ASSIGN(Properties out, consumer_perf_properties(options));
  const auto random = runtime::make_system_random();
  out["group.id"] = options.text("group", fmt::format("perf-consumer-{}", random->below(kRandomGroups)));
  out["max.partition.fetch.bytes"] = options.text("fetch-size", "1048576");
  out["auto.offset.reset"] = options.has("from-latest") ? "latest" : "earliest";
  out.try_emplace("client.id", "perf-consumer-client");
  out.try_emplace("isolation.level", "read_uncommitted");  // as in Kafka's tool
  return out;
}

// False when a poll failed.
Task<bool> read_records(client::Cluster& cluster, Consumer& consumer, const ConsumerPerfJob& job,
                        ConsumerStats& stats) {
  ConsumerStats reported;
  std::int64_t reported_ms = cluster.now().ms();
  std::int64_t consumed_ms = reported_ms;
  std::int64_t now_ms = reported_ms;
  while (stats.records < job.records && now_ms - consumed_ms <= job.timeout_ms) {
    const auto records = co_await consumer.poll(kPollMs);
    if (!records) {
      fmt::print(stderr, "{}\n", exception_text(records.error()));
      co_return false;
    }
    now_ms = cluster.now().ms();
    if (records->empty()) continue;
    consumed_ms = now_ms;
    count_records(*records, stats);
    if (now_ms - reported_ms < job.interval_ms) continue;
    if (job.detailed) {
      const std::string time = format_date(job.date_format, cluster.shard().clock().wall_ms());
      fmt::print("{}\n", consumer_progress(stats, reported, time, now_ms - reported_ms));
      std::fflush(stdout);
    }
    reported = stats;
    reported_ms = now_ms;
  }
  warn_if_incomplete(job, stats);
  co_return true;
}

Task<int> consume(client::Cluster& cluster, ConsumerPerfJob job, NameMatcher includes, client::ConsumerConfig config) {
  ConsumerStats stats;
  Consumer consumer(cluster, std::move(config));
  std::set<TopicPartition> owned;
  std::int64_t unassigned_since_ms = cluster.now().ms();
  const auto assigned = [&](const std::vector<TopicPartition>& partitions) {
    if (owned.empty()) stats.joining_ms += cluster.now().ms() - unassigned_since_ms;
    owned.insert(partitions.begin(), partitions.end());
  };
  const auto revoked = [&](const std::vector<TopicPartition>& partitions) {
    for (const auto& partition : partitions) owned.erase(partition);
    if (owned.empty()) unassigned_since_ms = cluster.now().ms();
  };
  const client::RebalanceListener listener{.assigned = assigned, .revoked = revoked, .lost = revoked};
  if (job.options.has("topic")) {
    consumer.subscribe(job.options.all("topic"), listener);
  } else {
    consumer.subscribe(includes, listener);
  }
  runtime::Clock& clock = cluster.shard().clock();
  const std::int64_t start_ms = cluster.now().ms();
  const std::string start = format_date(job.date_format, clock.wall_ms());
  const bool done = co_await read_records(cluster, consumer, job, stats);
  const std::int64_t elapsed_ms = cluster.now().ms() - start_ms;
  if (done && !job.detailed) {
    fmt::print("{}\n", consumer_total(stats, start, format_date(job.date_format, clock.wall_ms()), elapsed_ms));
  }
  co_await consumer.close();
  co_return done ? 0 : 1;
}

Checked<int> run(const ParsedOptions& options) {
  DOHLE_TRY(require(options, {"bootstrap-server"}));
  DOHLE_TRY(require_one(options, {"topic", "include"}));
  DOHLE_TRY(check_consumer_perf(options));
  DOHLE_ASSIGN(const auto properties, properties_of(options));
  DOHLE_ASSIGN(const auto includes, name_matcher(options.text("include", ".*")));
  const ConsumerPerfJob job{options};
  DOHLE_ASSIGN(const auto config, client::ConsumerConfig::from(properties));
  if (!options.has("hide-header")) fmt::print("{}\n", consumer_header(job.detailed));
  return with_clients(properties, [&](Session session) { return consume(session.cluster, job, includes, config); });
}

}  // namespace

int run_consumer_perf(const Arguments& arguments) { return run_tool(parser(), arguments, run); }

}  // namespace dohle::app
