// A JDBC URL; or a column's type and, on the next line, a string that is written to it.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "sql/dialects/dialect.h"
#include "sql/drivers/drivers.h"
#include "sql/url/mariadb_options.h"
#include "sql/url/odbc_options.h"
#include "sql/url/postgres_options.h"

using namespace dohle;           // NOLINT
using namespace dohle::connect;  // NOLINT

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text = as_text({data, size});
  if (const auto url = JdbcUrl::parse(text)) {
    static_cast<void>(PostgresOptions::of(*url));
    static_cast<void>(MariaDbOptions::of(*url));
    static_cast<void>(SqliteOptions::of(*url));
    static_cast<void>(OdbcOptions::of(*url, "OracleDatabaseDialect"));
  }
  const std::size_t end = text.find('\n');
  if (end == std::string_view::npos) return 0;
  for (const Dialect* dialect :
       {&postgres_dialect(), &mariadb_dialect(), &sqlite_dialect(), &oracle_dialect(), &sql_server_dialect()}) {
    static_cast<void>(dialect->for_column(text.substr(end + 1), dialect->describe(text.substr(0, end))));
    static_cast<void>(fit_to_column(*schema_of(Type::kString), text.substr(end + 1),
                                    dialect->describe(text.substr(0, end)), {.is_legacy_calendar = true}));
  }
  return 0;
}
