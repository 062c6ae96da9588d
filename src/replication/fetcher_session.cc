#include "fetcher_session.h"

#include <algorithm>

#include <base/check.h>
#include <base/collections.h>
#include <base/mark.h>
#include <replication/fetch_pipeline.h>

namespace dohle::replication {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;

void FetcherSession::want(const TopicIdPartition& id, const FetchPosition& position, std::optional<std::uint32_t> limit) {
  Entry& entry = entries_[id];
  if (!entry.wanted) ++wanted_;
  entry.wanted = position;
  entry.limit = limit;
  entry.positioned_by = kUnsent;
  changed_.insert(id);
}

void FetcherSession::acknowledge(const TopicIdPartition& id, const FetchPosition& position) {
  Entry* const entry = find_or_null(entries_, id);
  if (entry == nullptr || !entry->wanted || entry->wanted == position) return;
  if (position.from < entry->wanted->from) return;  // rows that share a flush may report it in any order
  // An acknowledgement overtakes the requests that wait at the leader, which must not include the one with the position.
  const bool follows_cursor = is_pipelined_ && entry->positioned_by <= last_settled_ &&
                              position.leader_epoch == entry->wanted->leader_epoch && position.from <= entry->cursor;
  if (!follows_cursor) entry->positioned_by = kUnsent;
  const Offset log_start = std::max(position.log_start, entry->wanted->log_start);
  entry->wanted = position;
  entry->wanted->log_start = log_start;
  changed_.insert(id);
}

void FetcherSession::report_log_start(const TopicIdPartition& id, Offset log_start) {
  Entry* const entry = find_or_null(entries_, id);
  if (entry == nullptr || !entry->wanted || entry->wanted->log_start >= log_start) return;
  entry->wanted->log_start = log_start;
  repeat(id);
}

void FetcherSession::repeat(const TopicIdPartition& id) {
  Entry* const entry = find_or_null(entries_, id);
  if (entry == nullptr || !entry->wanted) return;
  if (is_pipelined_ && !is_settled(entry->positioned_by)) entry->positioned_by = kUnsent;
  changed_.insert(id);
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
  DOHLE_CHECK(is_pipelined_ || last_settled_ == last_request_);
  ++last_request_;
  FetchRequest request;
  if (offers_pipeline_) {
    set_pipeline_flag(request.unknown_tags, is_pipelined_ ? PipelineFlag::kAccepted : PipelineFlag::kOffered);
  }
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
  row.partition_max_bytes = static_cast<std::int32_t>(std::min<std::int64_t>(partition_bytes_, entry.limit.value_or(UINT32_MAX)));
  if (is_pipelined_ && entry.positioned_by != kUnsent) {
    DOHLE_CHECK(entry.wanted->from <= entry.cursor);
    return set_pipeline_flag(row.unknown_tags, PipelineFlag::kAcknowledgement);
  }
  if (offers_pipeline_ && entry.limit) set_pipeline_flag(row.unknown_tags, PipelineFlag::kSingleRead);
  entry.positioned_by = last_request_;
  entry.cursor = entry.wanted->from;
  entry.is_told = true;
}

std::vector<FetcherSession::Given> FetcherSession::take(std::uint64_t request, const FetchResponse& answer) {
  std::vector<Given> out;
  const auto error = protocol::error_code_from(answer.error_code);
  if (error != ErrorCode::kNone || request != last_settled_ + 1) {
    if (lose(request) && error == ErrorCode::kFetchSessionIdNotFound) session_id_ = 0;
    return out;
  }
  for (const auto& topic : answer.responses) {
    for (const auto& data : topic.partitions) {
      const TopicIdPartition id{{topic.topic_id}, data.partition_index};
      Entry* const entry = find_or_null(entries_, id);
      if (entry != nullptr && entry->wanted && entry->positioned_by <= request) out.push_back(take_row(id, *entry, data));
    }
  }
  session_id_ = answer.session_id;
  // A leader without room for a session, or for one any longer, says 0.
  if (session_id_ == 0) {
    lose(request);
    return out;
  }
  last_settled_ = request;
  if (offers_pipeline_ && has_pipeline_flag(answer.unknown_tags, PipelineFlag::kAccepted)) is_pipelined_ = true;
  return out;
}

FetcherSession::Given FetcherSession::take_row(const TopicIdPartition& id, Entry& entry,
                                               const FetchResponse::PartitionData& data) {
  Given row{.id = id, .asked = *entry.wanted, .data = &data, .next = entry.cursor};
  row.asked.from = entry.cursor;
  if (data.error_code != 0 || data.diverging_epoch.epoch >= 0) {
    row.next = kNoOffset;
  } else if (data.records && !data.records->empty()) {
    served_last_ = id;
    const auto move = is_pipelined_ ? find_cursor_move(data.unknown_tags) : std::nullopt;
    // The partition appends records only if they were read at its log end.
    if (move) row.asked.from = move->from;
    row.next = move && move->from == entry.cursor && move->next > move->from ? move->next : kNoOffset;
    if (entry.wanted->from < entry.cursor) DOHLE_MARK("replication.received_while_flushing");
  }
  entry.cursor = row.next;
  if (row.next == kNoOffset) leave(id);
  return row;
}

bool FetcherSession::lose(std::uint64_t request) {
  if (request <= last_settled_) return false;
  last_settled_ = last_request_;
  epoch_ = 0;
  is_pipelined_ = false;
  return true;
}

}  // namespace dohle::replication
