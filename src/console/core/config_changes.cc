#include "core/config_changes.h"

#include <utility>

namespace dohle::console {

client::Answer<> check_error(std::int16_t code, const std::optional<Text>& message) {
  if (code == 0) return {};
  return client::failure(code, message ? message->str() : "");
}

void ConfigChanges::add(ConfigResource type, std::string_view resource, std::string_view key,
                        std::optional<std::string> value) {
  constexpr std::int8_t kSet = 0;
  constexpr std::int8_t kDelete = 1;
  auto& resources = request_.resources;
  const auto code = static_cast<std::int8_t>(type);
  if (resources.empty() || resources.back().resource_type != code || resources.back().resource_name.get() != resource) {
    resources.emplace_back().resource_type = code;
    resources.back().resource_name = resource;
  }
  auto& config = resources.back().configs.emplace_back();
  config.name = key;
  config.config_operation = value ? kSet : kDelete;
  config.value = std::move(value);
}

runtime::Task<client::Answer<>> ConfigChanges::apply(client::Admin& admin) const {
  DOHLE_CO_ASSIGN(const auto replies, co_await admin.incremental_alter_configs(request_));
  for (const auto& reply : replies) {
    for (const auto& result : reply->responses) DOHLE_CO_TRY(check_error(result.error_code, result.error_message));
  }
  co_return client::Answer<>{};
}

}  // namespace dohle::console
