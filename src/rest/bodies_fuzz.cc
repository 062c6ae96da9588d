// The input is read as each kind of request body, as a header, as a consumed value, and as the proxy's properties file.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <base/ascii.h>
#include <base/base64.h>
#include <base/check.h>
#include <base/properties.h>

#include "api/call.h"
#include "core/bearer_token.h"
#include "core/content_coding.h"
#include "core/json_cursor.h"
#include "core/produce_request.h"

namespace dohle::rest {
namespace {

constexpr std::size_t kMaxFuzzedFieldBytes = 10'000;

// The cursor accepts all that the JSON library does, and compaction keeps the value.
void check_cursor(std::string_view text) {
  JsonCursor cursor(text);
  const std::string_view value = cursor.take_value();
  const bool was_compact = cursor.was_compact() && !value.empty();
  const auto tree = parse_json(text);
  if (!cursor.finish()) {
    // The library also accepts a byte order mark, and stops at a zero byte.
    DOHLE_CHECK(!tree || text.starts_with("\xEF\xBB\xBF") || text.contains('\0'));
    return;
  }
  std::string compact;
  append_compact_json(compact, text);
  DOHLE_CHECK(!was_compact || compact == value);
  const auto again = parse_json(compact);
  DOHLE_CHECK(!compact.contains('\n') && again.has_value() == tree.has_value() && (!tree || *again == *tree));
  // Only what the library cannot represent separates the two: unpaired surrogates, and numbers beyond a double.
  DOHLE_CHECK(tree || text.contains("\\u") || text.contains('e') || text.contains('E') || text.size() > 300);
}

void encode_record(const RecordInput& record) {
  for (const Format format : {Format::kBinary, Format::kJson, Format::kString, Format::kAvro}) {
    const auto bytes = encode_field({format}, serde::RecordPart::kValue, record.value);
    std::string json;
    if (bytes && *bytes) DOHLE_CHECK(append_plain_field(json, format, as_bytes(**bytes)).has_value());
  }
}

// The objects of a stream, however it is split.
std::vector<std::string> split_stream(std::string_view text, std::size_t part_bytes) {
  std::vector<std::string> objects;
  JsonSplitter splitter(kMaxFuzzedFieldBytes);
  for (std::size_t at = 0; at < text.size(); at += part_bytes) {
    splitter.feed(text.substr(at, part_bytes));
    Outcome<std::string_view> next;
    while ((next = splitter.next()) && !next->empty()) objects.emplace_back(*next);
    if (!next) break;
  }
  return objects;
}

void check_produce_bodies(std::string_view text) {
  if (const auto v2 = parse_v2_produce(text, kMaxFuzzedFieldBytes)) {
    for (const RecordInput& record : v2->records) encode_record(record);
  }
  std::vector<std::string> objects = split_stream(text, text.size());
  DOHLE_CHECK(objects == split_stream(text, 3));
  if (const auto batch = parse_v3_batch(text, 10)) {
    for (const BatchEntry& entry : *batch) objects.emplace_back(entry.json);
  }
  for (const std::string& object : objects) {
    if (const auto v3 = parse_v3_record(object, kMaxFuzzedFieldBytes, true)) encode_record(v3->record);
  }
}

void check_other_bodies(std::string_view text) {
  static const std::vector<Json> shapes = [] {
    std::vector<Json> all;
    for (const Route& route : route_table()) {
      if (!route.body.empty()) all.push_back(parse_shape(route.body));
    }
    return all;
  }();
  const auto body = parse_json(text);
  if (!body) return;
  for (const Json& shape : shapes) {
    DOHLE_CHECK(!check_shape(coerce_integers(*body, shape), shape, "body") || body->is_object());
  }
}

void check_headers(std::string_view text) {
  DOHLE_CHECK(!accepts_gzip(text) || text.contains('*') || ascii_lower(text).contains("gzip"));
  DOHLE_CHECK(!parse_bearer_token(text, "sub") || !text.contains('\x01'));
  const auto token = parse_bearer_token("e30." + base64url_encode(as_bytes(text)) + ".", "");
  DOHLE_CHECK(token && token->expires_ms >= 0 && !token->user.empty());
}

void check_proxy_settings(std::string_view text) {
  auto settings = parse_java_properties(text);
  if (!settings) return;
  // With TLS, the clients' settings would load key stores and download CRLs.
  std::erase_if(*settings, [](const auto& entry) { return entry.first.ends_with("security.protocol"); });
  const auto config = ProxyConfig::from(*settings);
  DOHLE_CHECK(config ? !config->listeners.empty() : config.error().code == Errc::kInvalidConfig);
}

}  // namespace
}  // namespace dohle::rest

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text = dohle::as_text({data, size});
  dohle::rest::check_cursor(text);
  dohle::rest::check_produce_bodies(text);
  dohle::rest::check_other_bodies(text);
  dohle::rest::check_headers(text);
  dohle::rest::check_proxy_settings(text);
  return 0;
}
