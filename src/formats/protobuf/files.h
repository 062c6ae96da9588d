// .proto files as descriptors, and the files that every schema may import.
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/descriptor.pb.h>

#include <base/result.h>

namespace dohle::registry::protobuf {

inline constexpr const char* kMetaFile = "confluent/meta.proto";

// Types are named as in the text; nothing is looked up. kMalformed names line and column.
[[nodiscard]] Result<google::protobuf::FileDescriptorProto> read_file(std::string_view text);

// google/protobuf/timestamp.proto and its kin. Nothing where there is no such file.
[[nodiscard]] bool find_known_file(const std::string& name, google::protobuf::FileDescriptorProto& out);

}  // namespace dohle::registry::protobuf
