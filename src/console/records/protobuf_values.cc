#include "records/protobuf_values.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <formats/item_pairs.h>
#include <formats/protobuf/convertible.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/text_format.h>
#include <google/protobuf/unknown_field_set.h>
#include <google/protobuf/util/json_util.h>

#include "records/field_text.h"

namespace dohle::console {
namespace {

namespace pb = google::protobuf;
using OwnedMessage = std::unique_ptr<pb::Message>;

void add_message_names(const pb::Descriptor& type, std::vector<std::string>& names) {
  if (type.map_key() != nullptr) return;
  names.push_back(type.full_name());
  for (int at = 0; at < type.nested_type_count(); ++at) add_message_names(*type.nested_type(at), names);
}

bool is_well_known(const pb::Descriptor& type) { return type.file()->name().starts_with("google/protobuf/"); }

Result<OwnedMessage> parse_message(const registry::ProtobufSchema& schema, Bytes body) {
  DOHLE_ASSIGN(const pb::Descriptor* type, schema.take_message_type(body));
  OwnedMessage message(schema.factory().GetPrototype(type)->New());
  if (message->ParsePartialFromArray(body.data(), static_cast<int>(body.size()))) return message;
  return fail(Errc::kMalformed, fmt::format("the bytes are not a valid {}", type->full_name()));
}

// The parser rejects a whole proto3 message for one string that is not valid UTF-8.
void repair_strings(const pb::Descriptor& type, std::string& bytes, int depth) {
  constexpr int kMaxDepth = 20;
  pb::UnknownFieldSet fields;
  if (depth > kMaxDepth || !fields.ParseFromString(bytes)) return;
  for (int at = 0; at < fields.field_count(); ++at) {
    pb::UnknownField& value = *fields.mutable_field(at);
    const pb::FieldDescriptor* field = type.FindFieldByNumber(value.number());
    if (field == nullptr || value.type() != pb::UnknownField::TYPE_LENGTH_DELIMITED) continue;
    std::string& contents = *value.mutable_length_delimited();
    if (field->type() == pb::FieldDescriptor::TYPE_STRING) contents = valid_utf8(contents);
    if (field->message_type() != nullptr) repair_strings(*field->message_type(), contents, depth + 1);
  }
  fields.SerializeToString(&bytes);
}

OwnedMessage copy_message(const pb::Message& message) {
  OwnedMessage copy(message.New());
  copy->CopyFrom(message);
  return copy;
}

Json undecodable_part(const pb::Message& message, const std::string& why) {
  const std::string bytes = message.SerializePartialAsString();
  return Json::object({{"@error", valid_utf8(why)}, {"@hex", *format_field(as_bytes(bytes), FieldFormat::kHex)}});
}

Json print_message(const pb::Message& message) {
  // The library aborts on a message that lacks required fields.
  if (!message.IsInitialized()) return undecodable_part(message, "missing " + message.InitializationErrorString());
  if (const auto printable = registry::protobuf::check_printable(message); !printable) {
    return undecodable_part(message, printable.error().message);
  }
  pb::util::JsonPrintOptions options;
  options.always_print_primitive_fields = true;
  std::string text;
  const auto status = pb::util::MessageToJsonString(message, &text, options);
  auto json = parse_json(text);
  if (status.ok() && json) return std::move(*json);
  return undecodable_part(message, status.ok() ? json.error().message : status.message().ToString());
}

Json print_in_parts(const pb::Message& message);

Json print_submessages(const pb::Message& message, const pb::FieldDescriptor& field) {
  const pb::Reflection& reflection = *message.GetReflection();
  if (!field.is_repeated()) return print_in_parts(reflection.GetMessage(message, &field));
  Json out = field.is_map() ? Json::object() : Json::array();
  for (int at = 0; at < reflection.FieldSize(message, &field); ++at) {
    Json item = print_in_parts(reflection.GetRepeatedMessage(message, &field, at));
    const Json* key = field.is_map() ? item.find("key") : nullptr;
    if (key != nullptr) {
      out.add(key->is_string() ? key->as_string() : key->dump(), item.member("value"));
    } else if (field.is_map()) {
      out.add(fmt::format("@{}", at), std::move(item));
    } else {
      out.add(std::move(item));
    }
  }
  return out;
}

Json print_in_parts(const pb::Message& message) {
  const pb::Descriptor& type = *message.GetDescriptor();
  if (type.file()->is_placeholder()) return undecodable_part(message, "the schema lacks the type " + type.full_name());
  if (is_well_known(type)) return print_message(message);
  std::vector<const pb::FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  std::erase_if(fields, [](const pb::FieldDescriptor* field) { return field->message_type() == nullptr; });
  const OwnedMessage scalars = copy_message(message);
  for (const pb::FieldDescriptor* field : fields) scalars->GetReflection()->ClearField(scalars.get(), field);
  // The parser keeps the value of an undefined enum as an unknown field. The record's error names it.
  for (int at = 0; at < type.field_count(); ++at) {
    if (!registry::protobuf::has_undefined_type(*type.field(at))) continue;
    scalars->GetReflection()->MutableUnknownFields(scalars.get())->DeleteByNumber(type.field(at)->number());
  }
  Json out = print_message(*scalars);
  for (const pb::FieldDescriptor* field : fields) out.add(field->json_name(), print_submessages(message, *field));
  out.drop_repeated();
  return out;
}

// Moves a field into a message of its own.
OwnedMessage extract_field(pb::Message& message, const pb::FieldDescriptor* field) {
  OwnedMessage holder(message.New());
  const pb::Reflection& reflection = *message.GetReflection();
  // Swapping a member of a oneof swaps whichever member is set.
  if (field->is_repeated() || reflection.HasField(message, field))
    reflection.SwapFields(&message, holder.get(), {field});
  return holder;
}

// Unlike the serialized form, it has the entries of maps in order.
std::string comparable_text(const pb::Message& message) {
  std::string text;
  pb::TextFormat::PrintToString(message, &text);
  return text;
}

bool contains_unknown_fields(const pb::Message& message) {
  const OwnedMessage known = copy_message(message);
  known->DiscardUnknownFields();
  return known->ByteSizeLong() != message.ByteSizeLong();
}

// The entries of a map are identified by their keys.
std::vector<std::string> item_identities(const pb::Message& parent, const pb::FieldDescriptor* field) {
  std::vector<std::string> texts;
  for (int at = 0; at < parent.GetReflection()->FieldSize(parent, field); ++at) {
    const pb::Message& item = parent.GetReflection()->GetRepeatedMessage(parent, field, at);
    texts.push_back(field->is_map() ? "" : comparable_text(item));
    if (field->is_map())
      pb::TextFormat::PrintFieldValueToString(item, field->message_type()->map_key(), -1, &texts.back());
  }
  return texts;
}

Result<> apply_edit(pb::Message& original, pb::Message& shown, pb::Message& edited);

// Gives the items of `edited` what their counterparts in `original` have and JSON does not show.
Result<> restore_items(pb::Message& original, pb::Message& shown, pb::Message& edited,
                       const pb::FieldDescriptor* field) {
  const pb::Reflection& reflection = *original.GetReflection();
  const std::vector<std::string> before = item_identities(shown, field);
  const std::vector<std::string> after = item_identities(edited, field);
  const int count = reflection.FieldSize(original, field);
  if (count != std::ssize(before)) return {};
  const registry::ItemPairs pairs = registry::pair_items(before, after);
  for (int at = 0; pairs.is_ambiguous && !field->is_map() && at < count; ++at) {
    if (!contains_unknown_fields(reflection.GetRepeatedMessage(original, field, at))) continue;
    return fail(Errc::kMalformed, fmt::format("the items of {} have unknown fields, and it is unclear which item was "
                                              "changed and which was added or removed",
                                              field->json_name()));
  }
  for (std::size_t at = 0; at < after.size(); ++at) {
    const auto source = pairs.sources[at];
    if (!source || (field->is_map() && before[*source] != after[at])) continue;
    pb::Message& item = *reflection.MutableRepeatedMessage(&original, field, static_cast<int>(*source));
    pb::Message& target = *reflection.MutableRepeatedMessage(&edited, field, static_cast<int>(at));
    DOHLE_TRY(apply_edit(item, *reflection.MutableRepeatedMessage(&shown, field, static_cast<int>(*source)), target));
    target.CopyFrom(item);
  }
  return {};
}

// Empties `shown` and `edited`.
Result<> apply_edit(pb::Message& original, pb::Message& shown, pb::Message& edited) {
  const pb::Reflection& reflection = *original.GetReflection();
  for (int at = 0; at < original.GetDescriptor()->field_count(); ++at) {
    const pb::FieldDescriptor* field = original.GetDescriptor()->field(at);
    const OwnedMessage before = extract_field(shown, field);
    const OwnedMessage after = extract_field(edited, field);
    if (comparable_text(*before) == comparable_text(*after)) continue;
    if (field->message_type() != nullptr && field->is_repeated()) {
      DOHLE_TRY(restore_items(original, *before, *after, field));
    } else if (field->message_type() != nullptr && reflection.HasField(*before, field) &&
               reflection.HasField(*after, field)) {
      DOHLE_TRY(apply_edit(*reflection.MutableMessage(&original, field),
                           *reflection.MutableMessage(before.get(), field),
                           *reflection.MutableMessage(after.get(), field)));
      continue;
    }
    reflection.ClearField(&original, field);
    original.MergeFrom(*after);
  }
  return {};
}

void add_declared_names(const pb::Descriptor& type, DeclaredNames& names) {
  for (int at = 0; at < type.field_count(); ++at) {
    const pb::FieldDescriptor& field = *type.field(at);
    if (field.json_name() != field.camelcase_name()) names.emplace(field.json_name(), field.name());
  }
  for (int at = 0; at < type.nested_type_count(); ++at) add_declared_names(*type.nested_type(at), names);
}

void add_declared_names(const pb::FileDescriptor& file, std::set<std::string>& visited, DeclaredNames& names) {
  if (!visited.insert(file.name()).second) return;
  for (int at = 0; at < file.message_type_count(); ++at) add_declared_names(*file.message_type(at), names);
  for (int at = 0; at < file.dependency_count(); ++at) add_declared_names(*file.dependency(at), visited, names);
}

class MessageExample {
 public:
  Json of_message(const pb::Descriptor& type) {
    if (type.full_name() == "google.protobuf.Timestamp") return "1970-01-01T00:00:00Z";
    if (type.full_name() == "google.protobuf.Duration") return "0s";
    if (type.file()->name() == "google/protobuf/wrappers.proto" && type.field_count() == 1)
      return of_field(*type.field(0));
    if (is_well_known(type) || messages_left_ == 0 || std::ranges::count(open_, &type) > 0) return {};
    --messages_left_;
    open_.push_back(&type);
    Json out = Json::object();
    for (int at = 0; at < type.field_count(); ++at) {
      const pb::FieldDescriptor& field = *type.field(at);
      if (field.containing_oneof() != nullptr && field.index_in_oneof() > 0) continue;
      if (registry::protobuf::has_undefined_type(field)) continue;
      Json value = field.is_map() ? Json::object() : of_field(field);
      if (field.is_repeated() && !field.is_map()) value = value.is_null() ? Json::array() : Json::array({value});
      out.add(field.json_name(), std::move(value));
    }
    open_.pop_back();
    return out;
  }

 private:
  Json of_field(const pb::FieldDescriptor& field) {
    if (field.message_type() != nullptr) return of_message(*field.message_type());
    if (field.enum_type() != nullptr) return field.default_value_enum()->name();
    if (field.cpp_type() == pb::FieldDescriptor::CPPTYPE_STRING) return "";
    return field.cpp_type() == pb::FieldDescriptor::CPPTYPE_BOOL ? Json(false) : Json(0);
  }

  std::vector<const pb::Descriptor*> open_;
  std::size_t messages_left_ = 100;
};

}  // namespace

std::vector<std::string> message_names(const registry::ProtobufSchema& schema) {
  std::vector<std::string> names;
  for (int at = 0; at < schema.file().message_type_count(); ++at)
    add_message_names(*schema.file().message_type(at), names);
  return names;
}

DeclaredNames declared_field_names(const registry::ProtobufSchema& schema) {
  DeclaredNames names;
  std::set<std::string> visited;
  add_declared_names(schema.file(), visited, names);
  return names;
}

bool has_unknown_fields(const registry::ProtobufSchema& schema, Bytes body) {
  const auto message = parse_message(schema, body);
  return !message || contains_unknown_fields(**message);
}

Result<std::string> take_message_name(const registry::ProtobufSchema& schema, Bytes& body) {
  DOHLE_ASSIGN(const pb::Descriptor* type, schema.take_message_type(body));
  return type->full_name();
}

Result<Json> decode_in_parts(const registry::ProtobufSchema& schema, Bytes body) {
  DOHLE_ASSIGN(const pb::Descriptor* type, schema.take_message_type(body));
  std::string bytes(as_text(body));
  repair_strings(*type, bytes, 0);
  DOHLE_ASSIGN(bytes, schema.with_indexes(*type, bytes));
  DOHLE_ASSIGN(const OwnedMessage message, parse_message(schema, as_bytes(bytes)));
  return print_in_parts(*message);
}

Result<std::vector<std::uint8_t>> apply_message_edit(const registry::ProtobufSchema& schema, Bytes original,
                                                     Bytes shown, Bytes edited) {
  DOHLE_ASSIGN(const OwnedMessage result, parse_message(schema, original));
  DOHLE_ASSIGN(const OwnedMessage before, parse_message(schema, shown));
  DOHLE_ASSIGN(const OwnedMessage after, parse_message(schema, edited));
  DOHLE_TRY(apply_edit(*result, *before, *after));
  DOHLE_ASSIGN(const auto bytes, schema.with_indexes(*result->GetDescriptor(), result->SerializePartialAsString()));
  return std::vector<std::uint8_t>(bytes.begin(), bytes.end());
}

Json message_template(const registry::ProtobufSchema& schema, const std::string& name) {
  return MessageExample().of_message(*schema.file().pool()->FindMessageTypeByName(name));
}

}  // namespace dohle::console
