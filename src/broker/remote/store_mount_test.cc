#include "remote/store_mount.h"

#include <gtest/gtest.h>

#include <runtime/memory/memory_shards.h>

namespace dohle::broker {
namespace {

TEST(StoreMount, RejectsOnlyAnUnconfirmedStoreOnTheRootFileSystemForALogOnAVolume) {
  runtime::MemoryShards shards(1);
  runtime::MemoryFileSystem& files = shards.files();
  for (const char* directory : {"/tier", "/data", "/volumes/tier", "/volumes/data/tier"}) {
    ASSERT_TRUE(files.create_directories(directory));
  }
  EXPECT_TRUE(check_store_is_mounted(files, "/tier", "/data"));
  EXPECT_TRUE(check_store_is_mounted(files, "/volumes/tier", "/data"));
  EXPECT_TRUE(check_store_is_mounted(files, "/volumes/tier", "/volumes/data"));
  EXPECT_TRUE(check_store_is_mounted(files, "/volumes/data/tier", "/volumes/data"));
  EXPECT_EQ(check_store_is_mounted(files, "/tier", "/volumes/data").error().code, Errc::kInvalidConfig);
  ASSERT_TRUE(files.open("/tier/.dohle-store", runtime::OpenMode::kCreate));
  EXPECT_TRUE(check_store_is_mounted(files, "/tier", "/volumes/data"));
}

}  // namespace
}  // namespace dohle::broker
