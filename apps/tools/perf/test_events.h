// The lines that Kafka's verifiable producer and consumer write for the programs that run them: a JSON object an event.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include <base/json.h>
#include <client/consumer.h>

namespace dohle::app {

using EventFields = std::vector<Json::Member>;

// {"timestamp":...,"name":...} and the fields, to standard output at once.
void print_event(std::string_view name, EventFields fields = {});

// An object with "topic", "partition" and `fields`.
[[nodiscard]] Json partition_json(const TopicPartition& partition, EventFields fields = {});
// The fields of the event record_data.
[[nodiscard]] EventFields record_fields(const client::ConsumerRecord& record);

}  // namespace dohle::app
