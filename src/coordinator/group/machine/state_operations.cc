#include "group/machine/state_operations.h"

#include <cstdint>
#include <set>
#include <utility>

#include <base/log.h>

#include "group/machine/run_decision.h"
#include "group/request_text.h"

namespace dohle::coordinator::share {

using protocol::ErrorCode;
using runtime::Task;

namespace {

// Of the partitions of one topic in a response of the share coordinators.
template <typename TopicResult>
ErrorCode first_error(const TopicResult& topic) {
  for (const auto& partition : topic.partitions) {
    if (partition.error_code != 0) return protocol::error_code_from(partition.error_code);
  }
  return ErrorCode::kNone;
}

template <typename TopicResult>
ErrorCode first_error(const std::vector<TopicResult>& topics) {
  for (const TopicResult& topic : topics) {
    if (const ErrorCode error = first_error(topic); error != ErrorCode::kNone) return error;
  }
  return ErrorCode::kNone;
}

Partitions successes_of(const protocol::InitializeShareGroupStateResponse& response) {
  Partitions out;
  for (const auto& topic : response.results) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code == 0) out[topic.topic_id].insert(partition.partition);
    }
  }
  return out;
}

void copy_errors(const protocol::InitializeShareGroupStateResponse& from,
                 protocol::AlterShareGroupOffsetsResponse& to) {
  std::map<std::pair<Uuid, std::int32_t>, const protocol::InitializeShareGroupStateResponse::PartitionResult*> results;
  for (const auto& topic : from.results) {
    for (const auto& partition : topic.partitions) results[{topic.topic_id, partition.partition}] = &partition;
  }
  for (auto& topic : to.responses) {
    for (auto& row : topic.partitions) {
      const auto at = results.find({topic.topic_id, row.partition_index});
      if (at == results.end() || at->second->error_code == 0) continue;
      row.error_code = at->second->error_code;
      row.error_message = optional_string(at->second->error_message);
    }
  }
}

}  // namespace

Task<StateOperations::GroupLock> StateOperations::lock(std::string group_id) {
  const auto at = locks_.try_emplace(std::move(group_id)).first;
  std::shared_ptr<runtime::Mutex> mutex = at->second.lock();
  if (mutex == nullptr) {
    mutex.reset(new runtime::Mutex, [this, at](const runtime::Mutex* unused) {
      locks_.erase(at);
      delete unused;
    });
    at->second = mutex;
  }
  auto hold = co_await mutex->lock();
  co_return GroupLock{std::move(mutex), std::move(hold)};
}

Task<void> StateOperations::initialize(std::string group_id) {
  const auto locked = co_await lock(group_id);
  const auto request = co_await runtime_.run(
      [&](Turn& turn) -> Decision<InitializeRequest> { return machine_.share().begin_initialization(turn, group_id); });
  if (!request || request->topics.empty()) co_return;
  const auto response = co_await persister_.initialize(*request);
  Partitions succeeded = successes_of(response);
  // A topic succeeds as a whole. If only some partitions did, the next attempt would take the others for added ones.
  for (const auto& topic : response.results) {
    if (first_error(topic) != ErrorCode::kNone) succeeded.erase(topic.topic_id);
  }
  const auto finished =
      co_await runtime_.run([&](Turn& turn) { machine_.share().finish_initialization(turn, *request, succeeded); });
  const ErrorCode error = finished ? first_error(response.results) : finished.error();
  if (error == ErrorCode::kNone) co_return;
  log::info("coordinator", "share group {}: could not initialize share partitions, will retry: {}", group_id,
            protocol::name(error));
}

Task<GroupResult<protocol::AlterShareGroupOffsetsResponse>> StateOperations::alter_offsets(
    const protocol::AlterShareGroupOffsetsRequest& request) {
  const auto locked = co_await lock(request.group_id.str());
  auto begun =
      co_await run_decision(runtime_, [&](Turn& turn) { return machine_.share().begin_alteration(turn, request); });
  if (!begun) co_return std::unexpected(std::move(begun.error()));
  if (begun->request.topics.empty()) co_return std::move(begun->response);
  const auto response = co_await persister_.initialize(begun->request);
  // The response waits for this record: without it, the next member would initialize a new partition again.
  const auto finished = co_await runtime_.run(
      [&](Turn& turn) { machine_.share().finish_initialization(turn, begun->request, successes_of(response)); });
  if (!finished) co_return refuse(operation_error(finished.error()));
  copy_errors(response, begun->response);
  co_return std::move(begun->response);
}

Task<GroupResult<protocol::DeleteShareGroupOffsetsResponse>> StateOperations::delete_offsets(
    const protocol::DeleteShareGroupOffsetsRequest& request) {
  const auto locked = co_await lock(request.group_id.str());
  auto begun = co_await run_decision(runtime_,
                                     [&](Turn& turn) { return machine_.share().begin_offset_deletion(turn, request); });
  if (!begun) co_return std::unexpected(std::move(begun.error()));
  if (begun->request.topics.empty()) co_return std::move(begun->response);
  const auto response = co_await persister_.remove(begun->request);

  protocol::DeleteShareGroupOffsetsResponse out;
  auto& failed = begun->response.responses;
  std::set<Uuid> succeeded;
  for (const auto& topic : response.results) {
    const ErrorCode error = first_error(topic);
    auto& row = (error == ErrorCode::kNone ? out.responses : failed).emplace_back();
    row.topic_name = Text(begun->names.at(topic.topic_id));
    row.topic_id = topic.topic_id;
    row.error_code = number(error);
    if (error == ErrorCode::kNone) {
      succeeded.insert(topic.topic_id);
    } else {
      row.error_message = Text(protocol::message(error));
    }
  }
  out.responses.insert(out.responses.end(), failed.begin(), failed.end());
  const auto finished = co_await runtime_.run(
      [&](Turn& turn) { machine_.share().finish_offset_deletion(turn, request.group_id, succeeded); });
  if (!finished) co_return refuse(operation_error(finished.error()));
  co_return out;
}

Task<ErrorCode> StateOperations::delete_group(std::string group_id) {
  const auto locked = co_await lock(group_id);
  const auto request = co_await run_decision(
      runtime_, [&](Turn& turn) { return machine_.share().begin_group_deletion(turn, group_id); });
  if (!request) co_return request.error().code;
  if (!request->topics.empty()) {
    const auto response = co_await persister_.remove(*request);
    if (const ErrorCode error = first_error(response.results); error != ErrorCode::kNone) co_return error;
  }
  // A member may have joined meanwhile. The group stays then, and its partitions are initialized again.
  const auto deleted =
      co_await runtime_.run([&](Turn& turn) -> Decision<ErrorCode> { return machine_.delete_group(turn, group_id); });
  co_return deleted ? *deleted : operation_error(deleted.error());
}

}  // namespace dohle::coordinator::share
