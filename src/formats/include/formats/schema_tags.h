// Inline tags: labels such as "PII" on the records and fields of a schema. Avro and JSON Schema keep them in the
// property "confluent:tags", Protobuf in the options (confluent.message_meta) and (confluent.field_meta).
#pragma once

#include <set>
#include <string>
#include <vector>

#include <base/result.h>
#include <formats/parsed_schema.h>
#include <formats/schema_entity.h>

namespace dohle::registry {

// The entities that have tags, in the order of the text. Referenced schemas are not included.
[[nodiscard]] std::vector<EntityTags> inline_tags(const ParsedSchema& schema);

// The schema's text with tags first added, then removed. kMalformed: the schema has no such entity.
[[nodiscard]] Result<std::string> with_tags(const ParsedSchema& schema, const std::vector<EntityTags>& to_add,
                                            const std::vector<EntityTags>& to_remove);

// Field names of the root record or object; in Protobuf, of all top-level messages.
[[nodiscard]] std::set<std::string> top_level_fields(const ParsedSchema& schema);

}  // namespace dohle::registry
