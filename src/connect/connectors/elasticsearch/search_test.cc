// What records become in Elasticsearch, and what its answers mean.
#include <connect/json_text.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "connectors/elasticsearch/elasticsearch_sink.h"
#include "connectors/elasticsearch/record_indexer.h"
#include "connectors/elasticsearch/search_connection.h"
#include "connectors/elasticsearch/search_server.h"
#include "connectors/elasticsearch/search_settings.h"
#include "connectors/elasticsearch/version_conflicts.h"

namespace dohle::connect {
namespace {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;

Config settings(const Plugin& plugin, PropertyMap values) {
  values.emplace("connection.url", "http://localhost:9200");
  return {plugin.keys(), std::move(values)};
}
Config settings(PropertyMap values) { return settings(elasticsearch_sink(), std::move(values)); }

SinkRecord record() {
  Schema schema{.type = Type::kStruct};
  schema.fields = {{"name", schema_of(Type::kString, true)},
                   {"price", decimal_schema(2)},
                   {"day", logical_schema(kDate)},
                   {"at", logical_schema(kTimestamp)},
                   {"data", schema_of(Type::kBytes)}};
  return {.topic = "Orders",
          .partition = 1,
          .offset = 7,
          .timestamp_ms = 5,
          .key = {schema_of(Type::kInt64), 42},
          .value = {std::make_shared<const Schema>(std::move(schema)),
                    Value::Struct{{"a\"b", *Decimal::parse("-0.10"), 1, 1000, Value::Octets{"abc"}}}}};
}

std::string text_of(const DocumentChange& change) {
  std::string out;
  change.append_to(out);
  return out;
}

constexpr std::string_view kDocument = R"({"name":"a\"b","price":-0.10,"day":"1970-01-02","at":1000,"data":"YWJj"})";

TEST(RecordIndexer, ReplacesADocumentByItsKeyUnlessANewerOneIsThere) {
  const auto change = RecordIndexer(settings({})).change_of(record());
  ASSERT_TRUE(change) << change.error().message;
  EXPECT_EQ(text_of(**change), R"({"index":{"_index":"orders","_id":"42","version":7,"version_type":"external_gte"}})"
                               "\n" +
                                   std::string(kDocument) + "\n");
}

TEST(RecordIndexer, NeverOverwritesAValueWithDebeziumsPlaceholder) {
  SinkRecord update = record();
  update.value = {{}, object({{"n", 1}, {"after", object({{"id", 2}, {"large", "__debezium_unavailable_value"}})}})};
  const auto change = [&update](PropertyMap values) { return RecordIndexer(settings(std::move(values))).change_of(update); };
  ASSERT_FALSE(change({}));
  EXPECT_THAT(change({}).error().message, HasSubstr("field large has the placeholder"));
  EXPECT_EQ((**change({{"write.method", "upsert"}})).document, R"({"n":1,"after":{"id":2}})");
  EXPECT_THAT((**change({{"key.ignore", "true"}})).document, HasSubstr("__debezium_unavailable_value"));
}

TEST(RecordIndexer, DeletesIgnoresOrRefusesARecordWithoutAValue) {
  SinkRecord deletion = record();
  deletion.value = {};
  const auto change = [&](const char* behavior, const char* ignores_keys = "false") {
    return RecordIndexer(settings({{"behavior.on.null.values", behavior}, {"key.ignore", ignores_keys}}))
        .change_of(deletion);
  };
  EXPECT_EQ(text_of(**change("DELETE")),
            R"({"delete":{"_index":"orders","_id":"42","version":7,"version_type":"external_gte"}})"
            "\n");
  EXPECT_FALSE(*change("delete", "true"));
  EXPECT_FALSE(*change("ignore"));
  const SchemaAndValue key = std::exchange(deletion.key, {});
  EXPECT_FALSE(*change("delete"));
  deletion.key = key;
  EXPECT_THAT(change("fail").error().message, HasSubstr("behavior.on.null.values"));
}

TEST(RecordIndexer, HasIdsOfItsOwnChoice) {
  const auto id = [](const Config& config) { return (**RecordIndexer(config).change_of(record())).id; };
  EXPECT_EQ(id(settings({{"key.ignore", "true"}})), "Orders+1+7");
  EXPECT_EQ(id(settings({{"topic.key.ignore", "Orders"}})), "Orders+1+7");
  EXPECT_EQ(id(settings(opensearch_sink(), {{"key.ignore", "true"}, {"key.ignore.id.strategy", "record.key"}})), "42");
  EXPECT_EQ(id(settings(opensearch_sink(), {{"key.ignore", "true"}, {"key.ignore.id.strategy", "none"}})),
            std::nullopt);
  SinkRecord keyless = record();
  keyless.key = {};
  EXPECT_THAT(RecordIndexer(settings({})).change_of(keyless).error().message, HasSubstr("key.ignore=true"));
  // The server would refuse a whole request for such an id.
  for (const std::string& text : {std::string(), std::string(513, 'x')}) {
    keyless.key = {schema_of(Type::kString), text};
    EXPECT_THAT(RecordIndexer(settings({})).change_of(keyless).error().message,
                HasSubstr("a document's id has 1 to 512"));
  }
}

TEST(RecordIndexer, UpdatesFields) {
  const auto change = RecordIndexer(settings({{"write.method", "UPSERT"}})).change_of(record());
  EXPECT_EQ(text_of(**change), R"({"update":{"_index":"orders","_id":"42","retry_on_conflict":5}})"
                               "\n"
                               R"({"doc_as_upsert":true,"doc":)" +
                                   std::string(kDocument) + "}\n");
}

TEST(RecordIndexer, GivesDataStreamsATime) {
  const PropertyMap stream{{"data.stream.type", "logs"}, {"data.stream.dataset", "Shop"}};
  const auto change = RecordIndexer(settings(stream)).change_of(record());
  EXPECT_EQ((*change)->index, "logs-shop-orders");
  EXPECT_THAT((*change)->document, HasSubstr(R"("@timestamp":5)"));
  PropertyMap with_field = stream;
  with_field["data.stream.timestamp.field"] = "none,at";
  EXPECT_THAT((*RecordIndexer(settings(with_field)).change_of(record()))->document, HasSubstr(R"("@timestamp":1000)"));
}

TEST(RecordIndexer, NamesDataStreamsAsBothConnectorsDo) {
  const auto index = [](const Config& config) { return RecordIndexer(config).index_of("Orders"); };
  EXPECT_EQ(index(settings(opensearch_sink(), {{"data.stream.enabled", "true"}})), "orders");
  EXPECT_EQ(index(settings(opensearch_sink(), {{"data.stream.enabled", "true"}, {"data.stream.prefix", "shop"}})),
            "shop-orders");
  EXPECT_EQ(index(settings({{"data.stream.type", "metrics"}, {"data.stream.dataset", "shop"}})), "metrics-shop-orders");
  EXPECT_EQ(index(settings(opensearch_sink(), {{"data.stream.prefix", "shop"}})), "orders");
}

TEST(RecordIndexer, KeepsATimeOnlyWhereAFieldIsNamed) {
  Schema schema{.type = Type::kStruct};
  schema.fields = {{"@timestamp", schema_of(Type::kInt64)}};
  SinkRecord timed = record();
  timed.value = {std::make_shared<const Schema>(schema), Value::Struct{{77}}};
  const auto document = [&](const Config& config) { return (**RecordIndexer(config).change_of(timed)).document; };
  const PropertyMap stream{{"data.stream.type", "logs"}, {"data.stream.dataset", "shop"}};
  EXPECT_EQ(document(settings(stream)), R"({"@timestamp":5})");
  EXPECT_EQ(document(settings(opensearch_sink(), {{"data.stream.enabled", "true"}})), R"({"@timestamp":77})");
}

TEST(SearchSettings, HaveTheNamesOfBothConnectors) {
  const Config elasticsearch = settings({{"elastic.https.ssl.truststore.location", "/a"}, {"batch.size", "7"}});
  EXPECT_EQ(search_client_options(elasticsearch)->tls.trusted_file, "/a");
  EXPECT_TRUE(search_client_options(elasticsearch)->tls.checks_name);
  EXPECT_FALSE(search_client_options(settings({{"elastic.https.ssl.crl.location", "/a"}})));
  EXPECT_EQ(most_documents(elasticsearch), 7U);
  EXPECT_EQ(most_bytes(elasticsearch), 5242880U);
  const Config opensearch = settings(opensearch_sink(), {{"connection.ssl.truststore.location", "/b"},
                                                         {"connection.ssl.endpoint.identification.algorithm", ""},
                                                         {"bulk.max.operations.size", "9"},
                                                         {"bulk.max.size", "-1"}});
  EXPECT_EQ(search_client_options(opensearch)->tls.trusted_file, "/b");
  EXPECT_FALSE(search_client_options(opensearch)->tls.checks_name);
  EXPECT_EQ(most_documents(opensearch), 9U);
  EXPECT_EQ(most_bytes(opensearch), SIZE_MAX);
}

TEST(RecordIndexer, TakesAVersionFromAHeader) {
  const RecordIndexer indexer(settings({{"external.version.header", "v"}}));
  SinkRecord headed = record();
  headed.headers = {{"v", {schema_of(Type::kString), "12"}}};
  EXPECT_EQ((*indexer.change_of(headed))->version, 12);
  headed.headers = {{"v", {schema_of(Type::kString), "new"}}};
  EXPECT_FALSE(indexer.change_of(headed));
  headed.headers.push_back({"v", {schema_of(Type::kString), "13"}});
  EXPECT_EQ((*indexer.change_of(headed))->version, 13);
  EXPECT_THAT(indexer.change_of(record()).error().message, HasSubstr("lacks the header v"));
}

TEST(RecordIndexer, UsesGeneratedIdsOnlyForInserts) {
  const auto id = [](const char* method) {
    return (*RecordIndexer(settings({{"use.autogenerated.ids", "true"}, {"write.method", method}})).change_of(record()))
        ->id;
  };
  EXPECT_EQ(id("insert"), std::nullopt);
  EXPECT_EQ(id("upsert"), "42");
}

TEST(RecordIndexer, WritesToNamespacesAndExternalResources) {
  const RecordIndexer streams(settings(
      {{"data.stream.type", "logs"}, {"data.stream.dataset", "shop"}, {"data.stream.namespace", "eu_${topic}"}}));
  EXPECT_EQ(streams.index_of("Orders"), "logs-shop-eu_orders");
  const RecordIndexer aliases(settings(
      {{"external.resource.usage", "alias_datastream"}, {"topic.to.external.resource.mapping", "Orders:live"}}));
  EXPECT_TRUE(aliases.writes_streams());
  SinkRecord one = record();
  EXPECT_EQ((*aliases.change_of(one))->index, "live");
  one.topic = "other";
  EXPECT_EQ(aliases.change_of(one).error().code, Errc::kInvalidConfig);
}

TEST(SearchSettings, RejectWhatCannotBeHonoured) {
  for (const auto& [key, value] : PropertyMap{{"kerberos.user.principal", "anna"},
                                              {"external.resource.usage", "INDEX"},
                                              {"topic.to.external.resource.mapping", "a:b"}}) {
    EXPECT_THAT(check_search_settings(settings({{key, value}})), ElementsAre(Field(&ConfigError::why, HasSubstr(key))));
  }
  for (const auto& [key, value] : PropertyMap{{"elastic.security.protocol", "SSL"},
                                              {"elastic.https.ssl.cipher.suites", "x"},
                                              {"elastic.https.ssl.enabled.protocols", "TLSv1.1"},
                                              {"proxy.username", "anna"}}) {
    const auto server = SearchServer::make(settings({{key, value}}));
    ASSERT_FALSE(server) << key;
    EXPECT_THAT(server.error().message, HasSubstr(key));
  }
}

TEST(SearchDocument, HasTheTypesOfItsSchema) {
  Schema map{.type = Type::kMap, .keys = schema_of(Type::kString), .values = schema_of(Type::kInt8)};
  EXPECT_EQ(to_json(mapping_of(*record().value.schema, {})),
            R"({"properties":{"name":{"type":"text","fields":{"keyword":{"type":"keyword","ignore_above":256}}},)"
            R"("price":{"type":"double"},"day":{"type":"date"},"at":{"type":"date"},"data":{"type":"binary"}}})");
  EXPECT_EQ(to_json(mapping_of(map, {})), R"({"type":"object"})");
  const SchemaAndValue entries{std::make_shared<const Schema>(map), Value::Map{{"a", 1}}};
  EXPECT_EQ(to_json(document_of(entries, {})), R"({"a":1})");
  EXPECT_EQ(to_json(document_of(entries, {.compact_maps = false})), R"([{"key":"a","value":1}])");
}

TEST(SearchDocument, HasAnIndexForEachTopic) {
  EXPECT_EQ(index_of_topic("_Shop.Orders"), "shop.orders");
  EXPECT_EQ(index_of_topic(".."), "dotdot");
}

TEST(BulkRequest, ReadsWhatBecameOfEachChange) {
  using enum ChangeOutcome::Kind;
  const auto outcomes = read_outcomes(
      R"({"items":[{"index":{"status":201}},{"index":{"status":409,"error":{"type":"version_conflict_engine_exception"}}},)"
      R"({"delete":{"status":404}},{"index":{"status":429,"error":{"type":"x","reason":"full"}}},)"
      R"({"index":{"status":400,"error":{"type":"mapper_parsing_exception","reason":"no","caused_by":{"type":"a","reason":"b"}}}},)"
      R"({"update":{"status":409,"error":{"type":"x","reason":"y"}}},{"index":{"status":403,"error":{"type":"security","reason":"z"}}},)"
      R"({"index":{"status":403,"error":{"type":"cluster_block_exception","reason":"disk"}}}]})",
      8);
  ASSERT_TRUE(outcomes) << outcomes.error().message;
  EXPECT_THAT(*outcomes, ElementsAre(Field(&ChangeOutcome::kind, kDone), Field(&ChangeOutcome::kind, kConflict),
                                     Field(&ChangeOutcome::kind, kDone), Field(&ChangeOutcome::kind, kBusy),
                                     Field(&ChangeOutcome::why, "mapper_parsing_exception: no (a: b)"),
                                     Field(&ChangeOutcome::kind, kBusy), Field(&ChangeOutcome::kind, kRefused),
                                     Field(&ChangeOutcome::kind, kBusy)));
  EXPECT_FALSE(read_outcomes(R"({"items":[]})", 1));
  EXPECT_FALSE(read_outcomes("<html>", 1));
}

TEST(RecordIndexer, RejectsATombstoneByDefaultWithBothConnectors) {
  SinkRecord tombstone = record();
  tombstone.value = {};
  for (const Plugin& plugin : {elasticsearch_sink(), opensearch_sink()}) {
    EXPECT_FALSE(RecordIndexer(settings(plugin, {})).change_of(tombstone));
  }
}

TEST(BulkRequest, ReadsTheVersionOfAConflict) {
  const auto outcomes = read_outcomes(
      R"({"items":[{"delete":{"status":409,"error":{"type":"t","reason":"[current version [1]]: version conflict, )"
      R"json(current version [52] is higher than the one provided [3]"}}}]})json",
      1);
  EXPECT_EQ(outcomes.value().front().current_version, 52);
}

TEST(VersionConflicts, HoldOnlyTheLastChangeOfEachDocument) {
  const auto sent = [](const char* id, std::int32_t partition, std::int64_t offset, bool has_conflict) {
    return RecordChange{{.index = "i", .id = id}, {"t", partition}, offset, partition, has_conflict};
  };
  const runtime::MonotonicTime start;
  VersionConflicts conflicts;
  conflicts.update({sent("repeated", 0, 3, true), sent("moved", 1, 0, true), sent("moved", 1, 1, true)}, start);
  EXPECT_EQ(conflicts.first_offsets().at({"t", 0}), 3);
  // The second record is older than the held one.
  conflicts.update({sent("repeated", 0, 9, false), sent("moved", 0, 10, false)}, start);
  EXPECT_THAT(conflicts.first_offsets(), ElementsAre(testing::Pair(SinkPartition("t", 1), 1)));
  EXPECT_FALSE(conflicts.is_due(start));
  const runtime::MonotonicTime later = start + std::chrono::seconds(1);
  conflicts.update({sent("moved", 1, 2, true)}, later);
  EXPECT_TRUE(conflicts.is_due(later));
  conflicts.drop({"t", 1});
  EXPECT_THAT(conflicts.held(), testing::IsEmpty());
}

}  // namespace
}  // namespace dohle::connect
