// A connection through unixODBC and a vendor's driver, both of which are loaded when one is first made. Blocks.
#pragma once

#include <memory>

#include <base/result.h>

#include "sql/drivers/database.h"
#include "sql/url/odbc_options.h"

namespace dohle::connect {

// kUnsupported if unixODBC or the driver is missing, or if the driver changes a test value. The driver enforces the
// time-outs.
[[nodiscard]] Result<std::unique_ptr<Database>> connect_odbc(const OdbcOptions& options, CallLimits limits);

}  // namespace dohle::connect
