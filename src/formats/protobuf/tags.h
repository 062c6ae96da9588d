// Inline tags of a .proto file.
#pragma once

#include <formats/schema_entity.h>
#include <google/protobuf/descriptor.pb.h>

namespace dohle::registry::protobuf {

// Visits every message and field of `resolved`, whose custom options are unknown fields, and stores changed tags.
void visit_tags(google::protobuf::FileDescriptorProto& resolved, const TagVisitor& visit);

}  // namespace dohle::registry::protobuf
