// Writes an order with a schema that a Schema Registry keeps, and reads it back: schema [HOST:PORT] [REGISTRY].
#include <chrono>
#include <cstdio>

#include <dohle/consumer.h>
#include <dohle/producer.h>
#include <dohle/schema_registry.h>

int main(int argc, char** argv) {
  const char* servers = argc > 1 ? argv[1] : "localhost:9092";
  const char* registry = argc > 2 ? argv[2] : "http://localhost:8081";
  auto schemas = dohle::SchemaRegistry::open({{"schema.registry.url", registry}});
  if (!schemas) return std::fprintf(stderr, "%s\n", schemas.error().message.c_str()), 1;

  const dohle::Schema order{.text = R"({"type": "record", "name": "Order", "fields": [
      {"name": "article", "type": "string"}, {"name": "count", "type": "int"}]})"};
  const auto value = schemas->serialize("typed-orders", order, R"({"article": "apples", "count": 2})");
  if (!value) return std::fprintf(stderr, "%s\n", value.error().message.c_str()), 1;
  auto producer = dohle::Producer::open({{"bootstrap.servers", servers}});
  if (!producer) return std::fprintf(stderr, "%s\n", producer.error().message.c_str()), 1;
  const auto stored = producer->send({.topic = "typed-orders", .value = *value}).get();
  if (!stored) return std::fprintf(stderr, "%s\n", stored.error().message.c_str()), 1;

  auto consumer = dohle::Consumer::open(
      {{"bootstrap.servers", servers}, {"group.id", "typed-readers"}, {"auto.offset.reset", "earliest"}});
  if (!consumer) return std::fprintf(stderr, "%s\n", consumer.error().message.c_str()), 1;
  if (const auto joined = consumer->subscribe({"typed-orders"}); !joined) return 1;
  for (bool found = false; !found;) {
    const auto records = consumer->poll(std::chrono::seconds(1)).get();
    if (!records) return std::fprintf(stderr, "%s\n", records.error().message.c_str()), 1;
    for (const dohle::ConsumerRecord& record : *records) {
      const auto text = schemas->deserialize(record);
      if (!text) return std::fprintf(stderr, "%s\n", text.error().message.c_str()), 1;
      std::printf("%s\n", text->c_str());
      found = true;
    }
  }
}
