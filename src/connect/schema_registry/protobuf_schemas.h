// Schemas of Connect as .proto files, and back, as Confluent's ProtobufConverter has them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

#include <base/result.h>
#include <connect/schema.h>

namespace dohle::connect {

struct ProtobufOptions {
  bool full_names = false;          // enhanced.protobuf.schema.support: types keep their packages
  bool scrubs_names = false;        // scrub.invalid.names
  bool enums_are_numbers = false;   // int.for.enums
  bool labels_nullables = false;    // optional.for.nullables: what may be null is "optional"
  bool labels_count_in_old = true;  // optional.for.proto2: in files of proto2 too
  bool wraps_nullables = false;     // wrapper.for.nullables: what may be null is a google.protobuf.StringValue or so
  bool wrappers_are_values = true;  // wrapper.for.raw.primitives: a record that is one of those is its value
  bool makes_missing = false;       // generate.struct.for.nulls: a message that is missing is an empty one
  bool numbers_unions = true;       // generate.index.for.unions: a oneof's field ends with its place, as in "payment_0"
  bool flattens_unions = false;     // flatten.unions: its members are fields of the message
  bool replaces_nulls = true;       // a null in a field becomes its default, unless ignore.default.for.nullables
  // Neither of the settings for nullables is given: optional fields get the label, and a null that a schema cannot hold
  // fails its record.
  bool keeps_nulls = false;
  bool keeps_type_names = false;  // of Debezium's types, in options of their fields
};

// A struct that stands for a oneof: one of its fields has a value. The oneof's name comes behind.
inline constexpr std::string_view kProtobufUnion = "io.confluent.connect.protobuf.Union.";
// Parameters of an enum: its name, and behind a dot each word with its number.
inline constexpr std::string_view kProtobufEnum = "io.confluent.connect.protobuf.Enum";

// The text of a .proto file, whose first message is the record's. kMalformed says what Protobuf cannot have.
[[nodiscard]] Result<std::string> to_proto_file(const Schema& schema, const ProtobufOptions& options);
// `version` is the one in the registry, 0 for none.
[[nodiscard]] Result<SchemaRef> from_message_type(const google::protobuf::Descriptor& type, std::int32_t version,
                                                  const ProtobufOptions& options);

// Of a field, or a part of a type's name: what Protobuf does not allow becomes "_", if names are scrubbed.
[[nodiscard]] std::string proto_name(std::string_view name, const ProtobufOptions& options);
// "StringValue" and its kin, for what is no struct, array or map; else empty. They are in google.protobuf.
[[nodiscard]] std::string_view wrapper_name(Type type);
[[nodiscard]] bool is_wrapper(const google::protobuf::Descriptor& type);
// The field of a message's schema that stands for a oneof.
[[nodiscard]] std::string union_field(const google::protobuf::OneofDescriptor& oneof, const ProtobufOptions& options);
// Whether it has a key and a value in each of its messages. Confluent's converter does not mark them as maps.
[[nodiscard]] bool is_map(const google::protobuf::FieldDescriptor& field);

}  // namespace dohle::connect
