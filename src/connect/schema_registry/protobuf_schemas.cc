#include "schema_registry/protobuf_schemas.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/tokens.h>
#include <fmt/format.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/message.h>
#include <google/protobuf/unknown_field_set.h>

#include "data/record_budget.h"
#include "schema_registry/schema_mapping.h"

namespace dohle::connect {

namespace pb = google::protobuf;
using FieldType = pb::FieldDescriptor;

namespace {

constexpr std::string_view kNumber = "io.confluent.connect.protobuf.Tag";
constexpr std::string_view kScalar = "io.confluent.connect.protobuf.Type";
constexpr std::string_view kWrapped = "io.confluent.connect.protobuf.Wrapper";
constexpr std::string_view kPrecision = "connect.decimal.precision";
constexpr std::string_view kWrappers = "google/protobuf/wrappers.proto";
constexpr std::string_view kNameHint = "connect.name";
constexpr std::size_t kMaxDepth = 50;

struct Logical {
  std::string_view name;
  std::string_view type;
  std::string_view file;
};
constexpr std::array kLogicals = {Logical{kDecimal, "confluent.type.Decimal", "confluent/type/decimal.proto"},
                                  Logical{kDate, "google.type.Date", "google/type/date.proto"},
                                  Logical{kTime, "google.type.TimeOfDay", "google/type/timeofday.proto"},
                                  Logical{kTimestamp, "google.protobuf.Timestamp", "google/protobuf/timestamp.proto"}};

struct Wrapper {
  std::string_view type;  // in google.protobuf
  std::string_view scalar;
  Type as;
};
constexpr std::array kWrapperTypes = {
    Wrapper{"DoubleValue", "double", Type::kFloat64}, Wrapper{"FloatValue", "float", Type::kFloat32},
    Wrapper{"Int64Value", "int64", Type::kInt64},     Wrapper{"UInt64Value", "uint64", Type::kInt64},
    Wrapper{"Int32Value", "int32", Type::kInt32},     Wrapper{"UInt32Value", "uint32", Type::kInt64},
    Wrapper{"BoolValue", "bool", Type::kBoolean},     Wrapper{"StringValue", "string", Type::kString},
    Wrapper{"BytesValue", "bytes", Type::kBytes}};

std::string parameter(const Schema& schema, std::string_view name) {
  const std::string* value = find_schema_parameter(schema, name);
  return value == nullptr ? "" : *value;
}

// Empty for an array, a map or a struct.
std::string_view scalar_of(Type type) {
  const Wrapper* wrapper = find_by(kWrapperTypes, &Wrapper::as, std::max(type, Type::kInt32));
  return wrapper == nullptr ? "" : wrapper->scalar;
}

// Empty if `scalar` is not a scalar type.
std::string_view wrapper_of(std::string_view scalar) {
  if (scalar == "fixed32") return "UInt32Value";
  if (scalar == "fixed64") return "UInt64Value";
  if (scalar.starts_with("s") && scalar.ends_with("32")) return "Int32Value";
  if (scalar.starts_with("s") && scalar.ends_with("64")) return "Int64Value";
  const Wrapper* wrapper = find_by(kWrapperTypes, &Wrapper::scalar, scalar);
  return wrapper == nullptr ? "" : wrapper->type;
}

class ToProto {
 public:
  explicit ToProto(const ProtobufOptions& options) : options_(options) {}

  Result<std::string> write(const Schema& root) {
    if (root.type != Type::kStruct) {
      return fail(Errc::kMalformed, fmt::format(
          "a Protobuf record must be a struct or a plain value, and this one is {}",
                                                to_string(root.type)));
    }
    const std::string full = name_or_default(root);
    const std::size_t dot = full.rfind('.');
    DOHLE_ASSIGN(const std::string message,
                 message_text(proto_name(full.substr(dot == std::string::npos ? 0 : dot + 1), options_), root));
    std::string out = "syntax = \"proto3\";\n";
    if (dot != std::string::npos) {
      out += fmt::format("package {};\n", scrubbed_full_name(full.substr(0, dot), proto_name, options_));
    }
    for (const std::string_view file : imports_) out += fmt::format("import \"{}\";\n", file);
    return out + message;
  }

 private:
  // A message while it is written.
  struct Scope {
    std::string name;
    std::string fields;
    std::string types;
    std::set<std::string> known;  // names of those types
    std::set<std::string> taken;  // names of fields, which no type may have
  };
  using Hints = std::vector<std::pair<std::string_view, std::string>>;  // what the type of a field does not say

  std::string name_or_default(const Schema& schema) {
    if (schema.name && !schema.name->empty()) return *schema.name;
    return fmt::format("ConnectDefault{}", ++nameless_);
  }
  // Without its package: all types of a file are in one.
  std::string local_name(const Schema& schema) {
    const std::string full = name_or_default(schema);
    return proto_name(full.substr(full.rfind('.') + 1), options_);
  }

  static bool is_union(const Schema& schema) { return schema.name && schema.name->starts_with(kProtobufUnion); }

  Result<std::string> message_text(const std::string& name, const Schema& schema) {
    if (++depth_ > kMaxDepth) return fail(Errc::kMalformed, "the schema is nested too deeply");
    Scope scope{.name = name};
    for (const Field& field : schema.fields) {
      scope.taken.insert(proto_name(field.name, options_));
      if (!field.schema) continue;
      for (const Field& part : field.schema->fields) {
        if (is_union(*field.schema)) scope.taken.insert(proto_name(part.name, options_));
      }
    }
    int next = 1;
    for (const Field& field : schema.fields) {
      if (!field.schema) return fail(Errc::kMalformed, fmt::format("the field {} has no schema", field.name));
      auto done = add_member(scope, field, next);
      if (!done) return fail(done.error().code, fmt::format("{}: {}", field.name, done.error().message));
    }
    --depth_;
    return fmt::format("message {} {{\n{}{}}}\n", name, scope.fields, scope.types);
  }

  Result<> add_member(Scope& scope, const Field& field, int& next) {
    const Schema& schema = *field.schema;
    if (!is_union(schema)) {
      return add_field(scope, field.name, schema, next, false);
    }
    const std::string name = schema.name->substr(schema.name->rfind('.') + 1);
    scope.fields += fmt::format("oneof {} {{\n", proto_name(name, options_));
    for (const Field& part : schema.fields) DOHLE_TRY(add_field(scope, part.name, *part.schema, next, true));
    scope.fields += "}\n";
    return {};
  }

  // With the number that the schema remembers, or else the next one.
  Result<> add_field(Scope& scope, const std::string& name, const Schema& schema, int& next, bool in_oneof) {
    const bool repeats = schema.type == Type::kArray;
    const Schema& single = repeats && schema.values ? *schema.values : schema;
    if (single.type == Type::kArray) {
      return fail(Errc::kMalformed, "an array in an array, which Protobuf cannot have");
    }
    const std::string field = proto_name(name, options_);
    Hints hints;
    DOHLE_ASSIGN(const std::string type, type_text(scope, single, in_oneof, hints));
    std::string_view label = repeats || schema.type == Type::kMap ? "repeated " : "";
    if (label.empty() && !in_oneof && (options_.labels_nullables || options_.keeps_nulls) && schema.optional) {
      label = "optional ";
    }
    if (options_.keeps_type_names) add_semantic_type(single, hints);
    std::string number = parameter(schema, kNumber);
    if (number.empty()) number = std::to_string(next++);
    scope.fields += fmt::format("{}{} {} = {}{};\n", label, type, field, number, hints_text(hints));
    return {};
  }

  // Without its name, a MicroTimestamp would be read as a number. Hints are not escaped.
  static void add_semantic_type(const Schema& schema, Hints& hints) {
    const std::string name = schema.name.value_or("");
    if (!name.starts_with("io.debezium.time.") && !name.starts_with("io.debezium.data.")) return;
    if (!std::ranges::all_of(name, [](char c) { return is_alphanumeric_or(c, "."); })) return;
    hints.emplace_back(kNameHint, name);
    const std::string length = parameter(schema, "length");
    if (parse_number<std::int32_t>(length)) hints.emplace_back("length", length);
  }

  std::string hints_text(const Hints& hints) {
    if (hints.empty()) return "";
    std::string out;
    for (const auto& [key, value] : hints) {
      out += fmt::format("{}{{ key: \"{}\", value: \"{}\" }}", out.empty() ? "" : ", ", key, value);
    }
    return fmt::format(" [(confluent.field_meta) = {{ params: [{}] }}]", out);
  }

  // The type of a field. What it needs is added to the message around it.
  Result<std::string> type_text(Scope& scope, const Schema& schema, bool in_oneof, Hints& hints) {
    for (const Logical& logical : kLogicals) {
      if (!schema.is(logical.name)) continue;
      imports_.insert(logical.file);
      const std::string precision = parameter(schema, kPrecision);
      if (logical.name == kDecimal && !precision.empty()) hints.emplace_back("precision", precision);
      if (logical.name == kDecimal) hints.emplace_back("scale", std::to_string(schema.scale()));
      return std::string(logical.type);
    }
    if (schema.type == Type::kStruct) return struct_text(scope, schema);
    if (schema.type == Type::kMap) return map_text(scope, schema);
    if (const std::string name = parameter(schema, kProtobufEnum); !name.empty()) return enum_text(scope, name, schema);
    std::string scalar = parameter(schema, kScalar);
    if (scalar.empty()) scalar = scalar_of(schema.type);
    if (schema.type == Type::kInt8) hints.emplace_back("connect.type", "int8");
    if (schema.type == Type::kInt16) hints.emplace_back("connect.type", "int16");
    if (!options_.wraps_nullables || !schema.optional || (in_oneof && parameter(schema, kWrapped) != "true")) {
      return scalar;
    }
    if (wrapper_of(scalar).empty()) return fail(Errc::kMalformed, fmt::format("{:.100} is not a scalar type", scalar));
    imports_.insert(kWrappers);
    return fmt::format("google.protobuf.{}", wrapper_of(scalar));
  }

  Result<std::string> struct_text(Scope& scope, const Schema& schema) {
    std::string name = local_name(schema);
    while (scope.taken.contains(name)) name += "Message";
    if (name == scope.name || !scope.known.insert(name).second) return name;
    DOHLE_ASSIGN(const std::string text, message_text(name, schema));
    scope.types += text;
    return name;
  }

  Result<std::string> map_text(Scope& scope, const Schema& schema) {
    if (!schema.keys || !schema.values) return fail(Errc::kMalformed, "a map has no key or value schema");
    const std::string name = entry_name(local_name(schema));
    Scope entry{.name = name, .taken = {"key", "value"}};
    int next = 1;
    DOHLE_TRY(add_field(entry, "key", *schema.keys, next, false));
    DOHLE_TRY(add_field(entry, "value", *schema.values, next, false));
    if (scope.known.insert(name).second) {
      scope.types += fmt::format("message {} {{\n{}{}}}\n", name, entry.fields, entry.types);
    }
    return name;
  }
  // "unit_prices" has entries of type UnitPricesEntry, "prices" of pricesEntry.
  static std::string entry_name(std::string_view name) {
    if (!name.contains('_')) return fmt::format("{}Entry", name);
    std::string out;
    bool begins = true;
    for (const char c : name) {
      if (c != '_') out += begins ? ascii_upper({&c, 1}) : ascii_lower({&c, 1});
      begins = c == '_';
    }
    return out + "Entry";
  }

  Result<std::string> enum_text(Scope& scope, const std::string& name, const Schema& schema) {
    if (!scope.known.insert(name).second) return name;
    std::string values;
    for (const auto& [key, value] : schema.parameters) {
      if (!key.starts_with(kProtobufEnum) || key.size() <= kProtobufEnum.size() + 1) continue;
      values += fmt::format("{} = {};\n", key.substr(kProtobufEnum.size() + 1), value);
    }
    scope.types += fmt::format("enum {} {{\n{}}}\n", name, values);
    return name;
  }

  const ProtobufOptions& options_;
  std::set<std::string_view> imports_;
  int nameless_ = 0;
  std::size_t depth_ = 0;
};

// confluent.field_meta says in its params what a type has no word for. The library does not know that option, so that
// it stands in its unknown fields: field 2 of field 1088, with a key and a value.
std::map<std::string, std::string> hints_of(const pb::FieldDescriptor& field) {
  constexpr int kMeta = 1088;
  std::map<std::string, std::string> out;
  const auto each = [](const std::string& message, int number, const auto& visit) {
    pb::UnknownFieldSet fields;
    fields.ParseFromString(message);
    for (int at = 0; at < fields.field_count(); ++at) {
      const pb::UnknownField& one = fields.field(at);
      if (one.number() == number && one.type() == pb::UnknownField::TYPE_LENGTH_DELIMITED)
        visit(one.length_delimited());
    }
  };
  each(field.options().SerializePartialAsString(), kMeta, [&](const std::string& meta) {
    each(meta, 2, [&](const std::string& entry) {
      std::string key;
      std::string value;
      each(entry, 1, [&](const std::string& text) { key = text; });
      each(entry, 2, [&](const std::string& text) { value = text; });
      out[key] = value;
    });
  });
  return out;
}

class FromProto {
 public:
  explicit FromProto(const ProtobufOptions& options) : options_(options) {}

  // Types that are used often are converted once, or a small file could unfold into a huge schema.
  Result<Schema> read(const pb::Descriptor& type) {
    if (const auto known = known_.find(type.full_name()); known != known_.end()) {
      DOHLE_TRY(RecordBudget::charge(known->second.fields.size() * sizeof(Field)));
      return known->second;
    }
    if (std::ranges::find(open_, &type) != open_.end() || open_.size() > kMaxDepth) {
      return fail(Errc::kMalformed,
                  fmt::format("message {} contains itself, which Connect's data cannot have here", type.full_name()));
    }
    open_.push_back(&type);
    Schema out{.type = Type::kStruct, .name = options_.full_names ? type.full_name() : type.name()};
    for (int at = 0; at < type.real_oneof_decl_count(); ++at) DOHLE_TRY(add_oneof(out, *type.oneof_decl(at)));
    for (int at = 0; at < type.field_count(); ++at) {
      if (type.field(at)->real_containing_oneof() == nullptr) DOHLE_TRY(add_field(out, *type.field(at), false));
    }
    open_.pop_back();
    DOHLE_TRY(RecordBudget::charge_schema(out));
    return known_.emplace(type.full_name(), std::move(out)).first->second;
  }

  // A record that is a google.protobuf.StringValue or so.
  static SchemaRef read_wrapper(const pb::Descriptor& type) {
    return schema_of(std::ranges::find(kWrapperTypes, type.name(), &Wrapper::type)->as);
  }

 private:
  Result<> add_oneof(Schema& to, const pb::OneofDescriptor& oneof) {
    if (options_.flattens_unions) {
      for (int at = 0; at < oneof.field_count(); ++at) DOHLE_TRY(add_field(to, *oneof.field(at), true));
      return {};
    }
    Schema out{.type = Type::kStruct, .optional = true};
    out.name = fmt::format("{}{}", kProtobufUnion, options_.full_names ? oneof.full_name() : oneof.name());
    for (int at = 0; at < oneof.field_count(); ++at) DOHLE_TRY(add_field(out, *oneof.field(at), true));
    to.fields.push_back({union_field(oneof, options_), std::make_shared<const Schema>(std::move(out))});
    return {};
  }

  Result<> add_field(Schema& to, const pb::FieldDescriptor& field, bool in_oneof) {
    auto type = read_field(field);
    if (!type) return fail(type.error().code, fmt::format("{}: {}", field.name(), type.error().message));
    if (auto hints = hints_of(field); hints[std::string(kNameHint)].starts_with("io.debezium.")) {
      type->name = hints[std::string(kNameHint)];
      if (hints.contains("length")) type->parameters.emplace_back("length", hints["length"]);
    }
    if (field.is_repeated() && type->type != Type::kMap) {
      type->optional = true;
      *type = Schema{.type = Type::kArray, .optional = true, .values = std::make_shared<const Schema>(*type)};
    }
    const bool is_message = field.type() == FieldType::TYPE_MESSAGE;
    if (in_oneof) {
      type->optional = true;
      if (options_.wraps_nullables && is_message && is_wrapper(*field.message_type())) {
        type->parameters.emplace_back(kWrapped, "true");
      }
    } else if (options_.labels_nullables) {
      type->optional = type->optional || field.has_optional_keyword();
    } else if (!options_.wraps_nullables) {
      type->optional = true;
    }
    type->parameters.emplace_back(kNumber, std::to_string(field.number()));
    to.fields.push_back({field.name(), std::make_shared<const Schema>(std::move(*type))});
    return {};
  }

  Result<Schema> read_field(const pb::FieldDescriptor& field) {
    if (field.type() == FieldType::TYPE_ENUM) return read_enum(*field.enum_type());
    if (field.cpp_type() == FieldType::CPPTYPE_MESSAGE) {
      DOHLE_ASSIGN(Schema out, read_message(field));
      out.optional = true;
      return out;
    }
    const Wrapper* wrapper = find_by(kWrapperTypes, &Wrapper::scalar, field.type_name());
    return wrapper == nullptr || wrapper->as <= Type::kInt64 ? read_integer(field) : Schema{.type = wrapper->as};
  }

  static Schema read_integer(const pb::FieldDescriptor& field) {
    const bool is_small = field.cpp_type() == FieldType::CPPTYPE_INT32;
    if (is_small) {
      const std::string hint = hints_of(field)["connect.type"];
      if (hint == "int8") return {.type = Type::kInt8};
      if (hint == "int16") return {.type = Type::kInt16};
    }
    Schema out{.type = is_small ? Type::kInt32 : Type::kInt64};
    if (field.type() != FieldType::TYPE_INT32 && field.type() != FieldType::TYPE_INT64) {
      out.parameters.emplace_back(kScalar, field.type_name());
    }
    return out;
  }

  [[nodiscard]] Schema read_enum(const pb::EnumDescriptor& type) const {
    Schema out{.type = options_.enums_are_numbers ? Type::kInt32 : Type::kString, .optional = true};
    out.name = options_.full_names ? type.full_name() : type.name();
    out.parameters.emplace_back(kProtobufEnum, type.name());
    for (int at = 0; at < type.value_count(); ++at) {
      out.parameters.emplace_back(fmt::format("{}.{}", kProtobufEnum, type.value(at)->name()),
                                  std::to_string(type.value(at)->number()));
    }
    return out;
  }

  Result<Schema> read_message(const pb::FieldDescriptor& field) {
    const pb::Descriptor& type = *field.message_type();
    const auto logical = std::ranges::find(kLogicals, std::string_view(type.full_name()), &Logical::type);
    if (logical != kLogicals.end() && logical->name == kDecimal) return read_decimal(field);
    if (logical != kLogicals.end()) return *logical_schema(logical->name);
    if ((options_.wraps_nullables || options_.wrappers_are_values) && is_wrapper(type)) return *read_wrapper(type);
    if (!is_map(field)) return read(type);
    Schema entry{.type = Type::kStruct};
    DOHLE_TRY(add_field(entry, *type.field(0), false));
    DOHLE_TRY(add_field(entry, *type.field(1), false));
    const std::string& name = options_.full_names ? type.full_name() : type.name();
    return Schema{.type = Type::kMap,
                  .name = field_of_entry(name),
                  .keys = entry.fields.at(0).schema,
                  .values = entry.fields.at(1).schema};
  }
  // shop.Order.UnitPricesEntry is the type of the field shop.Order.unit_prices.
  static std::string field_of_entry(std::string_view name) {
    name.remove_suffix(std::string_view("Entry").size());
    const std::size_t around = name.rfind('.') + 1;  // 0 without a dot
    return std::string(name.substr(0, around)) + ascii_lower(underscore_words(name.substr(around)));
  }

  static Schema read_decimal(const pb::FieldDescriptor& field) {
    auto hints = hints_of(field);
    const auto number = [&](const char* name) {
      return hints[name].size() < 10 ? parse_number<std::int32_t>(hints[name]) : std::nullopt;
    };
    Schema out = *decimal_schema(number("scale").value_or(0));
    if (number("precision")) out.parameters.emplace_back(kPrecision, hints["precision"]);
    return out;
  }

  const ProtobufOptions& options_;
  std::map<std::string, Schema> known_;  // by full names
  std::vector<const pb::Descriptor*> open_;
};

// All of google/protobuf/wrappers.proto, with its options: a plain value is one of its messages, and other programs
// register that very file.
std::string wrappers_file() {
  std::string out = R"(syntax = "proto3";
package google.protobuf;
option java_package = "com.google.protobuf";
option java_outer_classname = "WrappersProto";
option java_multiple_files = true;
option go_package = "google.golang.org/protobuf/types/known/wrapperspb";
option cc_enable_arenas = true;
option objc_class_prefix = "GPB";
option csharp_namespace = "Google.Protobuf.WellKnownTypes";
)";
  for (const Wrapper& one : kWrapperTypes) {
    out += fmt::format("message {} {{\n{} value = 1 [json_name = \"value\"];\n}}\n", one.type, one.scalar);
  }
  return out;
}

}  // namespace

Result<std::string> to_proto_file(const Schema& schema, const ProtobufOptions& options) {
  return scalar_of(schema.type).empty() ? ToProto(options).write(schema) : wrappers_file();
}

Result<SchemaRef> from_message_type(const pb::Descriptor& type, std::int32_t version, const ProtobufOptions& options) {
  Schema out;
  if (options.wrappers_are_values && is_wrapper(type)) {
    out = *FromProto::read_wrapper(type);
  } else {
    DOHLE_ASSIGN(out, FromProto(options).read(type));
  }
  if (version != 0) out.version = version;
  return std::make_shared<const Schema>(std::move(out));
}

std::string proto_name(std::string_view name, const ProtobufOptions& options) {
  return options.scrubs_names ? scrubbed_name(name, "0123456789_") : std::string(name);
}

std::string_view wrapper_name(Type type) { return wrapper_of(scalar_of(type)); }

bool is_wrapper(const pb::Descriptor& type) {
  return type.file()->package() == "google.protobuf" && type.containing_type() == nullptr &&
         std::ranges::find(kWrapperTypes, std::string_view(type.name()), &Wrapper::type) != kWrapperTypes.end();
}

std::string union_field(const pb::OneofDescriptor& oneof, const ProtobufOptions& options) {
  return options.numbers_unions ? fmt::format("{}_{}", oneof.name(), oneof.index()) : oneof.name();
}

bool is_map(const pb::FieldDescriptor& field) {
  if (!field.is_repeated() || field.message_type() == nullptr) return false;
  const pb::Descriptor& type = *field.message_type();
  return type.name().ends_with("Entry") && type.field_count() == 2 && type.field(0)->name() == "key" &&
         type.field(1)->name() == "value" && !type.field(0)->is_repeated() && !type.field(1)->is_repeated();
}

}  // namespace dohle::connect
