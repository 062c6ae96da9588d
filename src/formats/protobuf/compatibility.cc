// Whether messages written with one .proto file can be read with another, by the rules of Confluent's registry.
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <formats/protobuf/protobuf_schema.h>
#include <google/protobuf/descriptor.pb.h>

namespace dohle::registry {
namespace protobuf {

namespace pb = google::protobuf;

namespace {

constexpr std::size_t kMaxTold = 100;

constexpr Advice kType = {"keep the type, or give the field a new number"};
constexpr Advice kMessage = {"keep the message"};
constexpr Advice kRequired = {"make it optional"};
constexpr Advice kOneof = {"leave the fields where they were"};

// Types of one kind are written alike, so that one can be read as another.
enum class Wire : std::uint8_t { kVarint, kZigzag, kText, kFixed32, kFixed64, kFloat, kDouble, kMap, kMessage };

Wire wire_of(const pb::FieldDescriptor& field) {
  switch (field.type()) {
    case pb::FieldDescriptor::TYPE_SINT32:
    case pb::FieldDescriptor::TYPE_SINT64:
      return Wire::kZigzag;
    case pb::FieldDescriptor::TYPE_STRING:
    case pb::FieldDescriptor::TYPE_BYTES:
      return Wire::kText;
    case pb::FieldDescriptor::TYPE_FIXED32:
    case pb::FieldDescriptor::TYPE_SFIXED32:
      return Wire::kFixed32;
    case pb::FieldDescriptor::TYPE_FIXED64:
    case pb::FieldDescriptor::TYPE_SFIXED64:
      return Wire::kFixed64;
    case pb::FieldDescriptor::TYPE_FLOAT:
      return Wire::kFloat;
    case pb::FieldDescriptor::TYPE_DOUBLE:
      return Wire::kDouble;
    case pb::FieldDescriptor::TYPE_MESSAGE:
    case pb::FieldDescriptor::TYPE_GROUP:
      return field.is_map() ? Wire::kMap : Wire::kMessage;
    default:
      return Wire::kVarint;
  }
}

// "repeated" and its kin, where the text says one.
std::string_view label_of(const pb::FieldDescriptor& field) {
  if (field.is_map() || field.real_containing_oneof() != nullptr) return "";
  if (field.is_repeated()) return "repeated";
  if (field.is_required()) return "required";
  return field.has_presence() && field.has_optional_keyword() ? "optional" : "";
}

std::string_view type_name(const pb::FieldDescriptor& field) {
  if (field.message_type() != nullptr)
    return field.is_map() ? "map" : std::string_view(field.message_type()->full_name());
  return field.enum_type() != nullptr ? std::string_view(field.enum_type()->full_name()) : field.type_name();
}
std::string described(const pb::FieldDescriptor& field) {
  const std::string_view label = label_of(field);
  return fmt::format("{}{}{}", label, label.empty() ? "" : " ", type_name(field));
}

// Without the package: a message may move to another one.
std::string_view local_name(const pb::Descriptor& message) {
  const std::string& package = message.file()->package();
  return std::string_view(message.full_name()).substr(package.empty() ? 0 : package.size() + 1);
}

class Comparison {
 public:
  std::vector<Conflict> compare_files(const pb::FileDescriptor& reader, const pb::FileDescriptor& writer) {
    if (reader.package() != writer.package()) {
      tell("PACKAGE_CHANGED", "the package", reader.package().empty() ? "none" : reader.package(),
           writer.package().empty() ? "none" : writer.package(), {"keep the package"});
    }
    for (int at = 0; at < writer.message_type_count(); ++at) {
      const pb::Descriptor& other = *writer.message_type(at);
      compare_named(reader.FindMessageTypeByName(other.name()), other);
    }
    return std::move(told_);
  }

 private:
  void tell(std::string rule, std::string place, std::string reader, std::string writer, Advice advice) {
    if (told_.size() == kMaxTold) return;
    told_.push_back({std::move(rule), std::move(place), std::move(reader), std::move(writer), advice});
  }
  void tell_field(std::string rule, const pb::FieldDescriptor& field, std::string reader, std::string writer,
                  Advice advice) {
    tell(std::move(rule),
         fmt::format("field {} (number {}) of {}", field.name(), field.number(), field.containing_type()->full_name()),
         std::move(reader), std::move(writer), advice);
  }

  void compare_named(const pb::Descriptor* reader, const pb::Descriptor& writer) {
    if (writer.options().map_entry()) return;
    if (reader == nullptr)
      return tell("MESSAGE_REMOVED", "message " + writer.full_name(), "no such message", "it", kMessage);
    compare_messages(*reader, writer);
  }

  void compare_messages(const pb::Descriptor& reader, const pb::Descriptor& writer) {
    if (!seen_.emplace(&reader, &writer).second) return;
    compare_oneofs(reader, writer);
    for (int at = 0; at < writer.field_count(); ++at) {
      const pb::FieldDescriptor& other = *writer.field(at);
      if (const pb::FieldDescriptor* own = reader.FindFieldByNumber(other.number())) {
        compare_fields(*own, other);
      } else if (other.is_required()) {
        tell_field("REQUIRED_FIELD_REMOVED", other, "no such field", described(other), kRequired);
      } else if (const auto* oneof = other.real_containing_oneof(); oneof != nullptr && !is_gone(reader, *oneof)) {
        tell_field("ONEOF_FIELD_REMOVED", other, "no such field", described(other), {"keep the field"});
      }
    }
    for (int at = 0; at < reader.field_count(); ++at) {
      const pb::FieldDescriptor& own = *reader.field(at);
      if (own.is_required() && writer.FindFieldByNumber(own.number()) == nullptr) {
        tell_field("REQUIRED_FIELD_ADDED", own, described(own), "no such field", kRequired);
      }
    }
    for (int at = 0; at < writer.nested_type_count(); ++at) {
      const pb::Descriptor& inner = *writer.nested_type(at);
      compare_named(reader.FindNestedTypeByName(inner.name()), inner);
    }
  }

  // Whether a oneof went with all that was in it, which is like removing fields.
  static bool is_gone(const pb::Descriptor& reader, const pb::OneofDescriptor& oneof) {
    const pb::OneofDescriptor* same = reader.FindOneofByName(oneof.name());
    if (same != nullptr && !same->is_synthetic()) return false;
    for (int at = 0; at < oneof.field_count(); ++at) {
      if (reader.FindFieldByNumber(oneof.field(at)->number()) != nullptr) return false;
    }
    return true;
  }

  // Fields that could be set together must not begin to exclude each other.
  void compare_oneofs(const pb::Descriptor& reader, const pb::Descriptor& writer) {
    for (int at = 0; at < reader.real_oneof_decl_count(); ++at) {
      const pb::OneofDescriptor& oneof = *reader.oneof_decl(at);
      std::set<std::pair<const void*, int>> origins;
      int from_outside = 0;
      for (int which = 0; which < oneof.field_count(); ++which) {
        const pb::FieldDescriptor* other = writer.FindFieldByNumber(oneof.field(which)->number());
        if (other == nullptr) continue;
        const pb::OneofDescriptor* before = other->real_containing_oneof();
        origins.emplace(before, before == nullptr ? other->number() : 0);
        if (before == nullptr) ++from_outside;
      }
      if (origins.size() <= 1) continue;
      tell(from_outside > 1 ? "MULTIPLE_FIELDS_MOVED_TO_ONEOF" : "FIELD_MOVED_TO_EXISTING_ONEOF",
           fmt::format("oneof {} of {}", oneof.name(), reader.full_name()), "fields that exclude each other",
           "fields that may be set together", kOneof);
    }
  }

  void compare_fields(const pb::FieldDescriptor& reader, const pb::FieldDescriptor& writer) {
    const Wire own = wire_of(reader);
    const Wire other = wire_of(writer);
    const auto is_scalar = [](Wire wire) { return wire < Wire::kMap; };
    if (is_scalar(own) != is_scalar(other) || (!is_scalar(own) && own != other)) {
      return tell_field("FIELD_KIND_CHANGED", reader, described(reader), described(writer), kType);
    }
    if (own != other)
      return tell_field("FIELD_SCALAR_KIND_CHANGED", reader, described(reader), described(writer), kType);
    if (own == Wire::kMap) {
      compare_fields(*reader.message_type()->map_key(), *writer.message_type()->map_key());
      compare_fields(*reader.message_type()->map_value(), *writer.message_type()->map_value());
    } else if (own == Wire::kMessage) {
      compare_field_messages(reader, writer);
    } else if (own != Wire::kText && !label_of(reader).empty() && !label_of(writer).empty() &&
               label_of(reader) != label_of(writer)) {
      tell_field("FIELD_NUMERIC_LABEL_CHANGED", reader, described(reader), described(writer), kType);
    }
  }

  void compare_field_messages(const pb::FieldDescriptor& reader, const pb::FieldDescriptor& writer) {
    const pb::Descriptor& own = *reader.message_type();
    const pb::Descriptor& other = *writer.message_type();
    if (local_name(own) != local_name(other)) {
      return tell_field("FIELD_NAMED_TYPE_CHANGED", reader, described(reader), described(writer), kType);
    }
    // Those of these files are compared anyway.
    if (own.file() != reader.file() || other.file() != writer.file()) compare_messages(own, other);
  }

  std::vector<Conflict> told_;
  std::set<std::pair<const pb::Descriptor*, const pb::Descriptor*>> seen_;
};

}  // namespace
}  // namespace protobuf

Result<std::vector<Conflict>> ProtobufSchema::find_conflicts(const ParsedSchema& writer) const {
  return protobuf::Comparison().compare_files(file(), static_cast<const ProtobufSchema&>(writer).file());
}

}  // namespace dohle::registry
