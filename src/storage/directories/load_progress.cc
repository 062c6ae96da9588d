// How far the logs are loaded, in words and as a bar.
#include <algorithm>

#include <base/quantity_text.h>
#include <fmt/format.h>
#include <storage/log_manager.h>

namespace dohle::storage {

namespace {

constexpr std::size_t kMinBar = 10;

std::uint64_t mib(std::uint64_t bytes) { return bytes >> 20U; }

std::string left_text(const LoadProgress& progress) {
  return progress.left_ms < 0 ? std::string() : fmt::format(", {} left", duration_text(progress.left_ms + 999));
}

}  // namespace

// By bytes if there are any to read, because partitions may differ greatly in size.
double LoadProgress::share_done() const {
  const auto done = static_cast<double>(bytes_to_recover > 0 ? bytes_recovered : partitions_done);
  const auto total = static_cast<double>(bytes_to_recover > 0 ? bytes_to_recover : partitions_total);
  return total > 0 ? std::min(done / total, 1.0) : 1.0;
}

std::string progress_line(const LoadProgress& progress) {
  if (progress.finished) {
    const std::string again = progress.bytes_to_recover == 0 ? std::string()
                                                             : fmt::format(", {} MiB read again after an unclean stop",
                                                                           mib(progress.bytes_recovered));
    return fmt::format("Loaded {} of {} partitions in {:.1f} s{}", progress.partitions_done, progress.partitions_total,
                       static_cast<double>(progress.elapsed_ms) / 1000, again);
  }
  if (progress.bytes_to_recover == 0) {
    return fmt::format("Loading: {} of {} partitions{}", progress.partitions_done, progress.partitions_total,
                       left_text(progress));
  }
  return fmt::format("Recovering after an unclean stop: {} of {} partitions, {} of {} MiB{}", progress.partitions_done,
                     progress.partitions_total, mib(progress.bytes_recovered), mib(progress.bytes_to_recover),
                     left_text(progress));
}

std::string progress_bar(const LoadProgress& progress, std::size_t columns) {
  const double done = progress.share_done();
  std::string text =
      fmt::format("{:3.0f} %, {}/{} partitions", done * 100, progress.partitions_done, progress.partitions_total);
  if (progress.bytes_to_recover > 0) {
    text += fmt::format(", {}/{} MiB", mib(progress.bytes_recovered), mib(progress.bytes_to_recover));
  }
  text += left_text(progress);
  constexpr std::size_t kFrame = 3;  // brackets and a blank
  if (columns < text.size() + kFrame + kMinBar) return text.substr(0, columns);
  const std::size_t width = columns - text.size() - kFrame;
  const auto filled = static_cast<std::size_t>(done * static_cast<double>(width));
  return fmt::format("[{:<{}}] {}", std::string(filled, '#'), width, text);
}

}  // namespace dohle::storage
