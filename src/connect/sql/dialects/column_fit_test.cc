#include "sql/dialects/column_fit.h"

#include <cmath>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sql/dialects/dialect.h"

namespace dohle::connect {
namespace {

using ::testing::HasSubstr;

// The text of the value that is bound, or the error.
std::string written(const Dialect& dialect, std::string_view type, const SchemaRef& schema, const Value& value,
                    const TimeRules& rules = {}) {
  const auto fitted = fit_to_column(*schema, value, dialect.describe(type), rules);
  if (!fitted) return "error: " + fitted.error().message;
  const auto bound = dialect.bound(*schema, fitted->value_or(value));
  return bound ? to_text(SchemaAndValue{{}, *bound}) : "error: " + bound.error().message;
}
std::string to_postgres(std::string_view type, Type from, const Value& value) {
  return written(postgres_dialect(), type, schema_of(from), value);
}
std::string to_mariadb(std::string_view type, Type from, const Value& value) {
  return written(mariadb_dialect(), type, schema_of(from), value);
}
std::string decimal_to(const Dialect& dialect, std::string_view type, std::string_view text) {
  const Decimal number = Decimal::parse(text).value();
  return written(dialect, type, decimal_schema(number.scale()), number);
}
std::int64_t micros_at(std::string_view text) { return parse_timestamp(text).value(); }

TEST(ColumnFit, ConvertsNumbersThatFitExactly) {
  EXPECT_EQ(to_postgres("bigint", Type::kFloat64, 3.0), "3");
  EXPECT_EQ(to_postgres("bigint", Type::kFloat64, 0x1p62), "4611686018427387904");
  EXPECT_EQ(to_postgres("integer", Type::kBoolean, true), "1");
  EXPECT_EQ(to_postgres("numeric(5,2)", Type::kFloat32, static_cast<double>(0.1F)), "0.1");
  EXPECT_EQ(to_postgres("numeric(5,-2)", Type::kInt32, 1200), "1200");
  EXPECT_EQ(decimal_to(postgres_dialect(), "smallint", "-7.00"), "-7");
  EXPECT_EQ(decimal_to(mariadb_dialect(), "decimal(10,1)", "1.500"), "1.500");
  EXPECT_EQ(decimal_to(mariadb_dialect(), "bigint(20) unsigned", "18446744073709551615"), "18446744073709551615");
  EXPECT_EQ(decimal_to(sqlite_dialect(), "NUMERIC", "19.99"), "19.99");
  EXPECT_EQ(decimal_to(sqlite_dialect(), kSqliteDecimalText, "0.12345678901234567890"), "0.12345678901234567890");
  EXPECT_EQ(to_mariadb("enum('1','5')", Type::kInt32, 5), "5");
}

TEST(ColumnFit, TreatsZLikeAnOffsetOfZero) {
  for (const std::string local :
       {"2026-12-23T01:02:03.000004", "2026-02-30T01:02:03.000004", "2026-12-31T24:00:00.000000",
        "2016-12-31T23:59:60.000000", "0000-01-01T01:02:03.000000", "2026-12-23T01:02:03.004000"}) {
    for (const char* type : {"datetime(6)", "datetime(3)", "date", "time(6)"})
      EXPECT_EQ(to_mariadb(type, Type::kString, local + "Z"), to_mariadb(type, Type::kString, local + "+00:00"));
  }
}

TEST(ColumnFit, RejectsNumbersThatWouldBeRounded) {
  for (const std::string& result :
       {to_postgres("integer", Type::kFloat64, 3.5), to_postgres("numeric(5,2)", Type::kString, "1.234"),
        to_postgres("numeric(5,-2)", Type::kInt32, 1250), to_postgres("money", Type::kFloat64, 0.001),
        to_mariadb("int(11)", Type::kString, " 15e-1"), to_mariadb("double(8,2)", Type::kFloat64, 0.125),
        decimal_to(mariadb_dialect(), "decimal(65,0)", "19.99")}) {
    EXPECT_THAT(result, HasSubstr("too many decimal places"));
  }
  for (const std::string& result :
       {to_postgres("real", Type::kFloat64, 0.123456789), to_postgres("real", Type::kInt32, 16'777'217),
        to_mariadb("double", Type::kInt64, (std::int64_t{1} << 53) + 1), to_mariadb("float", Type::kFloat64, 1e300),
        decimal_to(sqlite_dialect(), "DECIMAL(30,2)", "123456789012345678.91")}) {
    EXPECT_THAT(result, HasSubstr("too many digits"));
  }
}

TEST(ColumnFit, BindsBitsAsTheNumberThatTheServerCompares) {
  EXPECT_EQ(to_mariadb("bit(12)", Type::kBytes, Value::Octets{"\x08\x03"}), "2051");
  EXPECT_EQ(to_mariadb("bit(8)", Type::kString, "1"), "49");
  EXPECT_EQ(decimal_to(mariadb_dialect(), "bit(64)", "18446744073709551614"), "-2");
  EXPECT_THAT(mariadb_dialect().remove({.table = "t", .columns = {"k"}, .types = {"bit(64)"}, .keys = 1}, {}).sql,
              HasSubstr("AS UNSIGNED"));
  EXPECT_EQ(to_mariadb("time(1)", Type::kString, "101112.70"), "101112.70");
  for (const std::string& result :
       {to_mariadb("bit(8)", Type::kFloat64, 1.5), to_mariadb("bit(64)", Type::kString, "123456789"),
        to_mariadb("datetime", Type::kString, "20260101101112.7"), to_mariadb("time", Type::kString, "101112.7"),
        to_mariadb("tinytext", Type::kString, std::string(256, ' '))}) {
    EXPECT_THAT(result, HasSubstr("error: "));
  }
}

TEST(ColumnFit, RejectsValuesThatWouldBeReinterpreted) {
  for (const std::string& result :
       {to_postgres("date", Type::kInt32, 20260101), to_postgres("text", Type::kBytes, Value::Octets{"a"}),
        to_mariadb("enum('a','b')", Type::kInt32, 2), to_mariadb("year(4)", Type::kInt32, 69),
        to_mariadb("binary(3)", Type::kBytes, Value::Octets{"ab"}), to_mariadb("double", Type::kFloat64, std::nan("")),
        written(sqlite_dialect(), "REAL", schema_of(Type::kFloat64), std::nan(""))}) {
    EXPECT_THAT(result, HasSubstr("error: "));
  }
  EXPECT_EQ(to_postgres("bytea", Type::kString, "\\x"), "\\x5c78");
  EXPECT_EQ(to_postgres("real", Type::kFloat64, std::nan("")), "NaN");
}

TEST(ColumnFit, CountsCharacters) {
  EXPECT_EQ(to_postgres("character varying(3)", Type::kString, "äöü"), "äöü");
  EXPECT_EQ(to_mariadb("char(2)", Type::kString, "ab  "), "ab  ");
  EXPECT_THAT(to_mariadb("varchar(2)", Type::kString, "ab  "), HasSubstr("too long for the column's type varchar(2)"));
  EXPECT_THAT(to_postgres("name", Type::kString, std::string(64, 'a')), HasSubstr("too long"));
}

TEST(ColumnFit, ChecksArrayElements) {
  const auto doubles =
      std::make_shared<const Schema>(Schema{.type = Type::kArray, .values = schema_of(Type::kFloat64, true)});
  EXPECT_EQ(written(postgres_dialect(), "integer[]", doubles, Value::List{1.0, Value()}), R"({"1",NULL})");
  EXPECT_THAT(written(postgres_dialect(), "numeric(3,1)[]", doubles, Value::List{1.0, 0.25}),
              HasSubstr("decimal places"));
}

TEST(ColumnFit, WritesEveryTemporalTypeInTheZone) {
  const TimeRules west{.zone = TimeZone::of("GMT-5").value()};
  const auto at = [&](const Dialect& dialect, std::string_view type, std::string_view name, std::int64_t value) {
    return written(dialect, type, logical_schema(name), value, west);
  };
  EXPECT_EQ(at(postgres_dialect(), "timestamp(3) without time zone", kTimestamp, 1), "1969-12-31 19:00:00.001000");
  EXPECT_EQ(at(postgres_dialect(), "timestamp with time zone", kTimestamp, 1), "1970-01-01 00:00:00.001000+00");
  EXPECT_EQ(at(mariadb_dialect(), "timestamp", kTimestamp, 0), "1969-12-31 19:00:00.000000");
  EXPECT_EQ(at(mariadb_dialect(), "time", kTime, 3'600'000), "20:00:00.000000");
  EXPECT_EQ(at(mariadb_dialect(), "date", kDate, 1), "1970-01-02");
  EXPECT_EQ(written(mariadb_dialect(), "date", logical_schema(kDate), 1, {.zone = west.zone, .dates_in_zone = true}),
            "1970-01-01");
  EXPECT_EQ(written(mariadb_dialect(), "datetime", schema_of(Type::kString), "2026-01-01T12:00:00+02:00", west),
            "2026-01-01 05:00:00.000000");
}

TEST(ColumnFit, RejectsTimesThatWouldBeTruncated) {
  const SchemaRef timestamp = logical_schema(kTimestamp);
  EXPECT_THAT(written(mariadb_dialect(), "datetime", timestamp, 1500), HasSubstr("fractional seconds"));
  EXPECT_EQ(written(mariadb_dialect(), "datetime", timestamp, 1500, {.drops_fractions = true}),
            "1970-01-01 00:00:01.000000");
  EXPECT_THAT(written(postgres_dialect(), "date", timestamp, 1000), HasSubstr("time of day"));
  EXPECT_THAT(written(mariadb_dialect(), "time", timestamp, 1000), HasSubstr("a date is not"));
  EXPECT_THAT(written(postgres_dialect(), "time without time zone", logical_schema(kTime), 86'400'001),
              HasSubstr("time of day"));
  EXPECT_THAT(to_postgres("date", Type::kString, "2026-01-01 12:00"), HasSubstr("time of day"));
  EXPECT_THAT(to_mariadb("time(2)", Type::kString, "12:00:00.125"), HasSubstr("fractional seconds"));
  EXPECT_EQ(to_mariadb("time(2)", Type::kString, "12:00:00.120"), "12:00:00.120");
}

TEST(ColumnFit, WritesTheEndsOfTheCalendar) {
  const auto date = [](std::string_view text) {
    return written(postgres_dialect(), "date", logical_schema(kDate), day_of(micros_at(text)));
  };
  EXPECT_EQ(date("12345-06-07"), "12345-06-07");
  EXPECT_EQ(date("0044-03-15 BC"), "0044-03-15 BC");
  EXPECT_EQ(written(postgres_dialect(), "time without time zone", logical_schema(kTime), 86'400'000), "24:00:00");
  EXPECT_FALSE(parse_timestamp("67562-01-01"));  // 2026 in 16 bits
}

TEST(TimeRules, LegacyCalendarIsJulianBefore1582) {
  const TimeRules legacy{.is_legacy_calendar = true};
  EXPECT_EQ(day_of(legacy.read_date(micros_at("0001-01-01"))), -719'164);
  EXPECT_EQ(legacy.read_date(micros_at("1582-10-04")) + kMicrosOfDay, micros_at("1582-10-15"));
  for (std::int64_t day = -800'000; day < -141'440; day += 97) {
    const std::int64_t shown = day * kMicrosOfDay + 5;
    ASSERT_EQ(legacy.written_date(legacy.read_date(shown)), shown) << day;
  }
  EXPECT_FALSE(legacy.written_date(legacy.read_date(micros_at("1500-02-28")) + kMicrosOfDay));
}

}  // namespace
}  // namespace dohle::connect
