// RemoteStateCalls: sends one kind of share state request to the share coordinators of other brokers. One request for
// each broker and group is in flight at a time; the partitions that arrive meanwhile form the next one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include <coordinator/share/share_partition_key.h>
#include <coordinator/share/state_messages.h>
#include <replication/broker_peers.h>
#include <runtime/future.h>
#include <runtime/sync.h>

namespace dohle::broker {

// Makes `into` a write with the effect of both. Writes of different epochs may get different results, and stay apart.
[[nodiscard]] inline bool coalesce_state_writes(protocol::WriteShareGroupStateRequest::PartitionData& into,
                                                const protocol::WriteShareGroupStateRequest::PartitionData& write) {
  if (into.state_epoch != write.state_epoch || into.leader_epoch != write.leader_epoch) return false;
  std::tie(into.start_offset, into.delivery_complete_count) =
      std::max(std::pair(into.start_offset, into.delivery_complete_count),
               std::pair(write.start_offset, write.delivery_complete_count));
  into.state_batches.insert(into.state_batches.end(), write.state_batches.begin(), write.state_batches.end());
  return true;
}

template <typename Request>
class RemoteStateCalls {
 public:
  using Input = coordinator::StateInput<Request>;
  using Output = coordinator::StateResult<Request>;

  // `peers` and `gate` must outlive this object; requests in flight hold the gate.
  RemoteStateCalls(replication::BrokerPeers& peers, runtime::Gate& gate, runtime::Duration timeout)
      : peers_(peers), gate_(gate), timeout_(timeout) {}

  // One attempt. COORDINATOR_NOT_AVAILABLE if there is no response. `input` must outlive the future.
  [[nodiscard]] runtime::Future<Output> call(std::int32_t broker, const coordinator::SharePartitionKey& key,
                                             const Input& input) {
    const auto [queue, is_new] = queues_.try_emplace(std::pair(broker, key.group_id));
    auto future = queue->second.emplace_back(Call{key.topic_id, &input, {}}).result.future();
    if (is_new) runtime::spawn(drain(queue, gate_.enter()));
    return future;
  }

 private:
  struct Call {
    Uuid topic_id;
    const Input* input;
    runtime::Promise<Output> result;
  };
  // By broker and group. A queue exists while its drain() runs.
  using Queues = std::map<std::pair<std::int32_t, std::string>, std::vector<Call>>;
  // One partition of a request, and the calls that wait for it.
  struct Slot {
    Input input;
    std::vector<runtime::Promise<Output>> results;
  };
  using Slots = std::map<std::pair<Uuid, std::int32_t>, Slot>;

  runtime::Task<void> drain(Queues::iterator queue, runtime::Gate::Pass /*pass*/) {
    co_await runtime::yield();  // the caller's other partitions follow in this turn
    while (!queue->second.empty()) co_await send(queue->first.first, queue->first.second, take_slots(queue->second));
    queues_.erase(queue);
  }

  // A response has one result for each partition, so a second call for a partition stays in the queue.
  static Slots take_slots(std::vector<Call>& queue) {
    Slots slots;
    for (Call& call : std::exchange(queue, {})) {
      auto [slot, is_taken] = slots.try_emplace(std::pair(call.topic_id, call.input->partition));
      if (is_taken) {
        slot->second.input = *call.input;
      } else if constexpr (std::is_same_v<Request, protocol::WriteShareGroupStateRequest>) {
        is_taken = coalesce_state_writes(slot->second.input, *call.input);
      }
      if (is_taken) {
        slot->second.results.push_back(std::move(call.result));
      } else {
        queue.push_back(std::move(call));
      }
    }
    return slots;
  }

  runtime::Task<void> send(std::int32_t broker, std::string_view group_id, Slots slots) {
    Request request;
    request.group_id = Text::view(group_id);
    for (auto& [id, slot] : slots) {
      if (request.topics.empty() || request.topics.back().topic_id != id.first) {
        request.topics.emplace_back().topic_id = id.first;
      }
      request.topics.back().partitions.push_back(std::move(slot.input));
    }
    auto error = protocol::ErrorCode::kCoordinatorNotAvailable;
    if (const auto peer = peers_.to(broker)) {
      const auto reply = co_await peer->call(request, timeout_);
      if (reply) {
        complete(slots, reply->message);
        error = protocol::ErrorCode::kUnknownServerError;  // for partitions that the response lacks
      } else if (reply.error().code == Errc::kUnsupported) {
        error = protocol::ErrorCode::kUnsupportedVersion;
      }
    }
    for (auto& [id, slot] : slots) {
      for (auto& result : slot.results) result.try_set(coordinator::state_error<Request>(id.second, error));
    }
  }

  static void complete(Slots& slots, const Request::Response& response) {
    for (const auto& topic : response.results) {
      for (Output output : topic.partitions) {
        const auto slot = slots.find(std::pair(topic.topic_id, output.partition));
        if (slot == slots.end()) continue;
        // The decoded message is a view of the response's buffer.
        if (output.error_message) output.error_message = Text(output.error_message->str());
        for (auto& result : slot->second.results) result.try_set(output);
      }
    }
  }

  replication::BrokerPeers& peers_;
  runtime::Gate& gate_;
  const runtime::Duration timeout_;
  Queues queues_;
};

}  // namespace dohle::broker
