#include "runtime/dead_letters.h"

#include <utility>

#include <fmt/format.h>

namespace dohle::connect {
namespace {

kafka::Bytes view_of(const std::optional<std::string>& text) { return text ? kafka::Bytes(*text) : kafka::Bytes(); }

}  // namespace

kafka::ProducerRecord view_of(const kafka::OutgoingRecord& record) {
  kafka::ProducerRecord out{.topic = record.topic,
                            .partition = record.partition,
                            .timestamp_ms = record.timestamp_ms,
                            .key = view_of(record.key),
                            .value = view_of(record.value)};
  for (const auto& [key, value] : record.headers) out.headers.push_back({key, view_of(value)});
  return out;
}

std::string trouble_with(std::string_view record, const Stage& stage, std::string_view why) {
  if (stage.class_name.empty()) return fmt::format("{}: {}", record, why);
  return fmt::format("{} failed in {}: {}", record, stage.class_name, why);
}

Result<std::optional<DeadLetters>> DeadLetters::open(const TaskId& id, const Config& config, const PropertyMap& worker,
                                                     TaskClients& clients, runtime::Cancellation& interruption) {
  const std::string& topic = config.text("errors.deadletterqueue.topic.name");
  if (topic.empty() || !config.is("errors.tolerance", "all")) return std::nullopt;
  const std::int64_t replicas = config.number("errors.deadletterqueue.topic.replication.factor");
  const auto created = clients.create_topic(
      client_settings(worker, "admin", config.all()),
      {.name = topic, .partitions = 1, .replication_factor = static_cast<std::int16_t>(replicas)}, interruption);
  if (!created) {
    return fail(created.error().code, fmt::format(
        "the dead letter queue topic, {}, cannot be created with {} replicas: {}",
                                                  topic, replicas, created.error().message));
  }
  return DeadLetters(id, topic, config.flag("errors.deadletterqueue.context.headers.enable"),
                     config.text("connector.class"));
}

kafka::OutgoingRecord DeadLetters::letter(kafka::OutgoingRecord record, Place place, const Stage& stage,
                                          const Error& why) const {
  const std::string topic = std::exchange(record.topic, topic_);
  record.partition.reset();
  if (!with_reason_) return record;
  const std::string prefix = "__connect.errors.";
  const bool is_data = why.code == Errc::kMalformed;
  const auto add = [&](std::string_view name, std::string value) {
    record.headers.emplace_back(prefix + std::string(name), std::move(value));
  };
  add("topic", topic);
  add("partition", std::move(place.partition));
  add("offset", std::move(place.offset));
  add("connector.name", id_.connector);
  add("task.id", std::to_string(id_.task));
  add("stage", std::string(stage.name));
  add("class.name", stage.class_name.empty() ? class_name_ : std::string(stage.class_name));
  add("exception.class.name",
      is_data ? "org.apache.kafka.connect.errors.DataException" : "org.apache.kafka.connect.errors.ConnectException");
  add("exception.message", why.message);
  return record;
}

}  // namespace dohle::connect
