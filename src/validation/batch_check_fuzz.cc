// The input is one byte of rules, and a record batch. The schema ids 1, 2 and 3 are registered under every subject.
#include <array>
#include <cstdint>

#include <base/check.h>
#include <base/text_encoding.h>
#include <formats/schema_parser.h>

#include "batch_check.h"

namespace dohle::validation {
namespace {

QueryResult query_result(const SchemaQuery& query) {
  static const std::array kSchemas{
      registry::parse_schema("AVRO", R"({"type":"record","name":"A","fields":[{"name":"s","type":"string"},
        {"name":"m","type":{"type":"map","values":{"type":"array","items":["null","int","boolean","A"]}}}]})"),
      registry::parse_schema("JSON", R"({"title":"J","anyOf":[{"type":"string","pattern":"^a"},{"enum":[1,2.5]},
        {"type":"array","uniqueItems":true,"items":{"$ref":"#"}},{"type":"object","additionalProperties":{"$ref":"#"}}]})"),
      registry::parse_schema("PROTOBUF", R"(syntax = "proto2"; message P { required string s = 1; repeated P p = 2;
        repeated int32 n = 3; optional group G = 4 { optional double d = 5; } message Q {} })")};
  const auto id = static_cast<std::size_t>(static_cast<std::uint8_t>(query.id.back()));
  if (id == 0 || id > kSchemas.size()) return fail(Errc::kNotFound, "unknown");
  return FoundSchema{kSchemas.at(id - 1).value()};
}

// Whether the value has no id, or one that is not registered.
bool lacks_valid_id(const records::RecordView& record) {
  if (!record.value) return false;
  std::vector<records::Header> headers;
  for (const records::Header& header : record.headers) headers.push_back(header);
  constexpr auto kValue = serde::RecordPart::kValue;
  const auto tag = serde::read_schema_tag(kValue, *record.value, serde::schema_header(kValue, headers));
  return !tag || !query_result({SchemaQuery::Kind::kMembership, std::string(tag->id), ""});
}

void check_batch(std::uint8_t flags, const records::BatchView& batch) {
  const security::SchemaRules rules{(flags & 1U) != 0 ? "TopicNameStrategy" : "",
                                    (flags & 2U) != 0 ? "RecordNameStrategy" : "TopicNameStrategy", (flags & 4U) != 0,
                                    (flags & 8U) != 0, 1 << 20};
  BatchCheck check("t", batch, rules, nullptr);
  while (!check.is_done()) {
    if (check.work() > 1'000'000) return;
    check.advance(check.work() + 100, BatchCheck::Scope::kAll);
    if (const auto query = check.query()) check.resolve(query_result(*query));
  }
  const security::SchemaVerdict verdict = check.take_verdict();
  for (const auto& [index, reason] : verdict.violations) {
    DOHLE_CHECK(index >= 0 && valid_utf8_size(reason) == reason.size() && !reason.contains('\n'));
  }
  if (verdict.invalid_records > 0) return;
  static_cast<void>(records::for_each(batch, [](const records::RecordView& record) {
    DOHLE_CHECK(!lacks_valid_id(record));
    return Result<>();
  }));
}

}  // namespace
}  // namespace dohle::validation

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const auto batch = dohle::records::BatchView::parse(dohle::Bytes(data + 1, size - 1));
  if (batch && batch->is_v2()) dohle::validation::check_batch(data[0], *batch);
  return 0;
}
