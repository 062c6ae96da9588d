// IoWorkers: the threads with which one IoThread shares blocking calls. They are not shared between IoThreads, so a
// disk that hangs cannot occupy the workers of another.
#pragma once

#include <pthread.h>

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>
#include <vector>

namespace dohle::runtime {

class IoWorkers {
 public:
  static constexpr std::size_t kMaxWorkers = 15;

  IoWorkers() = default;
  ~IoWorkers();
  IoWorkers(const IoWorkers&) = delete;
  IoWorkers& operator=(const IoWorkers&) = delete;
  IoWorkers(IoWorkers&&) = delete;
  IoWorkers& operator=(IoWorkers&&) = delete;

  // Runs `call` with each index below `count`, and waits for all. The caller takes part, so it also works where no
  // thread can be started. One caller at a time.
  void run(std::size_t count, const std::function<void(std::size_t)>& call);

 private:
  void start_workers(std::size_t wanted);
  void serve();
  void run_remaining(std::unique_lock<std::mutex>& lock);

  std::vector<pthread_t> workers_;
  std::mutex mutex_;
  std::condition_variable has_work_;
  std::condition_variable is_finished_;
  const std::function<void(std::size_t)>* call_ = nullptr;
  std::size_t count_ = 0;
  std::size_t started_ = 0;
  std::size_t finished_ = 0;
  bool is_stopping_ = false;
};

}  // namespace dohle::runtime
