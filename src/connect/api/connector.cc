#include <connect/connector.h>

namespace dohle::connect {

void Interruption::set() {
  const auto hold = monitor_.enter();
  set_ = true;
  monitor_.notify();
}
bool Interruption::is_set() {
  const auto hold = monitor_.enter();
  return set_;
}
bool Interruption::wait(runtime::Duration at_most) {
  const auto hold = monitor_.enter();
  while (!set_ && monitor_.wait(at_most)) {
  }
  return set_;
}

}  // namespace dohle::connect
