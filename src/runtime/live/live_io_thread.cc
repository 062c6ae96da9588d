#include "live_io_thread.h"

#include <pthread.h>

#include <chrono>
#include <vector>

#include <runtime/concurrent_io.h>
#include <runtime/io_pause.h>
#include <runtime/live/io_threads.h>
#include <runtime/live/system.h>
#include <runtime/wake_batch.h>

#include "io_workers.h"

namespace dohle::runtime {
namespace {
constexpr std::size_t kLongestThreadName = 15;
thread_local IoWorkers* io_workers = nullptr;  // null unless this is an IoThread
}  // namespace

void pause_io_thread(Duration duration) {
  if (io_workers != nullptr && duration > Duration(0)) std::this_thread::sleep_for(duration);
}

Result<> run_concurrently(std::size_t count, const std::function<Result<>(std::size_t)>& call) {
  if (io_workers == nullptr || count == 1) {
    for (std::size_t index = 0; index < count; ++index) DOHLE_TRY(call(index));
    return {};
  }
  std::vector<Result<>> results(count);
  io_workers->run(count, [&](std::size_t index) { results[index] = call(index); });
  for (Result<>& result : results) DOHLE_TRY(std::move(result));
  return {};
}

LiveIoThread::LiveIoThread(std::string name)
    : thread_([this, name = name.substr(0, kLongestThreadName)] {
        pthread_setname_np(pthread_self(), name.c_str());
        IoWorkers workers;
        io_workers = &workers;
        run();
      }) {}

LiveIoThread::~LiveIoThread() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_->notify_one();
  thread_.join();
}

void LiveIoThread::post(Work work) {
  {
    const std::lock_guard lock(mutex_);
    queue_.push_back(std::move(work));
  }
  if (!WakeBatch::is_open()) return changed_->notify_one();
  WakeBatch::add([changed = changed_] { changed->notify_one(); });
}

void LiveIoThread::return_memory_when_idle() {
  const std::lock_guard lock(mutex_);
  returns_memory_ = true;
}

void LiveIoThread::run() {
  constexpr std::chrono::seconds kIdleTime{1};
  const auto should_wake = [this] { return stopping_ || !queue_.empty(); };
  std::unique_lock lock(mutex_);
  for (;;) {
    if (returns_memory_ && !changed_->wait_for(lock, kIdleTime, should_wake)) {
      lock.unlock();
      return_free_memory();
      lock.lock();
    }
    changed_->wait(lock, should_wake);
    if (queue_.empty()) return;
    {
      Work work = std::move(queue_.front());
      queue_.pop_front();
      lock.unlock();
      work();
    }
    lock.lock();
  }
}

std::unique_ptr<IoThread> make_live_io_thread(std::string name) {
  return std::make_unique<LiveIoThread>(std::move(name));
}

}  // namespace dohle::runtime
