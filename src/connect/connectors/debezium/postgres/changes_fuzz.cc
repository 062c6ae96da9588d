// Messages of a replication slot, each behind its length in two bytes, as PostgreSQL sends them one after another. What
// becomes of them can be written as JSON.
#include <cstddef>
#include <cstdint>

#include <base/check.h>
#include <base/reader.h>
#include <connect/converter.h>
#include <connect/plugins.h>

#include "connectors/debezium/postgres/change_events.h"
#include "connectors/debezium/postgres/copy_text.h"
#include "connectors/debezium/postgres/postgres_records.h"
#include "connectors/debezium/postgres/settings.h"

using namespace dohle;                     // NOLINT
using namespace dohle::connect;            // NOLINT
using namespace dohle::connect::debezium;  // NOLINT

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const Config kConfig(settings(), {{"topic.prefix", "fuzz"}, {"provide.transaction.metadata", "true"}});
  static const CaptureFilter kFilter = *CaptureFilter::of(kConfig);
  static const TypeCatalog kTypes{{1007, {.name = "_int4", .element = 23}}, {90'001, {.name = "hstore"}}};
  const RecordStyle style = postgres_style(kConfig);
  ChangeEvents events(style, kFilter, {}, [&](const Relation& relation) -> Result<std::shared_ptr<const TableShape>> {
    CatalogTable table{.schema = relation.schema, .name = relation.table};
    if (!relation.columns.empty()) table.key = {relation.columns.front().name};
    return std::make_shared<const TableShape>(TableShape::make(table, relation.columns, kTypes, kFilter, style));
  });
  const auto converter = make_converter("JsonConverter", {{"schemas.enable", "false"}});
  Reader in({data, size});
  for (std::int64_t lsn = 1; in.remaining() > 0; ++lsn) {
    std::string message(as_text(in.read_bytes(std::min<std::size_t>(in.read<std::uint16_t>(), in.remaining()))));
    std::vector<SourceRecord> out;
    if (events.take(lsn, message, 0, out)) {
      for (const SourceRecord& record : out) DOHLE_CHECK((*converter)->from_connect(record.value).has_value());
    }
    static_cast<void>(read_copy_row(message));
  }
  return 0;
}
