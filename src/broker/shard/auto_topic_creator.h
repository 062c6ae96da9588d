// Creates topics that clients name before they exist (auto.create.topics.enable), and the internal topics on first use.
// One per shard; asks the controller in the background, once per name at a time.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include <metadata/controller_channel.h>
#include <protocol/messages/create_topics_request.h>
#include <runtime/clock.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::security {
class AuditLog;
}  // namespace dohle::security

namespace dohle::broker {

struct InternalTopicShape {
  std::int32_t partitions = -1;
  std::int16_t replication_factor = -1;
  std::vector<std::pair<std::string, std::string>> configs;
};

class AutoTopicCreator {
 public:
  // `shape` says how a topic of that name is to be made; ordinary topics get the controller's defaults.
  AutoTopicCreator(metadata::ControllerChannel& controller, std::function<InternalTopicShape(std::string_view)> shape,
                   std::int32_t timeout_ms, security::AuditLog* audit_log = nullptr)
      : controller_(controller), shape_(std::move(shape)), timeout_ms_(timeout_ms), audit_log_(audit_log) {}

  // The controller authorizes `requester`; its api_version is ignored.
  void create(std::string name, metadata::ControllerRequestContext requester);
  // The same for the internal topics of a streams group. A topic that fails is skipped for `backoff`. Returns the
  // failures of earlier attempts, as "topic (reason), ...", or an empty string. `clock` must outlive this object.
  [[nodiscard]] std::string create_for_streams(std::vector<protocol::CreateTopicsRequest::CreatableTopic> topics,
                                               metadata::ControllerRequestContext requester,
                                               const runtime::Clock& clock, runtime::Duration backoff);
  // Waits for running requests, and starts no more.
  [[nodiscard]] runtime::Task<void> close();

 private:
  struct Failure {
    std::string reason;
    runtime::MonotonicTime expires;
  };
  using OnFailure = std::function<void(const Text& topic, std::string_view reason)>;
  runtime::Task<void> send(protocol::CreateTopicsRequest request, metadata::ControllerRequestContext requester,
                           OnFailure on_failure = {});

  metadata::ControllerChannel& controller_;
  std::function<InternalTopicShape(std::string_view)> shape_;
  std::int32_t timeout_ms_;
  security::AuditLog* audit_log_;
  std::set<std::string> in_flight_;
  std::map<std::string, Failure> streams_failures_;
  bool is_closed_ = false;
  runtime::Gate gate_;
};

}  // namespace dohle::broker
