// RegistryConverter: what converters with a Schema Registry have in common. A SchemaFormat knows one language of
// schemas.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include <connect/converter.h>
#include <formats/parsed_schema.h>

#include "schema_registry/schema_store.h"

namespace dohle::connect {

// Every error is kMalformed, and says what does not fit.
class SchemaFormat {
 public:
  using Parsed = std::shared_ptr<const registry::ParsedSchema>;

  virtual ~SchemaFormat() = default;
  [[nodiscard]] virtual std::string_view type() const = 0;  // "AVRO"
  // Schemas of Connect in this language, and back. `version` is the one in the registry, 0 for none.
  [[nodiscard]] virtual Result<Parsed> to_format(const SchemaRef& schema) = 0;
  // As Confluent's converter and release 1.3 register it by default. Null if that never differs.
  [[nodiscard]] virtual Result<Parsed> to_older_format(const SchemaRef& /*schema*/) { return nullptr; }
  [[nodiscard]] virtual Result<SchemaRef> from_format(const registry::ParsedSchema& schema, Bytes bytes,
                                                      std::int32_t version) = 0;
  // Which of a schema's types a record has, if it has several. The name lives as long as the schema.
  [[nodiscard]] virtual Result<std::string_view> type_name(const registry::ParsedSchema& /*schema*/, Bytes /*bytes*/) {
    return std::string_view();
  }
  // Values as they stand behind the schema's id. `as` may be another schema than the one that the value's becomes;
  // `schema` is what from_format() has made of it.
  [[nodiscard]] virtual Result<> append(std::string& to, const registry::ParsedSchema& as,
                                        const SchemaAndValue& data) = 0;
  [[nodiscard]] virtual Result<Value> read(const registry::ParsedSchema& as, const SchemaRef& schema, Bytes bytes) = 0;
};

// Follows the error about a schema that its format rejects.
[[nodiscard]] inline std::string scrub_advice(bool is_key) {
  return std::string(is_key ? "; key" : "; value") +
         ".converter.scrub.invalid.names=true replaces the characters that a name cannot have";
}

class RegistryConverter final : public Converter {
 public:
  RegistryConverter(SchemaStore store, std::unique_ptr<SchemaFormat> format)
      : store_(std::move(store)), format_(std::move(format)) {}

  [[nodiscard]] Result<std::optional<std::string>> from_connect(const SchemaAndValue& data,
                                                                std::string_view topic) override;
  [[nodiscard]] Result<SchemaAndValue> to_connect(std::optional<std::string_view> bytes,
                                                  std::string_view topic) override {
    return read_field(bytes, topic, {});
  }
  [[nodiscard]] Result<SchemaAndValue> read_field(std::optional<std::string_view> bytes, std::string_view topic,
                                                  std::string_view schema_header) override;

 private:
  struct Written {
    SchemaRef schema;
    std::string topic;
    registry::RegisteredSchema as;
  };
  [[nodiscard]] Result<registry::RegisteredSchema> schema_to_write(std::string_view topic, const SchemaRef& schema);
  [[nodiscard]] Result<registry::RegisteredSchema> schema_by_id(std::string_view topic, const serde::SchemaTag& tag);

  SchemaStore store_;
  std::unique_ptr<SchemaFormat> format_;
  std::deque<Written> written_;
  std::map<std::pair<std::string, std::string>, registry::RegisteredSchema> by_id_;  // and by topic
  std::map<std::tuple<std::string, std::string, std::string>, SchemaRef> read_;  // by id, type and topic
};

}  // namespace dohle::connect
