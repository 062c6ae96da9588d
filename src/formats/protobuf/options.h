// Options of a .proto file and of what is in it, as text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/message.h>

namespace dohle::registry::protobuf {

struct OptionText {
  std::string name;  // "deprecated", "confluent.field_meta"
  std::string text;  // "deprecated = true", "(confluent.field_meta) = { ..."
};

// Those of one name keep their order.
void sort_by_name(std::vector<OptionText>& options);
// A text in quotes, with what would end it, or its line, escaped.
[[nodiscard]] std::string proto_quoted(std::string_view text);
// One indented line for each item. There must be at least one.
[[nodiscard]] std::string list_text(const std::vector<std::string>& items, char open, char close);
// Each line two further in.
[[nodiscard]] std::string indented(std::string_view text);

class OptionReader {
 public:
  // Where extensions are found that a schema imports: of who else would know "(confluent.field_meta)"?
  OptionReader(const google::protobuf::DescriptorPool& pool, google::protobuf::DynamicMessageFactory& factory)
      : pool_(&pool), factory_(&factory) {}

  // In the order of their numbers, or of their names.
  [[nodiscard]] std::vector<OptionText> read(const google::protobuf::Message& options, bool by_name) const;

 private:
  const google::protobuf::DescriptorPool* pool_;
  google::protobuf::DynamicMessageFactory* factory_;
};

}  // namespace dohle::registry::protobuf
