// The publication of a PostgreSQL connector. Blocks.
//
// PostgreSQL rejects updates and deletes of a published table that has no replica identity. So by default a connector
// has its own publication with only the captured tables that have one. It adds tables but never removes one, because
// another connector may share the publication.
#pragma once

#include <string>
#include <vector>

#include <base/result.h>
#include <connect/config.h>
#include <runtime/live/cancellation.h>

#include "connectors/debezium/postgres/catalog.h"

namespace dohle::connect::debezium {

// `config` with publication.name, if that is unset: dbz_publication if somebody else has made it or the mode asks for
// one that can be shared, and otherwise a name that contains the slot's.
[[nodiscard]] Result<Config> with_publication_name(Postgres& database, const Config& config);

// Creates the publication if it is missing, as publication.autocreate.mode says.
[[nodiscard]] Result<> create_publication(Postgres& database, const Config& config, const std::vector<TableId>& tables);

// The captured tables that the publication lacks.
struct UnpublishedTables {
  std::vector<TableId> addable;  // by this connector
  std::vector<TableId> others;
};
[[nodiscard]] Result<UnpublishedTables> unpublished_tables(Postgres& database, const Config& config,
                                                           const std::vector<TableId>& tables);

// Adds those of `tables` that are addable. Returns when the transactions that were writing to those have ended,
// because their changes are not published. kCancelled if it is interrupted.
[[nodiscard]] Result<> publish_tables(Postgres& database, const Config& config, const std::vector<TableId>& tables,
                                      runtime::Cancellation& interruption);

}  // namespace dohle::connect::debezium
