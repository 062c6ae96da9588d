#include <replication/early_acks.h>

#include <algorithm>
#include <iterator>

namespace dohle::replication {

std::int64_t EarlyAcks::pin(const TopicId& topic) {
  const std::scoped_lock lock(mutex_);
  Topic& entry = topics_[topic];
  if (entry.pins++ == 0) entry.version = ++version_;
  return std::max(entry.version, retracted_version_);
}

void EarlyAcks::unpin(const TopicId& topic) {
  const std::scoped_lock lock(mutex_);
  if (--topics_.at(topic).pins > 0) return;
  topics_.erase(topic);
  ++version_;
}

bool EarlyAcks::has_pins() const {
  const std::scoped_lock lock(mutex_);
  return !topics_.empty();
}

void EarlyAcks::offer(const TopicIdPartition& partition) {
  const std::scoped_lock lock(mutex_);
  offers_.insert(partition);
}

void EarlyAcks::retract(const TopicIdPartition& partition) {
  const std::scoped_lock lock(mutex_);
  if (offers_.erase(partition) > 0) retracted_version_ = ++version_;
}

void EarlyAcks::set_logged(bool is_logged) {
  const std::scoped_lock lock(mutex_);
  is_logged_ = is_logged;
}

void EarlyAcks::add_to(metadata::DelayReport& report, std::int64_t logged_version) const {
  const std::scoped_lock lock(mutex_);
  report.has_early_acks = !topics_.empty();
  if (!is_logged_) return;
  metadata::EarlyAckTopics& list = report.early_ack_topics;
  list.version = version_;
  list.is_all = logged_version >= version_ || topics_.size() > metadata::EarlyAckTopics::kMaxTopics;
  if (!list.is_all) {
    for (const auto& [topic, entry] : topics_) list.topics.push_back(topic);
  }
  std::copy_n(offers_.begin(), std::min(offers_.size(), metadata::DelayReport::kMaxOffers),
              std::back_inserter(report.offers));
}

}  // namespace dohle::replication
