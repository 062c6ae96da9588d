#include "message_codec.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <utility>
#include <vector>

#include <base/base64.h>
#include <protocol/wire.h>

namespace dohle::protocol {
namespace {

struct FormWriter {
  std::int16_t version;
  bool flexible;
  std::string problem;  // the first one

  void say(std::string_view field, std::string_view what) {
    if (problem.empty()) problem = std::string(field) + ": " + std::string(what);
  }

  void structure(Writer& w, const StructSchema& schema, const Json& node) {
    if (!node.is_object()) return say(schema.name, "expected an object");
    std::vector<std::pair<const FieldSchema*, const Json*>> tagged;
    for (const FieldSchema& field : schema.fields) {
      const Json* member = node.find(field.name);
      if (field.untagged.contains(version)) {
        if (member == nullptr) return say(field.name, "is missing");
        value(w, field, *member, false);
      } else if (member != nullptr && field.tagged.contains(version)) {
        tagged.emplace_back(&field, member);
      }
    }
    if (!flexible) return;
    std::ranges::sort(tagged, {}, [](const auto& one) { return one.first->tag; });
    w.write_uvarint(static_cast<std::uint32_t>(tagged.size()));
    for (const auto& [field, member] : tagged) {
      const auto mark = w.begin_tag(static_cast<std::uint32_t>(field->tag));
      value(w, *field, *member, true);
      w.end_tag(mark);
    }
  }

  void value(Writer& w, const FieldSchema& field, const Json& node, bool in_tag) {
    const bool nullable = field.nullable.contains(version);
    if (!field.is_array) return element(w, field, node, nullable, in_tag);
    const bool compact = flexible && !field.plain;
    if (node.is_null() && nullable) return wire::write_null_array(w, compact, true);
    if (!node.is_array()) return say(field.name, "expected an array");
    wire::write_count(w, compact, node.items().size());
    for (const Json& one : node.items()) element(w, field, one, false, in_tag);
  }

  template <typename T>
  void whole(Writer& w, const FieldSchema& field, const Json& node) {
    if (!node.is_integer()) return say(field.name, "expected an integer");
    if (!std::in_range<T>(node.as_integer())) return say(field.name, "number out of range");
    w.write(static_cast<T>(node.as_integer()));
  }

  void text_or_bytes(Writer& w, const FieldSchema& field, const Json& node, bool nullable) {
    const bool compact = flexible && !field.plain;
    const bool is_text = field.type == FieldType::kString;
    if (!node.is_string()) {
      if (!node.is_null() || !nullable) return say(field.name, is_text ? "expected a string" : "expected base64");
      return is_text ? wire::write_string(w, compact, true, std::nullopt)
                     : wire::write_bytes(w, compact, true, std::nullopt);
    }
    if (is_text) return wire::write_string(w, compact, node.as_string());
    auto raw = base64_decode(node.as_string());
    if (!raw) return say(field.name, "expected base64");
    wire::write_bytes(w, compact, Blob(std::move(*raw)));
  }

  void element(Writer& w, const FieldSchema& field, const Json& node, bool nullable, bool in_tag) {
    switch (field.type) {
      case FieldType::kBool:
        if (node.kind() != Json::Kind::kBool) return say(field.name, "expected true or false");
        return w.write_bool(node.as_bool());
      case FieldType::kInt8:
        return whole<std::int8_t>(w, field, node);
      case FieldType::kInt16:
        return whole<std::int16_t>(w, field, node);
      case FieldType::kUint16:
        return whole<std::uint16_t>(w, field, node);
      case FieldType::kInt32:
        return whole<std::int32_t>(w, field, node);
      case FieldType::kUint32:
        return whole<std::uint32_t>(w, field, node);
      case FieldType::kInt64:
        return whole<std::int64_t>(w, field, node);
      case FieldType::kFloat64: {
        const std::string text = node.is_string() ? node.as_string() : node.dump();  // NaN and the infinities
        double number = 0;
        const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
        if (parsed.ec != std::errc()) return say(field.name, "expected a number");
        return w.write_double(number);
      }
      case FieldType::kUuid: {
        const auto uuid = node.is_string() ? Uuid::parse(node.as_string()) : fail(Errc::kMalformed);
        if (!uuid) return say(field.name, "expected a uuid");
        return w.write_uuid(*uuid);
      }
      case FieldType::kString:
      case FieldType::kBytes:
      case FieldType::kRecords:
        return text_or_bytes(w, field, node, nullable);
      case FieldType::kStruct:
        break;
    }
    if (nullable && in_tag) w.write_uvarint(node.is_null() ? 0 : 1);
    if (nullable && !in_tag) w.write(std::int8_t{node.is_null() ? std::int8_t{-1} : std::int8_t{1}});
    if (!nullable || !node.is_null()) structure(w, *field.structure, node);
  }
};

// Fields that the version has must be there, tagged ones excepted.
Result<Slice> bytes_of_json(const MessageSchema& schema, const Json& json, std::int16_t version) {
  if (version < schema.min_version || version > schema.max_version) {
    return wire::unsupported_version(schema.whole->name, version);
  }
  Writer writer;
  FormWriter form{version, version >= schema.first_flexible, {}};
  form.structure(writer, *schema.whole, json);
  if (!form.problem.empty()) return fail(Errc::kMalformed, std::string(schema.whole->name) + ": " + form.problem);
  return joined(std::move(writer));
}

}  // namespace

Result<Json> MessageCodec::json_of(Reader& bytes, std::int16_t version) const {
  DOHLE_ASSIGN(const Slice encoded, decode_and_encode(bytes, version));
  return json_of_bytes(*find_schema(name), encoded.bytes(), version);
}

Result<Slice> MessageCodec::bytes_of(const Json& json, std::int16_t version) const {
  DOHLE_ASSIGN(const Slice written, bytes_of_json(*find_schema(name), json, version));
  Reader reader(written.bytes());
  return decode_and_encode(reader, version);  // which leaves out tagged fields that hold their defaults
}

const MessageCodec* find_codec(std::string_view name) {
  const auto all = message_codecs();
  const auto found = std::ranges::lower_bound(all, name, {}, &MessageCodec::name);
  return found != all.end() && (*found)->name == name ? *found : nullptr;
}

}  // namespace dohle::protocol
