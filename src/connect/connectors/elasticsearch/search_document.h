// What a record becomes in an index: its name, id, document and mapping. No I/O.
#pragma once

#include <string>
#include <string_view>

#include <base/result.h>
#include <connect/connector.h>

namespace dohle::connect {

// Elasticsearch takes fewer names than Kafka has topics: "Orders" is "orders".
[[nodiscard]] std::string index_of_topic(std::string_view topic);

// A key as text; kMalformed for one that is no text and no number.
[[nodiscard]] Result<std::string> id_of_key(const SchemaAndValue& key);

struct DocumentOptions {
  bool compact_maps = true;  // {"a":1}, not [{"key":"a","value":1}]
};
// As JSON that Elasticsearch understands: decimals are numbers, a Date is "2026-12-23".
[[nodiscard]] Value document_of(const SchemaAndValue& data, const DocumentOptions& options);
// The types of its fields: {"properties":{"id":{"type":"long"}}}
[[nodiscard]] Value mapping_of(const Schema& schema, const DocumentOptions& options);

}  // namespace dohle::connect
