#include "connectors/jdbc/source_rows.h"

#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dohle::connect {
namespace {

using ::testing::HasSubstr;

SqlRows::Column typed_column(std::string name, SqlType type, bool is_local = false) {
  return {.name = std::move(name), .type = type, .is_local = is_local};
}

SourceRows reader_in(SourceMode mode, const SourceRows::Options& options = {}) {
  return {options,
          {.table = "t", .topic = "t", .partition = {}, .not_null = {"id", "v"}},
          {.from = "t", .mode = mode, .incrementing = "id", .timestamps = {"v"}},
          {},
          mariadb_dialect()};
}

// Rows of the columns id and v.
SqlPart part_with(SqlRows::Column v, const SqlRows::Cells& cells, bool is_last = true) {
  return {SqlRows({typed_column("id", SqlType::kDecimal), std::move(v)}, cells), is_last};
}

const Value& second_field(const SourceRecord& record) { return record.value.value.as<Value::Struct>()->fields[1]; }

TEST(SourceRows, RejectsTwoColumnsOfOneName) {
  const auto records = reader_in(SourceMode::kBulk).convert(part_with(typed_column("id", SqlType::kText), {"1", "2"}));
  ASSERT_FALSE(records);
  EXPECT_THAT(records.error().message, HasSubstr("two columns named id"));
}

TEST(SourceQuery, UnescapesPgjdbcsQuestionMarkOnlyInCode) {
  const std::string quoted = R"( '??' "??" E'\'??' $a$??$a$ /*??*/ --??)";
  EXPECT_EQ(unescape_pgjdbc(R"(j ?? 'a' AND j ??| b)" + quoted + "\n??"), "j ? 'a' AND j ?| b" + quoted + "\n?");
}

TEST(SourceRows, BadValueFailsOnlyItsRecord) {
  SourceRows reader = reader_in(SourceMode::kIncrementing);
  const auto records = reader
                           .convert(part_with(typed_column("v", SqlType::kDate),
                                              {"1", "1970-01-02", "2", "infinity", "3", "1970-01-04"}))
                           .value();
  ASSERT_EQ(records.size(), 3U);
  EXPECT_FALSE(records[0].error || records[2].error);
  EXPECT_THAT(records[1].error.value_or(Error()).message, HasSubstr("column v: infinity"));
  EXPECT_EQ(second_field(records[1]), Value("infinity"));
  EXPECT_EQ(records[1].value.schema->fields[1].schema->type, Type::kString);
  EXPECT_EQ(second_field(records[2]), Value(3));
  EXPECT_EQ(reader.position().incrementing, 3);
}

TEST(SourceRows, NullMakesAColumnOptionalForGood) {
  SourceRows reader = reader_in(SourceMode::kBulk);
  const auto is_optional = [&](std::optional<std::string> value) {
    return reader.convert(part_with(typed_column("v", SqlType::kText), {"1", std::move(value)}))
        .value()[0]
        .value.schema->fields[1]
        .schema->optional;
  };
  EXPECT_FALSE(is_optional("a"));
  EXPECT_TRUE(is_optional(std::nullopt));
  EXPECT_TRUE(is_optional("b"));
}

TEST(SourceRows, RejectsCursorValuesThatWouldRepeatRows) {
  SourceRows reader = reader_in(SourceMode::kIncrementing);
  const auto text = typed_column("v", SqlType::kText);
  EXPECT_TRUE(reader.convert(part_with(text, {"1.00", "a"})));
  EXPECT_THAT(reader.convert(part_with(text, {"1.5", "a"})).error().message, HasSubstr("incrementing column id"));
  EXPECT_THAT(reader.convert({SqlRows({text}, {"a"}), true}).error().message, HasSubstr("no column id"));
  EXPECT_EQ(reader.position().incrementing, 1);
}

TEST(SourceRows, TimestampOffsetMovesWhenTheLastPartIsEmpty) {
  SourceRows reader = reader_in(SourceMode::kTimestamp);
  const auto time = typed_column("v", SqlType::kTimestamp);
  ASSERT_TRUE(reader.convert(part_with(time, {"1", "1970-01-01 00:00:01", "2", "1970-01-01 00:00:01"}, false)));
  EXPECT_EQ(reader.position().timestamp_micros, std::nullopt);
  const auto records = reader.convert(part_with(time, {})).value();
  EXPECT_EQ(reader.position().timestamp_micros, 1'000'000);
  ASSERT_EQ(records.size(), 1U);
  EXPECT_EQ(records[0].topic, "");
  EXPECT_EQ(records[0].offset, reader.position().offset());
}

TEST(SourceRows, ZeroDateMovesTheTimestampOffset) {
  SourceRows reader = reader_in(SourceMode::kTimestamp);
  ASSERT_TRUE(reader.convert(part_with(typed_column("v", SqlType::kTimestamp), {"1", std::nullopt})));
  EXPECT_TRUE(reader.position().timestamp_micros.has_value());
}

TEST(SourceRows, ReadsTimesInTheZone) {
  SourceRows reader = reader_in(SourceMode::kBulk, {.times = {.zone = TimeZone::of("+09:00").value()}});
  const auto read = [&](SqlRows::Column column, const char* text) {
    return reader.convert(part_with(std::move(column), {"1", text})).value()[0];
  };
  SqlRows::Column in_session = typed_column("v", SqlType::kTimestamp);
  in_session.is_in_session_zone = true;
  EXPECT_EQ(second_field(read(in_session, "1970-01-01 09:00:01")), Value(1000));
  EXPECT_EQ(second_field(read(typed_column("v", SqlType::kTime, true), "08:00:00")), Value(23 * 3'600'000));
  EXPECT_EQ(second_field(read(typed_column("v", SqlType::kDate), "1970-01-02")), Value(1));
  EXPECT_TRUE(read(typed_column("v", SqlType::kTime, true), "-00:30:00").error.has_value());
}

}  // namespace
}  // namespace dohle::connect
