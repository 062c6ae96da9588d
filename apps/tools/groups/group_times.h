// kafka-consumer-groups --describe --times: how far groups are behind in time, and how soon they will have read all.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/tool.h"

namespace dohle::app {

struct TimesRow {
  std::string group;
  TopicPartition partition;
  std::int64_t lag = 0;
  std::int64_t lag_before = 0;             // so long ago as was looked
  std::optional<std::int64_t> written_ms;  // the first record that the group has not read
};
// Looked twice, `seconds` apart, the second time at `now_ms`.
[[nodiscard]] std::string times_text(const std::vector<TimesRow>& rows, std::int64_t seconds, std::int64_t now_ms);

// Looks at what the groups have committed, and reads one record of each partition where they are behind.
[[nodiscard]] runtime::Task<client::Answer<std::vector<TimesRow>>> group_times(client::Admin& admin,
                                                                               std::vector<std::string> groups,
                                                                               std::int64_t seconds);

}  // namespace dohle::app
