// Changes of a PostgreSQL database into topics: Debezium's connector, by its names and keys.
#pragma once

#include <connect/connector.h>

namespace dohle::connect {

[[nodiscard]] Plugin debezium_postgres_source();

}  // namespace dohle::connect
