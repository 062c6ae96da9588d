// What must hold across several settings of a node.
#pragma once

#include <base/result.h>
#include <broker/config/server_config.h>
#include <fmt/format.h>

namespace dohle::broker::config {

[[nodiscard]] Result<> check_across(const ServerConfig& config);
// The part of it that is about consumer and streams groups.
[[nodiscard]] Result<> check_groups(const Values& values);

// The short name of a consumer assignor. Kafka's own may also be named by their classes.
[[nodiscard]] std::string assignor_name(std::string_view configured);

template <typename... Args>
[[nodiscard]] std::unexpected<Error> invalid(fmt::format_string<Args...> format, Args&&... args) {
  return fail(Errc::kInvalidConfig, fmt::format(format, std::forward<Args>(args)...));
}
// The error for a value that breaks a rule.
[[nodiscard]] std::unexpected<Error> must_be(std::string_view name, const auto& value, std::string_view rule) {
  return invalid("'{}' for configuration {} is not allowed; it must be {}", value, name, rule);
}
// The same for a rule about another setting, such as "at most" `other`.
[[nodiscard]] inline std::unexpected<Error> must_be(std::string_view name, std::int64_t value,
                                                    std::string_view relation, std::string_view other,
                                                    std::int64_t other_value) {
  return must_be(name, value, fmt::format("{} {}, which is {}", relation, other, other_value));
}

}  // namespace dohle::broker::config
