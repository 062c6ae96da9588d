// A connection to MariaDB or MySQL by MariaDB's own library, which is opened when one is first made. Blocks.
#pragma once

#include <memory>

#include <base/result.h>

#include "sql/drivers/database.h"
#include "sql/url/mariadb_options.h"

namespace dohle::connect {

// To the first of the hosts that accepts. The session keeps the server's time zone. Values are bound to ?.
[[nodiscard]] Result<std::unique_ptr<Database>> connect_mariadb_database(const MariaDbOptions& options,
                                                                         CallLimits limits);

}  // namespace dohle::connect
