// Checks the settings and objects of a PostgreSQL server that capture depends on, and asks for its progress. Blocks.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include <base/result.h>
#include <connect/config.h>

#include "connectors/debezium/postgres/catalog.h"

namespace dohle::connect::debezium {

// kInvalidConfig names the setting that keeps the server from sending changes. `needs_slot`: one is to be created.
[[nodiscard]] Result<> check_server_settings(Postgres& database, bool needs_slot);
// kInvalidConfig if changes that the configuration asks for by name would never arrive. Otherwise describes what the
// records lack, or is empty: `unpublished` tables that only a pattern includes, and changes that are incomplete.
[[nodiscard]] Result<std::string> check_publication(Postgres& database, const Config& config,
                                                    const CaptureFilter& filter,
                                                    const std::vector<TableId>& unpublished);
// A warning if the signal table is not among the captured `tables`, or an empty text.
[[nodiscard]] std::string check_signal_table(const Config& config, const std::vector<TableId>& tables);

// The tables that `filter` selects, as schema.table. Unlike list_tables(), it also has all partitions and unlogged
// tables.
[[nodiscard]] Result<std::vector<std::string>> list_table_names(Postgres& database, const CaptureFilter& filter);
// Describes a key column whose old value the server does not send. Empty if there is none.
[[nodiscard]] Result<std::string> find_untracked_key(Postgres& database, const Config& config,
                                                     const CaptureFilter& filter);

struct WalState {
  std::int64_t flushed = 0;   // what a slot can send; on a standby, what has been replayed
  std::int64_t inserted = 0;  // every visible transaction lies before this
  std::string trouble = {};   // why a standby receives no changes
};
[[nodiscard]] Result<WalState> read_wal_state(Postgres& database);
// Whether a new query sees all of these committed transactions.
[[nodiscard]] Result<bool> are_visible(Postgres& database, const std::deque<std::uint32_t>& transactions);

}  // namespace dohle::connect::debezium
