// Log::scan_segment(): one step of the background scan.
#include <algorithm>
#include <chrono>
#include <utility>

#include <base/log.h>
#include <base/mark.h>

#include "repair/log_repair.h"

namespace dohle::storage {

runtime::Task<Result<ScannedSegment>> Log::scan_segment(Offset from, double bytes_per_second,
                                                        runtime::StopSource& stop) {
  LogRepair repair(state_, stop);
  co_return co_await repair.scan_slowly(from, bytes_per_second);
}

// Takes no lock, so that a long scan delays neither the cleaner nor a repair. They or a truncation may change the
// segment meanwhile, so whatever looks damaged is confirmed by scan_suspect().
runtime::Task<Result<ScannedSegment>> LogRepair::scan_slowly(Offset from, double bytes_per_second) {
  // Opening a file costs the disk about as much as reading this.
  constexpr std::uint64_t kMinStepBytes = 64 << 10;
  DOHLE_CO_TRY(check_wanted());
  const Offset base = log_->segments.floor(from)->first;
  SegmentScan scan = scan_of(base);
  const ScannedSegment out{.end = scan.setup().offsets.end, .bytes = scan.setup().size};
  Result<bool> is_valid = true;
  while (!scan.is_done() && is_valid.value_or(false) && !log_->suspects.by_base.contains(base)) {
    std::uint64_t bytes = 0;
    is_valid = co_await log_->run_cleaner_step([&]() -> Result<bool> {
      DOHLE_ASSIGN(const auto damage, scan.advance([&bytes](const records::BatchView& batch) {
        bytes += batch.size_bytes();
        return Result<>{};
      }));
      return !damage;
    });
    const std::chrono::duration<double> pause(static_cast<double>(std::max(bytes, kMinStepBytes)) / bytes_per_second);
    co_await runtime::sleep_for(std::chrono::duration_cast<runtime::Duration>(pause), &stop_);
    DOHLE_CO_TRY(check_wanted());
  }
  if (is_valid.value_or(false) || !log_->segments.contains(base)) co_return out;
  if (!is_valid) {
    // One unreadable sector must not take a directory offline whose other logs may have no second replica.
    log::error("storage", "{}: the scan cannot read the segment: {}", scan.setup().path, is_valid.error().message);
    if (is_valid.error().code == Errc::kIo || is_valid.error().code == Errc::kNotFound) log_->suspects.add(base);
    co_return out;
  }
  DOHLE_CO_TRY(co_await scan_suspect(base));
  const auto found = log_->suspects.by_base.find(base);
  if (found == log_->suspects.by_base.end() || found->second.ranges.empty()) co_return out;
  DOHLE_MARK("storage.scan_found_damage");
  log::error("storage", "{}: the scan found damage at offset {}", scan.setup().path,
             found->second.ranges.front().first.value());
  if (log_->suspects.listener) log_->suspects.listener();
  co_return out;
}

}  // namespace dohle::storage
