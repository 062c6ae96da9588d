#include "shard/auto_topic_creator.h"

#include <utility>

#include <base/log.h>
#include <fmt/format.h>
#include <protocol/error_code.h>
#include <protocol/messages/create_topics_response.h>

#include "audit/change_events.h"

namespace dohle::broker {

void AutoTopicCreator::create(std::string name, metadata::ControllerRequestContext requester) {
  if (!in_flight_.insert(name).second) return;
  const InternalTopicShape shape = shape_(name);
  protocol::CreateTopicsRequest request;
  request.timeout_ms = timeout_ms_;
  auto& topic = request.topics.emplace_back();
  topic.name = Text(name);
  topic.num_partitions = shape.partitions;
  topic.replication_factor = shape.replication_factor;
  for (const auto& [key, value] : shape.configs) topic.configs.push_back({.name = key, .value = value});
  runtime::spawn(send(std::move(request), std::move(requester)));
}

std::string AutoTopicCreator::create_for_streams(std::vector<protocol::CreateTopicsRequest::CreatableTopic> topics,
                                                 metadata::ControllerRequestContext requester,
                                                 const runtime::Clock& clock, runtime::Duration backoff) {
  constexpr std::size_t kMaxReported = 3;
  constexpr std::int32_t kTimeoutMs = 30'000;
  std::erase_if(streams_failures_, [now = clock.now()](const auto& entry) { return entry.second.expires <= now; });
  protocol::CreateTopicsRequest request;
  request.timeout_ms = kTimeoutMs;
  std::string report;
  std::size_t failed = 0;
  for (auto& topic : topics) {
    const std::string name = topic.name.str();
    if (const auto at = streams_failures_.find(name); at != streams_failures_.end()) {
      if (++failed <= kMaxReported)
        report += fmt::format("{}{} ({})", failed == 1 ? "" : ", ", name, at->second.reason);
    } else if (in_flight_.insert(name).second) {
      request.topics.push_back(std::move(topic));
    }
  }
  const auto remember = [this, &clock, backoff](const Text& topic, std::string_view reason) {
    streams_failures_[topic.str()] = {std::string(reason), clock.now() + backoff};
  };
  runtime::spawn(send(std::move(request), std::move(requester), remember));
  if (failed > kMaxReported) report += fmt::format(" and {} more", failed - kMaxReported);
  return report;
}

runtime::Task<void> AutoTopicCreator::send(protocol::CreateTopicsRequest request,
                                           metadata::ControllerRequestContext requester, OnFailure on_failure) {
  if (is_closed_ || request.topics.empty()) co_return;
  const auto pass = gate_.enter();
  requester.api_version = protocol::CreateTopicsRequest::kMaxVersion;
  const auto response = co_await controller_.send(request, requester);
  audit_automatic_creation(audit_log_, requester, request, response ? &*response : nullptr);
  for (const auto& topic : request.topics) {
    in_flight_.erase(topic.name.str());
    if (response) continue;
    log::warn("broker", "Creating topic {} on first use failed: {}", topic.name.get(), response.error().message);
    if (on_failure) on_failure(topic.name, response.error().message);
  }
  if (!response) co_return;
  for (const auto& result : response->topics) {
    const auto error = static_cast<protocol::ErrorCode>(result.error_code);
    if (error == protocol::ErrorCode::kNone || error == protocol::ErrorCode::kTopicAlreadyExists) continue;
    log::warn("broker", "Creating topic {} on first use failed: {} {}", result.name.get(), protocol::name(error),
              result.error_message ? result.error_message->get() : std::string_view());
    if (on_failure) on_failure(result.name, result.error_message ? result.error_message->get() : protocol::name(error));
  }
}

runtime::Task<void> AutoTopicCreator::close() {
  is_closed_ = true;
  return gate_.wait_empty();
}

}  // namespace dohle::broker
