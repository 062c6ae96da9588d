// Recognizes a mistake in the name of a server setting, which would silently leave the default in effect.
#pragma once

#include <string_view>

#include <base/result.h>
#include <broker/config/server_config.h>

namespace dohle::broker::config {

// The server setting that an unknown `key` was meant to be; empty if there is none. The name may have a typing error,
// another unit, its words in another order or one word missing, or be that of the topic setting. Real settings of
// clients, plug-ins, other distributions and earlier Kafka releases are never mistakes.
[[nodiscard]] std::string_view intended_setting(std::string_view key);

// Fails with kInvalidConfig, and names the intended setting, if the entry is a mistake that changes what the node does.
[[nodiscard]] Result<> check_spelling(const Values& server, std::string_view key, std::string_view text);

}  // namespace dohle::broker::config
