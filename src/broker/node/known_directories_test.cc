// A disk that is not mounted, log directories in another order, and one that is named no more: a start that would lose
// sight of acknowledged records does not happen.
#include <gtest/gtest.h>

#include <runtime/file_system.h>

#include "node_world.h"

namespace dohle::broker {
namespace {

using protocol::ErrorCode;

class KnownDirectories : public ::testing::TestWithParam<std::size_t> {
 protected:
  KnownDirectories() : world(GetParam(), {{"log.dirs", "/a,/b"}}) {
    world.start();
    EXPECT_EQ(world.create_topic("t", 4), ErrorCode::kNone);
    on_b = world.partition_in("t", "/b");
    EXPECT_EQ(world.produce("t", on_b).error, ErrorCode::kNone);
    world.stop();
  }
  // Why the node does not start with this setting laid over the others.
  std::string refusal(const std::string& key, const std::string& value) {
    world.set(key, value);
    const auto started = world.try_start();
    EXPECT_FALSE(started);
    return started ? "" : started.error().message;
  }
  void expect_records() { EXPECT_EQ(world.fetch("t", on_b, 0).base_offsets, (std::vector<std::int64_t>{0})); }

  NodeWorld world;
  std::int32_t on_b = -1;
};
INSTANTIATE_TEST_SUITE_P(Shards, KnownDirectories, ::testing::Values(1, 4));

TEST_P(KnownDirectories, AnEmptyMountPointIsNoNewDirectory) {
  ASSERT_TRUE(world.files().rename("/b", "/away"));
  const std::string why = refusal("log.dirs", "/a,/b");
  EXPECT_NE(why.find("no meta.properties in /b"), std::string::npos) << why;
  EXPECT_NE(why.find("mount its disk"), std::string::npos) << why;
  EXPECT_FALSE(world.files().exists("/b/meta.properties"));
  ASSERT_TRUE(world.files().remove_all("/b"));
  ASSERT_TRUE(world.files().rename("/away", "/b"));
  world.start();
  expect_records();
}

TEST_P(KnownDirectories, WhoFormatsItGivesUpWhatItHeld) {
  ASSERT_TRUE(world.files().rename("/b", "/away"));
  world.format_new_directories();
  world.start();
  EXPECT_TRUE(world.fetch("t", on_b, 0).base_offsets.empty());
  EXPECT_EQ(world.produce("t", on_b).base_offset, 0);
}

TEST_P(KnownDirectories, ADirectoryWithPartitionsIsNotLeftOut) {
  const std::string why = refusal("log.dirs", "/a");
  EXPECT_NE(why.find("log.dirs does not name the directory"), std::string::npos) << why;
  world.set("log.dirs", "/a,/b");
  world.start();
  expect_records();
}

TEST_P(KnownDirectories, AnEmptyOneIsAddedAndMayGo) {
  world.set("log.dirs", "/a,/b,/new");
  world.start();
  expect_records();
  EXPECT_TRUE(world.files().exists("/new/meta.properties"));
  world.stop();
  world.set("log.dirs", "/a,/b");
  world.start();
  expect_records();
}

TEST_P(KnownDirectories, PartitionsMayBeMovedByHand) {
  for (std::int32_t i = 0; i < 4; ++i) {
    const std::string name = "t-" + std::to_string(i);
    if (world.files().exists("/b/" + name)) {
      ASSERT_TRUE(world.files().rename("/b/" + name, "/a/" + name));
    }
  }
  world.set("log.dirs", "/a");
  world.start();
  expect_records();
}

TEST_P(KnownDirectories, ALogOfADeletedTopicInAnotherDirectoryIsSetAside) {
  const std::string name = "/t-" + std::to_string(world.partition_in("t", "/a"));
  ASSERT_TRUE(world.files().create_directories("/b" + name));
  ASSERT_TRUE(runtime::write_file_atomically(world.files(), "/b" + name + "/partition.metadata",
                                             "version: 0\ntopic_id: b3BzLXdlZWstZGlzay0wMQ"));
  world.start();
  EXPECT_TRUE(world.files().exists("/a" + name));
  EXPECT_FALSE(world.files().exists("/b" + name));
}

TEST_P(KnownDirectories, ALogWhoseCreationFailedInAnotherDirectoryIsSetAside) {
  const std::string leftover = "/a/t-" + std::to_string(on_b);
  ASSERT_TRUE(world.files().create_directories(leftover));
  world.start();
  expect_records();
  EXPECT_FALSE(world.files().exists(leftover));
}

TEST_P(KnownDirectories, InAnotherOrderTheMetadataIsFound) {
  const std::string why = refusal("log.dirs", "/b,/a");
  EXPECT_NE(why.find("/a/__cluster_metadata-0"), std::string::npos) << why;
  EXPECT_NE(why.find("metadata.log.dir=/a"), std::string::npos) << why;
  EXPECT_FALSE(world.files().exists("/b/__cluster_metadata-0"));
  world.set("metadata.log.dir", "/a");
  world.start();
  expect_records();
}

TEST(RebuiltBroker, MayHaveFewerDirectories) {
  NodeWorld world(1, {{"log.dirs", "/a,/b"}, {"metadata.log.dir", "/metadata"}});
  world.start();
  ASSERT_EQ(world.create_topic("t", 4), ErrorCode::kNone);
  world.stop();
  world.set("log.dirs", "/large");
  world.format_new_directories();
  world.start();
  EXPECT_EQ(world.produce("t", 0).error, ErrorCode::kNone);
}

}  // namespace
}  // namespace dohle::broker
