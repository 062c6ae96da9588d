#include <formats/avro/avro_schema.h>

#include <set>
#include <utility>

#include <fmt/format.h>
#include <formats/avro/binary.h>
#include <formats/avro/codec.h>
#include <formats/avro/compatibility.h>
#include <formats/avro/resolution.h>

namespace dohle::registry {

Result<std::shared_ptr<const ParsedSchema>> AvroSchema::parse(std::string_view text,
                                                              std::span<const NamedText> references, bool is_new) {
  // Avro knows types by their own names: what is referred to under two names is there once.
  std::vector<std::string> texts;
  std::set<std::string_view> seen;
  for (const NamedText& reference : references) {
    if (seen.insert(reference.text).second) texts.push_back(reference.text);
  }
  DOHLE_ASSIGN(auto document, avro::parse(text, texts, is_new, is_new));
  return std::make_shared<const AvroSchema>(std::move(document));
}

std::string AvroSchema::name() const { return document_->root().full_name(); }

std::string AvroSchema::text(bool normalized) const {
  return normalized ? document_->to_normalized_text() : document_->to_text();
}

std::optional<std::string> AvroSchema::formatted(std::string_view format) const {
  return format == "resolved" ? std::optional(document_->to_resolved_text()) : std::nullopt;
}

Result<std::vector<Conflict>> AvroSchema::find_conflicts(const ParsedSchema& writer) const {
  return avro::find_incompatibilities(document_->root(), static_cast<const AvroSchema&>(writer).document_->root());
}

Result<std::vector<std::uint8_t>> AvroSchema::encode(const Json& value) const { return encode(value, {}); }

Result<std::vector<std::uint8_t>> AvroSchema::encode(const Json& value, avro::EncodeOptions options) const {
  DOHLE_ASSIGN(auto bytes, avro::encode(document_->root(), value, options));
  if (!is_plain_bytes()) return bytes;
  DOHLE_ASSIGN(const Bytes content, avro::BinaryReader(bytes).take_counted());
  return std::vector<std::uint8_t>(content.begin(), content.end());
}

Result<Bytes> AvroSchema::append_plain_json(std::string& out, Bytes body, avro::Unions unions) const {
  if (!is_plain_bytes()) return avro::append_plain_json(out, document_->root(), body, unions);
  std::string counted;
  avro::append_counted(counted, as_text(body));
  DOHLE_TRY(avro::append_plain_json(out, document_->root(), as_bytes(counted)));
  return Bytes();
}

Result<Json> AvroSchema::decode(Bytes bytes) const {
  if (is_plain_bytes()) return Json(avro::text_of_bytes(as_text(bytes)));
  return avro::decode(document_->root(), bytes);
}

Result<Json> AvroSchema::decode_as(const avro::Schema& reader, Bytes bytes, avro::JsonForm form) const {
  const avro::Schema& writer = document_->root();
  const bool has_union = writer.type == avro::Type::kUnion || reader.type == avro::Type::kUnion;
  std::string counted;
  if (is_plain_bytes()) avro::append_counted(counted, as_text(bytes));
  return avro::decode_as(writer, has_union || avro::matches(reader, writer) ? reader : writer,
                         is_plain_bytes() ? as_bytes(counted) : bytes, form);
}

}  // namespace dohle::registry
