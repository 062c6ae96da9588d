#include <apply/state.h>

#include <algorithm>
#include <array>
#include <utility>

#include <base/ascii.h>
#include <base/collections.h>
#include <base/trim.h>
#include <fmt/ranges.h>
#include <http/url.h>

namespace dohle::apply {
namespace {

std::string schema_type_of(std::string_view path, std::string_view text) {
  if (path.ends_with(".avsc")) return "AVRO";
  if (path.ends_with(".proto") || trimmed(text).find_first_of("{[\"") != 0) return "PROTOBUF";
  const Json json = parse_json(text).value_or(Json());
  const bool has_keyword = std::ranges::any_of(std::array{"$schema", "$ref", "properties", "oneOf", "anyOf", "allOf"},
                                               [&json](const char* name) { return json.find(name) != nullptr; });
  return json.text_of("type") == "object" || (has_keyword && json.text_of("type") != "record") ? "JSON" : "AVRO";
}

}  // namespace

std::string topic_owner(std::string_view name) { return fmt::format("topic:{}", name); }

std::string user_owner(std::string_view name) { return fmt::format("user:{}", name); }

std::string group_owner(std::string_view name) { return fmt::format("group:{}", name); }

std::string connector_owner(std::string_view name) { return fmt::format("connector:{}", name); }

std::string subject_owner(std::string_view name) { return fmt::format("subject:{}", name); }

std::string principal_owner(std::string_view principal) {
  const auto [type, name] = security::split_principal(principal);
  return type == "User" ? user_owner(name) : fmt::format("principal:{}", principal);
}

std::string quota_owner(const mirror::QuotaEntity& entity) {
  if (const auto user = find_or(entity, "user")) return user_owner(*user);
  if (const auto client = find_or(entity, "client-id")) return "client:" + *client;
  if (const auto address = find_or(entity, "ip")) return "ip:" + *address;
  return kClusterOwner;
}

std::string setting_name(std::string_view owner, std::string_view key) {
  return fmt::format("config:{}/{}", owner, key);
}

std::string entity_text(const mirror::QuotaEntity& entity) {
  const auto part_text = [](const auto& part) {
    return fmt::format("{}={}", part.first, part.second.value_or(std::string(kDefaultEntityName)));
  };
  return fmt::format("{}", fmt::join(to_vector(entity, part_text), ", "));
}

bool is_operational_setting(std::string_view key) {
  static constexpr std::array<std::string_view, 6> kKeys{
      "mirror.source",   "mirror.promoted.from",  "balancer.drained.brokers",
      "balancer.paused", "balancer.recent.moves", "balancer.request"};
  return key.ends_with(".replication.throttled.replicas") || std::ranges::count(kKeys, key) > 0;
}

std::string Password::variable() const {
  std::string name = ascii_upper(fmt::format("DOHLE_SECRET_{}_{}", secret, key));
  std::ranges::replace_if(name, [](char c) { return c == '-' || c == '.'; }, '_');
  return name;
}

Json Subject::request_body() const {
  return Json::object({{"schemaType", type.empty() ? schema_type_of(file, schema) : type},
                       {"schema", schema},
                       {"references", references}});
}

std::string subject_path(std::string_view name) { return "/subjects/" + http::encode_percent(name); }

std::string subject_config_path(std::string_view name) {
  return name == kDefaultEntityName ? "/config" : "/config/" + http::encode_percent(name);
}

std::string connector_path(std::string_view name) { return "/connectors/" + http::encode_percent(name); }

bool Edit::deletes(const std::string& owner) const { return find_or(owners, owner, Intent::kAlter) == Intent::kDelete; }

std::vector<std::string> Edit::names_of(std::string_view kind) const {
  std::vector<std::string> names;
  for (const auto& [owner, intent] : owners) {
    if (owner.starts_with(kind)) names.push_back(owner.substr(kind.size()));
  }
  return names;
}

std::string located(std::string_view location, std::string_view text) {
  return location.empty() ? std::string(text) : fmt::format("{}: {}", location, text);
}

}  // namespace dohle::apply
