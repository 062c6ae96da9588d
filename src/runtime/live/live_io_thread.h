// A thread for blocking work, in order.
#pragma once

#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include <runtime/io_thread.h>

namespace dohle::runtime {

class LiveIoThread final : public IoThread {
 public:
  explicit LiveIoThread(std::string name);
  ~LiveIoThread() override;
  void post(Work work) override;
  // The allocator keeps a thread's free memory, also what other threads have freed, until that thread calls it again.
  void return_memory_when_idle();

 private:
  void run();
  std::mutex mutex_;
  // Shared with deferred wake-ups, which may outlive the thread.
  std::shared_ptr<std::condition_variable> changed_ = std::make_shared<std::condition_variable>();
  std::deque<Work> queue_;
  bool stopping_ = false;
  bool returns_memory_ = false;
  std::thread thread_;  // last: it uses the others
};

}  // namespace dohle::runtime
