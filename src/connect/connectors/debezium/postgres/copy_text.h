// Rows as COPY ... TO STDOUT writes them. No I/O.
#pragma once

#include <string>

#include <base/result.h>

#include "connectors/debezium/postgres/pgoutput.h"

namespace dohle::connect::debezium {

// The cells of one line, whose text becomes what they look at. kMalformed for a line that COPY does not write.
[[nodiscard]] Result<Row> read_copy_row(std::string& line);

}  // namespace dohle::connect::debezium
