#include <gtest/gtest.h>
#include <runtime/memory/manual_clock.h>
#include <runtime/memory/memory_file_system.h>

#include "storage/log_dump.h"

namespace dohle::app {
namespace {

TEST(IndexDump, ReadsFromTheGivenFileSystem) {
  runtime::ManualClock clock;
  runtime::MemoryFileSystem files(clock);
  const std::string stem = "00000000000000000000";
  for (const char* suffix : {".log", ".index", ".timeindex", ".txnindex", ".snapshot"}) {
    ASSERT_TRUE(files.open(stem + suffix, runtime::OpenMode::kTruncate));
  }
  LogDumper dumper(files, {});
  EXPECT_TRUE(dumper.dump_offset_index(stem + ".index"));
  EXPECT_TRUE(dumper.dump_time_index(stem + ".timeindex"));
  EXPECT_TRUE(dumper.dump_transaction_index(stem + ".txnindex"));
  EXPECT_TRUE(dumper.dump_producer_snapshot(stem + ".snapshot"));
}

}  // namespace
}  // namespace dohle::app
