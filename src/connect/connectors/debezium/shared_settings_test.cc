#include "connectors/debezium/shared_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "connectors/debezium/postgres/position.h"
#include "connectors/debezium/postgres/postgres_records.h"
#include "connectors/debezium/postgres/settings.h"

namespace dohle::connect::debezium {
namespace {

Config current(PropertyMap values) {
  values.insert(
      {{"database.hostname", "h"}, {"database.user", "u"}, {"database.dbname", "d"}, {"database.server.name", "old"}});
  return with_current_names(settings(), Config(settings(), std::move(values)));
}

std::string rejected_keys(PropertyMap values) {
  std::string out;
  for (const ConfigError& error : check_shared_settings(settings(), current(std::move(values)), "Default"))
    out += error.key;
  return out;
}

TEST(DebeziumSettings, OldNamesApplyUnlessTheCurrentOneIsSet) {
  const Config config = current({{"table.whitelist", "a.b"},
                                 {"column.blacklist", "a.b.c"},
                                 {"column.exclude.list", "a.b.d"},
                                 {"sanitize.field.names", "true"},
                                 {"database.history.kafka.topic", "history"}});
  EXPECT_EQ(config.text("topic.prefix"), "old");
  EXPECT_EQ(config.text("table.include.list"), "a.b");
  EXPECT_EQ(config.text("column.exclude.list"), "a.b.d");
  EXPECT_EQ(config.text("field.name.adjustment.mode"), "avro");
  EXPECT_EQ(config.text("schema.history.internal.kafka.topic"), "history");
}

TEST(DebeziumSettings, UnsupportedOnesThatAffectDataOrSecurityAreRejected) {
  EXPECT_EQ(rejected_keys(
                {{"snapshot.max.threads", "4"}, {"topic.naming.strategy", "Default"}, {"database.useSSL", "false"}}),
            "");
  for (const char* key : {"converters", "post.processors", "topic.naming.strategy", "database.sslfactory",
                          "database.requireSSL", "signal.enabled.channels", "skipped.operations"}) {
    EXPECT_EQ(rejected_keys({{key, "other"}}), key);
  }
}

TEST(DebeziumKeys, IgnoreColumnListsAndMasks) {
  const auto image = [](PropertyMap values) {
    const Config config = current(std::move(values));
    const std::vector<SourceColumn> columns{
        {"id", Schema()}, {"Shelf", Schema()}, {"bin_a", Schema()}, {"bin_b", Schema()}};
    const TableLayout layout("public", "t", columns, {"id"}, *CaptureFilter::of(config), postgres_style(config));
    RowImage row = layout.image({"1", "7", "8", "9"});
    return to_text({layout.key_schema, row.key}) + to_text({layout.envelope->fields[0].schema, row.value});
  };
  EXPECT_EQ(image({{"column.include.list", "public.t.shelf"}}), "Struct{id=1}Struct{Shelf=7}");
  EXPECT_EQ(image({{"column.exclude.list", ".*[.][sb].*"}, {"column.mask.with.2.chars", "public.t.id"}}),
            "Struct{id=1}Struct{id=**}");
  EXPECT_THAT(image({{"message.key.columns", "public.t:bin_.*;public.*:shelf,bin_a"}}),
              testing::StartsWith("Struct{bin_a=8,bin_b=9,Shelf=7}"));
  EXPECT_THAT(image({{"message.key.columns", "public.t:missing"}}), testing::StartsWith("Struct{id=1}"));
}

TEST(DebeziumSnapshot, RetryReadsChangesFromTheFirstAttempt) {
  const Position interrupted{.lsn = 500, .in_snapshot = true};
  EXPECT_EQ(plan_start("initial", interrupted, SlotState{"pgoutput", 400, 500})->changes_from, 500);
  EXPECT_EQ(plan_start("initial", interrupted, std::nullopt)->changes_from, std::nullopt);
}

}  // namespace
}  // namespace dohle::connect::debezium
