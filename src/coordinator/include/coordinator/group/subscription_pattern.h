// The regular expression of a subscription (KIP-848), which has RE2's syntax.
#pragma once

#include <optional>
#include <string_view>

namespace dohle::coordinator {

// Why the coordinator rejects `pattern`, in Kafka's words; no value if it is valid. The result is a static string.
[[nodiscard]] std::optional<std::string_view> subscription_pattern_error(std::string_view pattern);

}  // namespace dohle::coordinator
