#include "connectors/jdbc/debezium_records.h"

#include <memory>
#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "connectors/jdbc/jdbc_connectors.h"
#include "connectors/jdbc/sink_table.h"

namespace dohle::connect {
namespace {

using ::testing::HasSubstr;

SchemaRef shared_schema(Schema schema) { return std::make_shared<const Schema>(std::move(schema)); }

SinkRecord change_event(const char* operation, Value before, Value after) {
  const SchemaRef key = shared_schema({.type = Type::kStruct, .fields = {{"id", schema_of(Type::kInt32)}}});
  const SchemaRef row =
      shared_schema({.type = Type::kStruct,
                     .optional = true,
                     .fields = {{"id", schema_of(Type::kInt32)}, {"note", schema_of(Type::kString)}}});
  const SchemaRef source = shared_schema({.type = Type::kStruct, .fields = {{"table", schema_of(Type::kString)}}});
  const SchemaRef envelope = shared_schema(
      {.type = Type::kStruct,
       .name = "shop.public.items.Envelope",
       .fields = {{"before", row}, {"after", row}, {"source", source}, {"op", schema_of(Type::kString)}}});
  return {
      .topic = "shop.public.items",
      .offset = 7,
      .key = {key, Value::Struct{{1}}},
      .value = {envelope, Value::Struct{{std::move(before), std::move(after), Value::Struct{{"items"}}, operation}}},
      .headers = {{"tenant", {schema_of(Type::kString), "a"}}}};
}
SinkRecord insert_event(const char* note = "x") { return change_event("c", {}, Value::Struct{{1, note}}); }

// "table key value", "skipped", or the error.
std::string outcome_of(const SinkRecord& record, PropertyMap settings) {
  DebeziumRecords records(Config(debezium_jdbc_sink().keys(), std::move(settings)), {});
  const auto converted = records.convert(record);
  if (!converted) return converted.error().message;
  const std::optional<SinkRecord>& out = *converted;
  if (!out) return "skipped";
  return out->topic + " " +
         (out->value.schema == truncate_marker() ? "truncate" : to_text(out->key) + " " + to_text(out->value));
}

std::string converted_text(Schema schema, const Value& value, const DebeziumColumn::Target& target = {}) {
  const DebeziumColumn column = DebeziumColumn::of(shared_schema(std::move(schema)), target).value();
  const auto out = column.convert(value);
  return out ? to_text(SchemaAndValue{{}, *out}) : out.error().message;
}

TEST(DebeziumRecords, RecognizesThePlaceholderOfEachType) {
  const std::string placeholder = "__debezium_unavailable_value";
  for (const Value& value :
       Value::List{Value::List(placeholder.begin(), placeholder.end()), Value::Map{{placeholder, placeholder}},
                   R"({"__debezium_unavailable_value":"__debezium_unavailable_value"})",
                   Value::List{Value("b68a35a7-17ad-35b3-af2a-ae46edb4545a")}}) {
    EXPECT_THAT(outcome_of(change_event("u", {}, Value::Struct{{1, value}}), {{"insert.mode", "upsert"}}),
                testing::EndsWith("note=" + placeholder + "}"));
  }
}

TEST(DebeziumRecords, TakesTheKeyFromWhereTheModeSays) {
  const auto with = [](const char* mode, const char* fields = "") {
    return outcome_of(insert_event(), {{"primary.key.mode", mode}, {"primary.key.fields", fields}});
  };
  EXPECT_EQ(with("none"), "shop_public_items null Struct{id=1,note=x}");
  EXPECT_THAT(with("record_key"), HasSubstr(" Struct{id=1} "));
  EXPECT_THAT(with("record_value", "note"), HasSubstr(" Struct{note=x} "));
  EXPECT_THAT(with("record_header"), HasSubstr(" Struct{tenant=a} "));
  EXPECT_THAT(with("kafka"), HasSubstr("__connect_topic=shop.public.items,__connect_partition=0,__connect_offset=7"));
  EXPECT_THAT(with("record_key", "id,other"), HasSubstr("lacks fields"));
}

TEST(DebeziumRecords, DeletesAndTruncatesUnlessDisabled) {
  const SinkRecord removal = change_event("d", Value::Struct{{2, "x"}}, {});
  SinkRecord tombstone = removal;
  tombstone.value = {};
  PropertyMap settings{{"primary.key.mode", "record_key"}, {"delete.enabled", "false"}};
  for (const SinkRecord& record : {removal, tombstone, change_event("t", {}, {})})
    EXPECT_EQ(outcome_of(record, settings), "skipped");
  settings.erase("delete.enabled");
  for (const SinkRecord& record : {removal, tombstone, change_event("t", {}, {})})
    EXPECT_THAT(outcome_of(record, settings), HasSubstr("may keep an archive"));
  settings["insert.mode"] = "upsert";
  EXPECT_EQ(outcome_of(removal, settings), "shop_public_items Struct{id=1} null");
  EXPECT_EQ(outcome_of(tombstone, settings), "shop_public_items Struct{id=1} null");
  EXPECT_EQ(outcome_of(change_event("t", {}, {}), settings), "shop_public_items truncate");
  settings["primary.key.mode"] = "record_value";
  settings["primary.key.fields"] = "id";
  EXPECT_EQ(outcome_of(removal, settings), "shop_public_items Struct{id=2} null");
  EXPECT_EQ(outcome_of(tombstone, settings), "skipped");
}

TEST(DebeziumRecords, ChoosesTableAndFields) {
  EXPECT_EQ(outcome_of(insert_event(), {{"collection.name.format", "copy.${source.table}_1"},
                                        {"field.exclude.list", "shop.public.items:note,other:id"}}),
            "copy.items_1 null Struct{id=1}");
  EXPECT_THAT(outcome_of(insert_event(), {{"table.name.format", "${source.db}"}}), HasSubstr("no source.db"));
}

TEST(DebeziumRecords, FailsAChangeThatItCanNeitherApplyNorSkip) {
  EXPECT_THAT(outcome_of(change_event("d", Value::Struct{{1, "x"}}, {}), {}), HasSubstr("delete.enabled=false"));
  EXPECT_THAT(outcome_of(change_event("t", {}, {}), {}), HasSubstr("truncate.enabled"));
  const PropertyMap merging{{"primary.key.mode", "record_key"},
                            {"insert.mode", "upsert"},
                            {"topics", "a,b"},
                            {"collection.name.format", "all"}};
  EXPECT_THAT(outcome_of(change_event("t", {}, {}), merging), HasSubstr("rows of other tables"));
}

TEST(DebeziumColumn, ConvertsTimesExactly) {
  const auto named = [](const std::string& name) {
    return Schema{.type = Type::kInt64, .name = "io.debezium.time." + name};
  };
  EXPECT_EQ(converted_text(named("MicroTimestamp"), -1), "1969-12-31 23:59:59.999999");
  EXPECT_EQ(converted_text(named("Timestamp"), 1500), "1970-01-01 00:00:01.500000");
  EXPECT_EQ(converted_text(named("MicroTimestamp"), kEndlessMs), "infinity");
  EXPECT_EQ(converted_text(named("NanoTime"), 2000), "00:00:00.000002");
  EXPECT_EQ(converted_text(named("MicroTime"), -90'000'000'001), "-25:00:00.000001");
  EXPECT_THAT(converted_text(named("NanoTimestamp"), 1), HasSubstr("nanoseconds"));
  EXPECT_THAT(converted_text(named("Timestamp"), INT64_MAX), HasSubstr("out of range"));
  EXPECT_EQ(converted_text(named("ZonedTime"), "23:30:00Z",
                           {DebeziumColumn::Target::Kind::kMariaDb, TimeZone::of("+01:00").value()}),
            "00:30:00.000000");
}

TEST(DebeziumColumn, ConvertsBitsAndMaps) {
  const Schema bits{.type = Type::kBytes, .name = "io.debezium.data.Bits", .parameters = {{"length", "12"}}};
  EXPECT_EQ(converted_text(bits, Value::Octets{"\x03\x01"}), "000100000011");
  EXPECT_EQ(converted_text(bits, Value::Octets{""}), "000000000000");
  const Value map = object({{"a\"", "b"}, {"c", Value()}});
  EXPECT_EQ(converted_text({.type = Type::kMap}, map), R"("a\""=>"b","c"=>NULL)");
  EXPECT_EQ(converted_text({.type = Type::kMap}, map, {.kind = DebeziumColumn::Target::Kind::kMariaDb}),
            R"({"a\"":"b","c":null})");
}

}  // namespace
}  // namespace dohle::connect
