// What the database says of its types, tables and replication, and the publication that this needs. Blocks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <base/result.h>
#include <connect/config.h>

#include "connectors/debezium/chunk_source.h"
#include "connectors/debezium/postgres/column_codec.h"
#include "connectors/debezium/postgres/position.h"
#include "connectors/debezium/postgres/table_shape.h"
#include "sql/drivers/postgres.h"

namespace dohle::connect::debezium {

struct TableId {
  TableName name;
  bool has_partitions = false;
  std::uint32_t oid = 0;
  std::string replica_identity = "d";  // as the catalog has it: d, n, f or i
  bool names_rows = true;  // it has a replica identity, without which rows cannot be changed while they are published
  bool is_owned = true;    // by the user, who can then publish it
  // With has_partitions: the OIDs of the table and of its partitions at all levels, in ascending order.
  std::vector<std::uint32_t> partition_tree = {};
};

[[nodiscard]] std::string qualified_name(const TableName& table);
// Runs a query whose columns are a schema and a table.
[[nodiscard]] Result<std::vector<TableName>> query_tables(Postgres& database, const std::string& sql,
                                                          const SqlParameters& parameters = {});
[[nodiscard]] Result<TypeCatalog> read_types(Postgres& database);
// Those that are captured, in the order of a snapshot.
[[nodiscard]] Result<std::vector<TableId>> list_tables(Postgres& database, const Config& config,
                                                       const CaptureFilter& filter);
// Whether `table`, "schema.name", has partitions that are captured neither as it nor for themselves.
[[nodiscard]] Result<bool> misses_partitions(Postgres& database, const Config& config, const CaptureFilter& filter,
                                             const std::string& table);
// A query for the rows of those of `partitions` that ATTACH PARTITION has added to `table`. Empty if there are none.
[[nodiscard]] Result<std::string> select_attached_rows(Postgres& database, const TableId& table,
                                                       const std::vector<std::uint32_t>& partitions);
// By its number, which stays when its name changes. Without columns when there is no such table any more.
[[nodiscard]] Result<CatalogTable> read_table(Postgres& database, std::uint32_t oid, const TableName& name);
// kInvalidConfig when the slot is none that can be used here.
[[nodiscard]] Result<std::optional<SlotState>> read_slot(Postgres& database, const std::string& name);
// Whether changes can be read at all; kInvalidConfig says what has to be done.
[[nodiscard]] Result<> check_replication(Postgres& database);

// Whether the table now has a row with the key of `row`, or cannot be read.
[[nodiscard]] Result<bool> may_have_key(Postgres& database, const TableShape& table, const Row& row);
// Replaces the unchanged large values of `row` by those that the table now has for its key, if it has that row.
// `storage` owns their texts.
[[nodiscard]] Result<> reselect_unchanged(Postgres& database, const TableShape& table, Row& row, SqlRows& storage);

}  // namespace dohle::connect::debezium
