// Creates the topics of the worker and of its tasks.
#pragma once

#include <chrono>

#include "api/clients.h"

namespace dohle::connect {

// Succeeds if the topic exists afterwards. Fails with kCancelled after an interruption.
[[nodiscard]] inline Result<> ensure_topic(kafka::Admin& admin, const kafka::NewTopic& topic,
                                           runtime::Cancellation& interruption) {
  auto call = admin.create_topic(topic);
  while (!call.is_ready()) {
    if (interruption.wait(std::chrono::milliseconds(5))) return fail(Errc::kCancelled, "the task is stopping");
  }
  const auto created = call.get();
  if (created || created.error().code == kafka::ErrorCode::kTopicAlreadyExists) return {};
  // The brokers deny a principal without Create even if the topic exists.
  const bool is_denied = created.error().code == kafka::ErrorCode::kTopicAuthorizationFailed;
  if (is_denied && wait_for(admin.describe_topic(topic.name), interruption)) return {};
  return fail(error_of(created.error()));
}

}  // namespace dohle::connect
