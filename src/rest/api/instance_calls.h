// What the routes of consumer instances and share consumer instances have in common.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "api/call.h"

namespace dohle::rest {

inline constexpr const char* kInstanceShape = R"({"instance_id": "string", "base_uri": "string"})";

// Creates an instance with the body's `name`, `format` and `key.format`, of the kind that the route's path says.
[[nodiscard]] Handled create_instance(Call& call, std::function<std::shared_ptr<Instance>()> make);
[[nodiscard]] Handled describe_instance(Call& call);
[[nodiscard]] Handled delete_instance(Call& call);

// Runs `handler` with a lease on the instance in the path, or forwards the request to the proxy that has it.
[[nodiscard]] Handled call_instance(Call& call, std::function<Handled(const Instances::Lease&)> handler);
template <typename T>
[[nodiscard]] std::function<Handled(Call&)> on_instance(Handled (*handler)(Call&, T&)) {
  return [handler](Call& call) {
    return call_instance(call,
                         [&call, handler](const Instances::Lease& lease) { return handler(call, lease.as<T>()); });
  };
}

// The user to whom the caller's instances belong.
[[nodiscard]] const std::string& instance_owner(const Call& call);
// From an object with `topic` and `partition`.
[[nodiscard]] TopicPartition partition_in(const Json& object);
[[nodiscard]] Json partition_json(const TopicPartition& partition);
// The body's `topics`. Fails for an invalid name.
[[nodiscard]] Outcome<std::vector<std::string>> topics_in_body(const Call& call);

}  // namespace dohle::rest
