// AvroSchema: an Avro schema as the registry has it.
#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include <formats/avro/encoder.h>
#include <formats/avro/plain_json.h>
#include <formats/avro/schema.h>
#include <formats/parsed_schema.h>

namespace dohle::registry {

class AvroSchema final : public ParsedSchema {
 public:
  [[nodiscard]] static Result<std::shared_ptr<const ParsedSchema>> parse(std::string_view text,
                                                                         std::span<const NamedText> references,
                                                                         bool is_new);
  explicit AvroSchema(std::shared_ptr<const avro::Document> document) : document_(std::move(document)) {}

  [[nodiscard]] const avro::Document& document() const { return *document_; }
  // Confluent's serializers write a value of the type bytes as it is, without its length.
  [[nodiscard]] bool is_plain_bytes() const { return document_->root().type == avro::Type::kBytes; }

  [[nodiscard]] std::string_view type() const override { return "AVRO"; }
  [[nodiscard]] std::string name() const override;
  [[nodiscard]] std::string text(bool normalized) const override;
  [[nodiscard]] std::optional<std::string> formatted(std::string_view format) const override;
  [[nodiscard]] Result<std::vector<Conflict>> find_conflicts(const ParsedSchema& writer) const override;
  [[nodiscard]] Result<std::vector<std::uint8_t>> encode(const Json& value) const override;
  [[nodiscard]] Result<Json> decode(Bytes bytes) const override;
  [[nodiscard]] Result<std::vector<std::uint8_t>> encode(const Json& value, avro::EncodeOptions options) const;
  // See avro::decode_as(). If `reader` is an unrelated type, the result follows this schema.
  [[nodiscard]] Result<Json> decode_as(const avro::Schema& reader, Bytes bytes, avro::JsonForm form) const;
  // See avro::append_plain_json().
  [[nodiscard]] Result<Bytes> append_plain_json(std::string& out, Bytes body,
                                                avro::Unions unions = avro::Unions::kPlain) const;

 private:
  std::shared_ptr<const avro::Document> document_;
};

// For both, `schema` must be an AvroSchema.
[[nodiscard]] inline const AvroSchema& as_avro(const ParsedSchema& schema) {
  return static_cast<const AvroSchema&>(schema);
}
[[nodiscard]] inline const avro::Schema& avro_root(const ParsedSchema& schema) {
  return static_cast<const AvroSchema&>(schema).document().root();
}

}  // namespace dohle::registry
