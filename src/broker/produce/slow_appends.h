// SlowAppends: keeps the order of a connection's appends to a partition while one of them has to wait: for a slow disk,
// or for its validation in slices. Others pass by. One shard.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <utility>

#include <base/ids.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::broker {

class SlowAppends {
 public:
  using Key = std::pair<const void*, TopicIdPartition>;  // connection, partition

  // A place in the row; the next one goes on when it is given up.
  class Turn {
   public:
    Turn(SlowAppends& all, Key key, runtime::Mutex::Hold hold) : all_(all), key_(key), hold_(std::move(hold)) {}
    ~Turn() {
      hold_.reset();
      if (!all_.rows_.at(key_).is_held()) all_.rows_.erase(key_);
    }

   private:
    SlowAppends& all_;
    Key key_;
    std::optional<runtime::Mutex::Hold> hold_;
  };

  // Whether appends of this key have to queue.
  [[nodiscard]] bool has(const Key& key) const { return !rows_.empty() && rows_.contains(key); }
  // Takes a place in the row before the first wait.
  [[nodiscard]] runtime::Task<std::unique_ptr<Turn>> turn(Key key) {
    auto hold = co_await rows_[key].lock();
    co_return std::make_unique<Turn>(*this, key, std::move(hold));
  }

 private:
  std::map<Key, runtime::Mutex> rows_;  // only those that are held
};

}  // namespace dohle::broker
