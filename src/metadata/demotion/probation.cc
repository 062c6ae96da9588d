#include <metadata/probation.h>

#include <algorithm>
#include <chrono>

namespace dohle::metadata {
namespace {

constexpr runtime::Duration kFirstProbation = std::chrono::seconds(10);
constexpr runtime::Duration kRelapseWindow = std::chrono::minutes(10);
constexpr int kProbationGrowth = 3;

}  // namespace

void Probation::on_symptom(runtime::MonotonicTime now) {
  if (!is_running(now)) {
    std::erase_if(starts_, [now](runtime::MonotonicTime start) { return now - start > kRelapseWindow; });
    starts_.push_back(now);
  }
  last_symptom_ = now;
  is_waived_ = false;
}

void Probation::resume(std::size_t count, runtime::MonotonicTime now) {
  starts_.assign(std::max<std::size_t>(count, 1), now);
  last_symptom_ = now;
}

runtime::Duration Probation::length() const {
  runtime::Duration length = kFirstProbation;
  for (std::size_t i = 1; i < starts_.size(); ++i) length *= kProbationGrowth;
  return std::min(length, kRelapseWindow);
}

}  // namespace dohle::metadata
