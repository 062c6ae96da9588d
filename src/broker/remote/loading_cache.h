// LoadingCache: parts of remote segments, within a budget of bytes; the least recently used go first. Callers that ask
// for the same part share one load. A failure is not kept. One shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <list>
#include <map>
#include <memory>
#include <utility>

#include <base/result.h>
#include <base/uuid.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::broker {

template <typename Value>
class LoadingCache {
 public:
  using Key = std::pair<Uuid, std::size_t>;  // the segment, and the number of the part
  using Loaded = Result<std::shared_ptr<const Value>>;
  using SizeOf = std::size_t (*)(const Value&);

  explicit LoadingCache(SizeOf size_of) : size_of_(size_of) {}

  // Evicts what exceeds it. It is 0 at first.
  void set_capacity(std::uint64_t bytes) {
    capacity_bytes_ = bytes;
    trim();
  }

  // Whether it is loaded, or being loaded. Counts as a use.
  [[nodiscard]] bool touch(const Key& key) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) return false;
    Entry& entry = *found->second;
    if (entry.done.is_set()) by_use_.splice(by_use_.end(), by_use_, entry.use);
    entry.is_recent = true;
    return true;
  }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] std::uint64_t capacity_bytes() const { return capacity_bytes_; }

  [[nodiscard]] runtime::Task<Loaded> get(Key key, std::function<runtime::Task<Result<Value>>()> load) {
    if (touch(key)) {
      const auto entry = entries_.at(key);
      co_await entry->done.wait();
      co_return entry->value;
    }
    const auto entry = entries_[key] = std::make_shared<Entry>();
    finish(key, *entry, co_await load());
    co_return entry->value;
  }

  // For values that need no load. An existing one stays.
  void put(const Key& key, Value value) {
    if (!touch(key)) finish(key, *(entries_[key] = std::make_shared<Entry>()), std::move(value));
  }
  // Null if there is none. Counts as a use.
  [[nodiscard]] std::shared_ptr<const Value> find(const Key& key) {
    return touch(key) && entries_.at(key)->done.is_set() ? *entries_.at(key)->value : nullptr;
  }
  // The same, and removes the value.
  [[nodiscard]] std::shared_ptr<const Value> take(const Key& key) {
    auto value = find(key);
    if (value) erase(entries_.find(key));
    return value;
  }

  // Loads that are in flight continue.
  void evict(const Uuid& segment) {
    for (auto at = entries_.lower_bound({segment, 0}); at != entries_.end() && at->first.first == segment;) {
      at = at->second->done.is_set() ? erase(at) : std::next(at);
    }
  }

  // Evicts what has not been used since the last call.
  void evict_idle() {
    for (auto at = entries_.begin(); at != entries_.end();) {
      at = at->second->done.is_set() && !std::exchange(at->second->is_recent, false) ? erase(at) : std::next(at);
    }
  }

 private:
  struct Entry {
    Loaded value;
    std::size_t bytes = 0;
    bool is_recent = true;
    runtime::Event done;
    std::list<Key>::iterator use;  // once it is done
  };
  using Entries = std::map<Key, std::shared_ptr<Entry>>;

  void finish(const Key& key, Entry& entry, Result<Value> value) {
    if (value) {
      entry.bytes = size_of_(*value) + sizeof(Entry);
      entry.value = std::make_shared<const Value>(std::move(*value));
      entry.use = by_use_.insert(by_use_.end(), key);
      bytes_ += entry.bytes;
    } else {
      entry.value = fail(std::move(value).error());
      entries_.erase(key);
    }
    entry.done.set();
    trim();
  }

  // The newest entry stays although it may exceed the budget; otherwise every read would load it again.
  void trim() {
    while (bytes_ > capacity_bytes_ && by_use_.size() > 1) erase(entries_.find(by_use_.front()));
  }

  typename Entries::iterator erase(typename Entries::iterator at) {
    bytes_ -= at->second->bytes;
    by_use_.erase(at->second->use);
    return entries_.erase(at);
  }

  std::uint64_t capacity_bytes_ = 0;
  SizeOf size_of_;
  std::uint64_t bytes_ = 0;
  Entries entries_;
  std::list<Key> by_use_;
};

}  // namespace dohle::broker
