// What the REST face answers, as Kafka's workers do: JSON, and {"error_code":...,"message":...} for what goes wrong.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include <connect/json_text.h>
#include <http/message.h>

namespace dohle::connect {

inline constexpr std::string_view kVersion = "4.4.0";  // of Kafka, as which this worker behaves

struct Reply {
  int status = 200;
  std::optional<Value> body = {};
  std::string location = {};
};
// Runs on a thread that may block.
using Action = std::function<Reply(const http::Request&)>;

[[nodiscard]] inline Reply refusal(int status, std::string_view why) {
  return {status, object({{"error_code", status}, {"message", why}})};
}

// `status` without a body, or 500 with the error.
[[nodiscard]] inline Reply outcome_reply(const Result<>& done, int status) {
  return done ? Reply{.status = status} : refusal(500, done.error().message);
}

}  // namespace dohle::connect
