#include "share/share_state_client.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <base/backoff.h>
#include <base/topic_name.h>
#include <runtime/start_all.h>

#include "shard/auto_topic_creator.h"
#include "shard/broker_shard.h"
#include "share/remote_state_calls.h"
#include "share/request_limits.h"
#include "share/shard_share_coordinator.h"

namespace dohle::broker {

using coordinator::SharePartitionKey;
using coordinator::StateInput;
using coordinator::StateResult;
using protocol::ErrorCode;
using runtime::Task;

class ShareStateClient::Sender {
 public:
  Sender(BrokerShard& here, AutoTopicCreator& topic_creator,
         const runtime::PerShard<ShardShareCoordinator>& coordinators)
      : here_(here), topic_creator_(topic_creator), coordinators_(coordinators), peers_(here, "share-state") {}

  template <typename Request>
  Task<typename Request::Response> send(Request request) {
    if (stop_.stopped()) co_return coordinator::state_error_response(request, ErrorCode::kCoordinatorNotAvailable);
    const auto pass = gate_.enter();
    const auto deadline = here_.shard().clock().now() + kRetryFor;
    std::vector<Task<StateResult<Request>>> calls;
    std::vector<StateResult<Request>> results;
    for (const auto& topic : request.topics) {
      for (const auto& input : topic.partitions) {
        calls.push_back(
            call_with_retries<Request>({request.group_id.str(), topic.topic_id, input.partition}, input, deadline));
        if (calls.size() < kMaxConcurrentStateCalls) continue;
        auto done = co_await runtime::start_all(std::exchange(calls, {}));
        std::ranges::move(done, std::back_inserter(results));
      }
    }
    if (calls.size() == 1) {
      results.push_back(co_await std::move(calls.front()));  // the usual write, without the cost of a join
    } else {
      auto done = co_await runtime::start_all(std::move(calls));
      std::ranges::move(done, std::back_inserter(results));
    }
    typename Request::Response response;
    auto next = results.begin();
    for (const auto& topic : request.topics) {
      auto& topic_result = response.results.emplace_back();
      topic_result.topic_id = topic.topic_id;
      for (std::size_t i = 0; i < topic.partitions.size(); ++i) topic_result.partitions.push_back(std::move(*next++));
    }
    co_return response;
  }

  Task<void> stop() {
    stop_.stop();
    co_await peers_.close();
    co_await gate_.wait_empty();
  }

 private:
  // Kafka retries for about as long, but waits a second at first; a new leader is usually ready much sooner.
  static constexpr std::chrono::seconds kRetryFor{15};
  static constexpr std::chrono::milliseconds kFirstBackoff{10};
  static constexpr std::chrono::milliseconds kMaxBackoff{500};

  template <typename Request>
  Task<StateResult<Request>> call_with_retries(SharePartitionKey key, const StateInput<Request>& input,
                                               runtime::MonotonicTime deadline) {
    for (std::int64_t retries = 0;; ++retries) {
      ShardShareCoordinator& local = coordinators_.at(here_.index());
      const std::int32_t partition = local.partition_for(key);
      const std::optional<std::int32_t> leader = find_leader(partition);
      StateResult<Request> result;
      if (!leader) {
        result = coordinator::state_error<Request>(key.partition, ErrorCode::kCoordinatorNotAvailable);
      } else if (*leader == here_.broker().id().value()) {
        result = co_await local.execute<Request>(partition, key, input);
      } else {
        result = co_await static_cast<RemoteStateCalls<Request>&>(remote_).call(*leader, key, input);
      }
      if (!is_retriable(protocol::error_code_from(result.error_code), key)) co_return result;
      const auto backoff = exponential_backoff(kFirstBackoff, kMaxBackoff, retries);
      if (here_.shard().clock().now() >= deadline || !co_await runtime::sleep_for(backoff, &stop_)) co_return result;
    }
  }

  // Nothing while the partition has no leader. Has the topic created if it is missing.
  std::optional<std::int32_t> find_leader(std::int32_t partition) {
    const auto* topic = here_.image()->topics().find(kShareGroupStateTopic);
    if (topic == nullptr) {
      topic_creator_.create(std::string(kShareGroupStateTopic), {.from_this_node = true});
      return std::nullopt;
    }
    const auto* registration = topic->find(partition);
    if (registration == nullptr || !registration->has_leader()) return std::nullopt;
    return registration->leader;
  }

  [[nodiscard]] bool is_retriable(ErrorCode error, const SharePartitionKey& key) const {
    switch (error) {
      case ErrorCode::kCoordinatorNotAvailable:
      case ErrorCode::kCoordinatorLoadInProgress:
      case ErrorCode::kNotCoordinator:
        return true;
      case ErrorCode::kUnknownTopicOrPartition:  // the coordinator's metadata may be behind ours
        return here_.image()->topics().find(TopicIdPartition{TopicId{key.topic_id}, key.partition}) != nullptr;
      default:
        return false;
    }
  }

  template <typename... Requests>
  struct Remote : RemoteStateCalls<Requests>... {
    Remote(replication::BrokerPeers& peers, runtime::Gate& gate, runtime::Duration timeout)
        : RemoteStateCalls<Requests>(peers, gate, timeout)... {}
  };

  BrokerShard& here_;
  AutoTopicCreator& topic_creator_;
  const runtime::PerShard<ShardShareCoordinator>& coordinators_;
  replication::BrokerPeers peers_;
  runtime::StopSource stop_;
  runtime::Gate gate_;
  Remote<protocol::InitializeShareGroupStateRequest, protocol::ReadShareGroupStateRequest,
         protocol::WriteShareGroupStateRequest, protocol::DeleteShareGroupStateRequest,
         protocol::ReadShareGroupStateSummaryRequest>
      remote_{peers_, gate_, std::chrono::milliseconds(here_.broker().settings().request_timeout_ms)};
};

ShareStateClient::ShareStateClient(BrokerShard& here, AutoTopicCreator& topic_creator,
                                   const runtime::PerShard<ShardShareCoordinator>& coordinators)
    : sender_(std::make_unique<Sender>(here, topic_creator, coordinators)) {}

ShareStateClient::~ShareStateClient() = default;

Task<protocol::InitializeShareGroupStateResponse> ShareStateClient::initialize(
    protocol::InitializeShareGroupStateRequest request) {
  return sender_->send(std::move(request));
}

Task<protocol::ReadShareGroupStateResponse> ShareStateClient::read(protocol::ReadShareGroupStateRequest request) {
  return sender_->send(std::move(request));
}

Task<protocol::WriteShareGroupStateResponse> ShareStateClient::write(protocol::WriteShareGroupStateRequest request) {
  return sender_->send(std::move(request));
}

Task<protocol::DeleteShareGroupStateResponse> ShareStateClient::remove(protocol::DeleteShareGroupStateRequest request) {
  return sender_->send(std::move(request));
}

Task<protocol::ReadShareGroupStateSummaryResponse> ShareStateClient::read_summary(
    protocol::ReadShareGroupStateSummaryRequest request) {
  return sender_->send(std::move(request));
}

Task<void> ShareStateClient::stop() { return sender_->stop(); }

}  // namespace dohle::broker
