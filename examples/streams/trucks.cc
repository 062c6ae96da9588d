// trucks BOOTSTRAP [key=value ...]
// The top speed of each truck in each minute, with its driver. All topics are keyed by truck:
//   truck-positions  {"latitude": 52.5, "longitude": 13.4, "speed": 71}
//   truck-drivers    Anna
//   truck-speeds     {"driver": "Anna", "minute_ms": 1700000040000, "top_speed": 71}
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include <dohle/streams/builder.h>
#include <dohle/streams/json.h>

#include "application.h"

struct Position {
  double latitude = 0;
  double longitude = 0;
  int speed = 0;
  static void json_fields(auto& self, auto& field) {
    field("latitude", self.latitude);
    field("longitude", self.longitude);
    field("speed", self.speed);
  }
};

struct Report {
  std::string driver = {};
  std::int64_t minute_ms = 0;
  int top_speed = 0;
  static void json_fields(auto& self, auto& field) {
    field("driver", self.driver);
    field("minute_ms", self.minute_ms);
    field("top_speed", self.top_speed);
  }
};

int main(int argc, char** argv) {
  using namespace dohle::streams;
  using namespace std::chrono_literals;

  StreamsBuilder builder;
  const auto drivers = builder.table<std::string, std::string>("truck-drivers", {.name = "drivers"});
  builder.stream<std::string, Position>("truck-positions")
      .group_by_key()
      .windowed_by(TimeWindows::of_size_and_grace(1min, 10s))
      .aggregate([] { return 0; }, [](const Position& position, int top) { return std::max(top, position.speed); },
                 {.name = "top-speeds"})
      .to_stream()
      .map([](const Windowed<std::string>& truck, int top) {
        return std::pair(truck.key, Report{.minute_ms = truck.window.start_ms, .top_speed = top});
      })
      .left_join(drivers,
                 [](Report report, Nullable<std::string> driver) {
                   report.driver = driver.value_or("unknown");
                   return report;
                 })
      .to("truck-speeds");
  return run_application(builder.build(), {{"application.id", "trucks"}}, argc, argv);
}
