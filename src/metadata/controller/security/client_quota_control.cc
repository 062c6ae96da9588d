#include <controller/security/client_quota_control.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <map>
#include <string_view>

#include <fmt/format.h>

#include <image/record_builders.h>
#include <metadata/error_responses.h>
#include <protocol/messages/alter_client_quotas_request.h>
#include <security/ip_address.h>

namespace dohle::metadata {
namespace {

using protocol::ErrorCode;

constexpr std::string_view kIp = "ip";
constexpr std::array<std::string_view, 3> kTypes = {"user", "client-id", kIp};

struct QuotaSetting {
  std::string_view key;
  bool for_addresses;
  double largest;
  bool whole;  // takes no fractions
};
constexpr double kAny = std::numeric_limits<double>::max();
constexpr std::array<QuotaSetting, 5> kSettings = {
    {{"producer_byte_rate", false, 0x1p63, true},
     {"consumer_byte_rate", false, 0x1p63, true},
     {"request_percentage", false, kAny, false},
     {"controller_mutation_rate", false, kAny, false},
     {"connection_creation_rate", true, std::numeric_limits<std::int32_t>::max(), true}}};

ApiError invalid(std::string why) { return {ErrorCode::kInvalidRequest, std::move(why)}; }

ApiError check_entity(const QuotaEntity& entity) {
  if (entity.empty()) return invalid("A client quota is for a user, a client id or an IP address; none is named.");
  bool has_address = false;
  for (const auto& [type, name] : entity) {
    if (std::ranges::find(kTypes, type) == kTypes.end()) {
      return invalid(fmt::format("Unknown entity type '{}'; valid types are user, client-id and ip.", type));
    }
    if (name && name->empty()) return invalid(fmt::format("The {} has an empty name.", type));
    has_address |= type == kIp;
  }
  if (!has_address) return {};
  if (entity.size() > 1) return invalid("An IP quota cannot be combined with a user or a client id.");
  const auto& address = entity.front().second;
  if (!address || security::IpAddress::parse(*address)) return {};
  return invalid(fmt::format("'{}' is not a valid IP address.", *address));
}

ApiError check_value(const QuotaEntity& entity, std::string_view key, double value) {
  const bool for_addresses = entity.front().first == kIp;
  const auto setting = std::ranges::find(kSettings, key, &QuotaSetting::key);
  if (setting == kSettings.end() || setting->for_addresses != for_addresses) {
    return invalid(fmt::format("There is no quota '{}' for this entity.", key));
  }
  if (!std::isfinite(value)) return invalid(fmt::format("{} must be a finite number.", key));
  if (value <= 0) return invalid(fmt::format("{} must be greater than 0.", key));
  if (value > setting->largest) return invalid(fmt::format("{} is too large.", key));
  constexpr double kNearlyWhole = 1e-6;
  if (setting->whole && std::fmod(value, 1.0) > kNearlyWhole)
    return invalid(fmt::format("{} must be an integer.", key));
  return {};
}

using Changes = std::map<std::string, std::optional<double>>;  // nothing: remove

ApiError alter(const ControlView& view, const QuotaEntity& entity, const Changes& changes, RecordList& out) {
  if (ApiError error = check_entity(entity); error.failed()) return error;
  RecordList records;
  for (const auto& [key, value] : changes) {
    const double* before = view.image.security().client_quotas.find(QuotaKey{entity, key});
    if (value) {
      if (ApiError error = check_value(entity, key, *value); error.failed()) return error;
    }
    if (value ? before == nullptr || *before != *value : before != nullptr) {
      records.add(quota_record(entity, key, value), 0);
    }
  }
  out.append(std::move(records));
  return {};
}

// Types that are named twice count once, with the last name.
QuotaEntity entity_of(const auto& parts) {
  std::map<std::string, std::optional<std::string>> by_type;
  for (const auto& part : parts) {
    by_type[part.entity_type.str()] = part.entity_name ? std::optional(part.entity_name->str()) : std::nullopt;
  }
  return {by_type.begin(), by_type.end()};
}

void answer_entity(protocol::AlterClientQuotasResponse& response, const QuotaEntity& entity, const ApiError& error) {
  auto& row = response.entries.emplace_back();
  set_error(row, error);
  for (const auto& [type, name] : entity) {
    auto& part = row.entity.emplace_back();
    part.entity_type = type;
    part.entity_name = name;
  }
}

}  // namespace

protocol::AlterClientQuotasResponse error_response(const protocol::AlterClientQuotasRequest& request,
                                                   const ApiError& error) {
  protocol::AlterClientQuotasResponse response;
  for (const auto& entry : request.entries) answer_entity(response, entity_of(entry.entity), error);
  return response;
}

Decided<protocol::AlterClientQuotasResponse> alter_client_quotas(const ControlView& view,
                                                                 const protocol::AlterClientQuotasRequest& request) {
  std::map<QuotaEntity, ApiError> outcomes;
  Decision<protocol::AlterClientQuotasResponse> decision;
  for (const auto& entry : request.entries) {
    const QuotaEntity entity = entity_of(entry.entity);
    Changes changes;
    bool twice = outcomes.contains(entity);
    for (const auto& op : entry.ops) {
      twice |= !changes.try_emplace(op.key.str(), op.remove ? std::nullopt : std::optional(op.value)).second;
    }
    // As in Kafka, what an earlier row of the entity has changed stays changed.
    outcomes[entity] = twice ? invalid("An entity, and each of its quotas, may be named once in a request.")
                             : alter(view, entity, changes, decision.records);
  }
  for (const auto& [entity, error] : outcomes) answer_entity(decision.response, entity, error);
  return finish_decision(std::move(decision), request.validate_only);
}

}  // namespace dohle::metadata
