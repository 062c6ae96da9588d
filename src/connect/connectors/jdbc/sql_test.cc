// The SQL that the JDBC connectors write, and the values that they bind.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "connectors/jdbc/sink_table.h"
#include "connectors/jdbc/source_query.h"
#include "sql/types/column_types.h"
#include "sql/url/jdbc_url.h"
#include "sql/url/postgres_options.h"

namespace dohle::connect {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::SizeIs;

SinkRecord record(std::string topic = "orders") {
  Schema schema{.type = Type::kStruct};
  schema.fields = {{"id", schema_of(Type::kInt64)}, {R"(a "name")", schema_of(Type::kString, true)}};
  return {.topic = std::move(topic),
          .partition = 1,
          .offset = 7,
          .value = {std::make_shared<const Schema>(std::move(schema)), Value::Struct{{1, "x'; drop table y"}}}};
}

const SinkOptions kUpsertById{
    .insert = InsertMode::kUpsert, .key = KeyMode::kRecordValue, .key_fields = {"id"}, .table_format = "shop.${topic}"};

// A table that has all columns of its records.
SinkTable table_for(const SinkRecord& record, const SinkOptions& options, const Dialect& dialect) {
  auto table = SinkTable::of(record, options, dialect);
  EXPECT_TRUE(table) << table.error().message;
  table->set_columns({{.name = "id", .type = "bigint"}, {.name = R"(a "name")", .type = "text"}});
  EXPECT_THAT(table->missing(), IsEmpty());
  return std::move(*table);
}

TEST(SinkTable, QuotesNamesAndBindsValues) {
  const SinkTable table = table_for(record("a\"b"), kUpsertById, postgres_dialect());
  const SqlParameters row = *table.row(record("a\"b"));
  EXPECT_THAT(row, ElementsAre("1", "x'; drop table y"));
  const SqlBatch batch = table.write(InsertMode::kUpsert, {row, {"2", Value()}});
  EXPECT_EQ(batch.sql, R"(INSERT INTO "shop"."a""b" ("id", "a ""name""") SELECT v.c0::bigint, v.c1::text FROM )"
                       R"(unnest($1::text[], $2::text[]) AS v (c0, c1) ON CONFLICT ("id") DO UPDATE SET )"
                       R"("a ""name""" = EXCLUDED."a ""name""")");
  EXPECT_THAT(batch.runs, ElementsAre(ElementsAre(R"({"1","2"})", R"({"x'; drop table y",NULL})")));
  EXPECT_EQ(*table.create_sql(),
            R"(CREATE TABLE "shop"."a""b" ("id" BIGINT NOT NULL, "a ""name""" TEXT NULL, PRIMARY KEY ("id")))");
}

TEST(SinkTable, WritesEachDatabasesSql) {
  const SinkTable maria = table_for(record("a`b"), kUpsertById, mariadb_dialect());
  const SqlParameters row = *maria.row(record("a`b"));
  EXPECT_THAT(row, ElementsAre(1, "x'; drop table y"));
  const SqlBatch both = maria.write(InsertMode::kUpsert, {row, {2, Value()}});
  EXPECT_EQ(both.sql, R"(INSERT INTO `shop`.`a``b` (`id`, `a "name"`) VALUES (?,?),(?,?) ON DUPLICATE KEY UPDATE )"
                      "`id` = IF(IF(`id` <=> VALUES(`id`), 1, (SELECT `id` IS NULL UNION ALL SELECT 1)), `id`, `id`), "
                      R"(`a "name"` = VALUES(`a "name"`))");
  EXPECT_THAT(both.runs, ElementsAre(ElementsAre(1, "x'; drop table y", 2, Value())));
  const SqlBatch update = maria.write(InsertMode::kUpdate, {row});
  EXPECT_EQ(update.sql, R"(UPDATE `shop`.`a``b` SET `a "name"` = ? WHERE `id` = ?)");
  EXPECT_THAT(update.runs, ElementsAre(ElementsAre("x'; drop table y", 1)));

  const SinkTable lite = table_for(record(), kUpsertById, sqlite_dialect());
  const SqlBatch each = lite.write(InsertMode::kUpsert, {row, {2, Value()}});
  EXPECT_EQ(each.sql,
            R"(INSERT INTO "shop"."orders" ("id", "a ""name""") VALUES (?1,?2) ON CONFLICT ("id") DO UPDATE SET )"
            R"("a ""name""" = EXCLUDED."a ""name""")");
  EXPECT_THAT(each.runs, SizeIs(2));
}

TEST(SinkTable, KeepsEveryChangeInOrder) {
  const SinkTable table = table_for(record(), kUpsertById, postgres_dialect());
  const std::vector<SqlParameters> rows{{"1", "x"}, {"2", "a"}, {"1", "b"}, {"2", "c"}, {"2", "d"}};
  EXPECT_THAT(table.write(InsertMode::kUpsert, rows).runs,
              ElementsAre(ElementsAre(R"({"1","2"})", R"({"x","a"})"), ElementsAre(R"({"1","2"})", R"({"b","c"})"),
                          ElementsAre(R"({"2"})", R"({"d"})")));
  const SqlBatch updates = table.write(InsertMode::kUpdate, rows);
  EXPECT_EQ(updates.sql, R"(UPDATE "shop"."orders" SET "a ""name""" = $1::text WHERE "id" = $2::bigint)");
  EXPECT_THAT(updates.runs, SizeIs(5));
}

TEST(SinkTable, RejectsANullKeyThatHasTheUsualSchema) {
  SinkRecord keyed = record();
  keyed.key = keyed.value;
  const SinkTable table = table_for(keyed, {.key = KeyMode::kRecordKey, .table_format = "t"}, postgres_dialect());
  keyed.key.value = {};
  EXPECT_THAT(table.row(keyed).error().message, HasSubstr("no key"));
}

TEST(SinkTable, WritesAStringToOneColumn) {
  const SinkRecord text{.topic = "t", .value = {schema_of(Type::kString), "text"}};
  const auto table = SinkTable::of(text, {.table_format = R"("a.b".${topic})"}, postgres_dialect());
  EXPECT_EQ(table->create_sql(), R"(CREATE TABLE "a.b"."t" ("record_value" TEXT NULL))");
  EXPECT_THAT(*table->row(text), ElementsAre("text"));
}

TEST(SinkTable, WritesListedFieldsAsTimestamps) {
  const auto with_id = [](Value id) {
    SinkRecord out = record();
    out.value.value = Value::Struct{{std::move(id), Value()}};
    return out;
  };
  auto table = SinkTable::of(record(), {.table_format = "t", .timestamp_fields = {"id"}, .has_nanoseconds = true},
                             mariadb_dialect());
  EXPECT_THAT(*table->create_sql(), HasSubstr("`id` DATETIME(6)"));
  table->set_columns({{.name = "id", .type = "datetime(6)"}});
  EXPECT_THAT(*table->row(with_id(1'000'002'000)), ElementsAre("1970-01-01 00:00:01.000002", Value()));
  EXPECT_THAT(table->row(with_id(1'000'002'003)).error().message, HasSubstr("column id: the value has nanoseconds"));
}

TEST(SinkTable, ReplacesNullWithTheDefaultOnRequestOrIfNeeded) {
  Schema schema{.type = Type::kStruct};
  schema.fields = {{"a", std::make_shared<const Schema>(Schema{.optional = true, .default_value = "x"})}};
  const SinkRecord null{.topic = "t", .value = {std::make_shared<const Schema>(schema), Value::Struct{{Value()}}}};
  const auto stored = [&](std::optional<bool> replaces, bool never_null) {
    auto table = SinkTable::of(null, {.table_format = "t", .replaces_null = replaces}, mariadb_dialect());
    table->set_columns({{.name = "a", .type = "text", .never_null = never_null}});
    return table->row(null)->front();
  };
  EXPECT_EQ(stored(true, false), Value("x"));
  EXPECT_EQ(stored(false, true), Value());
  EXPECT_EQ(stored(std::nullopt, false), Value());
  EXPECT_EQ(stored(std::nullopt, true), Value("x"));
}

TEST(SinkTable, HasTheRecordsPlaceAsItsKey) {
  const auto table = SinkTable::of(record(), {.key = KeyMode::kKafka, .table_format = "${topic}"}, postgres_dialect());
  ASSERT_TRUE(table);
  EXPECT_THAT(*table->row(record()), ElementsAre("orders", "1", "7", "1", "x'; drop table y"));
}

TEST(SinkTable, HasNamesWithoutQuotesAsTheDatabaseHasThem) {
  const SinkOptions options{.table_format = "Shop.${topic}", .quotes = false};
  Schema schema{.type = Type::kStruct};
  schema.fields = {{"Größe (CM)", schema_of(Type::kInt64)}};
  SinkRecord capital = record("Orders");
  capital.value = {std::make_shared<const Schema>(std::move(schema)), Value::Struct{{1}}};
  EXPECT_EQ(*SinkTable::of(capital, options, postgres_dialect())->create_sql(),
            R"x(CREATE TABLE "shop"."orders" ("größe (cm)" BIGINT NOT NULL))x");
  EXPECT_THAT(*SinkTable::of(capital, options, mariadb_dialect())->create_sql(), HasSubstr("`Shop`.`Orders`"));
}

TEST(SinkTable, SaysWhatARecordLacks) {
  SinkRecord plain = record();
  plain.value = {{}, "text"};
  EXPECT_THAT(SinkTable::of(plain, {.table_format = "t"}, postgres_dialect()).error().message,
              HasSubstr("schemas.enable=true"));
  plain.value = {};
  EXPECT_THAT(SinkTable::of(plain, {.table_format = "t"}, postgres_dialect()).error().message,
              HasSubstr("delete.enabled"));
  const SinkOptions options{.key = KeyMode::kRecordValue, .key_fields = {"number"}, .table_format = "t"};
  EXPECT_THAT(SinkTable::of(record(), options, postgres_dialect()).error().message, HasSubstr("no field number"));
}

TEST(SourceQuery, GoesOnAfterTheLastRow) {
  SourceQuery query{.from = R"("items")", .mode = SourceMode::kIncrementing, .incrementing = "id"};
  EXPECT_EQ(query.after({}, postgres_dialect()).sql, R"(SELECT * FROM "items" WHERE "id" IS NOT NULL ORDER BY "id")");
  const auto [sql, parameters] = query.after({.incrementing = 5}, postgres_dialect());
  EXPECT_EQ(sql, R"(SELECT * FROM "items" WHERE "id" > $1 ORDER BY "id")");
  EXPECT_THAT(parameters, ElementsAre(5));
  query.mode = SourceMode::kTimestampIncrementing;
  query.timestamps = {"at"};
  const SourcePosition last{.incrementing = 5, .timestamp_micros = 1'000'001};
  EXPECT_THAT(query.after(last, mariadb_dialect()).parameters,
              ElementsAre("1970-01-01 00:00:01.000001", "1970-01-01 00:00:01.000001", 5));
  EXPECT_EQ(
      query.after(last, sqlite_dialect()).sql,
      R"(SELECT * FROM "items" WHERE connect_micros("at") < connect_micros(CURRENT_TIMESTAMP) - 0 AND )"
      R"((connect_micros("at") > ?1 OR (connect_micros("at") = ?2 AND "id" > ?3)) ORDER BY connect_micros("at"), "id")");
}

TEST(SourceQuery, TakesQueriesAsTheyAreTyped) {
  EXPECT_EQ(subquery("select ';' as a; \n"), "(select ';' as a\n) AS query");
  EXPECT_EQ(subquery("select 1 -- all"), "(select 1 -- all\n) AS query");
}

TEST(SqliteDialect, ReadsTimesAsTheyAreWritten) {
  const auto micros = [](std::string_view text) { return sqlite_dialect().micros_of(text).value_or(-1); };
  const std::int64_t expected = 1'798'000'000'500'000;
  EXPECT_EQ(micros("1798000000500"), expected);
  EXPECT_EQ(micros("2026-12-23 04:26:40.5"), expected);
  EXPECT_EQ(micros("2026-12-23T04:26:40.5Z"), expected);
  EXPECT_EQ(micros("2026-12-23 06:26:40.500+02:00"), expected);
  EXPECT_EQ(micros("2026-12-23 04:26"), expected - 40'500'000);
  EXPECT_EQ(micros("1970-01-02"), 86'400'000'000);
  EXPECT_FALSE(sqlite_dialect().micros_of("soon"));
  EXPECT_FALSE(sqlite_dialect().micros_of("2026-13-01"));
}

TEST(SourcePosition, IsKeptToTheMicrosecond) {
  for (const std::int64_t micros : {0LL, 1'700'000'000'123'456LL, -1LL, -1'000'001LL}) {
    const SourcePosition position{.incrementing = 3, .timestamp_micros = micros};
    EXPECT_EQ(SourcePosition::from(position.offset()), position) << micros;
  }
}

TEST(ColumnTypes, GoThereAndBack) {
  const auto same = [](const SchemaRef& schema, std::string_view text, std::string_view back) {
    const auto value = postgres_dialect().value_of(*schema, text);
    ASSERT_TRUE(value) << value.error().message;
    EXPECT_EQ(**column_text(*schema, *value), back);
  };
  same(logical_schema(kTimestamp), "2026-12-23 01:02:03.456789", "2026-12-23 01:02:03.456000+00");
  same(logical_schema(kTimestamp), "1969-12-31 23:59:59.9999", "1969-12-31 23:59:59.999000+00");
  same(logical_schema(kDate), "1950-02-28", "1950-02-28");
  same(logical_schema(kDate), "0001-01-01", "0001-01-01");
  same(logical_schema(kTime), "23:59:59.5", "23:59:59.500000");
  same(decimal_schema(3), "-1.5", "-1.500");
  same(schema_of(Type::kBytes), "\\x00ff", "\\x00ff");
  same(schema_of(Type::kFloat64), "NaN", "NaN");
  EXPECT_FALSE(postgres_dialect().value_of(*logical_schema(kTimestamp), "infinity"));
  EXPECT_FALSE(postgres_dialect().value_of(*logical_schema(kTimestamp), "2026-12-23 soon"));
  EXPECT_FALSE(postgres_dialect().value_of(*logical_schema(kTime), "25:00:00"));
  EXPECT_FALSE(postgres_dialect().value_of(*schema_of(Type::kInt64), "18446744073709551615"));
  EXPECT_FALSE(column_text(*schema_of(Type::kString), std::string("a\0b", 3)));
  EXPECT_EQ(decimal_schema(2)->scale(),
            schema_of_column({.name = "x", .type = SqlType::kDecimal, .modifier = (12 << 16 | 2) + 4}, false,
                             NumericMapping::kNone, 0)
                ->scale());
}

TEST(JdbcUrl, BecomesTheSettingsOfTheLibrary) {
  const auto url = JdbcUrl::of(
      Config({}, {{"connection.url", "jdbc:postgresql://a,[::1]:77/my%20base?user=u&password=p%26&ssl=true"}}));
  const auto options = PostgresOptions::of(url.value());
  ASSERT_TRUE(options);
  EXPECT_THAT(options->settings, Contains(Pair("host", "a,::1")));
  EXPECT_THAT(options->settings, Contains(Pair("port", "5432,77")));
  EXPECT_THAT(options->settings, Contains(Pair("dbname", "my base")));
  EXPECT_THAT(options->settings, Contains(Pair("password", "p&")));
  EXPECT_THAT(options->settings, Contains(Pair("sslmode", "verify-full")));
}

TEST(JdbcUrl, NamesADatabase) {
  const auto maria = JdbcUrl::parse("jdbc:mysql://db:3307/shop?useSSL=true");
  ASSERT_TRUE(maria) << maria.error().message;
  EXPECT_EQ(maria->kind, "mariadb");
  EXPECT_EQ(maria->hosts.front().name + maria->hosts.front().port, "db3307");
  EXPECT_EQ(maria->base, "shop");
  EXPECT_EQ(maria->property("useSSL"), "true");
  EXPECT_EQ(JdbcUrl::parse("jdbc:sqlite:/a/100%.db")->base, "/a/100%.db");
  EXPECT_FALSE(JdbcUrl::parse("jdbc:db2://a/b"));
  EXPECT_FALSE(JdbcUrl::parse("jdbc:mariadb:shop"));
  EXPECT_FALSE(JdbcUrl::parse("mysql://a/b"));
  // The libraries would take these as options, or as a socket's path.
  EXPECT_FALSE(JdbcUrl::parse("jdbc:mariadb://plugin-dir=x;host=a/b"));
  EXPECT_FALSE(JdbcUrl::parse("jdbc:postgresql://a b/c"));
  EXPECT_FALSE(JdbcUrl::parse("jdbc:mariadb://a:port/b"));
}

TEST(Config, HidesSecretsAndTakesThemBack) {
  const PropertyMap before{{"connection.password", "p"}, {"connection.url", "jdbc:x?password=p&a=b"}, {"name", "n"}};
  PropertyMap after = shown(connection_keys(), before);
  EXPECT_EQ(after.at("connection.password"), kHidden);
  EXPECT_EQ(after.at("connection.url"), "jdbc:x?password=[hidden]&a=b");
  after["name"] = "m";
  ASSERT_TRUE(restore_hidden(connection_keys(), before, after));
  EXPECT_EQ(after.at("connection.password"), "p");
  EXPECT_EQ(after.at("connection.url"), before.at("connection.url"));
  EXPECT_EQ(after.at("name"), "m");
}

}  // namespace
}  // namespace dohle::connect
