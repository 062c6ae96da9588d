#include <gtest/gtest.h>
#include <runtime/memory/manual_clock.h>
#include <runtime/memory/memory_file_system.h>

#include "connectors/file/file_connectors.h"

namespace dohle::connect {
namespace {

TEST(FileSink, DeliveredLinesSurviveAPowerLoss) {
  runtime::ManualClock clock;
  runtime::MemoryFileSystem files(clock);
  runtime::Cancellation interruption;
  const Config config(file_sink().keys(), {{"file", "/out.txt"}});
  const auto task = file_sink().make_sink(
      {.config = config, .stored_offset = {}, .interruption = interruption, .files = files, .clock = clock});
  ASSERT_TRUE(task.value()->put({{.topic = "t", .value = {{}, "line"}}}));
  files.crash(runtime::CrashLoss::kUnsynced);
  EXPECT_EQ(runtime::read_file(files, "/out.txt").value_or(""), "line\n");
}

}  // namespace
}  // namespace dohle::connect
