// The settings that all Debezium connectors have, their names in Debezium 1.x, and those that are rejected.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <connect/config.h>

namespace dohle::connect::debezium {

[[nodiscard]] ConfigKeys shared_settings();
[[nodiscard]] ConfigKey failure_mode_key(std::string_view name, std::string_view about);
// One of several words, in small letters.
[[nodiscard]] std::string word(const Config& config, std::string_view key);
// Whether a setting is known although no ConfigKey names it: masks, select overrides and names of Debezium 1.x.
[[nodiscard]] bool is_open_ended_key(std::string_view key);
// Copies each setting of Debezium 1.x to its current name, unless that one differs from its default.
[[nodiscard]] Config with_current_names(const ConfigKeys& keys, const Config& config);
// Checks the result of with_current_names(). Rejects settings that are not implemented and can affect data or security.
// `topic_strategy` is the connector's default topic.naming.strategy.
[[nodiscard]] ConfigErrors check_shared_settings(const ConfigKeys& keys, const Config& config,
                                                 std::string_view topic_strategy);

// Whether signal.enabled.channels has "source" or "kafka".
[[nodiscard]] bool has_signal_channel(const Config& config, std::string_view channel);
// Whether the task continues after a change whose rows the database's log lacks, and its errors if it does not.
[[nodiscard]] bool ignores_unlogged_changes(const Config& config);
[[nodiscard]] Error unlogged_change(std::string_view cause, std::string_view remedy);
[[nodiscard]] Error dropped_table(std::string_view table);
[[nodiscard]] Error moved_rows(std::string_view table, std::string_view cause);
[[nodiscard]] Error cascaded_rows(std::string_view table, std::string_view cause);
inline constexpr std::string_view kRebuildSteps =
    "Rebuild the copy (stop the connector and its sinks, delete their offsets, the tables' topics and the copied rows, "
    "and resume them)";
// A batch ends once its rows have this many bytes.
[[nodiscard]] std::size_t max_batch_bytes(const Config& config);
// database.initial.statements, where ";;" stands for a semicolon.
[[nodiscard]] std::vector<std::string> initial_statements(const Config& config);
// The user's SELECT for the snapshot of a table, without a final semicolon; empty when there is none.
[[nodiscard]] std::string snapshot_override(const Config& config, const std::string& schema, const std::string& table);

}  // namespace dohle::connect::debezium
