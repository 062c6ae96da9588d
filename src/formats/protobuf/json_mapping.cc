#include <formats/protobuf/json_mapping.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <base/exact_number.h>
#include <fmt/format.h>
#include <google/protobuf/any.pb.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

namespace dohle::registry::protobuf {

namespace pb = google::protobuf;

namespace {

std::unexpected<Error> unsupported_group(const pb::FieldDescriptor& field) {
  return fail(Errc::kMalformed,
              fmt::format("{} is a proto2 group, and groups cannot be converted to or from JSON", field.full_name()));
}

bool has_undefined_type(const pb::FieldDescriptor& field) {
  return field.message_type() != nullptr && field.message_type()->file()->is_placeholder();
}

std::unexpected<Error> undefined_type(const pb::FieldDescriptor& field) {
  return fail(Errc::kMalformed, fmt::format("{} has the type {}, which the schema neither defines nor imports",
                                            field.full_name(), field.message_type()->full_name()));
}

bool is_any(const pb::Descriptor& type) { return type.full_name() == "google.protobuf.Any"; }

// Null if the schema has no such type.
const pb::Descriptor* packed_type(const pb::Descriptor& any, const std::string& url) {
  return any.file()->pool()->FindMessageTypeByName(url.substr(url.rfind('/') + 1));
}

const pb::FieldDescriptor* field_for_member(const pb::Descriptor& type, const std::string& name) {
  for (int at = 0; at < type.field_count(); ++at) {
    if (type.field(at)->json_name() == name) return type.field(at);
  }
  return type.FindFieldByName(name);
}

// A string, which libprotobuf parses as an integer and checks for range.
Result<Json> exact_integer(const pb::FieldDescriptor& field, const Json& value) {
  const Json number = value.is_string() ? parse_json(value.as_string()).value_or(Json()) : value;
  if (number.kind() != Json::Kind::kNumber) return value;
  if (auto text = ExactNumber::of(number).integer_text()) return Json(std::move(*text));
  return fail(Errc::kMalformed, fmt::format("{}: {} is not a valid {}", field.full_name(), value.dump().substr(0, 100),
                                            field.type_name()));
}

Result<Json> exact_field(const pb::FieldDescriptor& field, const Json& value) {
  if (value.is_null()) return value;
  if (field.type() == pb::FieldDescriptor::TYPE_GROUP) return unsupported_group(field);
  if (has_undefined_type(field)) {
    if (value.is_array() && value.items().empty()) return Json();
    return undefined_type(field);
  }
  if (value.is_array()) {
    Json out = Json::array();
    for (const Json& item : value.items()) {
      DOHLE_ASSIGN(Json exact, exact_field(field, item));
      out.add(std::move(exact));
    }
    return out;
  }
  if (field.is_map() && value.is_object()) {
    Json out = Json::object();
    for (const Json::Member& entry : value.members()) {
      DOHLE_ASSIGN(Json exact, exact_field(*field.message_type()->map_value(), entry.value));
      out.add(entry.name, std::move(exact));
    }
    return out;
  }
  switch (field.cpp_type()) {
    case pb::FieldDescriptor::CPPTYPE_MESSAGE:
      return with_exact_integers(*field.message_type(), value);
    case pb::FieldDescriptor::CPPTYPE_INT32:
    case pb::FieldDescriptor::CPPTYPE_INT64:
    case pb::FieldDescriptor::CPPTYPE_UINT32:
    case pb::FieldDescriptor::CPPTYPE_UINT64:
      return exact_integer(field, value);
    default:
      return value;
  }
}

Result<> check_message(const pb::Message& message, int depth);

Result<> check_packed_message(const pb::Message& message, int depth) {
  pb::Any any;
  if (!any.ParseFromString(message.SerializePartialAsString())) return {};
  const pb::Descriptor* type = packed_type(*message.GetDescriptor(), any.type_url());
  if (type == nullptr) return {};  // libprotobuf reports it
  const std::unique_ptr<pb::Message> packed(message.GetReflection()->GetMessageFactory()->GetPrototype(type)->New());
  if (!packed->ParsePartialFromString(any.value())) {
    return fail(Errc::kMalformed, fmt::format("the bytes are not a valid {}", type->full_name()));
  }
  return check_message(*packed, depth + 1);
}

Result<> check_message(const pb::Message& message, int depth) {
  constexpr int kMaxDepth = 128;  // more than libprotobuf parses or prints
  if (depth > kMaxDepth) return fail(Errc::kMalformed, "the message is nested too deeply");
  if (is_any(*message.GetDescriptor())) DOHLE_TRY(check_packed_message(message, depth));
  const pb::Reflection& reflection = *message.GetReflection();
  std::vector<const pb::FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const pb::FieldDescriptor* field : fields) {
    if (field->type() == pb::FieldDescriptor::TYPE_GROUP) return unsupported_group(*field);
    if (field->type() != pb::FieldDescriptor::TYPE_MESSAGE) continue;
    if (has_undefined_type(*field)) return undefined_type(*field);
    if (!field->is_repeated()) {
      DOHLE_TRY(check_message(reflection.GetMessage(message, field), depth + 1));
      continue;
    }
    for (int at = 0; at < reflection.FieldSize(message, field); ++at) {
      DOHLE_TRY(check_message(reflection.GetRepeatedMessage(message, field, at), depth + 1));
    }
  }
  return {};
}

}  // namespace

Result<Json> with_exact_integers(const pb::Descriptor& type, const Json& value) {
  if (type.file()->name() == "google/protobuf/struct.proto") return value;  // its numbers are doubles
  if (!value.is_object()) {
    const bool is_wrapper = type.file()->name() == "google/protobuf/wrappers.proto" && type.field_count() == 1;
    return is_wrapper ? exact_field(*type.field(0), value) : Result<Json>(value);
  }
  const pb::Descriptor* actual = is_any(type) ? packed_type(type, value.text_of("@type")) : &type;
  if (actual == nullptr) return value;
  Json out = Json::object();
  for (const Json::Member& member : value.members()) {
    if (is_any(*actual) && member.name == "value") {  // an Any in an Any
      DOHLE_ASSIGN(Json inner, with_exact_integers(*actual, member.value));
      out.add(member.name, std::move(inner));
      continue;
    }
    const pb::FieldDescriptor* field = field_for_member(*actual, member.name);
    DOHLE_ASSIGN(Json exact, field == nullptr ? Result<Json>(member.value) : exact_field(*field, member.value));
    out.add(member.name, std::move(exact));
  }
  return out;
}

Result<> check_printable(const pb::Message& message) { return check_message(message, 0); }

}  // namespace dohle::registry::protobuf
