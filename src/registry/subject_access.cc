#include "subject_access.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <set>
#include <string>
#include <utility>

namespace dohle::registry {
namespace {

using security::ResourceUse;
using security::Role;

Checked<> add_checked_use(SubjectAccess& access, ResourceUse use) {
  const auto allowed = access.rights.check({&use, 1});
  access.uses.push_back(std::move(use));
  return allowed ? Checked<>() : refuse(kForbidden, allowed.error().message);
}

}  // namespace

Checked<> SubjectAccess::require(Role role, const Subject& subject, Json details) {
  // The stored name decides: a name in the default context may spell another context.
  const std::string name = subject.qualified();
  const Subject stored = Subject::parse(name);
  const bool is_whole = stored.name.empty();
  return add_checked_use(*this, {.type = security::kSubjectType,
                                 .name = is_whole && stored.context == kGlobalContext ? "" : name,
                                 .role = role,
                                 .scope = is_whole ? ResourceUse::Scope::kPrefix : ResourceUse::Scope::kName,
                                 .details = std::move(details)});
}

Checked<> SubjectAccess::require_any_role() {
  return add_checked_use(*this, {security::kSubjectType, "", Role::kViewer, ResourceUse::Scope::kAny});
}

Checked<> SubjectAccess::require_references(const Catalog& catalog, const std::vector<SchemaReference>& references,
                                            std::string_view context) {
  if (!rights.is_limited()) return {};
  std::set<std::pair<std::string, std::int32_t>> seen;  // subjects and versions
  std::vector<std::pair<const std::vector<SchemaReference>*, std::string>> pending{{&references, std::string(context)}};
  for (std::size_t at = 0; at < pending.size(); ++at) {
    for (const SchemaReference& reference : *pending[at].first) {
      const Subject subject = Subject::parse(reference.subject, pending[at].second);
      const std::string name = subject.qualified();
      if (!may_see(name)) return require(Role::kViewer, subject);
      const auto* found = reference.version > 0 ? catalog.find(name, reference.version) : catalog.latest(name);
      if (found != nullptr && seen.emplace(found->subject, found->version).second)
        pending.emplace_back(&found->content.references, Subject::parse(name).context);
    }
  }
  return {};
}

Checked<const SchemaVersion*> SubjectAccess::readable_version(const Catalog& catalog, const SchemaVersion& found,
                                                              bool is_by_guid) {
  if (may_see(found.subject)) return &found;
  const std::vector own{std::pair(context_of_stored(found.subject), found.id)};
  for (const auto& [context, id] : is_by_guid ? catalog.with_guid(found.guid) : own) {
    for (const SchemaVersion* place : catalog.with_id({context, ""}, id)) {
      if (may_see(place->subject)) return place;
    }
  }
  uses.push_back({.type = security::kSubjectType, .name = found.subject, .is_denied = true});
  return refuse(kForbidden, "This needs the role viewer for a subject that has the schema.");
}

void SubjectAccess::note_answer(const Json& answer) {
  for (ResourceUse& use : uses) {
    if (use.details.is_null()) continue;
    if (answer.is_array()) use.details.add("versions", answer);
    if (answer.is_integer()) use.details.add("versions", Json::array({answer}));
    if (answer.find("id") == nullptr) continue;
    use.details.add("id", *answer.find("id")).add("new_version", answer.integer_of("version", 0));
  }
}

Json change_details(const Json& body) {
  constexpr auto kShown = std::to_array<std::string_view>(
      {"schemaType", "references", "compatibility", "compatibilityLevel", "compatibilityGroup", "compatibilityPolicy",
       "alias", "aliasForDeks", "normalize", "validateFields", "validateNewSchemas", "validateRules", "mode",
       "tagsToAdd", "tagsToRemove", "rulesToRemove"});
  Json details = Json::object();
  for (const auto& [name, value] : body.members()) {
    if (std::ranges::count(kShown, name) > 0) details.add(name, value);
    // The parameters of rules and the properties of metadata may be credentials.
    const bool is_hidden = name.ends_with("etadata") || name.ends_with("uleSet") || name == "rulesToMerge";
    if (is_hidden) details.add(name, value.is_null() ? Json() : Json("[hidden]"));
  }
  return details;
}

}  // namespace dohle::registry
