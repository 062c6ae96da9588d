#include <runtime/process_usage.h>

#include <runtime/kernel_counters.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>

#include <runtime/live/system.h>

#include "thread_resources.h"

namespace dohle::runtime {
namespace {

double seconds_of(const timeval& time) {
  return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
}

std::uint64_t count_open_files() {
  struct stat folder{};
  // Since Linux 6.2 the size of this folder is what is in it.
  if (::stat("/proc/self/fd", &folder) == 0 && folder.st_size > 0) return static_cast<std::uint64_t>(folder.st_size);
  std::error_code none;
  std::filesystem::directory_iterator entries("/proc/self/fd", none);
  return none ? 0 : static_cast<std::uint64_t>(std::distance(entries, {}));
}

// The kernel tells it in ticks since the machine was started.
double read_start_seconds() {
  constexpr int kFieldsBefore = 19;  // after the name, which is in brackets and may hold anything
  std::ifstream own("/proc/self/stat");
  std::string text;
  std::getline(own, text);
  std::istringstream fields(text.substr(text.rfind(')') + 1));
  std::string skipped;
  for (int i = 0; i < kFieldsBefore; ++i) fields >> skipped;
  double ticks = 0;
  fields >> ticks;
  std::ifstream machine("/proc/stat");
  for (std::string key; machine >> key;) {
    double booted = 0;
    if (key == "btime" && machine >> booted) return booted + ticks / static_cast<double>(::sysconf(_SC_CLK_TCK));
  }
  return 0;
}

}  // namespace

ProcessMemory process_memory() {
  ProcessMemory out;
  std::ifstream memory("/proc/self/statm");
  memory >> out.virtual_bytes >> out.resident_bytes;
  const auto page = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  out.virtual_bytes *= page;
  out.resident_bytes *= page;
  return out;
}

ProcessUsage process_usage() {
  static const double start_seconds = read_start_seconds();
  ProcessUsage out;
  rusage used{};
  if (::getrusage(RUSAGE_SELF, &used) == 0) out.cpu_seconds = seconds_of(used.ru_utime) + seconds_of(used.ru_stime);
  const ProcessMemory memory = process_memory();
  out.virtual_bytes = memory.virtual_bytes;
  out.resident_bytes = memory.resident_bytes;
  out.open_files = count_open_files();
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) out.max_files = limit.rlim_cur;
  out.start_seconds = start_seconds;
  return out;
}

Duration cpu_time(clockid_t thread_clock) {
  timespec time{};
  ::clock_gettime(thread_clock, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

double busy_seconds_of(pid_t thread, clockid_t thread_clock) {
  double running_ns = 0;
  double runnable_ns = 0;  // stays 0 on a kernel without scheduler statistics
  std::ifstream("/proc/self/task/" + std::to_string(thread) + "/schedstat") >> running_ns >> runnable_ns;
  return (static_cast<double>(cpu_time(thread_clock).count()) + runnable_ns) / 1e9;
}

KernelCounters kernel_counters() {
  constexpr double kBlockBytes = 512;
  rusage process{};
  ::getrusage(RUSAGE_SELF, &process);
  return {busy_seconds_of(::gettid(), CLOCK_THREAD_CPUTIME_ID),
          static_cast<double>(process.ru_inblock) * kBlockBytes, static_cast<double>(process.ru_oublock) * kBlockBytes};
}

}  // namespace dohle::runtime
