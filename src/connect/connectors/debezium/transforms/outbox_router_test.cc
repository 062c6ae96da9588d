#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "connectors/debezium/postgres/postgres_records.h"
#include "connectors/debezium/postgres/settings.h"
#include "connectors/debezium/transforms/debezium_transforms.h"
#include "connectors/debezium/transforms/outbox_payload.h"

namespace dohle::connect::debezium {
namespace {

Result<std::optional<Record>> route_outbox(PropertyMap own, std::string_view operation, const Value& payload) {
  const Config config(settings(), {{"topic.prefix", "s"}});
  const Envelope envelope(postgres_style(config));
  const std::vector<SourceColumn> columns{
      {"id", Schema()},
      {"aggregatetype", Schema()},
      {"aggregateid", Schema()},
      {"payload", Schema{.optional = true}},
      {"shard", Schema{.type = Type::kInt32}},
      {"at", Schema{.type = Type::kInt64, .name = "io.debezium.time.MicroTimestamp"}}};
  const TableLayout table("a", "outbox", columns, {"id"}, *CaptureFilter::of(config), envelope.style());
  const Value row = table.image({"e1", "order", "7", payload, 3, 5'000}).value;
  const SourceRecord change =
      envelope.change(table, {.operation = operation, .after = operation == "d" ? Value() : row}, {.now_ms = 9});
  const TransformPlugin plugin = outbox_event_router();
  DOHLE_ASSIGN(const auto transform, plugin.make(Config(plugin.keys(), std::move(own))));
  return transform->apply({.topic = change.topic, .value = change.value});
}

TEST(OutboxRouter, MakesTheEventOfAnInsert) {
  const Record plain = route_outbox({}, "c", "text")->value_or(Record());
  EXPECT_EQ(plain.topic, "outbox.event.order");
  EXPECT_EQ(to_text(plain.key) + to_text(plain.value) + to_text(plain.headers.at(0).value), "7texte1");
  EXPECT_EQ(plain.timestamp_ms, 9);
  const Record placed = route_outbox({{"table.fields.additional.placement", "shard:partition,shard:header:s"},
                                      {"table.field.event.timestamp", "at"},
                                      {"route.tombstone.on.empty.payload", "true"}},
                                     "c", " ")
                            ->value_or(Record());
  EXPECT_EQ(placed.partition, 3);
  EXPECT_EQ(placed.headers.at(1).name, "s");
  EXPECT_EQ(placed.timestamp_ms, 5);
  EXPECT_TRUE(placed.value.value.is_null());
}

TEST(OutboxRouter, DropsOrRejectsWhatIsNoEvent) {
  EXPECT_FALSE(route_outbox({}, "d", "x")->has_value());
  EXPECT_FALSE(route_outbox({}, "u", "x")->has_value());
  EXPECT_FALSE(route_outbox({{"table.op.invalid.behavior", "fatal"}}, "u", "x"));
  EXPECT_THAT(route_outbox({{"route.by.field", "kind"}}, "c", "x").error().message,
              testing::HasSubstr("no column kind"));
  EXPECT_EQ(route_outbox({{"table.fields.additional.placement", "shard:body"}}, "c", "x").error().code,
            Errc::kInvalidConfig);
}

TEST(OutboxRouter, RoutesByALongColumn) {
  const std::string text(std::size_t{2} << 20U, 'x');
  const auto routed = route_outbox({{"route.by.field", "payload"}}, "c", text);
  EXPECT_TRUE(routed.value().value().topic == "outbox.event." + text);
}

// kMalformed is the error that errors.tolerance=all skips.
TEST(OutboxRouter, FailsTheRecordWhenTheRegexExceedsALimit) {
  const auto routed = route_outbox({{"route.by.field", "payload"}, {"route.topic.regex", "(?<routedByValue>x+)+\\1"}},
                                   "c", std::string(100, 'x') + "!");
  ASSERT_FALSE(routed);
  EXPECT_EQ(routed.error().code, Errc::kMalformed);
  EXPECT_THAT(routed.error().message, testing::HasSubstr("match limit exceeded"));
}

TEST(OutboxRouter, KeepsAsTextWhatNoSchemaHolds) {
  for (const char* json :
       {"[1]", R"({"a":[1,"x"]})", R"({"a":[{"b":1},{"b":"x"}]})", R"({"a":99999999999999999999})", "{"}) {
    EXPECT_FALSE(expand_payload(json, "payload", {})) << json;
  }
  EXPECT_EQ(to_text(*expand_payload(R"({"a":[{"b":{"c":1}},{"b":{"d":2}}],"e":[]})", "payload", {})),
            "Struct{a=[Struct{b=Struct{c=1}}, Struct{b=Struct{d=2}}]}");
}

}  // namespace
}  // namespace dohle::connect::debezium
