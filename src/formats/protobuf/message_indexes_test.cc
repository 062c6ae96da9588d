#include <cstdlib>
#include <random>
#include <string>
#include <vector>

#include <absl/cleanup/cleanup.h>
#include <fmt/format.h>
#include <formats/protobuf/protobuf_schema.h>
#include <gmock/gmock.h>
#include <google/protobuf/descriptor.h>
#include <gtest/gtest.h>

namespace dohle::registry {
namespace {

std::shared_ptr<const ProtobufSchema> proto_schema(const std::string& text) {
  return std::static_pointer_cast<const ProtobufSchema>(ProtobufSchema::parse(text, {}, true).value());
}

// The full name of a record's type, or the error.
std::string type_of_record(const ProtobufSchema& schema, const std::string& record) {
  Bytes body = as_bytes(record);
  const auto type = schema.take_message_type(body);
  return type ? (*type)->full_name() : type.error().message;
}

// A file with maps between its nested messages, and a record of each message as each kind of producer writes it.
class GeneratedProto {
 public:
  struct Record {
    std::string name;
    std::string of_text;    // indexes that count only declared messages
    std::string of_class;   // those that count map entries where the file has them
    std::string of_legacy;  // those that count all entries first, as release 1.1 did
    std::string message = {};

    [[nodiscard]] std::string with(const std::string& indexes) const {
      return static_cast<char>(2 * indexes.size()) + indexes + message;
    }
  };

  // With an even seed, all messages have the same field, so that their bytes do not tell them apart.
  explicit GeneratedProto(unsigned seed) : are_alike(seed % 2 == 0), random_(seed) {
    add("M", {"p.M", {'\0'}, {'\0'}, {'\0'}});
  }

  bool are_alike;
  std::string text = "syntax = 'proto3'; package p;";
  std::string java_text = text;  // as Java submits a generated class
  std::vector<Record> records;

 private:
  void append(const std::string& part) {
    text += part;
    java_text += part;
  }

  void add(const std::string& name, Record record) {
    const std::size_t number = are_alike ? 1 : records.size() + 1;
    record.message = {static_cast<char>(8 * number), '\x07'};
    records.push_back(record);
    append(fmt::format("message {} {{ int32 id = {};", name, number));
    const auto maps = random_() % 3;
    const auto messages = record.of_text.size() < 3 ? random_() % 4 : 0;
    const auto index = [](auto value) { return static_cast<char>(2 * value); };
    for (unsigned map = 0, message = 0; map + message < maps + messages;) {
      if (message == messages || (map < maps && random_() % 2 == 0)) {
        text += fmt::format("map<int32, int32> f{0} = 10{0};", map);
        java_text += fmt::format(
            "repeated F{0}Entry f{0} = 10{0};"
            "message F{0}Entry {{ option map_entry = true; int32 key = 1; int32 value = 2; }}",
            map++);
        continue;
      }
      const std::string inner = fmt::format("N{}", message);
      add(inner, {record.name + "." + inner, record.of_text + index(message), record.of_class + index(map + message),
                  record.of_legacy + index(maps + message)});
      ++message;
    }
    append("}");
  }

  std::mt19937 random_;
};

constexpr unsigned kProtoSeeds = 100;

TEST(MessageIndexes, AreRightOrRejectedForASchemaOfRelease11) {
  for (unsigned seed = 0; seed < kProtoSeeds; ++seed) {
    const GeneratedProto file(seed);
    const auto stored = proto_schema(proto_schema(file.text)->text(seed % 3 == 0));
    SCOPED_TRACE(file.text);
    for (const auto& record : file.records) {
      for (const std::string& indexes : {record.of_text, record.of_class, record.of_legacy}) {
        const std::string found = type_of_record(*stored, record.with(indexes));
        if (found == record.name) continue;
        ASSERT_TRUE(file.are_alike);
        ASSERT_THAT(found, ::testing::HasSubstr("ambiguous"));
      }
    }
  }
}

TEST(MessageIndexes, KeepWhatRelease11ReadCorrectlyOnRequest) {
  setenv("DOHLE_GUESS_PROTOBUF_MESSAGE", "true", 1);
  const absl::Cleanup restore = [] { unsetenv("DOHLE_GUESS_PROTOBUF_MESSAGE"); };
  for (unsigned seed = 0; seed < kProtoSeeds; ++seed) {
    const GeneratedProto file(seed);
    const auto stored = proto_schema(proto_schema(file.text)->text(seed % 3 == 0));
    const auto descriptor = proto_schema(stored->formatted("serialized").value_or(""));
    SCOPED_TRACE(file.text);
    for (const auto& record : file.records) {
      ASSERT_EQ(type_of_record(*stored, record.with(record.of_legacy)), record.name);
      ASSERT_EQ(type_of_record(*descriptor, record.with(record.of_legacy)), record.name);
      const auto* type = stored->file().pool()->FindMessageTypeByName(record.name);
      ASSERT_EQ(type_of_record(*stored, stored->with_indexes(*type, record.message).value()), record.name);
      if (file.are_alike) continue;
      ASSERT_EQ(type_of_record(*stored, record.with(record.of_text)), record.name);
      ASSERT_EQ(type_of_record(*stored, record.with(record.of_class)), record.name);
    }
  }
}

TEST(MessageIndexes, AreExactForASchemaThatASerializerRegistered) {
  for (unsigned seed = 0; seed < kProtoSeeds; ++seed) {
    const GeneratedProto file(seed);
    const auto java = proto_schema(file.java_text);
    const auto python = proto_schema(java->formatted("serialized").value_or(""));
    const bool normalize = seed % 3 == 0;
    SCOPED_TRACE(file.text);
    for (const auto& submitted : {java, python}) {
      const auto form = submitted->stored_form(normalize, false);
      const auto stored = proto_schema(form.text);
      ASSERT_EQ(stored->index_layout(), form.layout);
      ASSERT_EQ(stored->stored_form(false, false).text, form.text);
      for (const auto& record : file.records) {
        const std::string& indexes = normalize && submitted == java ? record.of_text : record.of_class;
        ASSERT_EQ(type_of_record(*stored, record.with(indexes)), record.name);
      }
    }
  }
}

TEST(MessageIndexes, AreRightOrRejectedForARegisteredFile) {
  int rejected = 0;
  for (unsigned seed = 0; seed < kProtoSeeds; ++seed) {
    const GeneratedProto file(seed);
    const auto stored = proto_schema(proto_schema(file.text)->stored_form(seed % 3 == 0, false).text);
    SCOPED_TRACE(file.text);
    for (const auto& record : file.records) {
      for (const std::string& indexes : {record.of_text, record.of_class}) {
        const std::string found = type_of_record(*stored, record.with(indexes));
        if (found == record.name) continue;
        ASSERT_TRUE(file.are_alike);
        ASSERT_THAT(found, ::testing::HasSubstr("ambiguous"));
        ++rejected;
      }
    }
  }
  EXPECT_GT(rejected, 0);
}

TEST(MessageIndexes, TreatAGroupLikeAMap) {
  const auto file = proto_schema(
      "message M { optional group G = 1 {} message A { optional int32 a = 1; } message B { optional bytes b = 1; } }");
  for (const auto& submitted : {file, proto_schema(file->formatted("serialized").value_or(""))}) {
    const auto stored = proto_schema(submitted->stored_form(false, false).text);
    EXPECT_EQ(type_of_record(*stored, {4, 0, 2, 8, 7}), "M.A");
    EXPECT_EQ(type_of_record(*stored, {4, 0, 2, 10, 0}), "M.B");
    EXPECT_THAT(type_of_record(*stored, {4, 0, 2}), ::testing::HasSubstr("ambiguous"));
    EXPECT_FALSE(stored->encode_as("M.B", Json::object()));
  }
}

TEST(MessageIndexes, AnotherTypeWithTheNameOfAnEntryIsNotAMap) {
  const auto schema = proto_schema(
      "syntax = 'proto3'; message XEntry {} message M { map<int32, int32> x = 1; repeated .XEntry y = 2; }");
  EXPECT_THAT(schema->text(false), ::testing::HasSubstr("repeated .XEntry y = 2;"));
}

}  // namespace
}  // namespace dohle::registry
