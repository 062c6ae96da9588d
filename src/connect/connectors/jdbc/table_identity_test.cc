// A table is replaced before each of the statements of its task in turn, on SQLite.
#include "connectors/jdbc/table_identity.h"

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <deque>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <runtime/live/system.h>

#include "sql/drivers/drivers.h"

namespace dohle::connect {
namespace {

// Holds the table `items`, which another user changes between the task's statements.
class ChangingDatabase final : public Database {
 public:
  using Script = std::vector<std::string>;

  ChangingDatabase() { change({"PRAGMA synchronous = OFF", "CREATE TABLE items (id INTEGER, name TEXT)"}); }
  ~ChangingDatabase() override { EXPECT_EQ(std::remove(path_.c_str()), 0); }

  void change(const Script& script) {
    for (const std::string& sql : script) EXPECT_TRUE(database_->run(sql)) << sql;
  }
  // The script runs after this many statements of the task, counted from the previous script.
  void change_after(int statements, Script script) { pending_.emplace_back(statements, std::move(script)); }
  [[nodiscard]] bool has_pending_change() const { return !pending_.empty(); }

  Result<SqlRows> run(const std::string& sql, const SqlParameters& parameters) override {
    apply_due_changes();
    return database_->run(sql, parameters);
  }
  Result<> open(const std::string& query, const SqlParameters& parameters) override {
    apply_due_changes();
    return database_->open(query, parameters);
  }
  Result<SqlPart> fetch_part(std::size_t max_rows, std::size_t max_bytes) override {
    return database_->fetch_part(max_rows, max_bytes);
  }
  [[nodiscard]] const Dialect& dialect() const override { return database_->dialect(); }

 private:
  void apply_due_changes() {
    for (; !pending_.empty() && pending_.front().first-- == 0; pending_.pop_front()) change(pending_.front().second);
  }

  std::string path_ = testing::TempDir() + "dohle-identity-" + runtime::make_system_random()->uuid().to_string();
  std::unique_ptr<Database> database_ = open_sqlite({.kind = "sqlite", .base = path_}, true, {}).value();
  std::deque<std::pair<int, Script>> pending_;
};

// The mode, whether the source is a query, and whether the task restarts before the end of each query.
class TableIdentityTest : public testing::TestWithParam<std::tuple<SourceMode, bool, bool>> {
 protected:
  static constexpr int kMaxDelay = 8;  // statements; more than a poll has

  // Reads three rows. The table is then re-created and reloaded, after the given numbers of statements.
  bool stops(int drop_delay, int reload_delay, const char* new_rows) {
    ChangingDatabase database;
    row_identity_ = TableIdentity();
    time_identity_ = TimestampIdentity();
    position_ = 0;
    database.change({"INSERT INTO items VALUES (1, 'a'), (2, 'b'), (3, 'c')"});
    EXPECT_TRUE(poll(database));
    database.change_after(drop_delay, {"DROP TABLE items", "CREATE TABLE items (id INTEGER, name TEXT)"});
    database.change_after(reload_delay, {fmt::format("INSERT INTO items VALUES {}", new_rows)});
    Result<> result;
    while (result && database.has_pending_change()) result = poll(database);
    return !result || !poll(database);
  }

 private:
  Result<> poll(Database& database) {
    const auto [mode, is_query, restarts] = GetParam();
    const IdentifiedSource source{.name = "items", .is_query = is_query};
    const SourceQuery query{.from = "items", .mode = mode, .incrementing = "id", .timestamps = {"id"}};
    if (restarts) {
      row_identity_ = TableIdentity(row_identity_.text());
      time_identity_ = TimestampIdentity(time_identity_.text());
    }
    time_identity_.expire();
    DOHLE_TRY(mode == SourceMode::kIncrementing
                  ? row_identity_.verify(database, source, query, position_)
                  : time_identity_.verify(database, source, query, position_ * 1000, *clock_));
    const SqlRows rows = database.run(fmt::format("SELECT * FROM items WHERE id > {} ORDER BY id", position_)).value();
    if (rows.size() == 0) return {};
    if (!restarts) DOHLE_TRY(row_identity_.verify_result(database, source, query));
    position_ = std::stoll(std::string(rows.text(rows.size() - 1, 0)));
    row_identity_.advance(rows, position_);
    return {};
  }

  std::unique_ptr<runtime::Clock> clock_ = runtime::make_system_clock();
  TableIdentity row_identity_;
  TimestampIdentity time_identity_;
  std::int64_t position_ = 0;  // as a timestamp, in milliseconds
};

TEST_P(TableIdentityTest, StopsOnlyIfAReloadHasSkippedRows) {
  for (const auto& [rows, has_skipped_rows] :
       {std::pair{"(1, 'v'), (2, 'w'), (3, 'x'), (4, 'y')", true}, std::pair{"(3, 'x'), (4, 'y')", true},
        std::pair{"(2, 'w'), (4, 'y')", true}, std::pair{"(4, 'y'), (5, 'z')", false}}) {
    for (int drop_delay = 0; drop_delay < kMaxDelay; ++drop_delay) {
      for (int reload_delay = 0; reload_delay < kMaxDelay; ++reload_delay) {
        EXPECT_EQ(stops(drop_delay, reload_delay, rows), has_skipped_rows)
            << rows << ", after " << drop_delay << " and " << reload_delay << " statements";
      }
    }
  }
}

TEST_P(TableIdentityTest, ContinuesAfterARebuildWithTheSameRows) {
  for (int delay = 0; delay < kMaxDelay; ++delay) {
    EXPECT_FALSE(stops(delay, 0, "(1, 'a'), (2, 'b'), (3, 'c'), (4, 'd')")) << delay;
  }
}

INSTANTIATE_TEST_SUITE_P(Sources, TableIdentityTest,
                         testing::Combine(testing::Values(SourceMode::kIncrementing, SourceMode::kTimestamp),
                                          testing::Bool(), testing::Bool()));

}  // namespace
}  // namespace dohle::connect
