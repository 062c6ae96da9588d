#include <metadata/publisher.h>

#include <algorithm>
#include <utility>

#include <base/check.h>

namespace dohle::metadata {
namespace {

// The keys of the entries that are in one map only, or whose values differ.
template <typename Key, typename Value, typename Equal>
std::set<Key> differing_keys(const PersistentMap<Key, Value>& before, const PersistentMap<Key, Value>& after,
                             Equal equal) {
  std::set<Key> keys;
  if (before.same_as(after)) return keys;
  for (auto [key, value] : after) {
    const Value* old = before.find(key);
    if (old == nullptr || !equal(*old, value)) keys.insert(keys.end(), key);
  }
  for (auto [key, value] : before) {
    if (!after.contains(key)) keys.insert(key);
  }
  return keys;
}

constexpr auto kSameContent = [](const auto& a, const auto& b) { return a == b || *a == *b; };

void compare_topics(const TopicsImage& before, const TopicsImage& after, MetadataChanges& changes) {
  const TopicImage absent{};
  for (const TopicId& id : differing_keys(before.by_id(), after.by_id(), std::equal_to{})) {
    const TopicImage* old = before.find(id);
    const TopicImage* topic = after.find(id);
    auto partitions = differing_keys((old != nullptr ? *old : absent).partitions,
                                     (topic != nullptr ? *topic : absent).partitions, kSameContent);
    if (old == nullptr || topic == nullptr || !partitions.empty()) changes.topics[id] = std::move(partitions);
  }
}

void compare_brokers(const ClusterImage& before, const ClusterImage& after, MetadataChanges& changes) {
  for (const auto& [id, broker] : after.brokers) {
    const BrokerRegistration* old = before.broker(id);
    if (old == nullptr || (old != broker.get() && *old != *broker)) changes.brokers.insert(id);
  }
  for (const auto& [id, broker] : before.brokers) {
    if (!after.brokers.contains(id)) changes.brokers.insert(id);
  }
}

}  // namespace

MetadataChanges compare(const MetadataImage& before, const MetadataImage& after) {
  MetadataChanges changes;
  compare_topics(before.topics(), after.topics(), changes);
  changes.configs = differing_keys(before.configs().all(), after.configs().all(), kSameContent);
  compare_brokers(before.cluster(), after.cluster(), changes);
  changes.controllers =
      !std::ranges::equal(before.cluster().controllers, after.cluster().controllers,
                          [](const auto& a, const auto& b) { return a.first == b.first && *a.second == *b.second; });
  changes.features = before.features().finalized != after.features().finalized;
  changes.producer_ids = before.producer_ids().next_producer_id != after.producer_ids().next_producer_id;
  const SecurityImage& a = before.security();
  const SecurityImage& b = after.security();
  changes.security = !a.scram.same_as(b.scram) || !a.client_quotas.same_as(b.client_quotas) ||
                     !a.acls.same_as(b.acls) || !a.delegation_tokens.same_as(b.delegation_tokens);
  return changes;
}

void ShardMetadata::add_listener(MetadataListener* listener) {
  listeners_.push_back(listener);
  const ImageRef& nothing = MetadataImage::empty();
  if (image_ == nothing) return;
  listener->on_metadata_update({nothing, image_, std::make_shared<const MetadataChanges>(compare(*nothing, *image_))});
}

void ShardMetadata::remove_listener(MetadataListener* listener) { std::erase(listeners_, listener); }

void ShardMetadata::accept(const MetadataUpdate& update) {
  image_ = update.image;
  const auto listeners = listeners_;
  for (MetadataListener* listener : listeners) listener->on_metadata_update(update);
}

struct Publisher::Shared {
  Publisher* publisher = nullptr;
  runtime::Executor* home = nullptr;
};

Publisher::Publisher(std::vector<Target> targets)
    : targets_(std::move(targets)),
      reached_(targets_.size(), kNoOffset),
      image_(MetadataImage::empty()),
      shared_(std::make_shared<Shared>(this, runtime::Executor::current())) {}

Publisher::~Publisher() { shared_->publisher = nullptr; }

void Publisher::publish(MetadataUpdate update) {
  DOHLE_CHECK(update.image != nullptr && update.previous != nullptr);
  image_ = update.image;
  for (std::size_t i = 0; i < targets_.size(); ++i) {
    const Target target = targets_[i];
    if (target.executor == shared_->home) {
      target.metadata->accept(update);
      acknowledge(i, update.image->last_offset());
      continue;
    }
    target.executor->post([target, i, update, shared = shared_]() mutable {
      target.metadata->accept(update);
      runtime::Executor* home = shared->home;
      home->post([i, offset = update.image->last_offset(), shared = std::move(shared)] {
        if (shared->publisher != nullptr) shared->publisher->acknowledge(i, offset);
      });
    });
  }
}

void Publisher::acknowledge(std::size_t target, Offset offset) {
  reached_[target] = offset;
  published_ = *std::ranges::min_element(reached_);
  while (!waiters_.empty() && waiters_.begin()->first <= published_) {
    waiters_.begin()->second.try_set();
    waiters_.erase(waiters_.begin());
  }
}

void Publisher::close() {
  closed_ = true;
  auto waiters = std::exchange(waiters_, {});
  for (auto& [offset, promise] : waiters) promise.try_set();
}

runtime::Task<void> Publisher::wait_published(Offset offset, std::optional<runtime::Duration> limit) {
  if (published_ >= offset || closed_) co_return;
  runtime::Promise<> promise;
  auto future = promise.future();
  waiters_.emplace(offset, promise);
  runtime::TimerId timer = runtime::kNoTimer;
  if (limit) timer = shared_->home->start_timer(*limit, [promise]() mutable { promise.try_set(); });
  co_await future;
  if (limit) shared_->home->cancel_timer(timer);
}

}  // namespace dohle::metadata
