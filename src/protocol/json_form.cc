#include <protocol/json.h>

#include <algorithm>
#include <cmath>
#include <cstring>
#include <optional>
#include <string>

#include <base/base64.h>
#include <base/check.h>
#include <base/java_number.h>
#include <base/reader.h>
#include <protocol/wire.h>

namespace dohle::protocol {
namespace {

struct FormReader {
  std::int16_t version;
  bool flexible;

  [[nodiscard]] Json structure(Reader& r, const StructSchema& schema) const {
    std::vector<std::optional<Json>> values;  // Kafka prints tagged fields too in the schema's order
    for (const FieldSchema& field : schema.fields) {
      values.push_back(field.untagged.contains(version) ? std::optional(value(r, field, false)) : std::nullopt);
    }
    for (std::uint32_t left = flexible ? wire::read_tag_count(r) : 0; left > 0 && r.ok(); --left) {
      std::uint32_t tag = 0;
      Reader content = wire::read_tag(r, tag);
      const auto known = std::ranges::find_if(schema.fields, [&](const FieldSchema& field) {
        return field.tagged.contains(version) && static_cast<std::uint32_t>(field.tag) == tag;
      });
      if (known != schema.fields.end()) values[known - schema.fields.begin()] = value(content, *known, true);
    }
    Json out = Json::object();
    for (std::size_t i = 0; i < values.size(); ++i) {
      if (values[i]) out.add(schema.fields[i].name, std::move(*values[i]));
    }
    return out;
  }

  [[nodiscard]] Json value(Reader& r, const FieldSchema& field, bool in_tag) const {
    const bool nullable = field.nullable.contains(version);
    if (!field.is_array) return element(r, field, nullable, in_tag);
    const auto count = wire::read_count(r, flexible && !field.plain, nullable, 1);
    if (!count) return {};
    Json out = Json::array();
    for (std::size_t i = 0; i < *count && r.ok(); ++i) out.add(element(r, field, false, in_tag));
    return out;
  }

  [[nodiscard]] Json element(Reader& r, const FieldSchema& field, bool nullable, bool in_tag) const {
    const bool compact = flexible && !field.plain;
    const auto whole = [](auto number) { return Json(static_cast<std::int64_t>(number)); };
    switch (field.type) {
      case FieldType::kBool:
        return Json(r.read_bool());
      case FieldType::kInt8:
        return whole(r.read<std::int8_t>());
      case FieldType::kInt16:
        return whole(r.read<std::int16_t>());
      case FieldType::kUint16:
        return whole(r.read<std::uint16_t>());
      case FieldType::kInt32:
        return whole(r.read<std::int32_t>());
      case FieldType::kUint32:
        return whole(r.read<std::uint32_t>());
      case FieldType::kInt64:
        return whole(r.read<std::int64_t>());
      case FieldType::kFloat64:
        return json_of_double(r.read_double());
      case FieldType::kUuid:
        return Json(r.read_uuid().to_string());
      case FieldType::kString: {
        std::optional<Text> text;
        wire::read_string(r, compact, nullable, text);
        return text ? Json(text->get()) : Json();
      }
      case FieldType::kBytes:
      case FieldType::kRecords: {
        std::optional<Blob> bytes;
        wire::read_bytes(r, compact, nullable, bytes);
        return bytes ? Json(base64_encode(bytes->get())) : Json();
      }
      case FieldType::kStruct:
        break;
    }
    if (nullable && (in_tag ? r.read_uvarint() == 0 : r.read<std::int8_t>() < 0)) return {};
    return structure(r, *field.structure);
  }
};

}  // namespace

Json json_of_double(double value) {
  return std::isfinite(value) ? Json::number(java_double(value)) : Json(java_double(value));
}

Result<Json> json_of_bytes(const MessageSchema& schema, Bytes bytes, std::int16_t version) {
  if (version < schema.min_version || version > schema.max_version) {
    return wire::unsupported_version(schema.whole->name, version);
  }
  Reader reader(bytes);
  Json out = FormReader{version, version >= schema.first_flexible}.structure(reader, *schema.whole);
  if (!reader.ok()) return wire::malformed(schema.whole->name, version);
  return out;
}

Slice joined(Writer writer) {
  Slice out = Slice::allocate(writer.size()).first;
  std::size_t at = 0;
  for (const auto& fragment : writer.finish()) {
    const Bytes piece = std::get<Slice>(fragment).bytes();
    std::memcpy(out.mutable_bytes().data() + at, piece.data(), piece.size());
    at += piece.size();
  }
  return out;
}

Json json_of_written(std::string_view message, Writer writer, std::int16_t version) {
  const MessageSchema* schema = find_schema(message);
  DOHLE_CHECK(schema != nullptr);
  auto json = json_of_bytes(*schema, joined(std::move(writer)).bytes(), version);
  DOHLE_CHECK(json.has_value());
  return std::move(*json);
}

const MessageSchema* find_schema(std::string_view name) {
  const auto all = message_schemas();
  const auto name_of = [](const MessageSchema& schema) { return std::string_view(schema.whole->name); };
  const auto found = std::ranges::lower_bound(all, name, {}, name_of);
  return found != all.end() && name_of(*found) == name ? &*found : nullptr;
}

}  // namespace dohle::protocol
