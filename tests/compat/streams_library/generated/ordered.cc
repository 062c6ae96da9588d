// The simulator's workload `ordered` against a real broker.
//   streams_ordered SEED WALL_MS                       prints the case, one fact on each line
//   streams_ordered SEED WALL_MS BOOTSTRAP STATE_DIR   runs its topology as the application `ordered`, exactly once
#include <cstdint>
#include <cstdio>
#include <exception>
#include <span>
#include <string>
#include <vector>

#include <dohle/streams/kafka_streams.h>
#include <fmt/format.h>
#include <runtime/memory/seeded_random.h>

#include "core/topology_plan.h"
#include "streams_workload.h"

namespace {

void print_records(const std::vector<dohle::scenarios::StreamsInput>& records) {
  for (const auto& record : records) {
    fmt::print("record {} {} {} {}\n", record.topic, record.partition.value_or(0), record.timestamp_ms,
               record.value.value_or(""));
  }
}

void print_case(dohle::scenarios::StreamsWorkload& workload, std::int64_t wall_ms) {
  constexpr int kSteps = 300;
  fmt::print("case {}\npartitions {}\n", workload.description, workload.partitions);
  const auto plan = *dohle::v1::streams::detail::plan_topology(workload.topology(""), workload.settings);
  for (const auto& subtopology : plan->subtopologies) {
    for (const std::string& topic : subtopology.source_topics) {
      fmt::print("source {} {}\n", topic, subtopology.repartition_sink_topics.front());
    }
  }
  print_records(workload.backlog());
  for (int step = 0; step < kSteps; ++step) print_records(workload.next_input(wall_ms));
  print_records(workload.last_input(wall_ms));
  for (const auto& [row, count] : workload.counts) fmt::print("result {} {}\n", row, count);
}

}  // namespace

int main(int argc, char** argv) try {
  const std::span arguments(argv, argc);
  if (argc != 3 && argc != 5) return 2;
  dohle::runtime::SeededRandom random(std::stoull(arguments[1]));
  const std::int64_t wall_ms = std::stoll(arguments[2]);
  const auto workload = dohle::scenarios::draw_ordered_workload(random, wall_ms, /*has_bursts=*/false);
  workload->settings["application.id"] = "ordered";
  if (argc == 3) {
    print_case(*workload, wall_ms);
    return 0;
  }
  workload->settings["bootstrap.servers"] = arguments[3];
  workload->settings["state.dir"] = arguments[4];
  workload->settings["processing.guarantee"] = "exactly_once_v2";
  auto streams = dohle::v1::streams::KafkaStreams::open(workload->topology(""), workload->settings);
  return streams && streams->start() && streams->wait() ? 0 : 1;
} catch (const std::exception& failure) {
  (void)std::fputs(failure.what(), stderr);
  return 1;
}
