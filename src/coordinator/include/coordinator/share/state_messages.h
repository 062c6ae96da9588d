// The five requests for the state of share partitions (keys 83 to 87). They have one shape: a group, topics and their
// partitions; each response has a result with an error code for every partition.
#pragma once

#include <cstdint>
#include <string_view>

#include <protocol/error_code.h>
#include <protocol/messages/delete_share_group_state_request.h>
#include <protocol/messages/initialize_share_group_state_request.h>
#include <protocol/messages/read_share_group_state_request.h>
#include <protocol/messages/read_share_group_state_summary_request.h>
#include <protocol/messages/write_share_group_state_request.h>

namespace dohle::coordinator {

// The per-partition entries of a request and of its response.
template <typename Request>
using StateInput = Request::PartitionData;
template <typename Request>
using StateResult = Request::Response::PartitionResult;

// The result of a partition that failed. `message` must be a literal; by default it is the text of the error code.
template <typename Request>
[[nodiscard]] StateResult<Request> state_error(std::int32_t partition, protocol::ErrorCode error,
                                               std::string_view message = {}) {
  StateResult<Request> result;
  result.partition = partition;
  result.error_code = number(error);
  result.error_message = Text::view(message.empty() ? protocol::message(error) : message);
  return result;
}

// The response that reports `error` for every partition of the request.
template <typename Request>
[[nodiscard]] Request::Response state_error_response(const Request& request, protocol::ErrorCode error) {
  typename Request::Response response;
  for (const auto& topic : request.topics) {
    auto& topic_result = response.results.emplace_back();
    topic_result.topic_id = topic.topic_id;
    for (const auto& partition : topic.partitions) {
      topic_result.partitions.push_back(state_error<Request>(partition.partition, error));
    }
  }
  return response;
}

}  // namespace dohle::coordinator
