#include "groups/group_text.h"

#include <gtest/gtest.h>

namespace dohle::app {
namespace {

TEST(GroupText, OffsetsAreKafkasTable) {
  const std::vector<OffsetRow> rows = {
      {.group = "g", .partition = {"t", 0}, .offset = 3, .log_end = 5, .leader_epoch = 0},
      {.group = "g", .partition = {"t", 1}, .consumer_id = "c-1", .host = "/127.0.0.1", .client_id = "c"}};
  EXPECT_EQ(
      offsets_text(rows, false),
      "\nGROUP           TOPIC           PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG             CONSUMER-ID     "
      "HOST "
      "           CLIENT-ID"
      "\ng               t               0          3               5               2               -               - "
      "              -"
      "\ng               t               1          -               -               -               c-1             "
      "/127.0.0.1      c\n");
  EXPECT_NE(offsets_text(rows, true).find("LEADER-EPOCH    CURRENT-OFFSET"), std::string::npos);
}

TEST(GroupText, MembersShowInstancesOnlyWhenThereAreSome) {
  DescribedGroup group{.id = "g", .members = {{"c-1", "", "c", "/h", {{"b", 2}, {"a", 1}, {"a", 0}}}}};
  EXPECT_EQ(members_text(group, false),
            "\nGROUP           CONSUMER-ID     HOST            CLIENT-ID       #PARTITIONS     \n"
            "g               c-1             /h              c               3               \n");
  EXPECT_NE(members_text(group, true).find("a:0,1;b:2"), std::string::npos);
  group.members[0].instance_id = "i";
  EXPECT_NE(members_text(group, false).find("GROUP-INSTANCE-ID"), std::string::npos);
}

TEST(GroupText, StatesAndLists) {
  EXPECT_EQ(state_text({"g", "Stable", "range", "localhost:9092  (1)", std::vector<DescribedMember>(2)}, false),
            "\nGROUP           COORDINATOR (ID)          ASSIGNMENT-STRATEGY  STATE                #MEMBERS\n"
            "g               localhost:9092  (1)       range                Stable               2\n");
  EXPECT_EQ(list_text({{"g", "Classic", "Empty"}}, false, true),
            "GROUP                     STATE               \ng                         Empty               \n");
}

TEST(GroupText, AlignsNonAsciiNames) {
  EXPECT_EQ(list_text({{"ü", "Classic", "Empty"}}, false, true),
            "GROUP                     STATE               \nü                         Empty               \n");
}

TEST(GroupText, ResetPlansAreTablesAndCsv) {
  const ResetPlan plan = {{"g", {{{"t", 0}, 7}}}};
  EXPECT_EQ(reset_text(plan),
            "\nGROUP           TOPIC           PARTITION  NEW-OFFSET\ng               t               0          7\n");
  EXPECT_EQ(reset_csv(plan, true), "t,0,7\n");
  EXPECT_EQ(reset_csv(plan, false), "g,t,0,7\n");
  EXPECT_EQ(parse_reset_csv("t,0,7\n", "g"), plan);
  EXPECT_EQ(parse_reset_csv("\"g\",\"t\",0,7", std::nullopt), plan);
  EXPECT_EQ(parse_reset_csv("\"Group\";\"Topic\";\"Partition\";\"New-Offset\"\r\ng;t;0;7\r\n", std::nullopt), plan);
  EXPECT_EQ(parse_reset_csv("t,0,7\n", std::nullopt).error(),
            "line 1: it names no group; write group,topic,partition,offset, or one --group");
  EXPECT_EQ(parse_reset_csv("t,4294967296,7\n", "g").error(),  // no partition 0
            "line 1: '4294967296' is not a valid partition: expected a non-negative integer");
}

TEST(GroupText, ReadsTimes) {
  EXPECT_EQ(parse_datetime_ms("1970-01-02T00:00:01.500"), 86'401'500);
  EXPECT_EQ(parse_datetime_ms("2024-02-29T12:00:00.000Z"), 1'709'208'000'000);
  EXPECT_EQ(parse_datetime_ms("1970-01-01T02:00:00.000+02:00"), 0);
  EXPECT_EQ(parse_datetime_ms("1970-01-01T00:00:00.000-0030"), 1'800'000);
  EXPECT_EQ(parse_datetime_ms("1970-01-01T02:00:00.000+02"), 0);
  EXPECT_EQ(parse_datetime_ms("1970-13-01T00:00:00.000"), std::nullopt);
  EXPECT_EQ(parse_datetime_ms("1970-01-01"), std::nullopt);
}

TEST(GroupText, RejectsTimesThatKafkaCarriesOver) {
  for (const std::string_view impossible :
       {"2027-02-29T00:00:00.000", "2027-01-01T25:00:00.000", "2027-01-01T00:60:00.000", "2027-01-01T00:00:60.000",
        "2027-01-02T00:00:00.000+24:00", "2027-01-01T01:00:00.000+00:60"}) {
    EXPECT_TRUE(has_datetime_syntax(impossible)) << impossible;
    EXPECT_EQ(parse_datetime_ms(impossible), std::nullopt) << impossible;
  }
}

}  // namespace
}  // namespace dohle::app
