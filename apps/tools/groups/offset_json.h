// The file of kafka-delete-records: which records go, as JSON.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include <base/ids.h>

#include "cli/tool.h"

namespace dohle::app {

// What lies before these offsets goes.
using Before = std::map<TopicPartition, std::int64_t>;

// {"partitions": [{"topic": "foo", "partition": 1, "offset": 1}], "version": 1}, or a table of topic, partition and
// offset (offset_table.h). What is wrong is named with its line.
[[nodiscard]] Checked<Before> parse_offset_json(std::string_view text);

}  // namespace dohle::app
