#include "protobuf/options.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include <fmt/format.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/text_format.h>

namespace dohle::registry::protobuf {

namespace pb = google::protobuf;

namespace {

std::vector<const pb::FieldDescriptor*> fields_of(const pb::Message& message, bool by_name) {
  std::vector<const pb::FieldDescriptor*> out;
  message.GetReflection()->ListFields(message, &out);
  if (by_name) std::ranges::sort(out, {}, [](const auto* field) { return field->full_name(); });
  return out;
}

std::string message_text(const pb::Message& message, bool by_name);

// `index` is -1 for a field that does not repeat.
std::string value_text(const pb::Message& message, const pb::FieldDescriptor& field, int index, bool by_name) {
  const pb::Reflection& read = *message.GetReflection();
  const bool many = index >= 0;
  switch (field.cpp_type()) {
    case pb::FieldDescriptor::CPPTYPE_ENUM:
      return many ? read.GetRepeatedEnum(message, &field, index)->name() : read.GetEnum(message, &field)->name();
    case pb::FieldDescriptor::CPPTYPE_STRING:
      return proto_quoted(many ? read.GetRepeatedString(message, &field, index) : read.GetString(message, &field));
    case pb::FieldDescriptor::CPPTYPE_MESSAGE:
      return message_text(many ? read.GetRepeatedMessage(message, &field, index) : read.GetMessage(message, &field),
                          by_name);
    case pb::FieldDescriptor::CPPTYPE_FLOAT:
      return fmt::format("{}", many ? read.GetRepeatedFloat(message, &field, index) : read.GetFloat(message, &field));
    case pb::FieldDescriptor::CPPTYPE_DOUBLE:
      return fmt::format("{}", many ? read.GetRepeatedDouble(message, &field, index) : read.GetDouble(message, &field));
    default: {  // integers and booleans
      std::string text;
      pb::TextFormat::PrintFieldValueToString(message, &field, index, &text);
      return text;
    }
  }
}

std::vector<std::string> values_text(const pb::Message& message, const pb::FieldDescriptor& field, bool by_name) {
  if (!field.is_repeated()) return {value_text(message, field, -1, by_name)};
  std::vector<std::string> out;
  const int count = message.GetReflection()->FieldSize(message, &field);
  for (int at = 0; at < count; ++at) out.push_back(value_text(message, field, at, by_name));
  return out;
}

std::string message_text(const pb::Message& message, bool by_name) {
  std::vector<std::string> members;
  for (const pb::FieldDescriptor* field : fields_of(message, by_name)) {
    const std::vector<std::string> values = values_text(message, *field, by_name);
    const bool is_list = field->is_repeated() && (values.size() > 1 || !by_name);
    members.push_back(fmt::format("{}: {}", field->is_extension() ? "[" + field->full_name() + "]" : field->name(),
                                  is_list ? list_text(values, '[', ']') : values.front()));
  }
  return members.empty() ? "{\n}" : list_text(members, '{', '}');
}

// An option that no import declares, as it was written.
OptionText undeclared_option(const pb::Message& message) {
  pb::UninterpretedOption option;
  option.ParsePartialFromString(message.SerializePartialAsString());
  std::string name;
  for (const auto& part : option.name()) {
    if (!name.empty()) name += '.';
    name += part.is_extension() ? "(" + part.name_part() + ")" : part.name_part();
  }
  std::string value = option.identifier_value();
  if (option.has_positive_int_value()) value = std::to_string(option.positive_int_value());
  if (option.has_negative_int_value()) value = std::to_string(option.negative_int_value());
  if (option.has_double_value()) value = fmt::format("{:#}", option.double_value());
  if (option.has_string_value()) value = proto_quoted(option.string_value());
  if (option.has_aggregate_value()) value = "{ " + option.aggregate_value() + " }";
  return {name, fmt::format("{} = {}", name, value)};
}

}  // namespace

std::string proto_quoted(std::string_view text) {
  constexpr std::string_view kSpecial = "\a\b\f\n\r\t\v\\'\"";
  constexpr std::string_view kLetters = "abfnrtv\\'\"";
  std::string out = "\"";
  for (const char c : text) {
    const std::size_t at = kSpecial.find(c);
    if (at != std::string_view::npos) {
      out += '\\';
      out += kLetters[at];
    } else if (static_cast<unsigned char>(c) < 0x20) {
      out += fmt::format("\\{:03o}", static_cast<unsigned char>(c));
    } else {
      out += c;
    }
  }
  return out + "\"";
}

std::string list_text(const std::vector<std::string>& items, char open, char close) {
  return fmt::format("{}\n{}{}", open, indented(fmt::format("{}\n", fmt::join(items, ",\n"))), close);
}

std::string indented(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size() - 1) + 1;
    out += "  ";
    out += text.substr(0, end);
    text.remove_prefix(end);
  }
  return out;
}

void sort_by_name(std::vector<OptionText>& options) {
  std::multimap<std::string, OptionText> sorted;
  for (OptionText& option : options) sorted.emplace(option.name, std::move(option));
  options.clear();
  for (auto& [name, option] : sorted) options.push_back(std::move(option));
}

std::vector<OptionText> OptionReader::read(const pb::Message& options, bool by_name) const {
  // Without its own type for options, a file has no extensions of them.
  const pb::Descriptor* type = pool_->FindMessageTypeByName(options.GetDescriptor()->full_name());
  std::unique_ptr<pb::Message> typed;
  if (type != nullptr) {
    typed.reset(factory_->GetPrototype(type)->New());
    typed->ParsePartialFromString(options.SerializePartialAsString());
  }
  const pb::Message& message = typed == nullptr ? options : *typed;
  std::vector<OptionText> out;
  for (const pb::FieldDescriptor* field : fields_of(message, by_name)) {
    const std::string& name = field->is_extension() ? field->full_name() : field->name();
    if (!field->is_extension() && name == "uninterpreted_option") {
      const pb::Reflection& reflection = *message.GetReflection();
      for (int at = 0; at < reflection.FieldSize(message, field); ++at) {
        out.push_back(undeclared_option(reflection.GetRepeatedMessage(message, field, at)));
      }
      continue;
    }
    for (const std::string& value : values_text(message, *field, by_name)) {
      out.push_back({name, fmt::format("{} = {}", field->is_extension() ? "(" + name + ")" : name, value)});
    }
  }
  if (by_name) sort_by_name(out);
  return out;
}

}  // namespace dohle::registry::protobuf
