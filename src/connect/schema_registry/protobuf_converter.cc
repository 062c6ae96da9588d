#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include <base/config_keys.h>
#include <formats/protobuf/protobuf_schema.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include "schema_registry/converters.h"
#include "schema_registry/protobuf_schemas.h"
#include "schema_registry/protobuf_values.h"
#include "schema_registry/registry_converter.h"
#include "data/record_budget.h"

namespace dohle::connect {
namespace {

namespace pb = google::protobuf;
using registry::ProtobufSchema;

// The library allocates all fields of each nested message, even of an empty one. Invalid bytes are left to its parser.
Result<> charge_messages(const pb::Descriptor& type, pb::io::CodedInputStream& input) {
  using Wire = pb::internal::WireFormatLite;
  constexpr std::size_t kBytesPerField = 24;
  DOHLE_TRY(RecordBudget::charge(static_cast<std::size_t>(type.field_count()) * kBytesPerField));
  for (std::uint32_t tag = input.ReadTag(); tag != 0; tag = input.ReadTag()) {
    const pb::FieldDescriptor* field = type.FindFieldByNumber(Wire::GetTagFieldNumber(tag));
    const Wire::WireType wire_type = Wire::GetTagWireType(tag);
    const bool is_group = wire_type == Wire::WIRETYPE_START_GROUP;
    if (field == nullptr || field->message_type() == nullptr || (!is_group && wire_type != Wire::WIRETYPE_LENGTH_DELIMITED)) {
      if (!Wire::SkipField(&input, tag)) return {};  // also at the end of a group
      continue;
    }
    if (!input.IncrementRecursionDepth()) return fail(Errc::kMalformed, "the message is nested too deeply");
    const auto limit = is_group ? 0 : input.ReadLengthAndPushLimit();
    DOHLE_TRY(charge_messages(*field->message_type(), input));
    if (!is_group) input.PopLimit(limit);
    input.DecrementRecursionDepth();
  }
  return {};
}

class ProtobufFormat final : public SchemaFormat {
 public:
  ProtobufFormat(ProtobufOptions options, bool is_key) : options_(options), is_key_(is_key) {}

  std::string_view type() const override { return "PROTOBUF"; }

  Result<Parsed> to_format(const SchemaRef& schema) override { return to_file(schema, options_); }
  Result<Parsed> to_older_format(const SchemaRef& schema) override {
    ProtobufOptions older = options_;
    older.keeps_nulls = older.keeps_type_names = false;
    return to_file(schema, older);
  }

  // A file may have several messages: the record says which.
  Result<std::string_view> type_name(const registry::ParsedSchema& schema, Bytes bytes) override {
    DOHLE_ASSIGN(const pb::Descriptor* type, as_protobuf(schema).take_message_type(bytes));
    return std::string_view(type->full_name());
  }
  Result<SchemaRef> from_format(const registry::ParsedSchema& schema, Bytes bytes, std::int32_t version) override {
    DOHLE_ASSIGN(const pb::Descriptor* type, as_protobuf(schema).take_message_type(bytes));
    return from_message_type(*type, version, options_);
  }

  Result<> append(std::string& to, const registry::ParsedSchema& as, const SchemaAndValue& data) override {
    const pb::Descriptor* type = type_for(as_protobuf(as).file(), *data.schema);
    if (type == nullptr) return fail(Errc::kMalformed, "the schema has no message for the record");
    const std::unique_ptr<pb::Message> message(as_protobuf(as).factory().GetPrototype(type)->New());
    DOHLE_TRY(fill_message(*message, *data.schema, data.value, options_));
    // The indexes of a top-level message do not depend on its fields.
    DOHLE_ASSIGN(const std::string indexes, as_protobuf(as).with_indexes(*type, ""));
    to += indexes;
    if (!message->AppendToString(&to)) return fail(Errc::kMalformed, "the message is too large, or lacks a field");
    return {};
  }

  Result<Value> read(const registry::ParsedSchema& as, const SchemaRef& schema, Bytes bytes) override {
    DOHLE_ASSIGN(const pb::Descriptor* type, as_protobuf(as).take_message_type(bytes));
    constexpr std::size_t kMaxUncheckedBytes = 1024;
    if (bytes.size() > kMaxUncheckedBytes) {
      pb::io::CodedInputStream input(bytes.data(), static_cast<int>(bytes.size()));
      DOHLE_TRY(charge_messages(*type, input));
    }
    DOHLE_ASSIGN(const auto message, as_protobuf(as).parse_message(*type, bytes));
    return read_message(*message, *schema, options_);
  }

 private:
  [[nodiscard]] Result<Parsed> to_file(const SchemaRef& schema, const ProtobufOptions& options) const {
    if (!schema)
      return fail(Errc::kMalformed, "ProtobufConverter requires values with a schema, and this one has none");
    DOHLE_ASSIGN(const std::string text, to_proto_file(*schema, options));
    auto parsed = ProtobufSchema::parse(text, {}, true);
    if (parsed) return parsed;
    return fail(Errc::kMalformed, parsed.error().message + scrub_advice(is_key_));
  }

  static const ProtobufSchema& as_protobuf(const registry::ParsedSchema& schema) {
    return static_cast<const ProtobufSchema&>(schema);
  }
  // The schema may be one that somebody else has registered: then the first message is the record's.
  [[nodiscard]] const pb::Descriptor* type_for(const pb::FileDescriptor& file, const Schema& schema) const {
    if (const auto wrapper = wrapper_name(schema.type); !wrapper.empty()) {
      return file.FindMessageTypeByName(std::string(wrapper));
    }
    const std::string name = schema.name.value_or("");
    const pb::Descriptor* named =
        file.FindMessageTypeByName(proto_name(std::string_view(name).substr(name.rfind('.') + 1), options_));
    if (named != nullptr) return named;
    return file.message_type_count() > 0 ? file.message_type(0) : nullptr;
  }
  ProtobufOptions options_;
  bool is_key_;
};

}  // namespace

Result<std::unique_ptr<Converter>> make_protobuf_converter(const PropertyMap& settings, bool is_key) {
  ProtobufOptions options;
  bool ignores_defaults = true;
  const ConfigKeys keys{config_key("enhanced.protobuf.schema.support", options.full_names),
                        config_key("scrub.invalid.names", options.scrubs_names),
                        config_key("int.for.enums", options.enums_are_numbers),
                        config_key("optional.for.nullables", options.labels_nullables),
                        config_key("optional.for.proto2", options.labels_count_in_old),
                        config_key("wrapper.for.nullables", options.wraps_nullables),
                        config_key("wrapper.for.raw.primitives", options.wrappers_are_values),
                        config_key("generate.struct.for.nulls", options.makes_missing),
                        config_key("generate.index.for.unions", options.numbers_unions),
                        config_key("flatten.unions", options.flattens_unions),
                        config_key("ignore.default.for.nullables", ignores_defaults)};
  DOHLE_TRY(read_keys(settings, keys, kUntrimmed));
  options.replaces_nulls = !ignores_defaults;
  options.keeps_type_names = true;
  options.keeps_nulls = !settings.contains("optional.for.nullables") && !options.wraps_nullables;
  DOHLE_ASSIGN(SchemaStore store, SchemaStore::from(settings, is_key, keys));
  return std::make_unique<RegistryConverter>(std::move(store), std::make_unique<ProtobufFormat>(options, is_key));
}

}  // namespace dohle::connect
