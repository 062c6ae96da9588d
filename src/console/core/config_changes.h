// ConfigChanges: an IncrementalAlterConfigs request.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <client/admin.h>

namespace dohle::console {

enum class ConfigResource : std::int8_t { kTopic = 2, kBroker = 4, kGroup = 32 };

class ConfigChanges {
 public:
  // Without a value the setting returns to its default. The changes of one resource are added one after the other.
  void add(ConfigResource type, std::string_view resource, std::string_view key, std::optional<std::string> value);
  // Fails with the first resource that was rejected.
  [[nodiscard]] runtime::Task<client::Answer<>> apply(client::Admin& admin) const;

 private:
  protocol::IncrementalAlterConfigsRequest request_;
};

// The error of one item of a response, with the broker's message if it has one.
[[nodiscard]] client::Answer<> check_error(std::int16_t code, const std::optional<Text>& message = {});

}  // namespace dohle::console
