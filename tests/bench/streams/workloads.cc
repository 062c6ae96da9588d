// workloads NAME APPLICATION_ID BOOTSTRAP STATE_DIR RECORDS [MEMORY_BYTES]: as Workloads.java. Ends when its tasks have
// processed RECORDS, those of repartition topics included; with 0, when they are restored.
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <string>
#include <thread>

#include <dohle/streams/builder.h>
#include <dohle/streams/kafka_streams.h>

#include "word_count.h"

namespace {

dohle::streams::Topology topology_of(const std::string& name) {
  using namespace dohle::streams;
  using std::string;
  if (name == "count") return word_count_topology();
  StreamsBuilder builder;
  if (name == "copy" || name == "large") {
    const auto rows = builder.stream<string, string>("large");
    if (name == "copy") rows.to("results");
    if (name == "large") rows.group_by_key().reduce([](const string& /*old*/, const string& row) { return row; });
    return builder.build();
  }
  const auto events = builder.stream<string, string>("events");
  const auto both = [](const string& left, const string& right) { return left + right; };
  const std::chrono::hours hour(1);
  if (name == "window") {
    events.group_by_key()
        .windowed_by(TimeWindows::of_size_and_grace(std::chrono::minutes(1), hour))
        .count()
        .to_stream()
        .map([](const Windowed<string>& key, std::int64_t count) { return std::pair(key.key, std::to_string(count)); })
        .to("results");
  } else if (name == "table") {
    events
        .left_join(builder.table<string, string>("others"),
                   [](const string& left, Nullable<string> right) { return left + right.value_or(""); })
        .to("results");
  } else {
    events.join(builder.stream<string, string>("others"), both, JoinWindows::of_time_difference_and_grace(hour, hour))
        .to("results");
  }
  return builder.build();
}

}  // namespace

int main(int argc, char** argv) {
  using dohle::streams::State;
  if (argc != 6 && argc != 7) return 2;
  dohle::Settings settings = {{"application.id", argv[2]}, {"bootstrap.servers", argv[3]}, {"state.dir", argv[4]}};
  settings["processing.guarantee"] = "at_least_once";  // Java's default
  if (argc == 7) settings["state.memory.max.bytes"] = argv[6];
  auto streams = dohle::streams::KafkaStreams::open(topology_of(argv[1]), settings);
  if (!streams) return std::fprintf(stderr, "%s\n", streams.error().message.c_str()), 1;
  if (!streams->start()) return 1;
  const double records = std::stod(argv[5]);
  while (streams->state() == State::kRebalancing ||
         (streams->state() == State::kRunning && streams->metrics()["process-total"] < records)) {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  return streams->close() ? 0 : 1;
}
