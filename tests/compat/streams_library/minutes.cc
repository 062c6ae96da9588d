// Counts the records of `clicks` by value and minute, and writes the final counts to `minutes`.
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include <dohle/streams/builder.h>

#include "application.h"

int main(int argc, char** argv) {
  namespace streams = dohle::streams;
  streams::StreamsBuilder builder;
  builder.stream<std::string, std::string>("clicks")
      .group_by([](const std::string& page) { return page; }, {.name = "pages"})
      .windowed_by(streams::TimeWindows::of_size_and_grace(std::chrono::minutes(1), std::chrono::seconds(10)))
      .count({.name = "counts"})
      .suppress(streams::Suppressed::until_window_closes())
      .to_stream()
      .map([](const streams::Windowed<std::string>& page, std::int64_t count) {
        return std::pair(page.key + "@" + std::to_string(page.window.start_ms), std::to_string(count));
      })
      .to("minutes");
  return run_application(builder.build(), {{"application.id", "minutes"}}, argc, argv);
}
