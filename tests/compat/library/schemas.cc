// The library's side of a Schema Registry: schemas HOST:PORT REGISTRY. A line a case, `ok` or `FAILED`.
#include <chrono>
#include <cstdio>
#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

#include <dohle/consumer.h>
#include <dohle/producer.h>
#include <dohle/schema_registry.h>
#include <dohle/transform.h>

#include "silent_server.h"

namespace {

using dohle::Schema;
using dohle::SchemaRegistry;
using dohle::SchemaType;

std::string servers;
std::string registry;

#define CHECK(...)                                                                                        \
  do {                                                                                                    \
    if (!(__VA_ARGS__)) throw std::runtime_error("line " + std::to_string(__LINE__) + ": " #__VA_ARGS__); \
  } while (0)

template <typename T>
T value_of(dohle::Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  return std::move(*result);
}

SchemaRegistry open(dohle::Settings settings = {}) {
  settings.emplace("schema.registry.url", registry);
  return value_of(SchemaRegistry::open(settings));
}

const Schema kNote{.text = R"({"type":"record","name":"Note","namespace":"shop","fields":[
    {"name":"id","type":"long"},{"name":"text","type":["null","string"]}]})"};
const std::string kValue = R"({"id":7,"text":{"string":"fresh"}})";

// 0, the id, then the value as Avro has it.
void writes_avro() {
  auto schemas = open();
  const std::string bytes = value_of(schemas.serialize("notes", kNote, kValue));
  CHECK(bytes[0] == 0 && bytes.substr(5) ==
                             "\x0e\x02\x0a"
                             "fresh");
  CHECK(value_of(open().deserialize({.value = bytes})) == kValue);
  const auto encoded = value_of(schemas.split({.value = bytes}));
  CHECK(encoded.bytes.text() == bytes.substr(5) && encoded.schema.type == SchemaType::kAvro);
  CHECK(value_of(schemas.prefix("notes", kNote)) == bytes.substr(0, 5));
  const auto wrong = schemas.serialize("notes", kNote, R"({"id":"seven","text":null})");
  CHECK(!wrong && wrong.error().code == dohle::ErrorCode::kInvalidRecord && !wrong.error().is_retriable());
  CHECK(wrong.error().message.find("id") != std::string::npos);
}

void writes_json() {
  const Schema letter{.type = SchemaType::kJson, .text = R"({"title":"Letter","type":"object"})"};
  auto schemas = open({{"value.subject.name.strategy", "TopicRecordNameStrategy"}});
  const std::string bytes = value_of(schemas.serialize("letters", letter, R"({"to":"anna"})"));
  CHECK(bytes.substr(5) == R"({"to":"anna"})" && value_of(schemas.deserialize({.value = bytes})) == R"({"to":"anna"})");
  CHECK(!schemas.serialize("letters", letter, "no JSON"));
  // It stands under the name that the strategy says: others find it there.
  auto others = open({{"auto.register.schemas", "false"}, {"value.subject.name.strategy", "TopicRecordNameStrategy"}});
  CHECK(value_of(others.serialize("letters", letter, "{}")).substr(0, 5) == bytes.substr(0, 5));
  auto elsewhere = open({{"auto.register.schemas", "false"}});
  CHECK(!elsewhere.serialize("letters", letter, "{}"));
}

void writes_protobuf() {
  Schema file{
      .type = SchemaType::kProtobuf,
      .text = "syntax = \"proto3\"; message A { int32 x = 1; message B { int32 y = 1; } } message C { int32 z = 1; }"};
  auto schemas = open();
  const std::string message = "\x08\x05";  // field 1 is 5
  CHECK(value_of(schemas.serialize("messages", file, message)).substr(5) == std::string("\0", 1) + message);
  file.message = {0, 0};
  const std::string bytes = value_of(schemas.serialize("messages", file, message));
  CHECK(bytes.substr(5) == std::string("\x04\0\0", 3) + message);
  const auto encoded = value_of(schemas.split({.value = bytes}));
  CHECK(encoded.schema.message == file.message && encoded.bytes.text() == message);
  CHECK(value_of(schemas.deserialize({.value = bytes})) == message);
}

void reads_ids_in_headers() {
  const Schema file{.type = SchemaType::kProtobuf,
                    .text = "syntax = \"proto3\"; message A {} message B { int32 y = 1; }",
                    .message = {1}};
  auto schemas = open();
  const std::string key_id = value_of(schemas.prefix("headed", file, true));
  const std::string bytes = value_of(schemas.serialize("headed", kNote, kValue));
  const std::string_view value = bytes;
  const std::vector<dohle::Header> headers{{"__key_schema_id", key_id}, {"__value_schema_id", value.substr(0, 5)}};
  dohle::ConsumerRecord record;
  record.key = "\x08\x05";
  record.value = value.substr(5);
  record.headers = headers;
  CHECK(value_of(open().deserialize(record)) == kValue);
  CHECK(value_of(schemas.deserialize(record, false, kNote, dohle::JsonForm::kPlain)) ==
        R"({"id":7,"text":"fresh"})");
  const auto key = value_of(schemas.split(record, true));
  CHECK(key.schema.message == file.message && key.bytes == record.key);
}

void refers_to_others() {
  auto schemas = open();
  (void)value_of(schemas.serialize("customers", {.text = R"({"type":"record","name":"Customer","fields":[
      {"name":"id","type":"int"}]})"},
                                   R"({"id":1})"));
  const Schema sale{.text = R"({"type":"record","name":"Sale","fields":[{"name":"by","type":"Customer"}]})",
                    .references = {{"Customer", "customers-value", 1}}};
  const std::string bytes = value_of(schemas.serialize("sales", sale, R"({"by":{"id":7}})"));
  CHECK(value_of(open().deserialize({.value = bytes})) == R"({"by":{"id":7}})");
}

void says_what_is_wrong() {
  auto schemas = open();
  (void)value_of(schemas.serialize("strict", kNote, kValue));
  const Schema other{
      .text = R"({"type":"record","name":"Note","namespace":"shop","fields":[{"name":"id","type":"string"}]})"};
  const auto refused = schemas.serialize("strict", other, R"({"id":"x"})");
  CHECK(!refused && refused.error().message.find("TYPE_MISMATCH") != std::string::npos);
  CHECK(!schemas.deserialize({.value = "plain text"}) && !schemas.deserialize({}));
  CHECK(!schemas.deserialize({.value = std::string_view("\0\x7f\0\0\0x", 6)}));  // no such id
  CHECK(!SchemaRegistry::open({}) && !SchemaRegistry::open({{"schema.registry.url", "localhost"}}));
  // One that takes the connection and says nothing is away.
  const SilentServer silent;
  auto nobody = value_of(SchemaRegistry::open({{"schema.registry.url", "http://" + silent.address()}}));
  const auto waited = nobody.serialize("notes", kNote, kValue);
  CHECK(!waited && waited.error().is_retriable());
}

// In the library's own thread, too.
void transforms() {
  auto producer = value_of(dohle::Producer::open({{"bootstrap.servers", servers}}));
  (void)value_of(producer.send({.topic = "plain", .value = "fresh"}).get());
  auto schemas = open();
  dohle::Transform work{.topics = {"plain"}};
  dohle::Transformer* running = nullptr;
  work.each = [&](const dohle::ConsumerRecord& record) -> std::vector<dohle::OutgoingRecord> {
    const std::string value = R"({"id":1,"text":{"string":")" + record.value.str() + R"("}})";
    running->stop();
    return {{.topic = "typed", .value = value_of(schemas.serialize("typed", kNote, value))}};
  };
  auto transformer = value_of(dohle::Transformer::open({{"bootstrap.servers", servers}, {"group.id", "typing"}}, work));
  running = &transformer;
  CHECK(transformer.run().get());
  auto consumer = value_of(dohle::Consumer::open(
      {{"bootstrap.servers", servers}, {"group.id", "typed"}, {"auto.offset.reset", "earliest"}}));
  CHECK(consumer.subscribe({"typed"}));
  std::string found;
  for (int turn = 0; turn < 20 && found.empty(); ++turn) {
    const auto records = value_of(consumer.poll(std::chrono::seconds(1)).get());
    for (const auto& record : records) found = value_of(schemas.deserialize(record));
  }
  CHECK(found == R"({"id":1,"text":{"string":"fresh"}})");
}

void is(const char* name, const std::function<void()>& test) {
  try {
    test();
    std::printf("ok      %s\n", name);
  } catch (const std::exception& failed) {
    std::printf("FAILED  %s\n        %s\n", name, failed.what());
  }
  std::fflush(stdout);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3) return 2;
  servers = argv[1];
  registry = argv[2];
  is("schemas: writes Avro", writes_avro);
  is("schemas: writes JSON", writes_json);
  is("schemas: writes Protobuf", writes_protobuf);
  is("schemas: reads ids in headers", reads_ids_in_headers);
  is("schemas: refers to others", refers_to_others);
  is("schemas: says what is wrong", says_what_is_wrong);
  is("schemas: works within a transformer", transforms);
}
