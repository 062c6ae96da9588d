// A connector's settings, and a record that passes through its transforms. The input is a properties file, a line "--",
// and the record's value for JsonConverter. Nothing here opens a connection.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <base/bytes.h>
#include <base/check.h>
#include <base/properties.h>
#include <connect/plugins.h>

#include "config/resolved_config.h"
#include "config/topic_creation.h"
#include "connectors/debezium/capture_filter.h"
#include "connectors/jdbc/debezium_records.h"
#include "connectors/jdbc/source_query.h"
#include "connectors/jdbc/table_choice.h"
#include "data/record_budget.h"
#include "plugins/transform_chain.h"

namespace dohle::connect {
namespace {

void parse_table_settings(const Config& config) {
  if (const auto filter = debezium::CaptureFilter::of(config)) {
    static_cast<void>(filter->takes("public", "items"));
    static_cast<void>(filter->key_columns("public", "items", {"id", "name"}));
    static_cast<void>(filter->mask("public", "items", "name"));
  }
  if (const auto choice = TableChoice::of(config)) {
    const SourceTable table{.schema = "public", .name = "items"};
    if (choice->wants(table)) static_cast<void>(choice->timestamp_columns(table));
  }
  const std::string& query = config.text("query");
  static_cast<void>(subquery(query));
  DOHLE_CHECK(unescape_pgjdbc(query).size() <= query.size());
}

void convert_record(const PropertyMap& settings, const Config& config, std::string_view text) {
  const RecordBudget budget(text.size());
  const bool has_schema = text.starts_with(R"({"schema")");
  const auto converter = make_converter("JsonConverter", {{"schemas.enable", has_schema ? "true" : "false"}}).value();
  const auto value = converter->to_connect(text);
  if (!value) return;
  for (const auto kind : {DebeziumColumn::Target::Kind::kPostgres, DebeziumColumn::Target::Kind::kMariaDb}) {
    static_cast<void>(DebeziumRecords(config, {.kind = kind}).convert({.topic = "t", .key = *value, .value = *value}));
  }
  auto chain = TransformChain::make(settings);
  if (!chain) return;
  std::string_view failed_class;
  Record record{.topic = "shop.public.items", .timestamp_ms = 1, .key = *value, .value = *value};
  const auto changed = chain->apply(std::move(record), failed_class);
  DOHLE_CHECK(changed || !failed_class.empty());
  if (changed && *changed) static_cast<void>(converter->from_connect((*changed)->value));
}

void check_input(std::string_view text) {
  constexpr std::string_view kSeparator = "\n--\n";
  const std::size_t end = text.find(kSeparator);
  const auto settings = parse_java_properties(text.substr(0, end));
  if (!settings) return;
  const ResolvedConfig resolved(*settings, [](const std::string&, const std::string&) { return std::string("1"); });
  static_cast<void>(resolved.concealed(std::string(text)));
  static_cast<void>(check_topic_creation(resolved.values()));
  const Plugin* plugin = find_plugin(Config({}, resolved.values()).text("connector.class"));
  const ConfigKeys no_keys;
  const ConfigKeys& keys = plugin != nullptr ? all_keys(*plugin) : no_keys;
  if (!check(keys, resolved.values()).empty()) return;
  const Config config(keys, resolved.values());
  parse_table_settings(config);
  if (end != std::string_view::npos) convert_record(resolved.values(), config, text.substr(end + kSeparator.size()));
}

}  // namespace
}  // namespace dohle::connect

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  dohle::connect::check_input(dohle::as_text({data, size}));
  return 0;
}
