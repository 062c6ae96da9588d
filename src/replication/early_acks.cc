#include <replication/early_acks.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace dohle::replication {

void EarlyAcks::run_at_home(auto change) {
  if (home_ == nullptr || home_->is_current()) {
    change();
  } else {
    home_->post(std::move(change));
  }
}

EarlyAcks::Pin EarlyAcks::pin(const TopicId& topic) {
  auto version = std::make_shared<std::atomic<std::int64_t>>(INT64_MAX);
  ++pins_;
  run_at_home([this, topic, version] {
    Topic& entry = topics_[topic];
    if (entry.pins++ == 0) entry.version = ++version_;
    *version = std::max(entry.version, retracted_version_);
  });
  return version;
}

void EarlyAcks::unpin(const TopicId& topic) {
  --pins_;
  run_at_home([this, topic] {
    if (--topics_.at(topic).pins > 0) return;
    topics_.erase(topic);
    ++version_;
  });
}

void EarlyAcks::offer(const TopicIdPartition& partition) {
  run_at_home([this, partition] { offers_.insert(partition); });
}

void EarlyAcks::retract(const TopicIdPartition& partition) {
  run_at_home([this, partition] {
    if (offers_.erase(partition) > 0) retracted_version_ = ++version_;
  });
}

void EarlyAcks::add_to(metadata::DelayReport& report, std::int64_t logged_version) const {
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
