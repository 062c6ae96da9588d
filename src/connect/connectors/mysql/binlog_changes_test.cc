#include "connectors/mysql/binlog_changes.h"

#include <set>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <connect/json_text.h>

#include "connectors/mysql/mysql_settings.h"
#include "connectors/mysql/replication_filter.h"
#include "connectors/mysql/schema_history.h"

namespace dohle::connect::debezium::mysql {
namespace {

// Writes MariaDB's events for a table shop.t whose columns are all INT.
class TestBinlog final : public ServerLookups {
 public:
  std::string present_table;  // what the server's catalog has
  char table_id = 7;
  std::vector<std::string> events;
  std::vector<std::int64_t> ends;  // of each event, in 64 bits

  Result<EventSource> read_from(const TransactionStart& /*start*/) override {
    return EventSource([this, next = std::size_t{0}]() mutable -> Result<std::string_view> {
      return next < events.size() ? std::string_view(events[next++]) : std::string_view();
    });
  }
  Result<std::optional<Statement>> current_definition(const TableName& /*table*/) override {
    return Statement{present_table, "shop"};
  }
  Result<ExactLabels> current_labels(const TableName& /*table*/, const ColumnDefinition& /*column*/) override {
    return ExactLabels();
  }

  void statement(const std::string& sql) {
    gtid(true);
    query(sql);
  }
  // Stands for events of this size that have no effect.
  void pad(std::uint64_t size) {
    end_ += size - kEventHeaderSize;
    add(5, "");
  }
  void begin() { gtid(false); }
  void commit() { add(16, std::string(8, '\0')); }
  void prepare(const std::string& xid, bool is_one_phase) {
    query("XA END " + xid);
    add(38, (is_one_phase ? '\1' : '\0') + std::string(12, '\0'));
  }
  void query(const std::string& sql) {
    add(2, std::string(8, '\0') + '\4' + std::string(4, '\0') + "shop" + '\0' + sql);
  }
  void annotate() { add(160, "insert"); }
  // Each row has its number in all columns that `present` has.
  void insert(std::uint8_t width, const std::vector<std::uint32_t>& rows, std::uint8_t present = 0xFF) {
    const std::string id = table_id + std::string(7, '\0');
    const auto count = static_cast<char>(width);
    add(19, id + "\4shop" + '\0' + "\1t" + '\0' + count + std::string(width, '\3') + '\0');
    std::string body = id + count + static_cast<char>(present);
    for (const std::uint32_t row : rows) {
      body += '\0';
      for (unsigned i = 0; i < width; ++i) append_little_endian(body, row, ((present >> i) & 1U) != 0 ? 4 : 0);
    }
    add(23, body);
  }

 private:
  void gtid(bool is_standalone) {
    std::string body;
    append_little_endian(body, ++sequence_, 8);
    add(162, body + std::string(4, '\0') + (is_standalone ? '\1' : '\0'));
  }
  void add(std::uint8_t type, const std::string& body) {
    std::string event = std::string("\1\0\0\0", 4) + static_cast<char>(type) + std::string("\1\0\0\0", 4);
    append_little_endian(event, kEventHeaderSize + body.size(), 4);
    append_little_endian(event, end_ += kEventHeaderSize + body.size(), 4);
    ends.push_back(static_cast<std::int64_t>(end_));
    events.push_back(event + std::string(2, '\0') + body);
  }
  std::uint64_t sequence_ = 0;
  std::uint64_t end_ = 4;
};

struct BinlogRun {
  std::vector<std::string> rows = {};
  Value offset = BinlogPosition{.file = "b.1", .pos = 4, .gtids = GtidSet()}.offset();
  std::vector<std::string> history = {};
  std::string error = {};

  // Resumes at the offset, as a new task does, and stops after `end` calls.
  void resume(TestBinlog& binlog, std::size_t end = SIZE_MAX, PropertyMap settings = {}) {
    settings.insert({{"topic.prefix", "s"}, {"include.schema.changes", "false"}});
    const Config config(mariadb_keys(), std::move(settings));
    const CaptureRules rules = *CaptureRules::of(config, true);
    const BinlogPosition from = BinlogPosition::of(offset).value_or(BinlogPosition());
    SchemaCatalog catalog(true, false);
    HistoryReplay replay("s");
    for (const std::string& record : history) ASSERT_TRUE(replay.take(record));
    static_cast<void>(replay.apply(from, catalog));
    BinlogChanges changes(rules, {.is_mariadb = true}, catalog, binlog, from);
    std::vector<SourceRecord> out;
    for (std::size_t i = 0, steps = 0; steps < end && error.empty(); ++steps) {
      while (i < binlog.ends.size() && binlog.ends[i] <= from.pos && !from.needs_skipping(false)) ++i;
      if (i == binlog.events.size() && !changes.has_pending()) break;
      const auto taken =
          changes.has_pending() ? changes.take_pending(0, out) : changes.take(binlog.events[i++], 0, out);
      if (!taken) error = taken.error().message;
    }
    for (const SourceRecord& record : out) {
      const auto after = find(record.value, "after");
      rows.push_back(after ? to_text(*after) + to_text(find(record.value, "transaction").value_or(SchemaAndValue()))
                           : to_text(record.value));
    }
    for (std::string& record : changes.take_history()) history.push_back(std::move(record));
    offset = changes.position().offset();
  }
};

TestBinlog binlog_with_table() {
  TestBinlog out;
  out.statement("create table t (a int primary key)");
  return out;
}

TEST(BinlogChanges, ResumesExactlyAfterAnyTwoEvents) {
  TestBinlog binlog = binlog_with_table();
  binlog.begin();
  binlog.insert(1, {1, 2});
  binlog.insert(1, {3});
  binlog.commit();
  binlog.statement("alter table t add b int");
  binlog.begin();
  binlog.query("create or replace table t (x int, y int, z int)");  // of CREATE TABLE ... SELECT
  binlog.insert(3, {4});
  binlog.insert(3, {5});
  binlog.commit();
  const PropertyMap settings{{"provide.transaction.metadata", "true"}};
  BinlogRun whole;
  whole.resume(binlog, SIZE_MAX, settings);
  ASSERT_EQ(whole.rows.size(), 10U) << whole.error;  // with the truncate event of the replaced table
  for (std::size_t first = 0; first <= 2 * binlog.events.size(); ++first) {
    for (std::size_t second = first % 4; second <= 2 * binlog.events.size(); second += 4) {
      BinlogRun run;
      for (const std::size_t end : {first, second, SIZE_MAX}) run.resume(binlog, end, settings);
      ASSERT_EQ(run.rows, whole.rows) << first << " " << second << run.error;
      ASSERT_EQ(to_json(run.offset), to_json(whole.offset));
    }
  }
}

TEST(BinlogChanges, ResumesWithinAnEventAtAnOffsetOfDebezium) {
  TestBinlog binlog = binlog_with_table();
  BinlogRun run;
  run.resume(binlog);
  binlog.begin();
  binlog.insert(1, {1, 2, 3});
  binlog.insert(1, {4});
  binlog.commit();
  run.offset.as<Value::Map>()->push_back({"event", 2});
  run.offset.as<Value::Map>()->push_back({"row", 2});
  run.resume(binlog);
  EXPECT_THAT(run.rows, testing::ElementsAre(testing::StartsWith("Struct{a=3}"), testing::StartsWith("Struct{a=4}")));
}

TEST(BinlogChanges, FailsRatherThanLoseOrInventChanges) {
  const auto error_after = [](const auto& write, PropertyMap settings = {}) {
    TestBinlog binlog = binlog_with_table();
    binlog.begin();
    write(binlog);
    binlog.commit();
    BinlogRun run;
    run.resume(binlog, SIZE_MAX, std::move(settings));
    return run.error;
  };
  using testing::HasSubstr;
  const auto statement = [](TestBinlog& binlog) { binlog.query("delete from t"); };
  EXPECT_THAT(error_after(statement), HasSubstr("shop.t is logged as a statement"));
  EXPECT_EQ(error_after(statement, {{"table.exclude.list", "shop.t"}, {"statement.ignore.list", "shop.t"}}), "");
  EXPECT_THAT(error_after(statement, {{"statement.ignore.list", "shop.t"}}), HasSubstr("a change of shop.t"));
  for (const char* sql :
       {"insert ignore into v values (1)", "update v set a = 1", "delete quick from shop.v", "SELECT `shop`.`v`(1)",
        "load data infile 'f' into table v", "create table v as select f()", "with c as (select 1) delete from v"}) {
    EXPECT_THAT(error_after([&](TestBinlog& binlog) { binlog.query(sql); }), HasSubstr("a write through shop.v"))
        << sql;
  }
  for (const char* sql : {"insert into mysql.rds_heartbeat2 values (1)", "create view v as select 1", "analyze table t",
                          "create table v (`select` int comment 'select')"}) {
    EXPECT_EQ(error_after([&](TestBinlog& binlog) { binlog.query(sql); }), "") << sql;
  }
  EXPECT_EQ(error_after(statement, {{"event.processing.failure.handling.mode", "skip"}}), "");
  EXPECT_THAT(error_after([](TestBinlog& binlog) { binlog.insert(2, {1}); }),
              HasSubstr("2 columns in the binlog but 1"));
  EXPECT_THAT(error_after([](TestBinlog& binlog) {
                binlog.query("alter table t add b date");
                binlog.insert(2, {1});
              }),
              HasSubstr("shop.t.b: the binlog does not store it as DATE"));
  EXPECT_THAT(error_after([](TestBinlog& binlog) {
                binlog.query("alter table t add b int");
                binlog.insert(2, {1}, 1);
              }),
              HasSubstr("shop.t.b: the binlog lacks its value"));
}

TEST(BinlogChanges, ResumesBeyondFourGibibytes) {
  TestBinlog binlog = binlog_with_table();
  for (std::uint32_t row = 0; row < 10; ++row) {
    binlog.begin();
    binlog.pad(std::uint64_t{1} << 30U);
    binlog.insert(1, {row});
    binlog.commit();
  }
  for (std::size_t stop = 0; stop <= 2 * binlog.events.size(); ++stop) {
    BinlogRun run;
    run.resume(binlog, stop);
    run.resume(binlog);
    ASSERT_EQ(run.rows.size(), 10U) << stop << run.error;
    ASSERT_EQ(*run.offset.find("pos"), Value(binlog.ends.back())) << stop;
  }
}

TEST(BinlogChanges, ReportsTheCommitOfAnXaTransactionThatWasPreparedBeforeTheStart) {
  TestBinlog binlog = binlog_with_table();
  binlog.begin();
  binlog.prepare("X'61',X'',1", false);  // without captured rows
  binlog.statement("XA COMMIT X'61',X'',1");
  binlog.statement("XA ROLLBACK X'62',X'',1");
  binlog.statement("XA COMMIT X'63',X'',1");
  for (std::size_t stop = 0; stop < binlog.events.size(); ++stop) {
    BinlogRun run;
    run.resume(binlog, stop);
    run.resume(binlog);
    ASSERT_THAT(run.error, testing::HasSubstr("X'63',X'',1 was prepared before")) << stop;
  }
}

TEST(BinlogChanges, SendsOnlyCommittedRowsInCommitOrderAfterAnyRestart) {
  TestBinlog binlog = binlog_with_table();
  const auto write_around_savepoint = [&binlog](std::uint32_t before, std::uint32_t after) {
    binlog.begin();
    binlog.insert(1, {before});
    binlog.query("SAVEPOINT `p`");
    binlog.insert(1, {90});
    binlog.query("SAVEPOINT `q`");
    binlog.insert(1, {91});
    binlog.query("ROLLBACK TO `q`");
    binlog.query("ROLLBACK TO P");
    binlog.insert(1, {after});
  };
  write_around_savepoint(5, 6);
  binlog.prepare("X'61',X'',1", false);
  write_around_savepoint(92, 93);
  binlog.prepare("X'62',X'',1", false);
  write_around_savepoint(1, 2);
  binlog.commit();
  write_around_savepoint(94, 95);
  binlog.query("ROLLBACK");
  write_around_savepoint(96, 97);  // a crash cuts it off
  write_around_savepoint(3, 4);
  binlog.prepare("X'63',X'',1", true);
  binlog.statement("XA COMMIT X'61',X'',1");
  binlog.statement("XA ROLLBACK X'62',X'',1");
  for (const char* memory : {"0", "100"}) {
    for (std::size_t stop = 0; stop <= 2 * binlog.events.size() + 10; ++stop) {
      BinlogRun run;
      for (const std::size_t end : {stop, SIZE_MAX}) run.resume(binlog, end, {{"max.queue.size.in.bytes", memory}});
      std::string rows;
      for (const std::string& row : run.rows) rows += row.substr(row.find('=') + 1, row.find('}') - row.find('=') - 1);
      ASSERT_EQ(rows + run.error, "123456") << memory << " " << stop;
      ASSERT_EQ(run.offset.find("deferred_xids"), nullptr);
    }
  }
}

TEST(BinlogChanges, UsesTheCatalogOnlyIfNoLaterStatementNamesTheTable) {
  for (const char* ddl : {"alter table t modify missing int", "alter table t change a wrong int"}) {
    TestBinlog binlog = binlog_with_table();
    binlog.present_table = "create table t (b int primary key)";
    binlog.statement(ddl);
    binlog.begin();
    binlog.insert(1, {1});
    binlog.commit();
    binlog.statement("create table other (t1 int)");
    BinlogRun run;
    run.resume(binlog);
    EXPECT_THAT(run.rows, testing::ElementsAre(testing::StartsWith("Struct{b=1}"))) << run.error;
    TestBinlog altered = binlog;
    binlog.present_table.clear();  // the history has it now
    binlog.begin();
    binlog.insert(1, {2});
    binlog.commit();
    run.resume(binlog);
    EXPECT_THAT(run.rows.back(), testing::StartsWith("Struct{b=2}")) << run.error;
    altered.statement("rename table other to t");
    run = {};
    run.resume(altered);
    EXPECT_THAT(run.rows, testing::Each(testing::StartsWith("Struct{wrong=1}")));
  }
}

TEST(BinlogChanges, UsesTheCatalogFromTheLastTableIdOnAfterAnyRestart) {
  TestBinlog binlog = binlog_with_table();
  binlog.present_table = "create table t (b int primary key)";  // by a statement that the binlog lacks
  BinlogRun created;
  created.resume(binlog);
  for (const std::uint32_t row : {1U, 2U}) {
    ++binlog.table_id;
    binlog.begin();
    binlog.insert(1, {row});
    binlog.commit();
  }
  for (std::size_t stop = 0; stop <= 2 * binlog.events.size(); ++stop) {
    BinlogRun run = created;
    for (const std::size_t end : {stop, SIZE_MAX}) run.resume(binlog, end);
    using testing::StartsWith;
    ASSERT_THAT(run.rows, testing::ElementsAre(StartsWith("Struct{a=1}"), StartsWith("Struct{b=2}"))) << stop;
  }
}

TEST(BinlogChanges, ReplaysAHistoryWithAnOverlongOrSurrogateLiteral) {
  for (const std::string bytes : {"\xC0\x80", "\xED\xA0\x80", "\xFF\xC0\x80"}) {
    TestBinlog binlog = binlog_with_table();
    binlog.statement("create table other (b varbinary(3) default '" + bytes + "')");
    BinlogRun run;
    run.resume(binlog);
    ASSERT_EQ(run.history.size(), 2U) << run.error;
    EXPECT_TRUE(HistoryReplay("s").take(run.history.back()));
  }
}

TEST(BinlogChanges, SavepointNamesIgnoreCaseAndAccents) {
  for (const auto& [set, named, rows] : {std::tuple("Ä", "ä", 1U), {"é", "E", 1U}, {"Ж", "ж", 1U}, {"ж", "з", 0U}}) {
    TestBinlog binlog = binlog_with_table();
    binlog.begin();
    binlog.insert(1, {1});
    binlog.query(std::string("SAVEPOINT ") + set);
    binlog.insert(1, {2});
    binlog.query(std::string("ROLLBACK TO ") + named);
    binlog.commit();
    BinlogRun run;
    run.resume(binlog);
    EXPECT_EQ(run.rows.size(), rows) << set;
  }
}

TEST(BinlogChanges, LosesNoRowWhenATransactionResumesWithoutAnnotations) {
  const auto transaction = [](bool has_annotations) {
    TestBinlog binlog = binlog_with_table();
    binlog.begin();
    for (std::uint32_t row = 0; row < 6; ++row) {
      if (has_annotations) binlog.annotate();
      binlog.insert(1, {row});
    }
    binlog.commit();
    return binlog;
  };
  TestBinlog annotated = transaction(true);
  TestBinlog plain = transaction(false);
  for (std::size_t stop = 0; stop <= 2 * annotated.events.size(); ++stop) {
    BinlogRun run;
    run.resume(annotated, stop, {{"include.query", "true"}});
    run.resume(plain);
    ASSERT_EQ(std::set(run.rows.begin(), run.rows.end()).size(), 6U) << stop << run.error;
  }
}

TEST(BinlogPositions, AFailoverRestartsTheOpenTransaction) {
  const BinlogPosition within{.file = "b.1", .gtids = GtidSet::parse("0-1-5"), .event = 9, .server = "1"};
  EXPECT_EQ(resume_position(within, {.has_gtids = true, .identity = "1"}, {})->event, 9);
  EXPECT_EQ(resume_position(within, {.has_gtids = true, .identity = "2"}, {})->event, 0);
}

TEST(ReplicationFilters, NameTheSettingThatLeavesATableOut) {
  const auto setting = [](const std::map<std::string, std::string>& status) {
    return std::string(ReplicationFilter(status).excluding_setting({"shop", "my_items"}));
  };
  EXPECT_EQ(setting({{"Replicate_Do_DB", ""}, {"Replicate_Rewrite_DB", "(a,b)"}}), "");
  EXPECT_EQ(setting({{"Replicate_Do_DB", "a,b"}}), "replicate_do_db");
  EXPECT_EQ(setting({{"Replicate_Do_DB", "a,shop"}, {"Replicate_Ignore_DB", "shop"}}), "");
  EXPECT_EQ(setting({{"Replicate_Ignore_DB", "shop"}}), "replicate_ignore_db");
  EXPECT_EQ(setting({{"Replicate_Do_Table", "shop.other"}}), "replicate_do_table");
  EXPECT_EQ(setting({{"Replicate_Do_Table", "shop.other"}, {"Replicate_Wild_Do_Table", "s%.my\\_%s"}}), "");
  EXPECT_EQ(setting({{"Replicate_Wild_Do_Table", "shop.m\\_%"}}), "replicate_wild_do_table");
  EXPECT_EQ(setting({{"Replicate_Wild_Ignore_Table", "a.%,%.m__items%"}}), "replicate_wild_ignore_table");
}

TEST(BinlogPositions, FailOverOnlyWithGtids) {
  const NameFilter all;
  const BinlogPosition by_file{.file = "b.1", .pos = 4, .server = "1"};
  EXPECT_TRUE(resume_position(by_file, {.identity = "1"}, all));
  EXPECT_THAT(resume_position(by_file, {.has_gtids = true, .identity = "2"}, all).error().message,
              testing::HasSubstr("gtid_mode=ON"));
  const BinlogPosition after_local_write{
      .file = "b.1", .gtids = GtidSet::parse("0-2-13"), .server = "2", .replicated_gtids = GtidSet::parse("0-1-5")};
  for (const auto& [state, expected] : {std::pair("0-1-7", "0-1-5"), {"0-2-13,0-1-7", "0-2-13"}, {"0-1-4", "0-2-13"}}) {
    const ServerInfo server{.is_mariadb = true, .has_gtids = true, .identity = "1", .binlog_state = state};
    EXPECT_EQ(resume_position(after_local_write, server, all)->gtids.value_or(GtidSet()).text(), expected) << state;
  }
}

TEST(MysqlValues, LabelsThatASnapshotMayHaveChangedNameTheColumn) {
  const Config config(mysql_keys(), {{"topic.prefix", "s"}});
  const CaptureRules rules = *CaptureRules::of(config, false);
  const BinlogPosition at{.file = "b.1", .pos = 4, .in_snapshot = true};
  SchemaCatalog catalog(false, false);
  HistoryReplay replay("s");
  std::string id;
  const Statement create{"create table t (c enum('a', '?'), d enum('a', '?') charset latin1) charset utf8mb4", "shop"};
  ASSERT_TRUE(replay.take(history_record("s", at, create, 0, id)));
  ASSERT_TRUE(replay.apply(at, catalog));
  const auto error_of = [&](char c, char d) {
    const std::string row{'\0', c, d};
    ByteCursor in(row);
    const std::vector<BinlogColumn> stored(2, {.type = FieldType::kEnum, .size = 1});
    const auto table = CapturedTable::make({"shop", "t"}, catalog.find({"shop", "t"}), rules);
    const auto image = (*table)->read_binlog(in, stored, "\3");
    return image ? std::string() : image.error().message;
  };
  EXPECT_EQ(error_of(1, 2), "");
  EXPECT_THAT(error_of(2, 1), testing::StartsWith("shop.t.c: the label '?' is uncertain"));
  catalog.apply({.sql = {}, .database = "shop", .labels = ExactLabels{"t", "c", {{1, "other?"}}}});
  EXPECT_NE(error_of(2, 1), "");
  catalog.apply({.sql = {}, .database = "shop", .labels = ExactLabels{"t", "c", {{1, "😀"}}}});
  EXPECT_EQ(error_of(2, 1), "");
}

TEST(MysqlValues, ADefaultYearOfTwoDigitsIsExpanded) {
  const CaptureRules rules = *CaptureRules::of(Config(mysql_keys(), {{"topic.prefix", "s"}}), false);
  for (const auto& [given, year] : {std::pair("'70'", 1970), {"1", 2001}, {"'00'", 2000}, {"0", 0}, {"1999", 1999}}) {
    SchemaCatalog catalog(false, false);
    catalog.apply({std::string("create table t (c year default ") + given + ")", "shop"});
    const auto table = CapturedTable::make({"shop", "t"}, catalog.find({"shop", "t"}), rules).value();
    EXPECT_EQ(table->envelope->fields[1].schema->fields[0].schema->default_value, Value(year)) << given;
  }
}

TEST(MysqlValues, ThatTheSchemaCannotHoldNameTheColumn) {
  const Config config(mysql_keys(), {{"topic.prefix", "s"}, {"time.precision.mode", "connect"}});
  const CaptureRules rules = *CaptureRules::of(config, false);
  for (const auto& [type, text, cause] : {std::tuple("bigint unsigned", "9223372036854775808", "does not fit INT64"),
                                          {"boolean", "2", "is not a BOOLEAN"},
                                          {"date", "2021-02-30", "is not a valid date"},
                                          {"datetime", "2021-00-01 00:00:00", "is not a valid date"},
                                          {"time", "-00:00:01", "cannot hold a TIME"},
                                          {"text", "\xFF", "not valid utf8mb4"},
                                          {"text charset dec8", "a", "dec8 is not supported"},
                                          {"xmltype", "<a/>", "XMLTYPE is not supported"}}) {
    SchemaCatalog catalog(false, false);
    catalog.apply({std::string("create table t (c ") + type + ")", "shop"});
    const auto row = (*CapturedTable::make({"shop", "t"}, catalog.find({"shop", "t"}), rules))->read_text({text});
    ASSERT_FALSE(row) << type;
    EXPECT_THAT(row.error().message, testing::AllOf(testing::StartsWith("shop.t.c: "), testing::HasSubstr(cause)));
  }
}

}  // namespace
}  // namespace dohle::connect::debezium::mysql
