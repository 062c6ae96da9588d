#include "groups/offset_table.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

namespace dohle::app {
namespace {

// Rows as text, or why there are none.
std::string read(std::string_view text) {
  const auto rows = parse_offset_table(text);
  if (!rows) return "! " + rows.error();
  std::string out;
  for (const TableRow& row : *rows) {
    out += fmt::format("{}{}{}-{}={} ", row.group.value_or(""), row.group ? ":" : "", row.partition.topic,
                       row.partition.partition, row.offset);
  }
  return out;
}

TEST(OffsetTable, ReadsWhatKafkasToolWrites) {
  EXPECT_EQ(read("t,0,7\nt,1,8\n"), "t-0=7 t-1=8 ");
  EXPECT_EQ(read("\"my group\",t,0,7"), "my group:t-0=7 ");
  EXPECT_EQ(read("\"a,\"\"b\",t,0,7"), "a,\"b:t-0=7 ");
  EXPECT_EQ(read(""), "");
}

TEST(OffsetTable, ReadsWhatSpreadsheetsMakeOfIt) {
  EXPECT_EQ(read("\xEF\xBB\xBFTopic;Partition;Offset\r\nt;0;7\r\n\r\nt;1;8\r\n"), "t-0=7 t-1=8 ");
  EXPECT_EQ(read("GROUP\tTOPIC\tPARTITION\tNEW-OFFSET\ng\tt\t0\t7\n"), "g:t-0=7 ");
  EXPECT_EQ(read("t,0,7,\nt,1,8,,\n,,,\n"), "t-0=7 t-1=8 ");
  EXPECT_EQ(read("t;0;7\rt;1;8\r"), "t-0=7 t-1=8 ");
  EXPECT_EQ(read("a;b,t,0,7\n"), "a;b:t-0=7 ");  // a group's name
}

TEST(OffsetTable, RefusesWhatIsUnclear) {
  EXPECT_EQ(read("t,0,7\n\nt,x,8\n"), "! line 3: 'x' is not a valid partition: expected a non-negative integer");
  EXPECT_EQ(read("t;0;1.000\n"), "! line 1: '1.000' is not a valid offset: expected an integer");
  EXPECT_EQ(read("t;0;1E+06\n"), "! line 1: '1E+06' is not a valid offset: expected an integer");
  EXPECT_EQ(read("t;-1;7\n").substr(0, 14), "! line 1: '-1'");
  EXPECT_EQ(read("hello\n"),
            "! line 1: it has 1 field; expected topic, partition and offset, and the group before them");
  EXPECT_EQ(read("t;0;7\nTopic;Partition;Offset\n").substr(0, 9), "! line 2:");  // a header is the first line
  EXPECT_EQ(read(std::string_view("\xFF\xFEt\0", 4)), "! it is UTF-16, UTF-32 or binary; save it as UTF-8");
}

}  // namespace
}  // namespace dohle::app
