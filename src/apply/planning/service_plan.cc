#include "planning/service_plan.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <fmt/ranges.h>
#include <http/url.h>

namespace dohle::apply {
namespace {

using enum CallService::Service;

// What Dohle's workers return in place of a secret, also within a URL.
constexpr std::string_view kMask = "[hidden]";

std::optional<std::string> unless_empty(const std::string& text) {
  return text.empty() ? std::nullopt : std::optional(text);
}

void plan_compatibility(Planner& planner, const std::string& name, const std::string& wanted) {
  constexpr auto kLevels = std::to_array<std::string_view>(
      {"NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"});
  const std::string owner = subject_owner(name);
  const std::string& present = planner.observed.subjects.at(name).compatibility;
  if (wanted == present || (wanted.empty() && !planner.prunes(owner, "compatibility " + present, true))) return;
  if (!wanted.empty() && std::ranges::count(kLevels, wanted) == 0) {
    return planner.reject(owner, fmt::format("the compatibility must be one of {}", fmt::join(kLevels, ", ")));
  }
  const RestRequest request{wanted.empty() ? "DELETE" : "PUT", subject_config_path(name),
                            wanted.empty() ? Json() : Json::object({{"compatibility", wanted}})};
  const std::vector<ValueChange> values{{"compatibility", unless_empty(present), unless_empty(wanted)}};
  planner.plan.changes.push_back({Step::kSetCompatibility, CallService{kRegistry, request}, '~', owner,
                                  values_text(values, "(default)"), "", values});
}

// Plans the schemas that it refers to first. `planned` has the subjects that have been visited.
void plan_schema(Planner& planner, const std::string& name, std::set<std::string>& planned) {
  const Subject* wanted = find_or_null(planner.declared.subjects, name);
  if (wanted == nullptr || wanted->schema.empty() || !planned.insert(name).second) return;
  std::set<std::string> premises{subject_owner(name), subject_owner(kDefaultEntityName)};
  for (const Json& reference : wanted->references.items()) {
    plan_schema(planner, reference.text_of("subject"), planned);
    premises.insert(subject_owner(reference.text_of("subject")));
  }
  const std::string owner = subject_owner(name);
  const ObservedSubject& present = planner.observed.subjects.at(name);
  const bool is_new = present.versions.empty();
  if (!is_new && present.declared_version == present.versions.back()) return;
  if (!is_new && present.declared_version) {
    // The registry would accept it, and change nothing.
    return planner.reject(owner,
                          fmt::format("the schema is version {}, and version {} is still the latest; to go back to it, "
                                      "delete the later versions with `dohle schemas delete`",
                                      *present.declared_version, present.versions.back()));
  }
  const std::string versions = subject_path(name) + "/versions";
  CallService call{kRegistry, {"POST", versions, wanted->request_body()}};
  // The registry can only check it against the rules and references that it has now.
  if (std::ranges::none_of(planner.plan.changes, [&](const Change& change) { return premises.contains(change.owner); }))
    call.validation = {"POST", "/compatibility" + versions + "?verbose=true", call.request.body};
  planner.plan.changes.push_back(
      {Step::kRegisterSchemas,
       std::move(call),
       is_new ? '+' : '~',
       owner,
       is_new ? "register the first version" : fmt::format("register a version after {}", present.versions.back()),
       "",
       {{"schema", unless_empty(present.latest_schema), wanted->schema}}});
}

void plan_schema_deletion(Planner& planner, const std::string& name, const SchemaDeletion& deletion) {
  const std::string owner = subject_owner(name);
  const ObservedSubject& present = planner.observed.subjects.at(name);
  std::vector<std::int64_t> versions = deletion.is_permanent ? present.deleted_versions : present.versions;
  std::string target = subject_path(name);
  if (!deletion.version.empty() && !versions.empty()) {
    const auto chosen = deletion.version == "latest" ? versions.back() : parse_number<std::int64_t>(deletion.version);
    std::erase_if(versions, [&chosen](std::int64_t version) { return version != chosen; });
    target += fmt::format("/versions/{}", chosen.value_or(0));
  }
  if (deletion.is_permanent && (versions.empty() || (deletion.version.empty() && !present.versions.empty())))
    return planner.reject(owner, "only what has been deleted can be deleted permanently",
                          protocol::ErrorCode::kResourceNotFound);
  if (versions.empty())
    return planner.reject(owner,
                          deletion.version.empty() ? "it does not exist" : "it has no version " + deletion.version,
                          protocol::ErrorCode::kResourceNotFound);
  Change change{Step::kDeleteSchemas,
                CallService{kRegistry, {"DELETE", target + (deletion.is_permanent ? "?permanent=true" : "")}}, '-',
                owner, fmt::format("delete version{} {}", versions.size() > 1 ? "s" : "", fmt::join(versions, ", "))};
  change.harm = deletion.is_permanent
                    ? "records that were written with a deleted schema can never be read again"
                    : "producers can no longer use a deleted schema, and new ones are not checked against it";
  change.consequence.text =
      fmt::format("drops {} of {}", versions.size(),
                  count_text(std::ssize(present.versions) + std::ssize(present.deleted_versions), "version"));
  planner.plan.changes.push_back(std::move(change));
}

std::optional<std::string> connector_value(const Json& config, std::string_view key) {
  const Json* value = config.find(key);
  if (value == nullptr) return std::nullopt;
  return value->is_string() ? value->as_string() : value->dump();
}

// Whether `shown` has masks, and is what a worker would return for `value`.
bool may_be_masked(std::string_view value, std::string_view shown) {
  std::size_t mask = shown.find(kMask);
  if (mask == std::string_view::npos || !value.starts_with(shown.substr(0, mask))) return false;
  for (; mask != std::string_view::npos; mask = shown.find(kMask)) {
    const std::size_t at = value.find(shown.substr(0, mask));
    if (at == std::string_view::npos) return false;
    value.remove_prefix(at + mask);
    shown.remove_prefix(mask + kMask.size());
  }
  return value.ends_with(shown);
}

struct ConfigDifference {
  Json config = Json::object();  // to be sent
  std::vector<ValueChange> values;
  Messages secrets;  // the names of the settings that cannot be compared
};

ConfigDifference compare_configs(const PlanOptions& options, const Json& wanted, const Json& present) {
  const auto shown = [&options](const Json& config, const std::string& key) -> std::optional<std::string> {
    if (config.find(key) == nullptr) return std::nullopt;
    if (!options.hide_secrets) return std::string(kMask);
    return connector_value(options.hide_secrets(Json::object({{key, config.member(key)}})), key);
  };
  ConfigDifference out;
  for (const auto& [key, value] : wanted.members()) {
    const auto before = connector_value(present, key);
    const auto after = connector_value(wanted, key);
    const bool is_masked = before && before != after && may_be_masked(*after, *before);
    out.config.add(key, is_masked && options.keeps_passwords ? present.member(key) : value);
    if (is_masked && !options.keeps_passwords) out.secrets.push_back(key);
    if (is_masked || before == after || key == "name") continue;
    // The worker may know of a secret that hide_secrets() does not.
    out.values.push_back(
        {key, shown(present, key), before && before->contains(kMask) ? std::string(kMask) : shown(wanted, key)});
  }
  for (const auto& [key, value] : present.members()) {
    if (wanted.find(key) == nullptr) out.values.push_back({key, shown(present, key), {}});
  }
  return out;
}

void plan_connector_config(Planner& planner, const std::string& name, const Connector& wanted) {
  const Connector* present = find_or_null(planner.observed.connectors, name);
  const auto [config, values, secrets] =
      compare_configs(planner.options, wanted.config, present != nullptr ? present->config : Json());
  if (present != nullptr && values.empty() && secrets.empty()) return;
  CallService call{kConnect, {"PUT", connector_path(name) + "/config", config}};
  // A validation would take a mask for the secret itself.
  if (const std::string plugin = config.text_of("connector.class"); !plugin.empty() && !config.dump().contains(kMask))
    call.validation = {"PUT", fmt::format("/connector-plugins/{}/config/validate", http::encode_percent(plugin)),
                       config};
  Change change{Step::kSetConnectors,
                {},
                values.empty() ? '?' : '~',
                connector_owner(name),
                values_text(values, "(none)"),
                "",
                values};
  if (!secrets.empty()) {
    change.text += fmt::format("{}{}, which cannot be compared because Connect hides secrets",
                               values.empty() ? "" : "; ", fmt::join(secrets, ", "));
  }
  if (present == nullptr) {
    call.request = {"POST", "/connectors", Json::object({{"name", name}, {"config", config}})};
    if (!wanted.state.empty() && wanted.state != "RUNNING") call.request.body.add("initial_state", wanted.state);
    change.sign = '+';
    change.text = "create as " + config.text_of("connector.class");
  }
  change.action = std::move(call);
  planner.plan.changes.push_back(std::move(change));
}

void plan_connector_state(Planner& planner, const std::string& name, const std::string& wanted) {
  const Connector* present = find_or_null(planner.observed.connectors, name);
  if (present == nullptr || wanted.empty() || wanted == present->state) return;
  const std::string halt = wanted == "PAUSED" ? "/pause" : "/stop";
  const RestRequest request{"PUT", connector_path(name) + (wanted == "RUNNING" ? "/resume" : halt)};
  const std::vector<ValueChange> values{{"state", present->state, wanted}};
  // One that is to halt must not run with its new settings first.
  planner.plan.changes.push_back({wanted == "RUNNING" ? Step::kSetConnectors : Step::kHaltConnectors,
                                  CallService{kConnect, request}, '~', connector_owner(name), values_text(values, ""),
                                  "", values});
}

}  // namespace

void plan_subjects(Planner& planner) {
  for (const auto& [name, subject] : planner.declared.subjects)
    plan_compatibility(planner, name, subject.compatibility);
  std::set<std::string> planned;
  for (const auto& [name, subject] : planner.declared.subjects) plan_schema(planner, name, planned);
  for (const auto& [name, subject] : planner.observed.subjects) {
    if (const SchemaDeletion* deletion = find_or_null(planner.edit().removed_schemas, name)) {
      plan_schema_deletion(planner, name, *deletion);
    } else if (!planner.declared.subjects.contains(name) && planner.prunes(subject_owner(name), "", false)) {
      plan_schema_deletion(planner, name, {});
    }
  }
}

void plan_connectors(Planner& planner) {
  for (const auto& [name, connector] : planner.declared.connectors) {
    plan_connector_config(planner, name, connector);
    plan_connector_state(planner, name, connector.state);
  }
  for (const auto& [name, connector] : planner.observed.connectors) {
    if (planner.declared.connectors.contains(name) || !planner.prunes(connector_owner(name), "", false)) continue;
    const std::string owner = connector_owner(name);
    std::string harm;
    if (planner.declared.edit) {
      harm = "its settings and secrets cannot be restored";
    } else if (planner.declared.connectors.empty() && !planner.options.prune.names_exactly(owner)) {
      harm = "the files declare no connector, and its settings cannot be restored";
    }
    planner.plan.changes.push_back({Step::kHaltConnectors, CallService{kConnect, {"DELETE", connector_path(name)}}, '-',
                                    owner, "delete; its offsets stay", harm});
  }
}

}  // namespace dohle::apply
