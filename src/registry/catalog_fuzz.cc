// Records of the topic _schemas, and request bodies. Each line has two fields, separated by a tab. They are replayed as
// a key and a value, and then sent as a subject and a body. The input is also read as the registry's properties file.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include <base/bytes.h>
#include <base/check.h>
#include <base/json.h>
#include <base/log.h>
#include <base/properties.h>
#include <registry/registry_config.h>

#include "queries.h"
#include "registration.h"
#include "subject_requests.h"

namespace dohle::registry {
namespace {

void store(Catalog& catalog, const Checked<Decision>& decision) {
  if (!decision) return;
  for (const TopicRecord& record : decision->records) {
    DOHLE_CHECK(parse_json(record.key) && (!record.value || parse_json(*record.value)));
    catalog.replay(as_bytes(record.key), record.value ? std::optional(as_bytes(*record.value)) : std::nullopt);
  }
}

void send_requests(Catalog& catalog, const Subject& subject, const Json& body) {
  const Defaults defaults;
  static_cast<void>(test_compatibility(catalog, subject, "latest", body, false, true, defaults));
  store(catalog, register_schema(catalog, subject, body, {}, defaults));
  store(catalog, modify_tags(catalog, subject, "latest", body, defaults));
  store(catalog, put_config(catalog, subject, body));
  store(catalog, put_mode(catalog, subject, body, true, defaults));
}

void check_settings(std::string_view text) {
  auto settings = parse_java_properties(text);
  if (!settings) return;
  // With TLS, the client's settings would load key stores and download CRLs.
  settings->erase("kafkastore.security.protocol");
  const auto config = RegistryConfig::from(*settings);
  DOHLE_CHECK(config || config.error().code == Errc::kInvalidConfig);
  if (!config) return;
  DOHLE_CHECK(!config->client.bootstrap_servers.empty() && !config->listeners.empty());
  DOHLE_CHECK(config->topic_replication_factor > 0 && config->timeout_ms > 0);
  for (const http::Url& listener : config->listeners) DOHLE_CHECK(!listener.host.empty());
}

void check_input(std::string_view text) {
  check_settings(text);
  Catalog catalog;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    const std::string_view key = line.substr(0, line.find('\t'));
    const std::string_view value = line.substr(std::min(key.size() + 1, line.size()));
    catalog.replay(as_bytes(key), value.empty() ? std::nullopt : std::optional(as_bytes(value)));
    const auto body = parse_json(value);
    if (body && !key.starts_with('{')) send_requests(catalog, Subject::parse(key), *body);
  }
  static_cast<void>(list_subjects(catalog, kDefaultContext, {.prefix = ":*:", .deleted = true}));
  for (const auto& [subject, versions] : catalog.subjects()) {
    for (const auto& [number, version] : versions) {
      DOHLE_CHECK(catalog.find(subject, number) == &version);
      static_cast<void>(view_of(catalog, version, {.format = "resolved", .tags_to_find = {"*"}}));
    }
  }
}

}  // namespace
}  // namespace dohle::registry

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  dohle::log::set_level("registry", dohle::log::Level::kOff);
  dohle::registry::check_input(dohle::as_text({data, size}));
  return 0;
}
