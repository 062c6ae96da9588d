// The settings of Debezium's connector for PostgreSQL.
#pragma once

#include <connect/config.h>

#include "sql/url/jdbc_url.h"

namespace dohle::connect::debezium {

[[nodiscard]] const ConfigKeys& settings();
// database.hostname and its kin, for PostgreSQL's library.
[[nodiscard]] ConnectionSettings database_of(const Config& config);

}  // namespace dohle::connect::debezium
