// DeadLetters: the topic of records that could be neither converted nor delivered, as they were, with the reason.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/clients.h"
#include "runtime/task_clients.h"
#include "state/config_state.h"

namespace dohle::connect {

// Where a record could not go on, in Kafka's words.
struct Stage {
  std::string_view name = {};        // "VALUE_CONVERTER", "TRANSFORMATION", "TASK_PUT"
  std::string_view class_name = {};  // of the converter or transform; else the connector's
};

// What people are told of a record that stops its task.
[[nodiscard]] std::string trouble_with(std::string_view record, const Stage& stage, std::string_view why);

class DeadLetters {
 public:
  // Makes the topic if it is missing. Nothing where the connector names none.
  [[nodiscard]] static Result<std::optional<DeadLetters>> open(const TaskId& id, const Config& config,
                                                               const PropertyMap& worker, TaskClients& clients,
                                                               runtime::Cancellation& interruption);
  // `record` for that topic. Where it was: a topic's partition and offset, or a source's.
  struct Place {
    std::string partition;
    std::string offset;
  };
  [[nodiscard]] kafka::OutgoingRecord letter(kafka::OutgoingRecord record, Place place, const Stage& stage,
                                             const Error& why) const;

 private:
  DeadLetters(TaskId id, std::string topic, bool with_reason, std::string class_name)
      : id_(std::move(id)), topic_(std::move(topic)), with_reason_(with_reason), class_name_(std::move(class_name)) {}
  TaskId id_;
  std::string topic_;
  bool with_reason_;
  std::string class_name_;
};

// Whose texts lie in `record`.
[[nodiscard]] kafka::ProducerRecord view_of(const kafka::OutgoingRecord& record);

}  // namespace dohle::connect
