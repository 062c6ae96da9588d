// Counts the keys of `in` into `out`, and prints its metrics while it runs.
// With the last argument client.id=global, it also joins them with the global table `names`.
// With client.id=word-counts, that is the name of the store.
#include <chrono>
#include <cstdio>
#include <string>
#include <thread>

#include <dohle/streams/builder.h>

#include "application.h"

int main(int argc, char** argv) {
  using namespace dohle::streams;
  StreamsBuilder builder;
  const auto input = builder.stream<std::string, std::string>("in");
  const std::string variant = argv[argc - 1];
  if (variant == "client.id=global") {
    const auto first = [](const std::string& one, const std::string& /*other*/) { return one; };
    input.join(
        builder.global_table<std::string, std::string>("names", {.name = "names", .store_type = StoreType::kInMemory}),
        first, first);
  }
  const std::string store = variant == "client.id=word-counts" ? "word-counts" : "counts";
  input.group_by_key().count({.name = store}).to_stream().to("out");
  const auto print = [](KafkaStreams& streams, dohle::Settings& /*settings*/) {
    while (streams.state() == State::kRunning || streams.state() == State::kRebalancing) {
      std::fputs(streams.prometheus_metrics().c_str(), stderr);
      std::this_thread::sleep_for(std::chrono::milliseconds(300));
    }
  };
  return run_application(builder.build(), {{"application.id", "app"}, {"commit.interval.ms", "200"}}, argc, argv,
                         print);
}
