#include <chrono>
#include <string>

#include <objects/directory_store.h>
#include <runtime/live/system.h>
#include <runtime/memory/memory_shards.h>

#include "memory_store.h"
#include "store_contract_test.h"

namespace dohle::objects {
namespace {

class LocalStoreTest : public testing::Test {
 protected:
  template <typename T>
  T run(runtime::Task<T> task) {
    return shards_.run(0, [&] { return std::move(task); });
  }
  std::unique_ptr<ObjectStore> directory_store() {
    return make_directory_store({.root = "/store"}, shards_.files(), *thread_, shards_.random());
  }
  void make_root() {
    ASSERT_TRUE(shards_.files().create_directories("/store"));
    ASSERT_TRUE(shards_.files().sync_directory("/"));
  }

  runtime::MemoryShards shards_{1};
  std::unique_ptr<runtime::IoThread> thread_ = shards_.make_io_thread("objects");
  MemoryBucket bucket_;
};

TEST_F(LocalStoreTest, MemoryKeepsTheContract) {
  run(check_contract(*make_memory_store(bucket_, shards_.clock())));
  EXPECT_EQ(bucket_.open_uploads, 0U);
}

TEST_F(LocalStoreTest, DirectoryKeepsTheContract) {
  make_root();
  run(check_contract(*directory_store()));
  EXPECT_TRUE(shards_.files().list("/store/.uploads").value().empty());
}

// Direct I/O applies only to the whole blocks of a part or a range.
TEST_F(LocalStoreTest, RealDirectoryKeepsPartsAndRangesOfAnyAlignment) {
  const auto files = runtime::make_system_files();
  const std::string root = testing::TempDir() + "/objects_" + runtime::make_system_random()->uuid().to_string();
  ASSERT_TRUE(files->create_directories(root));
  const auto store = make_directory_store({.root = root}, *files, *thread_, shards_.random());
  std::string content((2 * kMinPartBytes) + 20'000, '\0');
  for (std::size_t i = 0; i < content.size(); ++i) content[i] = static_cast<char>(i % 251);
  const std::string_view all = content;
  const auto upload = run(store->begin_upload("a")).value();
  EXPECT_TRUE(run(upload->append(all.substr(0, kMinPartBytes + 1))));
  EXPECT_TRUE(run(upload->append(all.substr(kMinPartBytes + 1, kMinPartBytes + 4095))));
  EXPECT_TRUE(run(upload->append(all.substr((2 * kMinPartBytes) + 4096))));
  EXPECT_EQ(run(upload->complete({})).value().crc32c, crc32c(as_bytes(all)));
  for (const ByteRange range : {ByteRange{0, all.size() + 1}, {4096, 1U << 20U}, {1, 1U << 20U}, {4095, 2}}) {
    EXPECT_TRUE(run(store->get("a", range)).value() == all.substr(range.offset, range.length)) << range.offset;
  }
  EXPECT_TRUE(files->remove_all(root));
}

TEST_F(LocalStoreTest, MissingDirectoryIsNotAMissingObject) {
  const auto store = directory_store();
  EXPECT_EQ(code_of(run(store->head("a"))), Errc::kInvalidConfig);
  EXPECT_EQ(code_of(run(store->get("a", {0, 1}))), Errc::kInvalidConfig);
  EXPECT_EQ(code_of(run(store->remove("a"))), Errc::kInvalidConfig);
  EXPECT_EQ(code_of(run(store->list({}))), Errc::kInvalidConfig);
  EXPECT_EQ(code_of(run(store->put("a", "x", {}))), Errc::kInvalidConfig);
}

TEST_F(LocalStoreTest, DirectoryCallsTimeOutWhileTheDiskHangs) {
  make_root();
  const auto store = directory_store();
  shards_.hang_io("objects", std::chrono::minutes(10));
  EXPECT_EQ(code_of(run(store->put("a", "x", {}))), Errc::kTimedOut);
  EXPECT_EQ(code_of(run(store->put("b", "x", {}))), Errc::kTimedOut);
  shards_.advance(std::chrono::minutes(10));
  EXPECT_EQ(code_of(run(store->head("b"))), Errc::kNotFound);
}

TEST_F(LocalStoreTest, MemoryInjectsFaults) {
  const auto store = make_memory_store(bucket_, shards_.clock());
  const auto put = [&](const char* key, Fault fault) {
    bucket_.faults = [fault](Operation /*operation*/, std::string_view /*key*/) { return fault; };
    return code_of(run(store->put(key, "x", {})));
  };
  using enum Fault::Kind;
  EXPECT_EQ(put("rejected", {kReject, Errc::kWouldBlock}), Errc::kWouldBlock);
  EXPECT_EQ(put("hung", {kHang}), Errc::kTimedOut);
  EXPECT_EQ(put("lost", {kLoseObject}), std::nullopt);
  EXPECT_EQ(put("late", {.kind = kLateEffect, .delay = std::chrono::seconds(5)}), Errc::kTimedOut);
  EXPECT_TRUE(bucket_.objects.empty());
  shards_.advance(std::chrono::seconds(5));
  EXPECT_EQ(put("unconfirmed", {kLoseResponse}), Errc::kClosed);
  EXPECT_EQ(put("corrupt", {kCorrupt}), std::nullopt);
  EXPECT_THAT(bucket_.objects,
              testing::ElementsAre(testing::Key("corrupt"), testing::Key("late"), testing::Key("unconfirmed")));
  EXPECT_EQ(bucket_.objects["corrupt"].bytes, "y");
}

}  // namespace
}  // namespace dohle::objects
