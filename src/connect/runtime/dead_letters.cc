#include "runtime/dead_letters.h"

#include <utility>

#include <fmt/format.h>

namespace dohle::connect {

kafka::ProducerRecord view_of(const kafka::OutgoingRecord& record) {
  const auto bytes = [](const auto& text) { return text ? kafka::Bytes(*text) : kafka::Bytes(); };
  kafka::ProducerRecord out{.topic = record.topic,
                            .partition = record.partition,
                            .timestamp_ms = record.timestamp_ms,
                            .key = bytes(record.key),
                            .value = bytes(record.value)};
  for (const auto& [key, value] : record.headers) out.headers.push_back({key, bytes(value)});
  return out;
}

std::string trouble_with(std::string_view record, const Stage& stage, std::string_view why) {
  if (stage.class_name.empty()) return fmt::format("{}: {}", record, why);
  return fmt::format("{} failed in {}: {}", record, stage.class_name, why);
}

kafka::OutgoingRecord dead_letter(const TaskId& id, const Config& config, kafka::OutgoingRecord record,
                                  RecordOrigin place, const Stage& stage, const Error& why) {
  const std::string topic = std::exchange(record.topic, config.text("errors.deadletterqueue.topic.name"));
  record.partition.reset();
  if (!config.flag("errors.deadletterqueue.context.headers.enable")) return record;
  const std::string prefix = "__connect.errors.";
  const bool is_data = why.code == Errc::kMalformed;
  const auto add = [&](std::string_view name, std::string value) {
    record.headers.emplace_back(prefix + std::string(name), std::move(value));
  };
  add("topic", topic);
  add("partition", std::move(place.partition));
  add("offset", std::move(place.offset));
  add("connector.name", id.connector);
  add("task.id", std::to_string(id.task));
  add("stage", std::string(stage.name));
  add("class.name", stage.class_name.empty() ? config.text("connector.class") : std::string(stage.class_name));
  add("exception.class.name",
      is_data ? "org.apache.kafka.connect.errors.DataException" : "org.apache.kafka.connect.errors.ConnectException");
  add("exception.message", why.message);
  return record;
}

}  // namespace dohle::connect
