#include <formats/avro/avro_schema.h>

#include <set>
#include <utility>

#include <fmt/format.h>
#include <formats/avro/binary.h>
#include <formats/avro/codec.h>
#include <formats/avro/compatibility.h>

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

Result<std::vector<std::uint8_t>> AvroSchema::encode(const Json& value) const {
  if (!is_plain_bytes()) return avro::encode(document_->root(), value);
  const auto bytes = value.is_string() ? avro::bytes_of_text(value.as_string()) : std::nullopt;
  if (!bytes) return fail(Errc::kMalformed, fmt::format("{} is not a bytes value", value.dump().substr(0, 100)));
  return std::vector<std::uint8_t>(bytes->begin(), bytes->end());
}

Result<Json> AvroSchema::decode(Bytes bytes) const {
  if (is_plain_bytes()) return Json(avro::text_of_bytes(as_text(bytes)));
  return avro::decode(document_->root(), bytes);
}

}  // namespace dohle::registry
