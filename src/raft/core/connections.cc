#include "core/connections.h"

#include <algorithm>

namespace dohle::raft {

bool Connections::timed_out(NodeId to, TimeMs now) const {
  const auto at = peers_.find(to);
  return at != peers_.end() && at->second.in_flight && now >= at->second.until;
}

bool Connections::backing_off(NodeId to, TimeMs now) const {
  const auto at = peers_.find(to);
  return at != peers_.end() && !at->second.in_flight && now < at->second.until;
}

bool Connections::any_in_flight(TimeMs now) const {
  return std::ranges::any_of(peers_,
                             [now](const auto& peer) { return peer.second.in_flight && now < peer.second.until; });
}

TimeMs Connections::ready_at(NodeId to, TimeMs now) const {
  const auto at = peers_.find(to);
  return at == peers_.end() ? now : std::max(now, at->second.until);
}

std::uint64_t Connections::sent(NodeId to, TimeMs now) {
  const std::uint64_t correlation = next_correlation_++;
  peers_[to] = Peer{.in_flight = true, .correlation = correlation, .until = now + request_timeout_ms_};
  return correlation;
}

bool Connections::answered(NodeId to, std::uint64_t correlation) {
  const auto at = peers_.find(to);
  if (at == peers_.end() || !at->second.in_flight || at->second.correlation != correlation) return false;
  peers_.erase(at);
  return true;
}

void Connections::abandon_in_flight() {
  std::erase_if(peers_, [](const auto& peer) { return peer.second.in_flight; });
}

}  // namespace dohle::raft
