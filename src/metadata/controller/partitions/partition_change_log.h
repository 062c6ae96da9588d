// PartitionChangeLog: the active controller's log lines for ISR changes and leader elections. Each change gets one
// line; beyond a limit per interval, changes are counted and summarized.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include <base/log.h>
#include <metadata/image.h>
#include <metadata/publisher.h>
#include <runtime/clock.h>

namespace dohle::metadata {

enum class PartitionEvent : std::uint8_t {
  kIsrShrink,
  kIsrExpansion,
  kElection,
  kUncleanElection,
  kOffline,
  kLogComparison,
  kRecoveryBlocked,
};

class PartitionChangeLog {
 public:
  // For each kind of event, so that routine changes never crowd out unclean elections.
  static constexpr std::size_t kMaxLinesPerInterval = 200;
  static constexpr std::chrono::seconds kInterval{10};

  using Sink = std::function<void(log::Level, const std::string&)>;
  explicit PartitionChangeLog(Sink sink) : sink_(std::move(sink)) {}

  void on_change(const MetadataImage& before, const MetadataImage& after, const MetadataChanges& changes,
                 runtime::MonotonicTime now);
  void add(PartitionEvent event, const std::string& line, runtime::MonotonicTime now);
  // Writes the summary of an interval that has ended.
  void poll(runtime::MonotonicTime now);
  // Writes the summary now.
  void flush();

 private:
  static constexpr std::size_t kEventCount = static_cast<std::size_t>(PartitionEvent::kRecoveryBlocked) + 1;

  void add_change(const std::string& name, const PartitionRegistration& before, const PartitionRegistration& after,
                  runtime::MonotonicTime now);

  Sink sink_;
  std::array<std::size_t, kEventCount> counts_{};  // in this interval
  runtime::MonotonicTime interval_end_;
};

}  // namespace dohle::metadata
