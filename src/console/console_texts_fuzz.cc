// Input of the console: its properties file, cursors, cookies and connectors' settings from the page, metrics pages
// from brokers, and the fields of records.
#include <cstdint>
#include <string>
#include <string_view>

#include <base/check.h>
#include <base/log.h>
#include <base/properties.h>
#include <base/text_encoding.h>
#include <console/config.h>
#include <console/secrets.h>

#include "api/sessions.h"
#include "core/oidc_rules.h"
#include "monitor/connector_status.h"
#include "monitor/mark_topic.h"
#include "monitor/metrics_page.h"
#include "monitor/servers.h"
#include "records/cursor.h"
#include "records/field_text.h"

namespace dohle::console {
namespace {

void check_settings(std::string_view text) {
  auto settings = parse_java_properties(text);
  if (!settings) return;
  // With TLS, the clients' settings would load key stores and download CRLs.
  std::erase_if(*settings, [](const auto& entry) {
    return entry.first.ends_with("security.protocol") && entry.second != "SASL_PLAINTEXT";
  });
  static_cast<void>(check_setting_names(*settings));
  const auto config = ConsoleConfig::from(*settings);
  DOHLE_CHECK(config || config.error().code == Errc::kInvalidConfig);
  if (!config) return;
  DOHLE_CHECK(!config->clusters.empty() && config->base_path.starts_with('/') && config->base_path.ends_with('/'));
  const bool has_login = config->oidc || !config->password_file.empty();
  for (const ClusterConfig& cluster : config->clusters) {
    DOHLE_CHECK(!has_login || cluster.login != LoginKind::kNone);
    DOHLE_CHECK(cluster.login == LoginKind::kOidc ? !cluster.roles.empty() || !cluster.grants.empty()
                                                  : cluster.roles.empty());
    DOHLE_CHECK(cluster.grants.empty() || cluster.login != LoginKind::kNone);
  }
}

// The page returns what it was shown of a connector's settings.
void check_connector_settings(const Json& stored) {
  const Json shown = with_hidden_secrets(stored);
  static_cast<void>(needs_stored_settings(shown));
  static_cast<void>(resolve_masks(stored, Json()));
  const auto resolved = resolve_masks(shown, stored);
  DOHLE_CHECK(!resolved || resolved->members().size() == stored.members().size());
}

}  // namespace
}  // namespace dohle::console

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dohle::console;
  dohle::log::configure(dohle::log::Level::kOff, dohle::log::Format::kText);
  const dohle::Bytes bytes(data, size);
  check_settings(dohle::as_text(bytes));
  if (const auto cursor = parse_cursor(dohle::as_text(bytes))) DOHLE_CHECK(parse_cursor(to_text(*cursor)) == cursor);
  for (const auto& [topic, counters] : parse_metrics_page(dohle::as_text(bytes))) DOHLE_CHECK(!topic.empty());
  if (const auto mark = parse_group_mark(dohle::as_text(bytes))) DOHLE_CHECK(mark->offsets.size() <= bytes.size());
  ServerState server;
  read_mirror_metrics(dohle::as_text(bytes), 1, server);
  read_backup_metrics(dohle::as_text(bytes), 1, server);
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
    check_connector_settings(*json);
    Snapshot snapshot;
    add_connectors(*json, snapshot);
    DOHLE_CHECK(snapshot.connectors.size() <= json->members().size());
    DOHLE_CHECK(claim_values(*json, json->text_of("name", "a.b")).value_or(std::vector<std::string>()).size() <= size);
  }
  return 0;
}
