#include "perf/test_events.h"

#include <cstdio>
#include <iterator>
#include <utility>

#include <fmt/core.h>

#include "console/record_decoders.h"

namespace dohle::app {

void print_event(std::int64_t now_ms, std::string_view name, EventFields fields) {
  EventFields out{{"timestamp", now_ms}, {"name", name}};
  out.insert(out.end(), std::make_move_iterator(fields.begin()), std::make_move_iterator(fields.end()));
  fmt::print("{}\n", Json::object(std::move(out)).dump());
  std::fflush(stdout);
}

EventFields place_of(std::string_view topic, std::int32_t partition) {
  return {{"topic", topic}, {"partition", std::int64_t{partition}}};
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
