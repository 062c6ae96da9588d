// A binlog file without checksums. It may define its own tables. Every position that results survives as an offset.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include <base/check.h>
#include <connect/converter.h>
#include <connect/plugins.h>

#include "connectors/mysql/binlog_changes.h"
#include "connectors/mysql/mysql_settings.h"

namespace dohle::connect::debezium::mysql {
namespace {

class NoServer final : public ServerLookups {
 public:
  Result<EventSource> read_from(const TransactionStart& /*start*/) override { return fail(Errc::kClosed, "no server"); }
  Result<std::optional<Statement>> current_definition(const TableName& /*table*/) override { return std::nullopt; }
  Result<ExactLabels> current_labels(const TableName& /*table*/, const ColumnDefinition& /*column*/) override {
    return ExactLabels();
  }
};

}  // namespace
}  // namespace dohle::connect::debezium::mysql

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace connect = dohle::connect;
  namespace mysql = connect::debezium::mysql;
  static const connect::Config kConfig(mysql::mysql_keys(), {{"topic.prefix", "fuzz"},
                                                             {"provide.transaction.metadata", "true"},
                                                             {"include.query", "true"},
                                                             {"skipped.operations", "none"}});
  static const mysql::CaptureRules kRules = *mysql::CaptureRules::of(kConfig, false);
  const auto converter = connect::make_converter("JsonConverter", {{"schemas.enable", "false"}});
  mysql::SchemaCatalog catalog(true, false);
  mysql::NoServer server;
  mysql::BinlogChanges changes(kRules, {.is_mariadb = true, .skippable_gtids = mysql::GtidSet()}, catalog, server, {});
  mysql::ByteCursor in({reinterpret_cast<const char*>(data), size});
  in.bytes(4);  // the file's magic number
  constexpr std::size_t kSizeOffset = 9;
  constexpr int kMaxEvents = 2000;
  for (int i = 0; i < kMaxEvents && (changes.has_pending() || in.rest().size() >= mysql::kEventHeaderSize); ++i) {
    std::vector<connect::SourceRecord> out;
    if (changes.has_pending()) {
      if (!changes.take_pending(0, out)) break;
    } else {
      const std::uint64_t claimed = mysql::little_endian(in.rest().substr(kSizeOffset, 4));
      static_cast<void>(changes.take(in.bytes(std::max<std::uint64_t>(claimed, mysql::kEventHeaderSize)), 0, out));
    }
    for (const connect::SourceRecord& record : out) static_cast<void>((*converter)->from_connect(record.value));
    DOHLE_CHECK(mysql::BinlogPosition::of(changes.position().offset()).has_value());
  }
  return 0;
}
