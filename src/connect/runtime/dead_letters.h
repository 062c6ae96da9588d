// Dead letters: records that could be neither converted nor delivered, as they were, with the reason.
#pragma once

#include <string>
#include <string_view>

#include "api/clients.h"
#include "state/config_state.h"

namespace dohle::connect {

// Where a record could not go on, in Kafka's words.
struct Stage {
  std::string_view name = {};        // "VALUE_CONVERTER", "TRANSFORMATION", "TASK_PUT"
  std::string_view class_name = {};  // of the converter or transform; else the connector's
};

// What people are told of a record that stops its task.
[[nodiscard]] std::string trouble_with(std::string_view record, const Stage& stage, std::string_view why);

// Where a record was: a topic's partition and offset, or a source's.
struct RecordOrigin {
  std::string partition;
  std::string offset;
};
// `record`, addressed to the dead letter queue of the connector with these settings.
[[nodiscard]] kafka::OutgoingRecord dead_letter(const TaskId& id, const Config& config, kafka::OutgoingRecord record,
                                                RecordOrigin place, const Stage& stage, const Error& why);

// Whose texts lie in `record`.
[[nodiscard]] kafka::ProducerRecord view_of(const kafka::OutgoingRecord& record);

}  // namespace dohle::connect
