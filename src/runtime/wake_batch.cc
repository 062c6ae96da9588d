#include <runtime/wake_batch.h>

#include <utility>

namespace dohle::runtime {
namespace {
thread_local std::vector<Work>* pending_wakes = nullptr;
}  // namespace

WakeBatch::WakeBatch(std::vector<Work>& pending) : outer_(std::exchange(pending_wakes, &pending)) {}

WakeBatch::~WakeBatch() {
  pending_wakes = outer_;
  send(own_);
}

bool WakeBatch::is_open() { return pending_wakes != nullptr; }

void WakeBatch::add(Work wake) { pending_wakes->push_back(std::move(wake)); }

void WakeBatch::send(std::vector<Work>& pending) {
  for (Work& wake : pending) wake();
  pending.clear();
}

}  // namespace dohle::runtime
