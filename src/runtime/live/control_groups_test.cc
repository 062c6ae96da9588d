#include "control_groups.h"

#include <sched.h>

#include <map>
#include <thread>
#include <utility>

#include <gtest/gtest.h>

#include <runtime/live/system.h>

namespace dohle::runtime {
namespace {

KernelFileReader kernel_files(std::string membership, std::map<std::string, std::string> files) {
  return [membership = std::move(membership), files = std::move(files)](const std::string& path) {
    if (path == "/proc/self/cgroup") return membership;
    for (const auto& [name, content] : files) {
      if (path == "/sys/fs/cgroup/" + name) return content;
    }
    return std::string();
  };
}

TEST(ControlGroups, ReportsNoLimitIfNoneIsSet) {
  EXPECT_FALSE(control_group_processors(kernel_files("", {})));
  EXPECT_FALSE(control_group_memory(kernel_files("0::/\n", {{"memory.max", "max\n"}})));
  EXPECT_FALSE(control_group_processors(kernel_files("0::/\n", {{"cpu.max", "max 100000\n"}})));
  EXPECT_FALSE(control_group_processors(kernel_files("0::/\n", {{"cpu.max", "100000 0\n"}})));
  EXPECT_FALSE(control_group_processors(
      kernel_files("3:cpu:/\n", {{"cpu/cpu.cfs_quota_us", "-1\n"}, {"cpu/cpu.cfs_period_us", "100000\n"}})));
}

TEST(ControlGroups, UsesSmallestLimitOfAllAncestors) {
  const auto files = kernel_files("0::/a/b/c\n", {{"a/cpu.max", "800000 100000\n"},
                                                  {"a/b/cpu.max", "125000 50000\n"},
                                                  {"a/b/c/cpu.max", "max 100000\n"},
                                                  {"other/cpu.max", "100000 100000\n"},
                                                  {"a/memory.max", "1000\n"},
                                                  {"a/b/c/memory.max", "2000\n"}});
  EXPECT_EQ(control_group_processors(files).value_or(0), 3U);
  EXPECT_EQ(control_group_memory(files).value_or(0), 1000U);
}

TEST(ControlGroups, ReadsVersion1) {
  const auto files = kernel_files("5:cpuset:/other\n4:cpu,cpuacct:/a\n3:memory:/not/mounted\n0::/\n",
                                  {{"cpu/a/cpu.cfs_quota_us", "50000\n"},
                                   {"cpu/a/cpu.cfs_period_us", "100000\n"},
                                   {"memory/memory.limit_in_bytes", "4096\n"}});
  EXPECT_EQ(control_group_processors(files).value_or(0), 1U);
  EXPECT_EQ(control_group_memory(files).value_or(0), 4096U);
}

TEST(Processors, RespectsAffinityMask) {
  std::thread([] {
    cpu_set_t mask{};
    CPU_SET(static_cast<std::size_t>(::sched_getcpu()), &mask);
    ASSERT_EQ(::sched_setaffinity(0, sizeof(mask), &mask), 0);
    EXPECT_EQ(processors(), 1U);
  }).join();
}

}  // namespace
}  // namespace dohle::runtime
