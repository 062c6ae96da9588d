#include <runtime/live/cancellation.h>

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <utility>

namespace dohle::runtime {

Cancellation::Watch::Watch(Cancellation& cancellation, int socket)
    : cancellation_(cancellation), duplicate_(::fcntl(socket, F_DUPFD_CLOEXEC, 0)) {
  if (duplicate_ < 0) return;
  const auto hold = cancellation_.monitor_.enter();
  cancellation_.sockets_.push_back(duplicate_);
  if (cancellation_.is_cancelled_) ::shutdown(duplicate_, SHUT_RDWR);
}

Cancellation::Watch::~Watch() {
  if (duplicate_ < 0) return;
  const auto hold = cancellation_.monitor_.enter();
  std::erase(cancellation_.sockets_, duplicate_);
  ::close(duplicate_);
}

void Cancellation::cancel() {
  const auto hold = monitor_.enter();
  is_cancelled_ = true;
  for (const int socket : sockets_) ::shutdown(socket, SHUT_RDWR);
  monitor_.notify();
  if (action_) action_();
}

bool Cancellation::is_cancelled() {
  const auto hold = monitor_.enter();
  return is_cancelled_;
}

bool Cancellation::wait(Duration timeout) {
  const auto hold = monitor_.enter();
  while (!is_cancelled_ && monitor_.wait(timeout)) {
  }
  return is_cancelled_;
}

bool Cancellation::set_action(std::function<void()> action) {
  const auto hold = monitor_.enter();
  action_ = is_cancelled_ ? nullptr : std::move(action);
  return !is_cancelled_;
}

}  // namespace dohle::runtime
