// Statements, separated by zero bytes, for one catalog. Every table that results can be captured, or has a problem.
// The next statement is also read as the text of each of its columns.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <base/check.h>
#include <base/text_encoding.h>

#include "connectors/mysql/captured_table.h"
#include "connectors/mysql/ddl/schema_catalog.h"
#include "connectors/mysql/mysql_settings.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace mysql = dohle::connect::debezium::mysql;
  static const dohle::connect::Config kConfig(mysql::mysql_keys(), {{"topic.prefix", "fuzz"}});
  static const mysql::CaptureRules kRules = *mysql::CaptureRules::of(kConfig, false);
  mysql::SchemaCatalog catalog(size % 2 == 0, size % 3 == 0);
  for (std::string_view rest(reinterpret_cast<const char*>(data), size); !rest.empty();) {
    const std::string_view sql = rest.substr(0, rest.find('\0'));
    rest.remove_prefix(std::min(sql.size() + 1, rest.size()));
    for (const mysql::SchemaChange& change :
         catalog.apply({.sql = dohle::replace_invalid_utf8(sql), .database = "shop"})) {
      if (!change.definition) continue;
      const bool is_usable = mysql::CapturedTable::make(change.table, change.definition, kRules).has_value();
      DOHLE_CHECK(is_usable == change.definition->problem.empty());
      if (!is_usable) continue;
      for (const mysql::ColumnDefinition& column : change.definition->columns) {
        static_cast<void>(
            mysql::ColumnConverter(column, kRules.style.modes).from_text(rest.substr(0, rest.find('\0')), false));
      }
    }
  }
  return 0;
}
