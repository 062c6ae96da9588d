#include <controller/core/broker_calls.h>

#include <chrono>
#include <vector>

namespace dohle::metadata {
namespace {

constexpr std::chrono::seconds kBrokerCallTimeout{5};
// A broker repeats its report until the dead one is fenced.
constexpr std::chrono::seconds kEndedReportLifetime{3};
constexpr std::chrono::seconds kMaxPollGap{1};

}  // namespace

runtime::Task<void> close_peer([[maybe_unused]] runtime::Gate::Pass pass, std::shared_ptr<transport::Peer> peer) {
  co_await peer->close();
}

BrokerCalls::BrokerCalls(Parts parts, LeaderEpoch term)
    : parts_(std::move(parts)), last_id_(term.value() * (std::int64_t{1} << 32U)) {}

BrokerCalls::Link& BrokerCalls::link_of(BrokerIdAndEpoch broker) {
  Link& link = links_[broker.id];
  if (std::exchange(link.epoch, broker.epoch) != broker.epoch) {
    link.polls.reset();
    link.next_poll_by = {};
    cancel(broker.id);
  }
  return link;
}

void BrokerCalls::set_polls(BrokerIdAndEpoch broker, bool polls) {
  Link& link = link_of(broker);
  if (std::exchange(link.polls, polls) != polls) link.notify();
}

bool BrokerCalls::is_known_not_to_poll(BrokerIdAndEpoch broker) const {
  const auto link = links_.find(broker.id);
  return link != links_.end() && link->second.epoch == broker.epoch && link->second.polls == false;
}

bool BrokerCalls::is_polling(BrokerIdAndEpoch broker) const {
  const auto found = links_.find(broker.id);
  if (found == links_.end() || found->second.epoch != broker.epoch) return false;
  const Link& link = found->second;
  return parts_.shard.clock().now() < link.next_poll_by && (link.poll_connection == nullptr || !*link.poll_connection);
}

std::ptrdiff_t BrokerCalls::add_ended_report(BrokerIdAndEpoch broker, std::int32_t reporter) {
  const runtime::MonotonicTime now = parts_.shard.clock().now();
  auto& reports = link_of(broker).ended_reports;
  std::erase_if(reports, [now](const auto& report) { return now - report.second > kEndedReportLifetime; });
  reports[reporter] = now;
  return std::ssize(reports);
}

runtime::Task<bool> BrokerCalls::wait_for_change(Link* link, runtime::MonotonicTime deadline) {
  const runtime::MonotonicTime now = parts_.shard.clock().now();
  if (is_closed() || now >= deadline) co_return false;
  const auto changed = link->changed;
  co_await runtime::sleep_for(deadline - now, changed.get());
  co_return !is_closed();
}

runtime::Task<CallFrame> BrokerCalls::exchange(std::int32_t broker, CallFrame frame, ClosedFlag connection) {
  set_polls({broker, frame.broker_epoch}, true);
  Link& link = links_.at(broker);
  if (frame.kind != CallKind::kNone) {
    const auto pending = link.pending.find(frame.id);
    if (pending != link.pending.end()) pending->second.result = std::move(frame.body);
    link.notify();
    co_return CallFrame{};
  }
  const runtime::MonotonicTime deadline = parts_.shard.clock().now() + kMaxCallPollWait;
  link.next_poll_by = deadline + kMaxPollGap;
  link.poll_connection = std::move(connection);
  while (link.epoch == frame.broker_epoch) {
    const auto next = link.pending.upper_bound(frame.id);
    if (next != link.pending.end()) co_return next->second.call;
    if (!co_await wait_for_change(&link, deadline)) break;
  }
  co_return CallFrame{};
}

runtime::Task<Result<Blob>> BrokerCalls::call(BrokerRef broker, CallKind kind, Blob body, DirectCall direct) {
  // The caller's image may be older than the broker's registration.
  if (links_[broker->id].epoch > broker->epoch) co_return fail(Errc::kClosed, "it has restarted");
  Link& link = link_of({broker->id, broker->epoch});
  const std::int64_t id = ++last_id_;
  link.pending[id].call = {broker->epoch, id, kind, std::move(body)};
  link.notify();
  const runtime::MonotonicTime deadline = parts_.shard.clock().now() + kBrokerCallTimeout;
  while (link.polls != false && link.pending.contains(id) && !link.pending.at(id).result) {
    if (!co_await wait_for_change(&link, deadline)) break;
  }
  auto entry = link.pending.extract(id);
  if (entry.empty()) co_return fail(Errc::kClosed, "it has been fenced");
  if (auto& result = entry.mapped().result) co_return std::move(*result);
  if (link.polls != false) co_return fail(Errc::kTimedOut, "it has not responded");
  co_return co_await call_directly(std::move(broker), std::move(direct));
}

// A node that is only a controller need not know which listener the brokers use among themselves.
runtime::Task<Result<Blob>> BrokerCalls::call_directly(BrokerRef broker, DirectCall direct) {
  std::vector<std::pair<runtime::Endpoint, transport::ClientSecurityRef>> usable;
  for (const EndpointImage& endpoint : broker->endpoints) {
    const auto security = transport::security_for(endpoint.security_protocol, parts_.security);
    if (!security) continue;
    usable.emplace(endpoint.listener == parts_.preferred_listener ? usable.begin() : usable.end(),
                   runtime::Endpoint{endpoint.host, endpoint.port}, *security);
  }
  Link& link = links_.at(broker->id);
  Result<Blob> result = fail(Errc::kClosed, "it has no listener that the controller can use");
  for (std::size_t left = usable.size(); left > 0 && !is_closed(); --left) {
    const std::size_t attempt = link.endpoint;
    const auto& chosen = usable[attempt % usable.size()];
    const auto peer = std::make_shared<transport::Peer>(
        parts_.shard, chosen.first, transport::ClientOptions{.client_id = parts_.client_id, .security = chosen.second});
    auto cancellation = closed_.on_stop([this, peer] { runtime::spawn(close_peer(parts_.gate.enter(), peer)); });
    result = co_await direct(peer);
    cancellation.reset();
    co_await peer->close();
    if (result) break;
    link.endpoint = attempt + 1;
    if (result.error().code == Errc::kTimedOut) break;
  }
  co_return result;
}

void BrokerCalls::cancel(std::int32_t broker) {
  const auto link = links_.find(broker);
  if (link == links_.end()) return;
  link->second.pending.clear();
  link->second.ended_reports.clear();
  link->second.notify();
}

void BrokerCalls::close() {
  closed_.stop();
  for (auto& [id, link] : links_) link.notify();
}

}  // namespace dohle::metadata
