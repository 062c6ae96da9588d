#include "authentication/credential_refresher.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <string>

#include <base/collections.h>

namespace dohle::broker {
namespace {

// Jobs take short-lived tokens and let them expire, so only each owner's last one is listed.
std::vector<Expiry> token_expiries(const metadata::MetadataImage& image) {
  constexpr std::size_t kMaxOwners = 100;
  std::map<std::string, Expiry> by_owner;
  for (const auto& [id, token] : image.security().delegation_tokens) {
    Expiry expiry = Expiry::of_token(token->owner, token->issue_ms, token->expiry_ms, token->max_ms);
    Expiry& last = by_owner[token->owner];
    if (expiry.expires_at_ms >= last.expires_at_ms) last = std::move(expiry);
  }
  std::vector<Expiry> expiries = map_values(by_owner);
  std::ranges::sort(expiries, {}, &Expiry::expires_at_ms);
  expiries.resize(std::min(expiries.size(), kMaxOwners));
  return expiries;
}

}  // namespace

runtime::Task<runtime::Duration> CredentialRefresher::refresh() {
  runtime::Duration pause = std::chrono::seconds(10);  // until changed listeners and tokens are noticed
  std::vector<Expiry> expiries;
  if (metadata_ != nullptr) expiries = token_expiries(*metadata_->image());
  for (const auto& server : servers_()) {
    const auto cancellation = stop_.on_stop([&server] { server->cancel(); });
    const runtime::Duration time_left = co_await server->refresh(expiries);
    pause = std::min(pause, time_left);
  }
  expiries_ = watch_expiries([expiries = std::move(expiries)] { return expiries; });
  co_return std::max<runtime::Duration>(pause, std::chrono::milliseconds(100));
}

void CredentialRefresher::start(const metadata::ShardMetadata& metadata) {
  if (metadata_ != nullptr || servers_().empty()) return;
  metadata_ = &metadata;
  runtime::spawn(run(gate_.enter()));
}

runtime::Task<void> CredentialRefresher::run([[maybe_unused]] runtime::Gate::Pass pass) {
  while (!stop_.stopped()) {
    const runtime::Duration pause = co_await refresh();
    co_await runtime::sleep_for(pause, &stop_);
  }
}

runtime::Task<void> CredentialRefresher::stop() {
  stop_.stop();
  co_await gate_.wait_empty();
}

}  // namespace dohle::broker
