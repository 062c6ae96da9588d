#include "fetcher_session.h"

#include <algorithm>

#include <base/collections.h>
#include <replication/push_protocol.h>

namespace dohle::replication {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;

FetcherSession::Entry* FetcherSession::find_wanted(const TopicIdPartition& id) {
  Entry* const entry = find_or_null(entries_, id);
  return entry != nullptr && entry->wanted ? entry : nullptr;
}

void FetcherSession::want(const TopicIdPartition& id, const FetchPosition& position, std::uint32_t limit) {
  Entry& entry = entries_[id];
  if (!entry.wanted) ++wanted_;
  entry = {.wanted = position, .limit = limit, .is_told = entry.is_told};
  changed_.insert(id);
}

void FetcherSession::offer(const TopicIdPartition& id, PushToken token) {
  if (Entry* const entry = find_wanted(id)) entry->token = token;
  repeat(id);
}

void FetcherSession::report_log_start(const TopicIdPartition& id, Offset log_start) {
  Entry* const entry = find_wanted(id);
  if (entry == nullptr || entry->wanted->log_start >= log_start) return;
  entry->wanted->log_start = log_start;
  repeat(id);
}

void FetcherSession::repeat(const TopicIdPartition& id) {
  if (find_wanted(id) != nullptr) changed_.insert(id);
}

std::vector<TopicIdPartition> FetcherSession::wanted_ids() const {
  std::vector<TopicIdPartition> ids;
  for (auto at = entries_.begin(); ids.size() < wanted_; ++at) {
    if (at->second.wanted) ids.push_back(at->first);
  }
  return ids;
}

void FetcherSession::leave(const TopicIdPartition& id) {
  const auto at = entries_.find(id);
  if (at == entries_.end() || !at->second.wanted) return;
  --wanted_;
  at->second.wanted.reset();
  if (at->second.is_told) {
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
  epoch_ = epoch_ == INT32_MAX ? 1 : epoch_ + 1;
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
      add(id, at->second, request);
      continue;
    }
    entries_.erase(at);
    auto& forgotten = request.forgotten_topics_data;
    if (forgotten.empty() || forgotten.back().topic_id != id.topic.uuid)
      forgotten.emplace_back().topic_id = id.topic.uuid;
    forgotten.back().partitions.push_back(id.partition);
  }
}

void FetcherSession::add(const TopicIdPartition& id, Entry& entry, FetchRequest& request) const {
  if (request.topics.empty() || request.topics.back().topic_id != id.topic.uuid) {
    request.topics.emplace_back().topic_id = id.topic.uuid;
  }
  auto& row = request.topics.back().partitions.emplace_back();
  row.partition = id.partition;
  row.current_leader_epoch = entry.wanted->leader_epoch.value();
  row.fetch_offset = entry.wanted->from.value();
  row.last_fetched_epoch = entry.wanted->last_epoch.value();
  row.log_start_offset = entry.wanted->log_start.value();
  row.partition_max_bytes = static_cast<std::int32_t>(std::min<std::int64_t>(partition_bytes_, entry.limit));
  if (entry.token != kNoPushToken) add_push_token(row.unknown_tags, entry.token);
  entry.is_position_sent = true;
  entry.is_told = true;
}

std::vector<FetcherSession::Given> FetcherSession::take(const FetchResponse& answer) {
  std::vector<Given> out;
  if (const auto error = protocol::error_code_from(answer.error_code); error != ErrorCode::kNone) {
    if (error == ErrorCode::kFetchSessionIdNotFound) session_id_ = 0;
    lose();
    return out;
  }
  for (const auto& topic : answer.responses) {
    for (const auto& data : topic.partitions) {
      const TopicIdPartition id{{topic.topic_id}, data.partition_index};
      const Entry* const entry = find_wanted(id);
      if (entry == nullptr || !entry->is_position_sent) continue;
      if (data.records && !data.records->empty()) served_last_ = id;
      out.push_back({.id = id, .asked = *entry->wanted, .data = &data});
    }
  }
  session_id_ = answer.session_id;
  // A leader without room for a session, or for one any longer, says 0.
  if (session_id_ == 0) lose();
  return out;
}

}  // namespace dohle::replication
