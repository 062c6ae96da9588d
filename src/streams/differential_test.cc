#include <fstream>
#include <sstream>
#include <string>

#include <gtest/gtest.h>

#include "differential.h"

namespace dohle::v1::streams::testing {
namespace {

Case case_of(std::uint64_t seed, CaseKind kind) { return parse_cases(generate_case(seed, kind)).front(); }

// tests/compat/streams_differential/run shows the difference, and records the digests again.
TEST(Differential, TranscriptsEqualThoseOfJava) {
  std::ifstream golden("tests/golden/streams/digests.txt");
  int count = 0;
  for (std::string line; std::getline(golden, line); ++count) {
    EXPECT_EQ(digests(transcript(case_of(std::stoull(line), CaseKind::kAny))), line + "\n");
  }
  EXPECT_GE(count, 500);
}

TEST(Differential, CachesAndRestartsDoNotChangeFinalTables) {
  std::size_t rows = 0;
  for (int seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(generate_case(seed, CaseKind::kConvergent));
    const Case lines = case_of(seed, CaseKind::kConvergent);
    const auto expected = final_tables(lines, {});
    ASSERT_TRUE(expected) << expected.error().message;
    rows += expected->size();
    for (const RunOptions& options :
         {RunOptions{1 << 20, 5 + seed % 40}, RunOptions{300 + seed % 10 * 200, 1000, 23}}) {
      const auto actual = final_tables(lines, options);
      ASSERT_TRUE(actual) << actual.error().message;
      ASSERT_EQ(*actual, *expected) << "cache of " << options.cache_bytes;
    }
  }
  EXPECT_GT(rows, 2000);
}

// With late records, too. A store without a changelog loses its state, and wall-clock punctuation starts again.
TEST(Differential, RestartsDoNotChangeAnyOutput) {
  std::size_t rows = 0;
  for (int seed = 1; seed <= 300; ++seed) {
    Case lines = case_of(seed, CaseKind::kAny);
    lines[0].options["interval"] = "0";
    std::erase_if(lines, [](const CaseLine& line) { return line.word == "tick"; });
    for (CaseLine& line : lines) line.options.erase("unlogged");
    const auto expected = final_tables(lines, {.keeps_updates = true});
    if (!expected) continue;
    rows += expected->size();
    const auto actual = final_tables(lines, {.restart_every = 1 + seed % 7, .keeps_updates = true});
    ASSERT_TRUE(actual) << actual.error().message;
    ASSERT_EQ(*actual, *expected) << generate_case(seed, CaseKind::kAny);
  }
  EXPECT_GT(rows, 2000);
}

TEST(Differential, OptimizationsAndRestartsDoNotChangeFinalTables) {
  int changed = 0;
  for (int seed = 1; seed <= 100; ++seed) {
    Case lines = case_of(seed, CaseKind::kConvergent);
    const auto expected = final_tables(lines, {});
    const std::string before = transcript(lines);
    lines[0].options["optimization"] = "all";
    const auto actual = final_tables(lines, {1000, 7, 23});
    if (!actual && actual.error().code == ErrorCode::kStreamsInvalidTopology) continue;
    ASSERT_TRUE(actual) << actual.error().message;
    ASSERT_EQ(*actual, *expected) << generate_case(seed, CaseKind::kConvergent);
    changed += transcript(lines) != before ? 1 : 0;
  }
  EXPECT_GT(changed, 20);
}

TEST(Differential, ExtremeTimesNeitherFailNorHang) {
  int valid = 0;
  for (int seed = 1; seed <= 250; ++seed) {
    const auto tables = final_tables(case_of(seed, CaseKind::kExtremeTime), {seed % 2 * 2000, 3, 17});
    if (!tables && tables.error().code == ErrorCode::kStreamsInvalidTopology) continue;
    ASSERT_TRUE(tables) << tables.error().message << "\n" << generate_case(seed, CaseKind::kExtremeTime);
    ++valid;
  }
  EXPECT_GT(valid, 200);
}

}  // namespace
}  // namespace dohle::v1::streams::testing
