#include "protobuf/json_mapping.h"

#include <algorithm>
#include <string>
#include <utility>

#include <base/exact_number.h>
#include <fmt/format.h>
#include <formats/exact_float.h>
#include <formats/protobuf/convertible.h>
#include <google/protobuf/descriptor.h>

namespace dohle::registry::protobuf {

namespace pb = google::protobuf;

namespace {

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

// libprotobuf would drop a null item.
Result<> check_items(const pb::FieldDescriptor& field, const Json& value) {
  const bool holds_null =
      (field.message_type() != nullptr && field.message_type()->full_name() == "google.protobuf.Value") ||
      (field.enum_type() != nullptr && field.enum_type()->full_name() == "google.protobuf.NullValue");
  if (!field.is_repeated() || holds_null || std::ranges::none_of(value.items(), &Json::is_null)) return {};
  return fail(Errc::kMalformed, fmt::format("{}: a repeated field cannot contain null", field.full_name()));
}

Result<Json> exact_field(const pb::FieldDescriptor& field, const Json& value, FloatRounding rounding) {
  if (value.is_null()) return value;
  if (field.type() == pb::FieldDescriptor::TYPE_GROUP) return unsupported_group(field);
  if (has_undefined_type(field)) {
    if (value.is_array() && value.items().empty()) return Json();
    return undefined_type(field);
  }
  if (value.is_array()) {
    Json out = Json::array();
    for (const Json& item : value.items()) {
      DOHLE_ASSIGN(Json exact, exact_field(field, item, rounding));
      out.add(std::move(exact));
    }
    return out;
  }
  if (field.is_map() && value.is_object()) {
    Json out = Json::object();
    for (const Json::Member& entry : value.members()) {
      DOHLE_ASSIGN(Json exact, exact_field(*field.message_type()->map_value(), entry.value, rounding));
      out.add(entry.name, std::move(exact));
    }
    return out;
  }
  switch (field.cpp_type()) {
    case pb::FieldDescriptor::CPPTYPE_MESSAGE:
      return with_exact_integers(*field.message_type(), value, rounding);
    case pb::FieldDescriptor::CPPTYPE_INT32:
    case pb::FieldDescriptor::CPPTYPE_INT64:
    case pb::FieldDescriptor::CPPTYPE_UINT32:
    case pb::FieldDescriptor::CPPTYPE_UINT64:
      return exact_integer(field, value);
    case pb::FieldDescriptor::CPPTYPE_FLOAT:
      if (rounding == FloatRounding::kAllow ||
          fits_float(parse_number<double>(value.as_string()).value_or(static_cast<double>(value.as_integer()))))
        return value;
      return fail(Errc::kMalformed,
                  fmt::format("{}: {:.100} would be rounded as a float", field.full_name(), value.dump()));
    default:
      return value;
  }
}

}  // namespace

Result<Json> with_exact_integers(const pb::Descriptor& type, const Json& value, FloatRounding rounding) {
  if (type.file()->name() == "google/protobuf/struct.proto") return value;  // its numbers are doubles
  if (!value.is_object()) {
    const bool is_wrapper = type.file()->name() == "google/protobuf/wrappers.proto" && type.field_count() == 1;
    return is_wrapper ? exact_field(*type.field(0), value, rounding) : Result<Json>(value);
  }
  const pb::Descriptor* actual = is_any(type) ? packed_type(type, value.text_of("@type")) : &type;
  if (actual == nullptr) return value;
  Json out = Json::object();
  for (const Json::Member& member : value.members()) {
    if (is_any(*actual) && member.name == "value") {  // an Any in an Any
      DOHLE_ASSIGN(Json inner, with_exact_integers(*actual, member.value, rounding));
      out.add(member.name, std::move(inner));
      continue;
    }
    const pb::FieldDescriptor* field = field_for_member(*actual, member.name);
    if (field != nullptr) DOHLE_TRY(check_items(*field, member.value));
    DOHLE_ASSIGN(Json exact,
                 field == nullptr ? Result<Json>(member.value) : exact_field(*field, member.value, rounding));
    out.add(member.name, std::move(exact));
  }
  return out;
}

}  // namespace dohle::registry::protobuf
