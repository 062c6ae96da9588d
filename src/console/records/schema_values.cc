#include "records/schema_values.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/format.h>
#include <formats/avro/avro_schema.h>
#include <formats/avro/logical_types.h>
#include <formats/json_schema/json_schema.h>

#include "records/field_text.h"
#include "records/json_text.h"
#include "records/protobuf_values.h"

namespace dohle::console {
namespace {

using BodyBytes = Result<std::vector<std::uint8_t>>;

const registry::ProtobufSchema& as_protobuf(const registry::ParsedSchema& schema) {
  return static_cast<const registry::ProtobufSchema&>(schema);
}

// What follows the value in a body that can be decoded: the fields of a writer with a newer schema, for example.
Bytes avro_remainder(const registry::ParsedSchema& schema, Bytes body) {
  std::string text;
  return as_avro(schema).append_plain_json(text, body).value_or(Bytes());
}

BodyBytes encode_avro(const registry::ParsedSchema& schema, const Json& value, const SchemaInput& input) {
  if (!input.is_plain && !input.original) {
    if (auto body = schema.encode(value)) return body;
  }
  const Result<Json> original = input.original ? schema.decode(*input.original) : fail(Errc::kNotFound);
  const registry::avro::EncodeOptions options{
      .form = registry::avro::JsonForm::kPlain, .uses_defaults = true, .original = original ? &*original : nullptr};
  DOHLE_ASSIGN(auto body, as_avro(schema).encode(value, options));
  const Bytes remainder = original && input.original ? avro_remainder(schema, *input.original) : Bytes();
  body.insert(body.end(), remainder.begin(), remainder.end());
  return body;
}

// `original` is null unless the same message was edited.
BodyBytes encode_protobuf(const registry::ProtobufSchema& schema, const Json& value, const std::string& message,
                          const Bytes* original) {
  DOHLE_ASSIGN(auto edited,
               schema.encode_as(message.empty() ? schema.name() : message, value, registry::FloatRounding::kReject));
  if (original == nullptr) return edited;
  DOHLE_ASSIGN(const Json before, schema.decode(*original));
  DOHLE_ASSIGN(const auto shown, schema.encode_as(message, before));
  return apply_message_edit(schema, *original, shown, edited);
}

class SchemaExample {
 public:
  Json of_avro(const registry::avro::Schema& schema) {
    using enum registry::avro::Type;
    if (schema.type == kUnion) {
      const auto branch = std::ranges::find_if(schema.branches, [this](const auto* one) { return is_shown(*one); });
      if (branch == schema.branches.end()) return {};
      if (!needs_type_member(schema, **branch)) return of_avro(**branch);
      return of_record(**branch, Json::object({{std::string(registry::avro::kTypeMember), (*branch)->full_name()}}));
    }
    if (!is_shown(schema)) return {};
    if (schema.type == kRecord) return of_record(schema, Json::object());
    if (schema.type == kArray) return is_shown(*schema.items) ? Json::array({of_avro(*schema.items)}) : Json::array();
    if (schema.type == kMap) return Json::object();
    if (schema.type == kBoolean) return false;
    if (schema.type == kEnum) return schema.symbols.empty() ? "" : schema.symbols.front();
    const std::string_view logical = registry::avro::logical_type(schema);
    if (logical == "uuid") return "00000000-0000-0000-0000-000000000000";
    if (logical == "decimal") {
      std::string zero;
      return registry::avro::append_decimal(zero, {"\0", 1}, schema.integer_property("scale", 0)) ? Json::number(zero)
                                                                                                  : 0;
    }
    if (schema.type == kString || schema.type == kBytes || schema.type == kFixed)
      return std::string(static_cast<std::size_t>(std::clamp<std::int64_t>(schema.size, 0, 1024)), '0');
    return of_encoded(schema, std::string(sizeof(double), '\0'));
  }

  Json of_json_schema(const registry::json_schema::Node& reference) {
    using registry::json_schema::Kind;
    const registry::json_schema::Node& node = registry::json_schema::resolved(reference);
    if (const Json* value = node.find("default")) return *value;
    if (node.kind == Kind::kConst) return *node.values;
    if (node.kind == Kind::kEnum && !node.values->items().empty()) return node.values->items().front();
    if (node.kind == Kind::kBoolean) return false;
    if (node.kind == Kind::kString) return "";
    if (node.kind == Kind::kNumber) {
      const double lowest = node.number->minimum.value_or(node.number->exclusive_minimum.value_or(-1) + 1);
      return Json::number(fmt::format("{}", std::ceil(lowest)));
    }
    if (!can_open(&node)) return {};
    open(&node);
    Json out = of_json_container(node);
    open_.pop_back();
    return out;
  }

 private:
  // Recursive types end, and so do schemas whose example would be huge.
  [[nodiscard]] bool can_open(const void* type) const { return opened_ < 200 && std::ranges::count(open_, type) == 0; }
  void open(const void* type) {
    ++opened_;
    open_.push_back(type);
  }
  [[nodiscard]] bool is_shown(const registry::avro::Schema& schema) const {
    using enum registry::avro::Type;
    return schema.type != kNull && (schema.type != kRecord || can_open(&schema));
  }

  static Json of_encoded(const registry::avro::Schema& schema, const std::string& bytes) {
    std::string text;
    return append_plain_json(text, schema, as_bytes(bytes)) ? parse_json(text).value_or(Json()) : Json();
  }

  Json of_record(const registry::avro::Schema& schema, Json out) {
    open(&schema);
    for (const registry::avro::Field& field : schema.fields) {
      std::string bytes;
      const bool has_default = field.default_value && !field.default_value->is_null() && append_default(bytes, field);
      out.add(field.name, has_default ? of_encoded(*field.type, bytes) : of_avro(*field.type));
    }
    open_.pop_back();
    return out;
  }

  Json of_json_container(const registry::json_schema::Node& node) {
    using registry::json_schema::Kind;
    Json out;
    if (node.kind == Kind::kArray) {
      out = Json::array();
      for (const auto* item : node.array->first_items) out.add(of_json_schema(*item));
      Json item = node.array->all_items == nullptr ? Json() : of_json_schema(*node.array->all_items);
      if (!item.is_null()) out.add(std::move(item));
    } else if (node.kind == Kind::kObject) {
      out = Json::object();
      for (const auto& [name, property] : node.object->properties) {
        Json value = of_json_schema(*property);
        if (!value.is_null() || node.object->required.contains(name)) out.add(name, std::move(value));
      }
    } else if (node.kind == Kind::kCombined) {
      const bool is_all = node.criterion == registry::json_schema::Node::Criterion::kAll;
      for (const auto* part : node.parts) {
        Json value = of_json_schema(*part);
        if (out.is_null() || (is_all && registry::json_schema::resolved(*part).values != nullptr)) {
          out = std::move(value);
        } else if (is_all && out.is_object()) {
          for (const auto& [name, member] : value.members()) out.add(name, member);
          out.drop_repeated();
        }
      }
    }
    return out;
  }

  std::vector<const void*> open_;
  std::size_t opened_ = 0;
};

Result<SchemaValue> decode_protobuf(const registry::ProtobufSchema& schema, Bytes body) {
  SchemaValue value;
  Bytes rest = body;
  DOHLE_ASSIGN(value.message, take_message_name(schema, rest));
  const auto printed = schema.print(body);
  value.is_complete = printed && printed->is_complete;
  if (printed) {
    value.text = printed->json.dump();
    return value;
  }
  const Result<Json> parts = decode_in_parts(schema, body);
  if (!parts) return fail(printed.error());
  value.text = parts->dump();
  value.error = "A part of the message has no JSON form: " + valid_utf8(printed.error().message);
  return value;
}

std::string wrapped_text(const registry::ParsedSchema& schema, Bytes body) {
  std::string text;
  return as_avro(schema).append_plain_json(text, body, registry::avro::Unions::kWrapped) ? text : "";
}

}  // namespace

Result<SchemaValue> decode_body(const registry::ParsedSchema& schema, Bytes body) {
  SchemaValue value;
  if (schema.type() == "JSON") {
    DOHLE_TRY(schema.decode(body));
    value.text = valid_utf8(unescaped_json(as_text(body)));
    return value;
  }
  if (schema.type() == "PROTOBUF") {
    DOHLE_ASSIGN(value, decode_protobuf(as_protobuf(schema), body));
  } else {
    value.text.reserve(4 * body.size());
    DOHLE_ASSIGN(const Bytes remainder, as_avro(schema).append_plain_json(value.text, body));
    value.is_complete = remainder.empty();
  }
  if (value.error.empty() && value.text.contains("\uFFFD") && !as_text(body).contains("\uFFFD"))
    value.error = "Bytes of a string that are not valid UTF-8 are shown as \uFFFD.";
  return value;
}

bool has_undeclared_data(const registry::ParsedSchema& schema, Bytes body) {
  if (schema.type() == "PROTOBUF") return has_unknown_fields(as_protobuf(schema), body);
  return schema.type() == "AVRO" && !avro_remainder(schema, body).empty();
}

std::optional<WrappedAvro> wrapped_avro(const registry::ParsedSchema& schema, Bytes body) {
  if (schema.type() != "AVRO") return std::nullopt;
  const Result<Json> json = schema.decode(body);
  if (!json) return std::nullopt;
  return WrappedAvro{wrapped_text(schema, body), valid_utf8(json->dump())};
}

BodyBytes encode_body(const registry::ParsedSchema& schema, const SchemaInput& input) {
  DOHLE_ASSIGN(const Json value, parse_json(input.text));
  const auto before = input.original ? decode_body(schema, *input.original) : fail(Errc::kNotFound);
  const bool is_same_type = before && (input.message.empty() || input.message == before->message);
  const auto wrapped = before && !input.is_plain ? wrapped_avro(schema, *input.original) : std::nullopt;
  if (is_same_type && (before->text == input.text || (wrapped && wrapped->readable == input.text)))
    return std::vector<std::uint8_t>(input.original->begin(), input.original->end());
  if (schema.type() == "PROTOBUF") {
    if (is_same_type && !before->error.empty())
      return fail(Errc::kMalformed, "editing would lose the part of the message that has no JSON form");
    return encode_protobuf(as_protobuf(schema), value, is_same_type ? before->message : input.message,
                           is_same_type ? &*input.original : nullptr);
  }
  if (!input.message.empty()) return fail(Errc::kMalformed, "only a Protobuf schema has messages");
  if (schema.type() == "AVRO") return encode_avro(schema, value, input);
  DOHLE_TRY(schema.encode(value));  // validates
  return std::vector<std::uint8_t>(input.text.begin(), input.text.end());
}

std::optional<std::string> exact_text(const registry::ParsedSchema& schema, Bytes body, const SchemaValue& value) {
  const auto is_exact = [&](const std::string& text) {
    const auto encoded = encode_body(schema, {text, value.message});
    return encoded && std::ranges::equal(*encoded, body);
  };
  if (is_exact(value.text)) return value.text;
  if (schema.type() == "PROTOBUF") return std::nullopt;
  std::string text = valid_utf8(schema.type() == "AVRO" ? schema.decode(body).value().dump() : as_text(body));
  if (is_exact(text)) return text;
  return std::nullopt;
}

std::optional<std::string> lossless_text(const registry::ParsedSchema& schema, Bytes body, const SchemaValue& value,
                                         bool needs_same_bytes) {
  const bool is_avro = schema.type() == "AVRO";
  const bool may_differ = !needs_same_bytes && value.is_complete && value.error.empty();
  const auto is_lossless = [&](const std::string& text) {
    const auto encoded = encode_body(schema, {text, value.message, true});
    return encoded && (std::ranges::equal(*encoded, body) ||
                       (is_avro && may_differ && wrapped_text(schema, *encoded) == wrapped_text(schema, body)));
  };
  std::string other(schema.type() == "JSON" ? as_text(body) : "");
  if (other.empty() && ((!is_avro && may_differ) || is_lossless(value.text))) return value.text;
  if (is_avro) other = wrapped_text(schema, body);
  if (schema.type() == "PROTOBUF") {
    const auto printed = as_protobuf(schema).print(body, {.prints_proto2_defaults = false});
    if (printed) other = printed->json.dump();
    if (printed && printed->is_complete && !needs_same_bytes) return other;
  }
  return is_lossless(other) ? std::optional(other) : std::nullopt;
}

Result<SchemaTemplate> make_template(const registry::ParsedSchema& schema, const std::string& message) {
  if (schema.type() == "AVRO") return SchemaTemplate{SchemaExample().of_avro(avro_root(schema)).dump()};
  if (schema.type() == "JSON")
    return SchemaTemplate{
        SchemaExample().of_json_schema(static_cast<const registry::JsonSchema&>(schema).root()).dump()};
  SchemaTemplate result{.message = message.empty() ? schema.name() : message,
                        .messages = message_names(as_protobuf(schema))};
  if (std::ranges::count(result.messages, result.message) == 0)
    return fail(Errc::kMalformed, fmt::format("the schema has no message {}", result.message));
  result.text = message_template(as_protobuf(schema), result.message).dump();
  return result;
}

}  // namespace dohle::console
