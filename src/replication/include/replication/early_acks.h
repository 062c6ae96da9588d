// EarlyAcks: the broker's side of metadata::EarlyAckTopics. A leader pins its topic before it acknowledges early, and
// may do so once the metadata has a list with the pin's version. After a drain it offers its partition. Any shard may
// call it, and the changes reach the list as messages to its home shard.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include <base/ids.h>
#include <metadata/demotion.h>
#include <runtime/executor.h>

namespace dohle::replication {

class EarlyAcks {
 public:
  // The version to wait for; the highest value until the home shard has set it.
  using Pin = std::shared_ptr<const std::atomic<std::int64_t>>;

  // Before the other calls. Without it, they all have to come from one shard.
  void set_home(runtime::Executor& home) { home_ = &home; }

  // Each call needs its own unpin().
  [[nodiscard]] Pin pin(const TopicId& topic);
  void unpin(const TopicId& topic);
  [[nodiscard]] bool is_granted(const Pin& pin, std::int64_t logged_version) const {
    return !is_logged_ || logged_version >= *pin;
  }
  [[nodiscard]] bool has_pins() const { return pins_ > 0; }

  void offer(const TopicIdPartition& partition);
  // Later pins get a new version, so that the controller ignores a delayed report with the offer.
  void retract(const TopicIdPartition& partition);

  // Whether the active controller writes the lists to the metadata log. If it does not, pins are granted at once.
  void set_logged(bool is_logged) { is_logged_ = is_logged; }
  // Adds the list unless the metadata has it, and the offers. On the home shard.
  void add_to(metadata::DelayReport& report, std::int64_t logged_version) const;

 private:
  struct Topic {
    std::size_t pins = 0;
    std::int64_t version = 0;
  };
  void run_at_home(auto change);

  runtime::Executor* home_ = nullptr;
  std::atomic<bool> is_logged_ = false;
  std::atomic<std::size_t> pins_ = 0;
  std::int64_t version_ = 1;
  std::int64_t retracted_version_ = 0;
  std::map<TopicId, Topic> topics_;
  std::set<TopicIdPartition> offers_;
};

}  // namespace dohle::replication
