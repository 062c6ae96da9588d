#include <tiering/store_lease.h>

#include <algorithm>
#include <cstdint>

#include <base/ascii.h>
#include <base/bytes.h>
#include <base/crc32c.h>
#include <fmt/format.h>

namespace dohle::tiering {
namespace {

// Content of another format gets the longest interval.
runtime::Duration writer_interval(std::string_view content) {
  constexpr runtime::Duration kMax = StoreLease::kMaxInterval;
  if (!content.starts_with("1 ")) return kMax;
  content.remove_prefix(2);
  const auto interval_ms = parse_number<std::uint16_t>(content.substr(0, content.find(' ')));
  return interval_ms ? std::min<runtime::Duration>(std::chrono::milliseconds(*interval_ms), kMax) : kMax;
}

std::string with_checksum(std::string_view text) { return fmt::format("{} {:08x}\n", text, crc32c(as_bytes(text))); }

bool is_intact(std::string_view content) { return content == with_checksum(content.substr(0, content.rfind(' '))); }

}  // namespace

StoreLease::StoreLease(const Uuid& process, runtime::Duration interval)
    : interval_(std::min<runtime::Duration>(interval, kMaxInterval)),
      own_prefix_(fmt::format("1 {} {} ", interval_.ms(), process.to_string())) {}

std::optional<std::string> StoreLease::on_read(std::string_view content, runtime::MonotonicTime now) {
  if (state_ == LeaseState::kContested) return std::nullopt;
  if (!content.empty() && !content.starts_with(own_prefix_)) {
    // Corruption is no sign that another process runs.
    if (foreign_content_.empty() || (content != foreign_content_ && is_intact(content))) {
      changes_ = foreign_content_.empty() ? 0 : changes_ + 1;
      foreign_content_ = content;
      changed_at_ = now;
    }
    state_ = changes_ >= kChangesToContest ? LeaseState::kContested : LeaseState::kWaiting;
    const bool has_expired = now - changed_at_ > kIntervalsToExpire * writer_interval(foreign_content_);
    if (state_ == LeaseState::kContested || !has_expired) return std::nullopt;
    changes_ = 0;
  } else {
    foreign_content_.clear();
  }
  // Whether or not the write succeeds: deletions are what frees space in a full store.
  state_ = LeaseState::kHeld;
  return with_checksum(fmt::format("{}{}", own_prefix_, ++counter_));
}

void StoreLease::on_read_failed() {
  if (state_ == LeaseState::kWaiting) state_ = LeaseState::kUnreadable;
}

}  // namespace dohle::tiering
