#include "sql/drivers/call_limits.h"

#include <utility>

namespace dohle::connect {

void Cancellation::cancel() {
  sockets_.cancel();
  const auto hold = monitor_.enter();
  is_cancelled_ = true;
  if (action_) action_();
}

bool Cancellation::is_cancelled() {
  const auto hold = monitor_.enter();
  return is_cancelled_;
}

std::shared_ptr<void> Cancellation::watch(int socket) {
  return std::make_shared<runtime::SocketCanceller::Watch>(sockets_, socket);
}

bool Cancellation::set_action(std::function<void()> action) {
  const auto hold = monitor_.enter();
  action_ = is_cancelled_ ? nullptr : std::move(action);
  return !is_cancelled_;
}

}  // namespace dohle::connect
