#include "tables/search_csv.h"

#include "tables/csv_writer.h"

namespace dohle::console {
namespace {

// The page replaces escapes and invalid bytes for reading; a file keeps them.
const Json& exact_field(const Json& field) {
  const std::string format = field.text_of("format");
  const bool is_for_reading = format == "json" || (format == "text" && field.find("error") != nullptr);
  return is_for_reading && field.find("editable") != nullptr ? field.member("editable") : field;
}

}  // namespace

std::string search_csv_header() {
  return "partition,offset,timestamp,key,keyFormat,value,valueFormat,headers,truncated\r\n";
}

std::string search_csv_row(const Json& record) {
  std::string out;
  CsvRowWriter row(out);
  for (const char* name : {"partition", "offset", "timestamp"}) row.add_json(record.member(name).dump());
  bool is_truncated = std::ssize(record.member("headers").items()) < record.integer_of("headerCount", 0);
  const auto text_of = [&is_truncated](const Json& field) -> const Json& {
    is_truncated = is_truncated || field.member("truncated").as_bool();
    return field.member("text");
  };
  for (const char* name : {"key", "value"}) {
    const Json& field = exact_field(record.member(name));
    row.add_json(text_of(field).dump());
    row.add_json(field.member("format").dump());
  }
  Json headers = Json::array();
  for (const Json& header : record.member("headers").items()) {
    const Json& value = exact_field(header.member("value"));
    Json one = Json::object({{"key", text_of(header.member("key"))}, {"value", text_of(value)}});
    if (!value.is_null()) one.add("format", value.member("format"));
    headers.add(std::move(one));
  }
  row.add_text(headers.dump());
  row.add_text(is_truncated ? "true" : "false");
  row.finish();
  return out;
}

}  // namespace dohle::console
