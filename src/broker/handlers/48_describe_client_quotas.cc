// DescribeClientQuotas (48): the quotas of the entities that a filter lets through (KIP-546).
#include <algorithm>
#include <array>
#include <string_view>

#include <fmt/format.h>

#include <metadata/error_responses.h>
#include <protocol/messages/describe_client_quotas_request.h>

#include "handlers/handlers.h"

namespace dohle::broker {
namespace {

using protocol::DescribeClientQuotasRequest;
using protocol::DescribeClientQuotasResponse;
using protocol::ErrorCode;
using Component = DescribeClientQuotasRequest::ComponentData;

// Component's match types.
constexpr std::int8_t kExact = 0;
constexpr std::int8_t kDefault = 1;
constexpr std::int8_t kAny = 2;

constexpr std::string_view kIp = "ip";
constexpr std::array<std::string_view, 3> kTypes = {"user", "client-id", kIp};

metadata::ApiError check(const DescribeClientQuotasRequest& request) {
  std::size_t addresses = 0;
  for (std::size_t i = 0; i < request.components.size(); ++i) {
    const Component& component = request.components[i];
    const std::string_view type = component.entity_type;
    if (type.empty()) return {ErrorCode::kInvalidRequest, "An entity type is empty."};
    const auto before = request.components.begin() + static_cast<std::ptrdiff_t>(i);
    if (std::any_of(request.components.begin(), before, [&](const auto& other) { return other.entity_type == type; })) {
      return {ErrorCode::kInvalidRequest, fmt::format("Duplicate entity type '{}'.", type)};
    }
    if (std::ranges::find(kTypes, type) == kTypes.end()) {
      return {ErrorCode::kUnsupportedVersion,
              fmt::format("Unknown entity type '{}'; valid types are user, client-id and ip.", type)};
    }
    if (component.match_type < kExact || component.match_type > kAny) {
      return {ErrorCode::kInvalidRequest, fmt::format("Unknown match type {}.", component.match_type)};
    }
    if ((component.match_type == kExact) != component.match.has_value()) {
      return {ErrorCode::kInvalidRequest,
              "A name is required for an exact match, and not allowed for other match types."};
    }
    addresses += type == kIp ? 1 : 0;
  }
  if (addresses > 0 && request.components.size() > 1) {
    return {ErrorCode::kInvalidRequest, "IP quotas cannot be combined with users or client ids."};
  }
  return {};
}

bool matches(const Component& component, const metadata::QuotaEntity& entity) {
  const auto at = std::ranges::find(entity, component.entity_type.get(), &metadata::QuotaEntity::value_type::first);
  if (at == entity.end()) return false;
  if (component.match_type == kAny) return true;
  return component.match_type == kDefault ? !at->second : at->second && component.match->get() == *at->second;
}

bool lets_through(const DescribeClientQuotasRequest& request, const metadata::QuotaEntity& entity) {
  if (request.strict && request.components.size() != entity.size()) return false;
  return std::ranges::all_of(request.components, [&](const Component& one) { return matches(one, entity); });
}

}  // namespace

Answer<DescribeClientQuotasResponse> handle_describe_client_quotas(RequestContext& ctx,
                                                                   const DescribeClientQuotasRequest& request) {
  DescribeClientQuotasResponse out;
  if (const auto error = check(request); error.failed()) {
    metadata::set_error(out, error);
    out.entries.reset();
    co_return out;
  }
  const auto image = ctx.here.image();
  const metadata::QuotaEntity* last = nullptr;  // what an entity has stands together
  for (const auto& [key, value] : image->security().client_quotas) {
    if (!lets_through(request, key.entity)) continue;
    if (last == nullptr || *last != key.entity) {
      auto& entry = out.entries->emplace_back();
      for (const auto& [type, name] : key.entity) {
        entry.entity.push_back({.entity_type = type, .entity_name = name});
      }
      last = &key.entity;
    }
    auto& row = out.entries->back().values.emplace_back();
    row.key = key.key;
    row.value = value;
  }
  co_return out;
}

}  // namespace dohle::broker
