#include "fetcher_session.h"

#include <algorithm>

namespace dohle::replication {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;

void FetcherSession::want(const TopicIdPartition& id, const FetchPosition& position, std::uint32_t max_bytes) {
  Entry& entry = entries_[id];
  if (!entry.wanted) ++wanted_;
  entry.wanted = position;
  entry.max_bytes = static_cast<std::int32_t>(std::min<std::int64_t>(partition_bytes_, max_bytes));
  if (entry.told != entry.wanted) changed_.insert(id);
}

void FetcherSession::leave(const TopicIdPartition& id) {
  const auto at = entries_.find(id);
  if (at == entries_.end() || !at->second.wanted) return;
  --wanted_;
  at->second.wanted.reset();
  if (at->second.told) {
    changed_.insert(id);
  } else {
    changed_.erase(id);
    entries_.erase(at);
  }
}

FetchRequest FetcherSession::next_request() {
  FetchRequest request;
  request.session_id = session_id_;
  request.session_epoch = epoch_;
  if (epoch_ == 0) {
    tell_all(request);
  } else {
    tell_changes(request);
  }
  changed_.clear();
  return request;
}

void FetcherSession::tell_all(FetchRequest& request) {
  std::erase_if(entries_, [](const auto& entry) { return !entry.second.wanted; });
  const auto first = entries_.upper_bound(served_last_);
  for (auto at = first; at != entries_.end(); ++at) add(at->first, at->second, request);
  for (auto at = entries_.begin(); at != first; ++at) add(at->first, at->second, request);
}

void FetcherSession::tell_changes(FetchRequest& request) {
  for (const TopicIdPartition& id : changed_) {
    const auto at = entries_.find(id);
    if (at->second.wanted) {
      if (at->second.told != at->second.wanted) add(id, at->second, request);
      continue;
    }
    entries_.erase(at);
    auto& forgotten = request.forgotten_topics_data;
    if (forgotten.empty() || forgotten.back().topic_id != id.topic.uuid)
      forgotten.emplace_back().topic_id = id.topic.uuid;
    forgotten.back().partitions.push_back(id.partition);
  }
}

void FetcherSession::add(const TopicIdPartition& id, Entry& entry, FetchRequest& request) {
  if (request.topics.empty() || request.topics.back().topic_id != id.topic.uuid) {
    request.topics.emplace_back().topic_id = id.topic.uuid;
  }
  auto& row = request.topics.back().partitions.emplace_back();
  row.partition = id.partition;
  row.current_leader_epoch = entry.wanted->leader_epoch.value();
  row.fetch_offset = entry.wanted->from.value();
  row.last_fetched_epoch = entry.wanted->last_epoch.value();
  row.log_start_offset = entry.wanted->log_start.value();
  row.partition_max_bytes = entry.max_bytes;
  entry.told = entry.wanted;
}

std::vector<FetcherSession::Given> FetcherSession::take(const FetchResponse& answer) {
  std::vector<Given> out;
  const auto error = protocol::error_code_from(answer.error_code);
  if (error != ErrorCode::kNone) {
    lose();
    if (error == ErrorCode::kFetchSessionIdNotFound) session_id_ = 0;
    return out;
  }
  for (const auto& topic : answer.responses) {
    for (const auto& data : topic.partitions) {
      const TopicIdPartition id{{topic.topic_id}, data.partition_index};
      const auto at = entries_.find(id);
      if (at == entries_.end() || !at->second.wanted || at->second.told != at->second.wanted) continue;
      out.push_back({id, *at->second.told, &data});
      if (data.records && !data.records->empty()) served_last_ = id;
    }
  }
  // A leader without room for a session, or for one any longer, says 0.
  session_id_ = answer.session_id;
  const std::int32_t next = epoch_ == INT32_MAX ? 1 : epoch_ + 1;
  epoch_ = session_id_ == 0 ? 0 : next;
  return out;
}

void FetcherSession::lose() { epoch_ = 0; }

}  // namespace dohle::replication
