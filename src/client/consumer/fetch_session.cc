#include "consumer/fetch_session.h"

#include <utility>

namespace dohle::client {

using protocol::ErrorCode;

bool FetchSession::is_outdated(ErrorCode code) {
  return code == ErrorCode::kFetchSessionIdNotFound || code == ErrorCode::kInvalidFetchSessionEpoch ||
         code == ErrorCode::kFetchSessionTopicIdError;
}

void FetchSession::shorten(protocol::FetchRequest& request) {
  request.session_id = id_;
  request.session_epoch = epoch_;
  std::map<Key, Partition> wanted;
  for (auto& topic : request.topics) {
    std::erase_if(topic.partitions, [&](const Partition& partition) {
      const Key key{topic.topic_id, topic.topic.str(), partition.partition};
      const auto known = known_.find(key);
      const bool is_known = epoch_ != kInitialEpoch && known != known_.end() && known->second == partition;
      wanted.emplace(key, partition);
      return is_known;
    });
  }
  std::erase_if(request.topics, [](const auto& topic) { return topic.partitions.empty(); });
  for (const auto& [key, partition] : std::exchange(known_, std::move(wanted))) {
    if (epoch_ == kInitialEpoch || known_.contains(key)) continue;
    auto& forgotten = request.forgotten_topics_data.emplace_back();
    forgotten.topic_id = std::get<Uuid>(key);
    forgotten.topic = Text(std::get<std::string>(key));
    forgotten.partitions.push_back(partition.partition);
  }
}

void FetchSession::take_answer(const protocol::FetchResponse& response) {
  const auto code = protocol::error_code_from(response.error_code);
  if (code != ErrorCode::kNone) {
    if (code == ErrorCode::kFetchSessionIdNotFound) id_ = 0;
    epoch_ = kInitialEpoch;
    return;
  }
  // 0: the node has no room for a session, or has ended it.
  id_ = response.session_id;
  epoch_ = id_ == 0 ? kInitialEpoch : epoch_ == INT32_MAX ? 1 : epoch_ + 1;
}

}  // namespace dohle::client
