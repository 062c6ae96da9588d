#include <metadata/broker_watch.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <controller/core/broker_calls.h>

namespace dohle::metadata {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kConnectTimeout{3000};
constexpr milliseconds kWhileUnreachable{1000};
// While the broker refuses: a controller that becomes active in the meantime acts on it. Also while it takes
// connections and closes them: the listener of a process that is killed may outlive its connections by a moment.
constexpr milliseconds kWhileGone{50};
constexpr milliseconds kMaxFailoverWait{1000};

}  // namespace

void BrokerWatch::on_metadata_update(const MetadataUpdate& update) {
  for (const std::int32_t id : update.changes->brokers) consider(id, update.image->cluster().broker(id));
}

void BrokerWatch::consider(std::int32_t id, const BrokerRegistration* broker) {
  const auto known = watched_.find(id);
  const bool wanted = broker != nullptr && !broker->fenced && id != parts_.node_id && !stopped_;
  if (known != watched_.end()) {
    if (wanted && known->second->epoch == broker->epoch) return;
    known->second->over.stop();
    watched_.erase(known);
  }
  if (!wanted) return;
  const EndpointImage* endpoint = broker->endpoint(parts_.listener);
  if (endpoint == nullptr) return;
  const auto security = transport::security_for(endpoint->security_protocol, parts_.security);
  if (!security) return;
  auto watched = std::make_shared<Watched>();
  watched->id = id;
  watched->epoch = broker->epoch;
  watched->peer = std::make_shared<transport::Peer>(
      parts_.shard, runtime::Endpoint{endpoint->host, endpoint->port},
      transport::ClientOptions{.client_id = parts_.client_id, .security = *security});
  watched_.emplace(id, watched);
  runtime::spawn(watch(gate_.enter(), std::move(watched)));
}

runtime::Task<void> BrokerWatch::watch([[maybe_unused]] runtime::Gate::Pass pass, std::shared_ptr<Watched> broker) {
  const auto peer = broker->peer;
  const auto cancellation = broker->over.on_stop([this, peer, &broker] {
    end_loss(*broker);
    runtime::spawn(close_peer(gate_.enter(), peer));
  });
  while (!broker->over.stopped()) {
    const auto reached = co_await peer->ready(kConnectTimeout);
    if (reached) {
      end_loss(*broker);
      co_await peer->lost();
      if (broker->over.stopped()) break;
      broker->lost = std::make_shared<runtime::StopSource>();
      broker->failover_deadline = parts_.shard.clock().now() + kMaxFailoverWait;
      failover_deadline_.store(broker->failover_deadline, std::memory_order_relaxed);
      continue;
    }
    if (broker->over.stopped()) break;
    if (peer->is_gone() && parts_.controller != nullptr) parts_.controller->broker_has_ended(broker->id, broker->epoch);
    if (peer->is_gone() && reporter_) reporter_(broker->id, broker->epoch);
    const bool closes = reached.error().code == Errc::kClosed || reached.error().code == Errc::kWrongProtocol;
    co_await runtime::sleep_for(closes ? kWhileGone : kWhileUnreachable, &broker->over);
  }
}

// Most losses end at once: a broker closes this idle connection after connections.max.idle.ms.
void BrokerWatch::end_loss(Watched& broker) {
  const auto ended = std::exchange(broker.lost, nullptr);
  if (ended == nullptr) return;
  runtime::MonotonicTime latest;
  for (const auto& [id, other] : watched_) {
    if (other->lost != nullptr) latest = std::max(latest, other->failover_deadline);
  }
  failover_deadline_.store(latest, std::memory_order_relaxed);
  ended->stop();
}

runtime::Task<bool> BrokerWatch::wait_for_failover(std::set<std::int32_t> brokers) {
  return runtime::submit_to(parts_.shard, [this, brokers = std::move(brokers)] { return wait_for_lost_brokers(brokers); });
}

runtime::Task<bool> BrokerWatch::wait_for_lost_brokers(std::set<std::int32_t> brokers) {
  std::vector<std::pair<std::shared_ptr<runtime::StopSource>, runtime::MonotonicTime>> losses;
  for (const auto& [id, broker] : watched_) {
    if (broker->lost != nullptr && brokers.contains(id)) losses.emplace_back(broker->lost, broker->failover_deadline);
  }
  const runtime::Clock& clock = parts_.shard.clock();
  for (const auto& [lost, deadline] : losses) {
    if (clock.now() < deadline) co_await runtime::sleep_for(deadline - clock.now(), lost.get());
  }
  co_return !losses.empty();
}

runtime::Task<void> BrokerWatch::stop() {
  if (!std::exchange(stopped_, true)) parts_.metadata.remove_listener(this);
  for (const auto& [id, broker] : std::exchange(watched_, {})) broker->over.stop();
  co_await gate_.wait_empty();
}

}  // namespace dohle::metadata
