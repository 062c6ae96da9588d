// HistoryTopic: the Kafka topic of schema.history.internal.kafka.topic. Blocks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <base/result.h>
#include <connect/connector.h>

#include "api/clients.h"
#include "connectors/mysql/schema_history.h"

namespace dohle::connect::debezium::mysql {

class HistoryTopic {
 public:
  // The arguments must outlive this.
  HistoryTopic(const Config& config, runtime::Cancellation& interruption);

  // Creates the topic, with unlimited retention, if it is missing. Comes before the other calls.
  [[nodiscard]] Result<> open();
  // Passes all records to `replay`.
  [[nodiscard]] Result<> read(HistoryReplay& replay) { return with_topic_name(read_records(replay)); }
  // Returns when the brokers have acknowledged the records.
  [[nodiscard]] Result<> append(const std::vector<std::string>& records);

 private:
  [[nodiscard]] kafka::Settings settings_of(std::string_view client) const;
  [[nodiscard]] Result<> read_records(HistoryReplay& replay);
  [[nodiscard]] Result<> append_records(const std::vector<std::string>& records);
  [[nodiscard]] Result<> with_topic_name(Result<> result) const;

  const Config& config_;
  runtime::Cancellation& interruption_;
  std::string topic_;
  bool is_open_ = false;
  std::optional<kafka::Producer> producer_;
};

}  // namespace dohle::connect::debezium::mysql
