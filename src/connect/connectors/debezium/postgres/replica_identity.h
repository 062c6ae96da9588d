// Replica identities: by what PostgreSQL names the row in changes that change or remove one.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <base/result.h>
#include <connect/config.h>

#include "connectors/debezium/name_patterns.h"
#include "connectors/debezium/postgres/catalog.h"

namespace dohle::connect::debezium {

// replica.identity.autoset.values: tables, and what stands behind REPLICA IDENTITY for them.
using ReplicaIdentities = std::vector<std::pair<NamePatterns, std::string>>;
[[nodiscard]] Result<ReplicaIdentities> replica_identities(const Config& config);

// Sets what is asked for, and warns of tables that have none: PostgreSQL refuses to change rows of them while they are
// published.
[[nodiscard]] Result<> prepare_replica_identities(Postgres& database, const Config& config,
                                                  const std::vector<TableId>& tables);

}  // namespace dohle::connect::debezium
