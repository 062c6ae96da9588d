#include "dohle/dev/sample_shop.h"

#include <chrono>
#include <cstdint>

#include <base/json.h>
#include <base/log.h>
#include <client/admin.h>
#include <client/consumer.h>
#include <protocol/messages/create_topics_request.h>
#include <runtime/live/system.h>

namespace dohle::app {
namespace {

constexpr const char* kOrdersTopic = "sample-orders";
constexpr const char* kStockTopic = "sample-stock";
constexpr std::uint64_t kSampleFileBytes = 1U << 20U;  // of a segment, and of the sink's file
constexpr std::chrono::seconds kShippingInterval{30};

constexpr std::string_view kOrderSchema = R"({"type": "record", "name": "Order", "namespace": "shop", "fields": [
  {"name": "id", "type": {"type": "long", "arg.properties": {"iteration": {"start": 1}}}},
  {"name": "customer", "type": {"type": "string", "arg.properties": {
    "options": ["Anna", "Bob", "Chloé", "Diego", "Emeka", "Farah", "Greta", "Hiro", "민준", "서연"]}}},
  {"name": "product", "type": {"type": "string", "arg.properties": {
    "options": ["apples", "bread", "cheese", "coffee", "honey", "kimchi", "rice", "tea"]}}},
  {"name": "quantity", "type": {"type": "int", "arg.properties": {"range": {"min": 1, "max": 6}}}}]})";

constexpr std::string_view kStockSchema = R"({"type": "record", "name": "Stock", "namespace": "shop", "fields": [
  {"name": "product", "type": {"type": "string", "arg.properties": {
    "options": ["apples", "bread", "cheese", "coffee", "honey", "kimchi", "rice", "tea"]}}},
  {"name": "available", "type": {"type": "int", "arg.properties": {"range": {"min": 0, "max": 200}}}}]})";

std::pair<std::string, PropertyMap> avro_connector(const std::string& name, PropertyMap settings) {
  settings.insert({{"name", name},
                   {"key.converter", "io.confluent.connect.avro.AvroConverter"},
                   {"value.converter", "io.confluent.connect.avro.AvroConverter"}});
  return {name, std::move(settings)};
}

PropertyMap datagen_settings(const char* topic, std::string_view schema, const char* key_field, int max_interval_ms) {
  return {{"connector.class", "io.confluent.kafka.connect.datagen.DatagenConnector"},
          {"kafka.topic", topic},
          {"schema.string", parse_json(schema).value().dump()},
          {"schema.keyfield", key_field},
          {"max.interval", std::to_string(max_interval_ms)}};
}

void add_sample_topic(protocol::CreateTopicsRequest& request, const char* name, int partitions, PropertyMap configs) {
  configs["segment.bytes"] = std::to_string(kSampleFileBytes);
  auto& topic = request.topics.emplace_back();
  topic.name = name;
  topic.num_partitions = partitions;
  topic.replication_factor = -1;
  for (const auto& [key, value] : configs) {
    auto& config = topic.configs.emplace_back();
    config.name = Text(key);
    config.value = Text(value);
  }
}

PropertyMap shipping_settings(const DevPlatform& platform) {
  return {{"bootstrap.servers", platform.bootstrap_servers},
          {"client.id", "sample-shipping"},
          {"group.id", "sample-shipping"},
          {"group.instance.id", "sample-shipping"},  // replaces the member of a killed process at once
          {"auto.offset.reset", "earliest"},
          {"allow.auto.create.topics", "false"},
          {"enable.auto.commit", "false"}};
}

// Reads the orders that have arrived, and commits them.
runtime::Task<client::Answer<>> ship_orders(client::Consumer& consumer, runtime::StopSource& stopped) {
  DOHLE_CO_TRY(co_await consumer.poll(std::chrono::milliseconds(kShippingInterval).count()));
  while (!stopped.stopped()) {
    DOHLE_CO_ASSIGN(const auto more, co_await consumer.poll(100));
    if (more.empty()) co_return co_await consumer.commit();
  }
  co_return client::Answer<>{};
}

Result<> truncate_if_full(runtime::FileSystem& files, const std::string& path) {
  if (files.file_size(path).value_or(0) < kSampleFileBytes) return {};
  DOHLE_ASSIGN(const auto file, files.open(path, runtime::OpenMode::kReadWrite));
  return file->truncate(0);
}

}  // namespace

std::string sample_file(const DevPlan& plan) {
  return runtime::absolute_path(runtime::join_path(plan.directory, "sample-orders.txt"));
}

std::vector<std::pair<std::string, PropertyMap>> sample_connectors(const DevPlan& plan) {
  return {
      avro_connector("dohle-sample-orders", datagen_settings(kOrdersTopic, kOrderSchema, "customer", 3'000)),
      avro_connector("dohle-sample-stock", datagen_settings(kStockTopic, kStockSchema, "product", 10'000)),
      avro_connector("dohle-sample-sink", {{"connector.class", "org.apache.kafka.connect.file.FileStreamSinkConnector"},
                                           {"topics", kOrdersTopic},
                                           // Replaces the member of a killed process at once.
                                           {"consumer.override.group.instance.id", "sample-sink"},
                                           {"file", sample_file(plan)}})};
}

runtime::Task<Result<>> create_sample_topics(const DevPlatform& platform) {
  protocol::CreateTopicsRequest request;
  add_sample_topic(request, kOrdersTopic, 3,
                   {{"confluent.value.schema.validation", "true"},
                    {"schema.validation.payload", "true"},
                    {"cleanup.policy", "delete"},
                    {"retention.bytes", std::to_string(kSampleFileBytes)}});
  add_sample_topic(request, kStockTopic, 1, {{"cleanup.policy", "compact"}});
  DOHLE_CO_ASSIGN(auto config, client::ClientConfig::from({{"bootstrap.servers", platform.bootstrap_servers}}));
  client::Cluster cluster(platform.shards.at(0), std::move(config));
  client::Admin admin(cluster);
  const auto reply = co_await admin.call(std::move(request));
  co_await cluster.close();
  const auto failure = [](const client::KafkaError& error) {
    return fail(Errc::kInvalidConfig, "cannot create the topics of --sample: " + error.message);
  };
  if (!reply) co_return failure(reply.error());
  for (const auto& topic : reply->body.topics) {
    const auto created = client::outcome_of(topic);
    if (!created && created.error().code != protocol::ErrorCode::kTopicAlreadyExists)
      co_return failure(created.error());
  }
  co_return Result<>{};
}

runtime::Task<runtime::Unit> run_sample(const DevPlatform& platform, runtime::StopSource& stopped) {
  runtime::Shard& shard = platform.shards.at(0);
  const PropertyMap settings = shipping_settings(platform);
  client::Cluster cluster(shard, client::ClientConfig::from(settings).value());
  client::Consumer consumer(cluster, client::ConsumerConfig::from(settings).value());
  consumer.subscribe({kOrdersTopic});
  auto wakeup = stopped.on_stop([&consumer] { consumer.wakeup(); });
  while (!stopped.stopped()) {
    if (const auto limited = truncate_if_full(shard.files(), sample_file(platform.plan)); !limited) {
      log::warn("sample", "Cannot truncate the sink's file: {}", limited.error().message);
    }
    if (const auto shipped = co_await ship_orders(consumer, stopped); !shipped) {
      log::warn("sample", "Cannot read the orders: {}", shipped.error().message);
    }
    co_await runtime::sleep_for(kShippingInterval, &stopped);
  }
  wakeup.reset();
  co_await consumer.close();
  co_await cluster.close();
  co_return runtime::Unit{};
}

}  // namespace dohle::app
