// ProtobufSchema: a .proto file as the registry has it.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <formats/parsed_schema.h>
#include <formats/schema_entity.h>

namespace google::protobuf {
class Descriptor;
class DynamicMessageFactory;
class FileDescriptor;
class Message;
}  // namespace google::protobuf

namespace dohle::registry {

// Whether the message indexes of a schema's records count the types that protoc generates for map<...> and groups.
// The registry records it in the first line of the text.
enum class IndexCounting : std::uint8_t {
  kDeclared,  // they do not
  kEither,    // it depends on the producer
  kUnknown,   // the same, for a text that release 1.1 or another registry stored
};

struct IndexLayout {
  IndexCounting counting = IndexCounting::kDeclared;
  std::string shifted;  // lists the messages that follow declared map entries

  friend bool operator==(const IndexLayout&, const IndexLayout&) = default;
};

struct MessagePrintOptions {
  bool preserves_field_names = false;  // instead of lowerCamelCase
  bool prints_proto2_defaults = true;  // for optional fields that are not set
};

struct PrintedMessage {
  Json json;
  // False if encoding the JSON may give a different message: with defaults as values, or without unknown fields.
  bool is_complete = true;
};

enum class FloatRounding : std::uint8_t { kAllow, kReject };

class ProtobufSchema final : public ParsedSchema {
 public:
  // `text` is a .proto file, or the descriptor that protoc makes of one, in base64: that is what Python's client sends.
  // Imports are found by the references' names. Those under google/protobuf, google/type and confluent are built in.
  // Options need no declaration. Imports and types may be missing only where the schema is not new.
  [[nodiscard]] static Result<std::shared_ptr<const ParsedSchema>> parse(std::string_view text,
                                                                         std::span<const NamedText> references,
                                                                         bool is_new);
  ~ProtobufSchema() override;
  ProtobufSchema(const ProtobufSchema&) = delete;
  ProtobufSchema& operator=(const ProtobufSchema&) = delete;

  [[nodiscard]] const google::protobuf::FileDescriptor& file() const;
  // Makes messages of this schema's types.
  [[nodiscard]] google::protobuf::DynamicMessageFactory& factory() const;
  // Returns the text with the tags that `visit` leaves.
  [[nodiscard]] std::string visit_tags(const TagVisitor& visit) const;

  [[nodiscard]] std::string_view type() const override { return "PROTOBUF"; }
  [[nodiscard]] std::string name() const override;  // of the first message
  [[nodiscard]] std::string text(bool normalized) const override;
  [[nodiscard]] std::optional<std::string> formatted(std::string_view format) const override;
  [[nodiscard]] Result<std::vector<Conflict>> find_conflicts(const ParsedSchema& writer) const override;
  // As the first message of the file.
  [[nodiscard]] Result<std::vector<std::uint8_t>> encode(const Json& value) const override;
  [[nodiscard]] Result<Json> decode(Bytes bytes) const override;
  // As the message with this name, with or without its package. kMalformed: there is none, or the value does not fit.
  [[nodiscard]] Result<std::vector<std::uint8_t>> encode_as(const std::string& message_name, const Json& value,
                                                            FloatRounding rounding = FloatRounding::kAllow) const;
  // Null if this file has no such message. The package is optional.
  [[nodiscard]] const google::protobuf::Descriptor* find_message(const std::string& name) const;
  // With the field names of the .proto file, or with their JSON names (lowerCamelCase).
  [[nodiscard]] Result<Json> decode(Bytes bytes, bool preserve_field_names) const;
  [[nodiscard]] Result<PrintedMessage> print(Bytes bytes, MessagePrintOptions options = {}) const;

  // Takes the message indexes from the front of `body`, which must include the message. kMalformed: they name no
  // message, or several that it fits equally. Logs a warning if another type remains possible.
  [[nodiscard]] Result<const google::protobuf::Descriptor*> take_message_type(Bytes& body) const;
  // `bytes` have no indexes. kMalformed: they are no such message, or a field of an undefined type has a value.
  [[nodiscard]] Result<std::unique_ptr<google::protobuf::Message>> parse_message(
      const google::protobuf::Descriptor& type, Bytes bytes) const;
  // A serialized message behind its indexes. kMalformed: take_message_type() would not return `type`.
  [[nodiscard]] Result<std::string> with_indexes(const google::protobuf::Descriptor& type,
                                                 std::string_view message) const;

  struct StoredForm {
    std::string text;
    IndexLayout layout;
  };
  // What the registry stores for this submission. `is_copy`: the text is that of a stored schema, and may have records.
  [[nodiscard]] StoredForm stored_form(bool normalize, bool is_copy) const;
  // Of a stored schema.
  [[nodiscard]] IndexLayout index_layout() const;

 private:
  struct Impl;
  explicit ProtobufSchema(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace dohle::registry
