#include "durability/sync_set.h"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include <runtime/memory/memory_shards.h>

namespace dohle::storage {
namespace {

std::string path_of(std::size_t file) { return "/d/t-0/" + std::to_string(file) + ".log"; }

struct DirtyFiles {
  explicit DirtyFiles(std::size_t count) {
    EXPECT_TRUE(fs().create_directories("/d/t-0"));
    for (std::size_t i = 0; i < count; ++i) open.push_back(fs().open(path_of(i), runtime::OpenMode::kCreate).value());
    EXPECT_TRUE(fs().sync_all("/"));
    for (const auto& file : open) EXPECT_TRUE(file->write_at(0, as_bytes("records")));
    noted.assign(open.begin(), open.end());
  }
  runtime::MemoryFileSystem& fs() { return shards.files(); }

  void set_kernel(std::string_view release) {
    EXPECT_TRUE(fs().create_directories("/proc/sys/kernel"));
    EXPECT_TRUE(write_file_atomically(fs(), "/proc/sys/kernel/osrelease", release));
  }

  std::size_t count_after_power_loss() {
    fs().crash(runtime::CrashLoss::kUnsynced);
    std::size_t durable = 0;
    for (std::size_t i = 0; i < open.size(); ++i) durable += read_file(fs(), path_of(i)).value() == "records" ? 1 : 0;
    return durable;
  }

  runtime::MemoryShards shards{1};
  WriteBuffers buffers{[](const Error& error) { ADD_FAILURE() << error.message; }};
  std::vector<runtime::FileRef> open;
  std::vector<std::weak_ptr<runtime::File>> noted;
};

TEST(SyncGradually, MakesEveryFileDurable) {
  for (const std::size_t count : {1, 127, 300, 513, 1200}) {
    for (const std::size_t calm_steps : {0, 100, 10'000}) {
      for (const bool closes_one : {false, true}) {
        DirtyFiles files(count);
        if (closes_one) files.open[count / 2] = nullptr;
        std::size_t steps = 0;
        ASSERT_TRUE(sync_gradually(files.fs(), "/d", files.buffers, files.noted,
                                   [&] { return ++steps > calm_steps ? 1.0 : 0.0; }));
        EXPECT_EQ(files.count_after_power_loss(), count) << calm_steps << ' ' << closes_one;
      }
    }
  }
}

TEST(SyncGradually, SyncsOtherFilesOnlyWhenUrgent) {
  for (const bool is_urgent : {false, true}) {
    DirtyFiles files(300);
    files.noted.pop_back();
    ASSERT_TRUE(sync_gradually(files.fs(), "/d", files.buffers, files.noted, [&] { return is_urgent ? 1.0 : 0.9; }));
    EXPECT_EQ(files.count_after_power_loss(), is_urgent ? 300U : 299U);
  }
}

TEST(SyncGradually, ReportsAFailedSync) {
  DirtyFiles files(300);
  files.fs().inject({.path_part = path_of(200)});
  EXPECT_FALSE(sync_gradually(files.fs(), "/d", files.buffers, files.noted, [] { return 0.0; }));
}

// In memory, as in those kernels, only a sync of the file itself meets its fault.
TEST(SyncSet, ReportsWriteErrorsBeforeLinux58) {
  const auto nothing_due = [] { return 0.0; };
  const std::vector<std::function<Result<>(DirtyFiles&)>> syncs{
      [](DirtyFiles& files) { return sync_file_system(files.fs(), "/d", files.buffers); },
      [](DirtyFiles& files) { return sync_set(files.fs(), "/d", files.buffers, {.files = files.open}); },
      [](DirtyFiles& files) {
        return sync_gradually(files.fs(), "/d", files.buffers, files.noted, [] { return 1.0; });
      },
      [&](DirtyFiles& files) { return sync_gradually(files.fs(), "/d", files.buffers, files.noted, nothing_due); },
      [&](DirtyFiles& files) {
        files.open[200] = nullptr;
        return sync_gradually(files.fs(), "/d", files.buffers, files.noted, nothing_due);
      }};
  for (const auto& [release, is_old] : {std::pair{"4.18.0-553.el8_10.x86_64\n", true},
                                        {"5.7.19\n", true},
                                        {"5.8.0\n", false},
                                        {"5.10.0-33-amd64\n", false},
                                        {"6.1\n", false}}) {
    for (std::size_t way = 0; way < syncs.size(); ++way) {
      for (const bool has_fault : {false, true}) {
        DirtyFiles files(600);
        files.set_kernel(release);
        if (has_fault) files.fs().inject({.path_part = path_of(200)});
        EXPECT_EQ(syncs[way](files).has_value(), !(is_old && has_fault)) << release << way;
      }
    }
  }
}

}  // namespace
}  // namespace dohle::storage
