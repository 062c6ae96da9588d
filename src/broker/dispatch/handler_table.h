// The table of APIs this broker serves: one row each. ApiVersions announces exactly these rows.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include <base/reader.h>

#include "dispatch/dispatcher.h"
#include "dispatch/handler_call.h"

namespace dohle::broker {

struct HandlerRow {
  std::int16_t api_key = 0;
  std::int16_t min_version = 0;
  std::int16_t max_version = 0;
  std::int16_t announced_min_version = 0;
  std::string_view request_name;
  std::unique_ptr<HandlerCall> (*decode)(Reader& body, std::int16_t version) = nullptr;
};

// Sorted by API key.
[[nodiscard]] std::span<const HandlerRow> handler_table();
// What ApiVersions announces for these rows.
[[nodiscard]] std::vector<AnnouncedApi> announced_apis();
// Null when the key is not served here.
[[nodiscard]] const HandlerRow* find_handler(std::int16_t api_key);

// `Rule` is one of dispatch/authorization.h.
template <typename Request, auto kHandle, typename Rule>
constexpr HandlerRow row(std::int16_t announced_min_version = Request::kMinVersion) {
  return {Request::kApiKey,      Request::kMinVersion, Request::kMaxVersion,
          announced_min_version, Request::kName,       &TypedHandlerCall<Request, kHandle, Rule>::decode};
}

}  // namespace dohle::broker
