// Times without a zone, where db.timezone gives them one.
#include "sql/types/time_zone.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "connectors/jdbc/sink_table.h"
#include "sql/types/column_types.h"

namespace dohle::connect {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TimeZone berlin() {
  const auto zone = TimeZone::of("Europe/Berlin");
  EXPECT_TRUE(zone) << zone.error().message;
  return zone.value_or(TimeZone());
}

TEST(TimeZone, KnowsWhatClocksSay) {
  const TimeZone zone = berlin();
  const auto moment = [&](const char* local) { return timestamp_text(zone.moment_of(*parse_timestamp(local))); };
  EXPECT_EQ(moment("2026-07-01 12:00:00.000001"), "2026-07-01 10:00:00.000001");
  EXPECT_EQ(moment("2026-12-23 00:30:00"), "2026-12-22 23:30:00.000000");
  EXPECT_EQ(moment("2026-10-25 02:30:00"), "2026-10-25 01:30:00.000000");  // comes twice
  EXPECT_EQ(moment("2026-03-29 02:30:00"), "2026-03-29 01:30:00.000000");  // does not come
  EXPECT_EQ(timestamp_text(zone.local_of(*parse_timestamp("2026-07-01 10:00:00.5"))), "2026-07-01 12:00:00.500000");
  EXPECT_THAT(TimeZone::of("Berlin").error().message, HasSubstr("db.timezone is 'Berlin'"));
}

TEST(SinkTable, WritesWhatClocksSayWhereAColumnHasNoZone) {
  Schema schema{.type = Type::kStruct};
  schema.fields = {{"a", logical_schema(kTimestamp)}, {"b", logical_schema(kTimestamp)}};
  const SinkRecord record{.topic = "t", .value = {std::make_shared<const Schema>(schema), Value::Struct{{0, 0}}}};
  auto table = SinkTable::of(record, {.table_format = "t", .times = {.zone = berlin()}}, postgres_dialect());
  ASSERT_TRUE(table);
  table->set_columns(
      {{.name = "a", .type = "timestamp without time zone"}, {.name = "b", .type = "timestamp with time zone"}});
  EXPECT_THAT(*table->row(record), ElementsAre("1970-01-01 01:00:00.000000", "1970-01-01 00:00:00.000000+00"));
}

}  // namespace
}  // namespace dohle::connect
