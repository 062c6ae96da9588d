#include "io_workers.h"

#include <algorithm>

namespace dohle::runtime {

IoWorkers::~IoWorkers() {
  {
    const std::scoped_lock lock(mutex_);
    is_stopping_ = true;
  }
  has_work_.notify_all();
  for (const pthread_t worker : workers_) pthread_join(worker, nullptr);
}

void IoWorkers::run(std::size_t count, const std::function<void(std::size_t)>& call) {
  if (count == 0) return;
  const std::size_t wanted = std::min(count - 1, kMaxWorkers);
  start_workers(wanted);
  std::unique_lock lock(mutex_);
  call_ = &call;
  count_ = count;
  started_ = finished_ = 0;
  lock.unlock();
  for (std::size_t woken = 0; woken < wanted; ++woken) has_work_.notify_one();
  lock.lock();
  run_remaining(lock);
  is_finished_.wait(lock, [this] { return finished_ == count_; });
}

// Not with std::thread, which throws at a container's limit on processes. A worker inherits the caller's name.
void IoWorkers::start_workers(std::size_t wanted) {
  const auto start = [](void* self) -> void* {
    static_cast<IoWorkers*>(self)->serve();
    return nullptr;
  };
  for (pthread_t worker{}; workers_.size() < wanted && pthread_create(&worker, nullptr, start, this) == 0;) {
    workers_.push_back(worker);
  }
}

void IoWorkers::serve() {
  std::unique_lock lock(mutex_);
  while (!is_stopping_) {
    run_remaining(lock);
    has_work_.wait(lock, [this] { return is_stopping_ || started_ < count_; });
  }
}

void IoWorkers::run_remaining(std::unique_lock<std::mutex>& lock) {
  while (started_ < count_) {
    const std::size_t index = started_++;
    lock.unlock();
    (*call_)(index);
    lock.lock();
    if (++finished_ == count_) is_finished_.notify_one();
  }
}

}  // namespace dohle::runtime
