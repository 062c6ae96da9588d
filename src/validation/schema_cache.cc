#include "schema_cache.h"

#include <utility>

namespace dohle::validation {

using runtime::Task;

SchemaCache::SchemaCache(runtime::Shard& shard, Fetch fetch, std::size_t capacity_bytes)
    : shard_(shard), fetch_(std::move(fetch)), capacity_bytes_(capacity_bytes) {}

const QueryResult* SchemaCache::find(const SchemaQuery& query, Requester requester) {
  const auto found = entries_.find(query);
  if (found == entries_.end()) return nullptr;
  Entry& entry = found->second;
  const runtime::MonotonicTime now = shard_.clock().now();
  if (!entry.result) return requester.counts_only && now < entry.expires ? &entry.result : nullptr;
  by_use_.splice(by_use_.end(), by_use_, entry.use);
  if (now >= entry.expires && join_or_start(query, requester.topic) != nullptr) entry.expires = now + kRefreshInterval;
  return &entry.result;
}

Task<QueryResult> SchemaCache::look_up(SchemaQuery query, Requester requester) {
  for (bool has_waited = false;; has_waited = true) {
    const auto lookup = join_or_start(query, requester.topic);
    const auto queue = queues_.find(requester.topic);
    if (shard_.clock().now() < unreachable_until_) co_return fail(unreachable_);
    if (lookup == nullptr || (requester.counts_only && queue != queues_.end() && queue->second.has_failed)) {
      co_return fail(Errc::kWouldBlock, "too many schema ids of this topic are waiting for a lookup");
    }
    const bool is_recent = has_waited || !lookup->has_started || requester.counts_only;
    co_await lookup->settled.wait();
    if (!lookup->result) co_return fail(Errc::kTimedOut, "the Schema Registry has not responded yet");
    if (is_recent || !is_missing(*lookup->result)) co_return *lookup->result;
  }
}

std::shared_ptr<SchemaCache::Lookup> SchemaCache::join_or_start(const SchemaQuery& query, std::string_view topic) {
  if (const auto pending = pending_.find(query); pending != pending_.end()) return pending->second;
  const auto queue = queues_.find(topic);
  if (stop_.stopped() || (queue != queues_.end() && queue->second.lookups == kMaxLookupsPerTopic)) return nullptr;
  auto lookup = pending_[query] = std::make_shared<Lookup>();
  runtime::spawn(run(query, std::string(topic), lookup, gate_.enter()));
  return lookup;
}

Task<void> SchemaCache::run(SchemaQuery query, std::string topic, std::shared_ptr<Lookup> lookup,
                            runtime::Gate::Pass /*pass*/) {
  TopicQueue& queue = queues_[topic];
  ++queue.lookups;
  const runtime::TimerId timer = shard_.executor().start_timer(kMaxWait, [lookup] { lookup->settled.set(); });
  co_await runtime::yield();  // nothing changes under the caller
  {
    const auto turn = co_await queue.turn.lock();
    const QueryResult& result = lookup->result.emplace(co_await fetch_in_turn(query, *lookup));
    store(query, result);
    pending_.erase(query);
    shard_.executor().cancel_timer(timer);
    lookup->settled.set();
    queue.has_failed = !result;
    if (!result) co_await runtime::sleep_for(kPauseAfterFailure, &stop_);
  }
  if (--queue.lookups == 0) queues_.erase(topic);
}

Task<QueryResult> SchemaCache::fetch_in_turn(SchemaQuery query, Lookup& lookup) {
  const auto connection = co_await connections_.at(next_connection_++ % kMaxInFlight).lock();
  if (stop_.stopped()) co_return fail(Errc::kCancelled, "the broker is stopping");
  lookup.has_started = true;
  const runtime::MonotonicTime start = shard_.clock().now();
  QueryResult result = co_await fetch_(std::move(query));
  if (result) {
    ++counts_.found;
  } else {
    ++(is_missing(result) ? counts_.missing : counts_.failed);
  }
  unreachable_until_ = {};
  if (!result && result.error().code == Errc::kClosed) {
    // Long enough for the next lookup to fail in the same way.
    const runtime::MonotonicTime now = shard_.clock().now();
    unreachable_until_ = now + (2 * (now - start) + kPauseAfterFailure);
    unreachable_ = result.error();
  }
  co_return result;
}

void SchemaCache::store(const SchemaQuery& query, const QueryResult& result) {
  // Estimates: the nodes of the containers, and a parsed schema.
  constexpr std::size_t kEntryBytes = 400;
  constexpr std::size_t kBytesPerTextByte = 10;
  if (!result && !is_missing(result)) return;  // an older result stays
  evict(query);
  const std::size_t bytes = kEntryBytes + query.subject.size() + (result ? kBytesPerTextByte * result->text_bytes : 0);
  // A schema above the capacity is kept too, or each batch would fetch it.
  while (!by_use_.empty() && bytes_ + bytes > capacity_bytes_) evict(*by_use_.front());
  const runtime::Duration lifetime = result ? runtime::Duration(kRefreshInterval) : kMissLifetime;
  auto& [key, entry] = *entries_.emplace(query, Entry{result, shard_.clock().now() + lifetime, bytes, {}}).first;
  // Misses are evicted first, so that wrong ids cannot displace the right ones.
  entry.use = by_use_.insert(result ? by_use_.end() : by_use_.begin(), &key);
  bytes_ += bytes;
}

void SchemaCache::evict(const SchemaQuery& query) {
  const auto found = entries_.find(query);
  if (found == entries_.end()) return;
  bytes_ -= found->second.bytes;
  by_use_.erase(found->second.use);
  entries_.erase(found);
}

Task<void> SchemaCache::close() {
  stop_.stop();
  co_await gate_.wait_empty();
}

}  // namespace dohle::validation
