// A table that is replaced between two steps of its task, on SQLite.
#include "connectors/jdbc/table_identity.h"

#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <tuple>

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <runtime/live/system.h>

#include "sql/drivers/drivers.h"

namespace dohle::connect {
namespace {

// Whether the source is a query, and the first id of the new table.
class TableIdentityTest : public testing::TestWithParam<std::tuple<bool, int>> {
 protected:
  void TearDown() override { EXPECT_EQ(std::remove(path_.c_str()), 0); }

  void run(const std::string& sql) { ASSERT_TRUE(database_->run(sql)) << sql; }
  void insert(int first, int last) {
    for (int id = first; id <= last; ++id) run(fmt::format("INSERT INTO items VALUES ({})", id));
  }
  void read_through(std::int64_t last) {
    identity_.advance(database_->run(fmt::format("SELECT * FROM items WHERE id > {}", position_)).value(), last);
    position_ = last;
  }
  Result<> verify() {
    return identity_.verify(*database_, {.name = "items", .is_query = std::get<bool>(GetParam())},
                            {.from = "items", .mode = SourceMode::kIncrementing, .incrementing = "id"}, position_);
  }

  std::string path_ = testing::TempDir() + "dohle-identity-" + runtime::make_system_random()->uuid().to_string();
  std::unique_ptr<Database> database_ = open_sqlite({.kind = "sqlite", .base = path_}, true, {}).value();
  TableIdentity identity_;
  std::int64_t position_ = 0;
};

TEST_P(TableIdentityTest, NoticesRowsThatArriveBetweenTheCheckAndTheQuery) {
  run("CREATE TABLE items (id INTEGER)");
  insert(1, 3);
  ASSERT_TRUE(verify());
  read_through(3);
  run("DROP TABLE items");
  run("CREATE TABLE items (id INTEGER)");
  ASSERT_TRUE(verify());
  const int first = std::get<int>(GetParam());
  insert(first, 5);
  read_through(5);
  const std::string stored = identity_.text();
  EXPECT_EQ(verify().has_value(), first > 3);
  identity_ = TableIdentity(stored);
  EXPECT_EQ(verify().has_value(), first > 3) << "after a restart";
}

INSTANTIATE_TEST_SUITE_P(Sources, TableIdentityTest, testing::Combine(testing::Bool(), testing::Values(1, 3, 4)));

}  // namespace
}  // namespace dohle::connect
