#include "connectors/mysql/history_topic.h"

#include <chrono>
#include <utility>

#include <fmt/format.h>

#include <base/property_lists.h>

namespace dohle::connect::debezium::mysql {

HistoryTopic::HistoryTopic(const Config& config, runtime::Cancellation& interruption)
    : config_(config), interruption_(interruption), topic_(config.text("schema.history.internal.kafka.topic")) {}

kafka::Settings HistoryTopic::settings_of(std::string_view client) const {
  kafka::Settings out;
  out["bootstrap.servers"] = config_.text("schema.history.internal.kafka.bootstrap.servers");
  out["client.id"] = config_.text("topic.prefix") + "-schemahistory";
  for (const auto& [key, value] : settings_under(config_.all(), fmt::format("schema.history.internal.{}.", client))) {
    out[key] = value;
  }
  return out;
}

Result<> HistoryTopic::with_topic_name(Result<> result) const {
  if (result) return result;
  return fail(result.error().code,
              fmt::format("schema history topic {} at {}: {}", topic_,
                          config_.text("schema.history.internal.kafka.bootstrap.servers"), result.error().message));
}

Result<> HistoryTopic::append(const std::vector<std::string>& records) {
  if (records.empty()) return {};
  Result<> done = append_records(records);
  if (!done) producer_.reset();
  return with_topic_name(std::move(done));
}

Result<> HistoryTopic::open() {
  if (is_open_) return {};
  auto admin = kafka::Admin::open(settings_of("producer"));
  if (!admin) return with_topic_name(fail(Errc::kInvalidConfig, admin.error().message));
  const auto created =
      wait_for(admin->create_topic(
                   {.name = topic_,
                    .partitions = 1,
                    .configs = {{"cleanup.policy", "delete"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}}}),
               interruption_);
  // It may exist already, and then the user needs no right to create it.
  is_open_ = created || (!interruption_.is_cancelled() && wait_for(admin->describe_topic(topic_), interruption_));
  return is_open_ ? Result<>() : with_topic_name(fail(created.error()));
}

Result<> HistoryTopic::read_records(HistoryReplay& replay) {
  kafka::Settings settings = settings_of("consumer");
  settings.erase("group.id");
  settings["auto.offset.reset"] = "earliest";
  DOHLE_ASSIGN(kafka::Consumer consumer, open_client<kafka::Consumer>(settings));
  const kafka::TopicPartition partition{topic_, 0};
  consumer.assign({partition});
  consumer.seek_to_beginning();
  DOHLE_ASSIGN(auto ends, wait_for(consumer.end_offsets({partition}), interruption_));
  while (!interruption_.is_cancelled()) {
    DOHLE_ASSIGN(const std::int64_t position, wait_for(consumer.position(partition), interruption_));
    if (position >= ends[partition]) return {};
    DOHLE_ASSIGN(const kafka::Records records, wait_for(consumer.poll(std::chrono::milliseconds(200)), interruption_));
    for (const auto& record : records) {
      if (!record.value.is_null()) DOHLE_TRY(replay.take(record.value.str()));
    }
  }
  return fail(Errc::kClosed, "the task is stopping");
}

Result<> HistoryTopic::append_records(const std::vector<std::string>& records) {
  if (!producer_) {
    DOHLE_ASSIGN(producer_, open_client<kafka::Producer>(settings_of("producer")));
  }
  constexpr std::size_t kMaxInFlight = 100;  // so that the producer's buffer does not fill
  std::vector<kafka::Future<kafka::RecordMetadata>> sent;
  for (const std::string& record : records) {
    sent.push_back(producer_->send({.topic = topic_, .partition = 0, .value = kafka::Bytes(record)}));
    if (sent.size() < kMaxInFlight && &record != &records.back()) continue;
    for (auto& one : std::exchange(sent, {})) DOHLE_TRY(wait_for(std::move(one), interruption_));
  }
  return {};
}

}  // namespace dohle::connect::debezium::mysql
