#include <base/expiry.h>

#include <algorithm>
#include <atomic>
#include <set>
#include <tuple>
#include <utility>

#include <base/utc_time.h>
#include <fmt/format.h>

namespace dohle {
namespace {

using ExpirySources = std::vector<std::weak_ptr<const ExpirySource>>;

// Replaced as a whole. It is never destroyed, because other threads may outlive main().
auto& expiry_sources() {
  static auto* const kSources = new std::atomic(std::make_shared<const ExpirySources>());
  return *kSources;
}

}  // namespace

Expiry Expiry::of_lifetime(std::string_view kind, std::string source, std::int64_t issued_at_ms,
                           std::int64_t expires_at_ms) {
  constexpr std::int64_t kMaxNoticeMs = std::int64_t{14} * 86'400'000;
  const std::int64_t notice_ms = std::clamp<std::int64_t>((expires_at_ms / 4) - (issued_at_ms / 4), 0, kMaxNoticeMs);
  return {kind, std::move(source), expires_at_ms, expires_at_ms - notice_ms};
}

Expiry Expiry::of_token(std::string owner, std::int64_t issued_at_ms, std::int64_t expires_at_ms, std::int64_t max_ms) {
  constexpr std::int64_t kRenewalNoticeMs = 3'600'000;
  Expiry expiry = of_lifetime("delegation token", std::move(owner), issued_at_ms, std::min(expires_at_ms, max_ms));
  if (expires_at_ms < max_ms) expiry.warn_at_ms = std::max(expiry.warn_at_ms, expires_at_ms - kRenewalNoticeMs);
  return expiry;
}

std::string Expiry::describe(std::int64_t now_ms) const {
  return fmt::format("The {}{}{} of {} {} on {}", kind, subject.empty() ? "" : " ", subject, source,
                     now_ms < expires_at_ms ? "expires" : "expired", utc_date(expires_at_ms));
}

ExpiryWatch watch_expiries(ExpirySource source) {
  auto watch = std::make_shared<const ExpirySource>(std::move(source));
  for (auto before = expiry_sources().load();;) {
    ExpirySources after = *before;
    std::erase_if(after, [](const auto& one) { return one.expired(); });
    after.emplace_back(watch);
    if (expiry_sources().compare_exchange_weak(before, std::make_shared<const ExpirySources>(std::move(after))))
      return watch;
  }
}

std::vector<Expiry> current_expiries() {
  std::vector<Expiry> all;
  const auto sources = expiry_sources().load();
  for (const auto& registered : *sources) {
    const ExpiryWatch source = registered.lock();
    if (source == nullptr) continue;
    for (Expiry& expiry : (*source)()) all.push_back(std::move(expiry));
  }
  std::ranges::sort(all, {}, [](const Expiry& one) { return std::tie(one.expires_at_ms, one.source, one.subject); });
  std::set<std::pair<std::string_view, std::string>> seen;
  std::vector<Expiry> earliest;
  for (Expiry& expiry : all) {
    if (seen.emplace(expiry.kind, expiry.source).second) earliest.push_back(std::move(expiry));
  }
  return earliest;
}

std::string utc_date(std::int64_t ms) { return utc_text(ms, "%Y-%m-%d %H:%M UTC"); }

}  // namespace dohle
