// Input of the console: cursors and cookies from the page, metrics pages from brokers, and the fields of records.
#include <cstdint>
#include <string>

#include <base/check.h>
#include <base/text_encoding.h>

#include "api/sessions.h"
#include "core/oidc_rules.h"
#include "monitor/connector_status.h"
#include "monitor/metrics_page.h"
#include "records/cursor.h"
#include "records/field_text.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::console;
  const dohle::Bytes bytes(data, size);
  if (const auto cursor = parse_cursor(dohle::as_text(bytes))) DOHLE_CHECK(parse_cursor(to_text(*cursor)) == cursor);
  for (const auto& [topic, counters] : parse_metrics_page(dohle::as_text(bytes))) DOHLE_CHECK(!topic.empty());
  for (const std::size_t limit : {size / 2, size}) {
    const dohle::Json field = describe_bytes(bytes, limit);
    DOHLE_CHECK(dohle::looks_like_utf8(field.dump()) && dohle::parse_json(field.dump()) == field);
  }
  for (const FieldFormat format : {FieldFormat::kText, FieldFormat::kHex, FieldFormat::kInteger, FieldFormat::kFloat}) {
    DOHLE_CHECK(dohle::looks_like_utf8(format_field(bytes, format).value_or("")));
  }
  const dohle::http::Request request{.headers = {{"Cookie", std::string(dohle::as_text(bytes))}}};
  DOHLE_CHECK(!cookie_value(request, "dohle_login").contains(';'));
  if (const auto attempt = OidcAttempt::from_cookie(dohle::as_text(bytes))) {
    DOHLE_CHECK(attempt->return_path.starts_with('/') && !attempt->return_path.starts_with("//"));
  }
  if (const auto endpoint = parse_oidc_endpoint(dohle::as_text(bytes), false))
    DOHLE_CHECK(endpoint->target.starts_with('/'));
  if (const auto json = dohle::parse_json(dohle::as_text(bytes))) {
    Snapshot snapshot;
    add_connectors(*json, snapshot);
    DOHLE_CHECK(snapshot.connectors.size() <= json->members().size());
    DOHLE_CHECK(claim_values(*json, json->text_of("name", "a.b")).value_or(std::vector<std::string>()).size() <= size);
  }
  return 0;
}
