#include <runtime/live/cancellation.h>

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace dohle::runtime {

Cancellation::Watch::Watch(Cancellation& canceller, int socket)
    : canceller_(canceller), duplicate_(::fcntl(socket, F_DUPFD_CLOEXEC, 0)) {
  if (duplicate_ < 0) return;
  const auto hold = canceller_.monitor_.enter();
  canceller_.sockets_.push_back(duplicate_);
  if (canceller_.is_cancelled_) ::shutdown(duplicate_, SHUT_RDWR);
}

Cancellation::Watch::~Watch() {
  if (duplicate_ < 0) return;
  const auto hold = canceller_.monitor_.enter();
  std::erase(canceller_.sockets_, duplicate_);
  ::close(duplicate_);
}

void Cancellation::cancel() {
  const auto hold = monitor_.enter();
  is_cancelled_ = true;
  for (const int socket : sockets_) ::shutdown(socket, SHUT_RDWR);
}

}  // namespace dohle::runtime
