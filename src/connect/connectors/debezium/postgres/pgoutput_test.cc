#include "connectors/debezium/postgres/pgoutput.h"

#include <random>

#include <gtest/gtest.h>

#include "connectors/debezium/testing/change_writer.h"

namespace dohle::connect::debezium {
namespace {

bool operator==(const Cell& a, const Cell& b) { return a.kind == b.kind && a.text == b.text; }
void expect_rows(const Row& a, const Row& b) {
  ASSERT_EQ(a.size(), b.size());
  for (std::size_t i = 0; i < a.size(); ++i) EXPECT_TRUE(a[i] == b[i]) << i;
}

TEST(Pgoutput, ReadsUpdatesOfAnyRow) {
  const std::string letters = "some text that is long enough for any cell";
  for (std::uint32_t seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    const auto row = [&] {
      Row out(random() % 20);
      for (Cell& cell : out) {
        cell.kind = static_cast<Cell::Kind>(random() % 3);
        if (cell.kind == Cell::Kind::kText) cell.text = std::string_view(letters).substr(0, random() % letters.size());
      }
      return out;
    };
    const Row old = row();
    const Row next = row();
    const char kind = "KO"[random() % 2];
    const std::string message =
        ChangeWriter('U').number<std::uint32_t>(7).bytes({&kind, 1}).row(old).bytes("N").row(next).text();
    const auto change = decode_change(message);
    ASSERT_TRUE(change) << seed;
    const auto& update = std::get<RowChange>(*change);
    EXPECT_EQ(update.relation, 7U);
    EXPECT_EQ(update.old_kind, kind);
    expect_rows(update.old, old);
    expect_rows(update.row, next);
    // Whatever is missing at its end, or too much, is no message.
    EXPECT_FALSE(decode_change(std::string_view(message).substr(0, random() % message.size()))) << seed;
    EXPECT_FALSE(decode_change(message + "x")) << seed;
  }
}

TEST(Pgoutput, ReadsTablesAndTransactions) {
  const auto table = decode_change(ChangeWriter('R')
                                       .number<std::uint32_t>(3)
                                       .name("public")
                                       .name("items")
                                       .bytes("d")
                                       .number<std::uint16_t>(1)
                                       .number<std::uint8_t>(1)
                                       .name("id")
                                       .number<std::uint32_t>(23)
                                       .number<std::int32_t>(-1)
                                       .text());
  ASSERT_TRUE(table);
  EXPECT_EQ(std::get<Relation>(*table).columns.at(0).name, "id");
  const auto begin = decode_change(
      ChangeWriter('B').number<std::int64_t>(1).number<std::int64_t>(5).number<std::uint32_t>(771).text());
  ASSERT_TRUE(begin);
  EXPECT_EQ(std::get<Begin>(*begin).time_us, 946'684'800'000'005);
  EXPECT_FALSE(decode_change("?"));
  EXPECT_FALSE(decode_change(""));
}

TEST(Pgoutput, SpeaksTheReplicationProtocol) {
  const std::string sent =
      ChangeWriter('w').number<std::int64_t>(5).number<std::int64_t>(6).number<std::int64_t>(7).bytes("change").text();
  const auto data = decode_replication(sent);
  ASSERT_TRUE(data);
  EXPECT_EQ(std::get<WalData>(*data).lsn, 5);
  EXPECT_EQ(std::get<WalData>(*data).change, "change");
  const auto alive = decode_replication(
      ChangeWriter('k').number<std::int64_t>(9).number<std::int64_t>(7).number<std::uint8_t>(1).text());
  ASSERT_TRUE(alive);
  EXPECT_TRUE(std::get<KeepAlive>(*alive).wants_answer);
  EXPECT_FALSE(decode_replication("k"));
  EXPECT_EQ(standby_status(1, 0).size(), 34U);
}

}  // namespace
}  // namespace dohle::connect::debezium
