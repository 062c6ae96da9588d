// Marks that tell the console and `dohle status` how to judge a group. They are records of a compacted topic, so they
// work on Apache Kafka too. The key is the group's id, a tombstone removes the mark, and the value is one of
//   {"version": 1, "mark": "batch", "max_lag_ms": 172800000}
//   {"version": 1, "mark": "retired", "offsets": [{"topic": "orders", "partition": 0, "offset": 17}]}
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <client/admin.h>

namespace dohle::console {

inline constexpr std::string_view kGroupMarksTopic = "__dohle_group_marks";

struct MarkRequest {
  std::string group;
  std::string mark;                             // "batch", "retired" or "none"
  std::optional<std::int64_t> max_lag_ms = {};  // only for "batch"; two days by default
};

// Creates the topic if it is missing. Fails if the group does not exist, or is to be retired while it has members.
[[nodiscard]] runtime::Task<client::Answer<>> mark_group(client::Admin& admin, MarkRequest request);

}  // namespace dohle::console
