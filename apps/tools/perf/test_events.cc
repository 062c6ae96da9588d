#include "perf/test_events.h"

#include <cstdio>
#include <utility>

#include <fmt/core.h>
#include <runtime/live/system.h>

#include "console/record_decoders.h"

namespace dohle::app {

void print_event(std::string_view name, EventFields fields) {
  static const auto kClock = runtime::make_system_clock();
  fields.insert(fields.begin(), {{"timestamp", kClock->wall_ms()}, {"name", name}});
  fmt::print("{}\n", Json::object(std::move(fields)).dump());
  std::fflush(stdout);
}

Json partition_json(const TopicPartition& partition, EventFields fields) {
  fields.insert(fields.begin(), {{"topic", partition.topic}, {"partition", partition.partition}});
  return Json::object(std::move(fields));
}

EventFields record_fields(const client::ConsumerRecord& record) {
  const auto text_of = [](const std::optional<Bytes>& bytes) {
    return bytes ? Json(java_text(*bytes)) : Json();
  };
  return {{"key", text_of(record.key)},
          {"value", text_of(record.value)},
          {"topic", record.topic},
          {"partition", std::int64_t{record.partition}},
          {"offset", record.offset}};
}

}  // namespace dohle::app
