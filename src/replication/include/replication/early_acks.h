// EarlyAcks: the broker's side of metadata::EarlyAckTopics. A leader pins its topic before it acknowledges early, and
// may do so once the metadata has a list with the pin's version. After a drain it offers its partition. Any shard.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <set>

#include <base/ids.h>
#include <metadata/demotion.h>

namespace dohle::replication {

class EarlyAcks {
 public:
  // Returns the version to wait for. Each call needs its own unpin().
  [[nodiscard]] std::int64_t pin(const TopicId& topic);
  void unpin(const TopicId& topic);
  [[nodiscard]] bool is_granted(std::int64_t pin, std::int64_t logged_version) const {
    return !is_logged_ || logged_version >= pin;
  }
  [[nodiscard]] bool has_pins() const;

  void offer(const TopicIdPartition& partition);
  // Later pins get a new version, so that the controller ignores a delayed report with the offer.
  void retract(const TopicIdPartition& partition);

  // Whether the active controller writes the lists to the metadata log. If it does not, pins are granted at once.
  void set_logged(bool is_logged);
  // Adds the list unless the metadata has it, and the offers.
  void add_to(metadata::DelayReport& report, std::int64_t logged_version) const;

 private:
  struct Topic {
    std::size_t pins = 0;
    std::int64_t version = 0;
  };

  mutable std::mutex mutex_;
  std::atomic<bool> is_logged_ = false;
  std::int64_t version_ = 1;
  std::int64_t retracted_version_ = 0;
  std::map<TopicId, Topic> topics_;
  std::set<TopicIdPartition> offers_;
};

}  // namespace dohle::replication
