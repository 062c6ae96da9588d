// What stands in the topic _schemas: keys and values in JSON, as Confluent's registry writes them, so that either can
// go on where the other stopped. The order of a key's members matters: compaction compares bytes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/json.h>
#include <formats/schema_reference.h>

namespace dohle::registry {

// What makes two schemas the same one, with one id.
struct SchemaContent {
  std::string type = "AVRO";
  std::string text;
  std::vector<SchemaReference> references;
  Json metadata;  // null where there is none, like the rules
  Json rule_set;
  friend bool operator==(const SchemaContent&, const SchemaContent&) = default;
};

// A schema as a version of a subject.
struct SchemaVersion {
  std::string subject;  // qualified
  std::int32_t version = 0;
  std::int32_t id = 0;
  SchemaContent content;
  std::string guid;  // the same wherever the content is the same
  bool deleted = false;
  std::int64_t magic = 1;            // of its key
  std::vector<Json::Member> others;  // of its value, kept for whoever wrote them
};

struct TopicRecord {
  std::string key;
  std::optional<std::string> value;
};

[[nodiscard]] TopicRecord schema_record(const SchemaVersion& version);
[[nodiscard]] TopicRecord schema_tombstone(const SchemaVersion& version);
[[nodiscard]] TopicRecord delete_subject_record(std::string_view subject, std::int32_t up_to_version);
// `keytype` is CONFIG or MODE. An empty `scope` is the global one. A null `value` restores the default.
void add_scope_records(std::vector<TopicRecord>& out, std::string_view keytype, std::string_view scope,
                       const Json& value = {});
[[nodiscard]] TopicRecord noop_record();
[[nodiscard]] TopicRecord context_record(std::string_view context);

// The highest id of each context in which that schema was deleted permanently. Other registries see a NOOP; its key has
// other bytes than theirs, so compaction keeps it.
using IdsByContext = std::map<std::string, std::int32_t, std::less<>>;
[[nodiscard]] TopicRecord retained_ids_record(const IdsByContext& ids);
// Empty for the value of an ordinary NOOP.
[[nodiscard]] IdsByContext read_retained_ids(const Json& value);

// From a key and a value. Nothing where the value is none of a schema.
[[nodiscard]] std::optional<SchemaVersion> read_schema(const Json& key, const Json& value);
// The members of an answer, or of a value, that say what the schema is.
void add_content(Json& to, const SchemaContent& content);
[[nodiscard]] std::string guid_of(const SchemaContent& content);

}  // namespace dohle::registry
