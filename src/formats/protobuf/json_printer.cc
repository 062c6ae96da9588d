#include "protobuf/json_printer.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <base/base64.h>
#include <base/text_encoding.h>
#include <fmt/format.h>
#include <formats/protobuf/convertible.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/message.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/wire_format_lite.h>

namespace dohle::registry::protobuf {
namespace {

namespace pb = google::protobuf;

class WirePrinter {
 public:
  WirePrinter(const ProtobufSchema& schema, MessagePrintOptions options) : schema_(schema), options_(options) {}

  Result<Json> message(const pb::Descriptor& type, Bytes bytes, int depth) {
    if (type.well_known_type() != pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED) return well_known(type, bytes);
    DOHLE_ASSIGN(const std::vector<Item> items, read_items(type, bytes, depth));
    Json out = Json::object();
    Items rest = items;
    for (int at = 0; at < type.field_count(); ++at) {
      const pb::FieldDescriptor* field = type.field(at);
      // The members of a oneof are declared together.
      const pb::OneofDescriptor* oneof = field->containing_oneof();
      if (oneof != nullptr) at += oneof->field_count() - 1;
      const Items own = take_position(rest, field->index());
      if (!own.empty()) {
        field = own.back().field;
      } else if (field->is_required()) {
        return invalid(type);
      } else if (!prints_unset(*field)) {
        continue;
      }
      DOHLE_ASSIGN(Json value, field->is_repeated() ? repeated(*field, own, depth) : singular(*field, own, depth));
      out.add(options_.preserves_field_names ? field->name() : field->json_name(), std::move(value));
    }
    return out;
  }

  [[nodiscard]] bool is_complete() const { return is_complete_; }

 private:
  using Wire = pb::internal::WireFormatLite;
  using Field = pb::FieldDescriptor;
  struct Item {
    const Field* field;
    int position;  // the index of the field, or of the first in its oneof
    std::uint64_t number = 0;
    Bytes bytes = {};
    std::size_t sequence = 0;  // on the wire
  };
  using Items = std::span<const Item>;

  static std::unexpected<Error> invalid(const pb::Descriptor& type) {
    return fail(Errc::kMalformed, fmt::format("the bytes are not a valid {}", type.full_name()));
  }

  static Items take_position(Items& rest, int position) {
    std::size_t count = 0;
    while (count < rest.size() && rest[count].position == position) ++count;
    return std::exchange(rest, rest.subspan(count)).first(count);
  }

  bool prints_unset(const Field& field) {
    if (!field.has_presence()) return true;
    if (field.message_type() != nullptr || field.containing_oneof() != nullptr || !options_.prints_proto2_defaults)
      return false;
    is_complete_ = false;
    return true;
  }

  static bool read_value(pb::io::CodedInputStream& input, Bytes bytes, Wire::WireType wire_type, Item& item) {
    if (wire_type == Wire::WIRETYPE_VARINT) return input.ReadVarint64(&item.number);
    if (wire_type == Wire::WIRETYPE_FIXED64) return input.ReadLittleEndian64(&item.number);
    if (wire_type == Wire::WIRETYPE_FIXED32) {
      std::uint32_t number = 0;
      const bool is_read = input.ReadLittleEndian32(&number);
      item.number = number;
      return is_read;
    }
    int size = 0;
    if (!input.ReadVarintSizeAsInt(&size) || !input.Skip(size)) return false;
    item.bytes = bytes.first(static_cast<std::size_t>(input.CurrentPosition())).last(static_cast<std::size_t>(size));
    return true;
  }

  // Ordered by position, and then as on the wire.
  Result<std::vector<Item>> read_items(const pb::Descriptor& type, Bytes bytes, int depth) {
    constexpr int kMaxDepth = 100;  // as in libprotobuf's parser
    if (depth > kMaxDepth) return fail(Errc::kMalformed, "the message is nested too deeply");
    std::vector<Item> items;
    pb::io::CodedInputStream input(bytes.data(), static_cast<int>(bytes.size()));
    while (input.CurrentPosition() < std::ssize(bytes)) {
      const std::uint32_t tag = input.ReadTag();
      const Field* field = type.FindFieldByNumber(Wire::GetTagFieldNumber(tag));
      if (field != nullptr && has_undefined_type(*field)) return undefined_type(*field);
      const Wire::WireType found = Wire::GetTagWireType(tag);
      const auto declared =
          field == nullptr ? found : Wire::WireTypeForFieldType(static_cast<Wire::FieldType>(field->type()));
      const bool is_packed = field != nullptr && field->is_packable() && found == Wire::WIRETYPE_LENGTH_DELIMITED;
      if (field == nullptr || (found != declared && !is_packed)) {
        if (!Wire::SkipField(&input, tag)) return invalid(type);
        is_complete_ = false;
        continue;
      }
      if (field->type() == Field::TYPE_GROUP) return unsupported_group(*field);
      Item item{field, (field->containing_oneof() == nullptr ? field : field->containing_oneof()->field(0))->index()};
      if (!read_value(input, bytes, found, item)) return invalid(type);
      if (!is_packed) {
        items.push_back(item);
        continue;
      }
      pb::io::CodedInputStream packed(item.bytes.data(), static_cast<int>(item.bytes.size()));
      while (packed.CurrentPosition() < std::ssize(item.bytes)) {
        if (!read_value(packed, item.bytes, declared, items.emplace_back(item))) return invalid(type);
      }
    }
    for (std::size_t at = 0; at < items.size(); ++at) items[at].sequence = at;
    std::ranges::sort(items, {}, [](const Item& item) { return std::pair(item.position, item.sequence); });
    return items;
  }

  // The last value counts, except that the parts of a message are merged.
  Result<Json> singular(const Field& field, Items items, int depth) {
    if (field.message_type() == nullptr) return scalar(items.empty() ? default_item(field) : items.back());
    if (items.size() == 1) return message(*field.message_type(), items.front().bytes, depth + 1);
    std::string merged;
    for (const Item& item : items) {
      if (item.field == &field) {
        merged += as_text(item.bytes);
      } else {
        merged.clear();
      }
    }
    return message(*field.message_type(), as_bytes(merged), depth + 1);
  }

  Result<Json> repeated(const Field& field, Items items, int depth) {
    Json out = field.is_map() ? Json::object() : Json::array();
    for (const Item& item : items) {
      if (!field.is_map()) {
        DOHLE_ASSIGN(Json value, singular(field, {&item, 1}, depth));
        out.add(std::move(value));
        continue;
      }
      const pb::Descriptor& entry = *field.message_type();
      DOHLE_ASSIGN(const std::vector<Item> parts, read_items(entry, item.bytes, depth + 1));
      Items rest = parts;
      DOHLE_ASSIGN(const Json key, singular(*entry.map_key(), take_position(rest, 0), depth + 1));
      DOHLE_ASSIGN(Json value, singular(*entry.map_value(), rest, depth + 1));
      out.add(key.is_string() ? key.as_string() : key.dump(), std::move(value));
    }
    if (field.is_map()) out.drop_repeated();
    return out;
  }

  static Item default_item(const Field& field) {
    const auto signed_item = [&field](std::int64_t value) {
      const bool is_zigzag = field.type() == Field::TYPE_SINT32 || field.type() == Field::TYPE_SINT64;
      return Item{&field, 0, is_zigzag ? Wire::ZigZagEncode64(value) : static_cast<std::uint64_t>(value)};
    };
    switch (field.cpp_type()) {
      case Field::CPPTYPE_INT32:
        return signed_item(field.default_value_int32());
      case Field::CPPTYPE_INT64:
        return signed_item(field.default_value_int64());
      case Field::CPPTYPE_ENUM:
        return signed_item(field.default_value_enum()->number());
      case Field::CPPTYPE_BOOL:
        return signed_item(field.default_value_bool() ? 1 : 0);
      case Field::CPPTYPE_UINT32:
        return {&field, 0, field.default_value_uint32()};
      case Field::CPPTYPE_UINT64:
        return {&field, 0, field.default_value_uint64()};
      case Field::CPPTYPE_FLOAT:
        return {&field, 0, std::bit_cast<std::uint32_t>(field.default_value_float())};
      case Field::CPPTYPE_DOUBLE:
        return {&field, 0, std::bit_cast<std::uint64_t>(field.default_value_double())};
      default:
        return {&field, 0, 0, as_bytes(field.default_value_string())};
    }
  }

  template <typename T>
  static Json fraction(T value) {
    if (std::isnan(value)) return "NaN";
    if (std::isinf(value)) return value > 0 ? "Infinity" : "-Infinity";
    if (value == 0 && std::signbit(value)) return Json::number("-0.0");
    if (std::abs(value) < 1e7 && std::trunc(value) == value) return static_cast<std::int64_t>(value);
    return Json::number(fmt::format("{}", value));
  }

  Result<Json> scalar(const Item& item) {
    const Field& field = *item.field;
    const auto low = static_cast<std::uint32_t>(item.number);
    switch (field.cpp_type()) {
      case Field::CPPTYPE_INT32:
        return Json(field.type() == Field::TYPE_SINT32 ? Wire::ZigZagDecode32(low) : static_cast<std::int32_t>(low));
      case Field::CPPTYPE_INT64:
        return Json(std::to_string(field.type() == Field::TYPE_SINT64 ? Wire::ZigZagDecode64(item.number)
                                                                      : static_cast<std::int64_t>(item.number)));
      case Field::CPPTYPE_UINT32:
        return Json(std::int64_t{low});
      case Field::CPPTYPE_UINT64:
        return Json(std::to_string(item.number));
      case Field::CPPTYPE_FLOAT:
        return fraction(std::bit_cast<float>(low));
      case Field::CPPTYPE_DOUBLE:
        return fraction(std::bit_cast<double>(item.number));
      case Field::CPPTYPE_BOOL:
        return Json(item.number != 0);
      case Field::CPPTYPE_ENUM: {
        if (field.enum_type()->full_name() == "google.protobuf.NullValue") return Json();
        const auto* known = field.enum_type()->FindValueByNumber(static_cast<std::int32_t>(low));
        return known == nullptr ? Json(static_cast<std::int32_t>(low)) : Json(known->name());
      }
      default:
        break;
    }
    if (field.type() == Field::TYPE_BYTES) return Json(base64_encode(item.bytes));
    const std::string_view text = as_text(item.bytes);
    if (valid_utf8_size(text) == text.size()) return Json(text);
    if (field.file()->syntax() == pb::FileDescriptor::SYNTAX_PROTO3) return invalid(*field.containing_type());
    is_complete_ = false;
    return Json(replace_invalid_utf8(text));
  }

  Result<Json> well_known(const pb::Descriptor& type, Bytes bytes) {
    DOHLE_ASSIGN(const std::unique_ptr<pb::Message> message, schema_.parse_message(type, bytes));
    DOHLE_TRY(check_printable(*message));
    is_complete_ = is_complete_ && !is_any(type) && message->GetReflection()->GetUnknownFields(*message).empty();
    pb::util::JsonPrintOptions options;
    options.always_print_primitive_fields = true;
    options.preserve_proto_field_names = options_.preserves_field_names;
    std::string text;
    const auto done = pb::util::MessageToJsonString(*message, &text, options);
    if (!done.ok()) return fail(Errc::kMalformed, done.message().ToString());
    return parse_json(text);
  }

  const ProtobufSchema& schema_;
  MessagePrintOptions options_;
  bool is_complete_ = true;
};

}  // namespace

Result<PrintedMessage> print_json(const ProtobufSchema& schema, const pb::Descriptor& type, Bytes bytes,
                                  MessagePrintOptions options) {
  WirePrinter printer(schema, options);
  DOHLE_ASSIGN(Json json, printer.message(type, bytes, 0));
  return PrintedMessage{std::move(json), printer.is_complete()};
}

}  // namespace dohle::registry::protobuf
