#include <metadata/broker_watch.h>

#include <chrono>
#include <utility>
#include <vector>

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
  const auto handle = broker->over.on_stop([this, peer, &broker] {
    broker->end_loss();
    runtime::spawn([](runtime::Gate::Pass, std::shared_ptr<transport::Peer> closing) -> runtime::Task<void> {
      co_await closing->close();
    }(gate_.enter(), peer));
  });
  while (!broker->over.stopped()) {
    const auto reached = co_await peer->ready(kConnectTimeout);
    if (reached) {
      broker->end_loss();
      co_await peer->lost();
      if (broker->over.stopped()) break;
      broker->lost = std::make_shared<runtime::StopSource>();
      broker->failover_deadline = parts_.shard.clock().now() + kMaxFailoverWait;
      failover_deadline_.store(broker->failover_deadline, std::memory_order_relaxed);
      continue;
    }
    if (broker->over.stopped()) break;
    if (peer->is_gone() && parts_.controller != nullptr) parts_.controller->broker_has_ended(broker->id, broker->epoch);
    const bool closes = reached.error().code == Errc::kClosed || reached.error().code == Errc::kWrongProtocol;
    co_await runtime::sleep_for(closes ? kWhileGone : kWhileUnreachable, &broker->over);
  }
  broker->over.remove(handle);
}

void BrokerWatch::Watched::end_loss() {
  if (const auto ended = std::exchange(lost, nullptr)) ended->stop();
}

runtime::Task<void> BrokerWatch::wait_for_failover() {
  co_await runtime::submit_to(parts_.shard, [this] { return wait_for_lost_brokers(); });
}

runtime::Task<runtime::Unit> BrokerWatch::wait_for_lost_brokers() {
  std::vector<std::pair<std::shared_ptr<runtime::StopSource>, runtime::MonotonicTime>> losses;
  for (const auto& [id, broker] : watched_) {
    if (broker->lost != nullptr) losses.emplace_back(broker->lost, broker->failover_deadline);
  }
  const runtime::Clock& clock = parts_.shard.clock();
  for (const auto& [lost, deadline] : losses) {
    if (clock.now() < deadline) co_await runtime::sleep_for(deadline - clock.now(), lost.get());
  }
  co_return runtime::Unit{};
}

runtime::Task<void> BrokerWatch::stop() {
  if (!std::exchange(stopped_, true)) parts_.metadata.remove_listener(this);
  for (const auto& [id, broker] : std::exchange(watched_, {})) broker->over.stop();
  co_await gate_.wait_empty();
}

}  // namespace dohle::metadata
