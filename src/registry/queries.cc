#include "queries.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include <base/ascii.h>
#include <fmt/format.h>

#include "schema_check.h"
#include "subject_requests.h"
#include "tag_json.h"

namespace dohle::registry {
namespace {

constexpr std::string_view kAllContexts = ":*:";

bool is_wanted(const SchemaVersion& version, const ListOptions& options) {
  return (options.deleted_only ? version.deleted : options.deleted || !version.deleted) &&
         options.may_see(version.subject);
}

// The part of a list that is asked for.
Json page(std::vector<Json> all, const ListOptions& options) {
  all.erase(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(std::min(options.offset, all.size())));
  if (options.limit != 0 && options.limit < all.size()) all.resize(options.limit);
  return Json::array(std::move(all));
}

// Whether a subject is in the context, or among those that the prefix names.
bool has_prefix(std::string_view name, std::string_view context, const ListOptions& options) {
  const Subject subject = Subject::parse(name);
  if (options.prefix.starts_with(kAllContexts)) {
    return subject.name.starts_with(std::string_view(options.prefix).substr(kAllContexts.size()));
  }
  const Subject prefix = Subject::parse(options.prefix, context);
  return subject.context == prefix.context && subject.name.starts_with(prefix.name);
}

std::unexpected<Refusal> no_schema(std::string_view what) {
  return refuse(kSchemaNotFound, fmt::format("Schema {} not found", what.substr(0, 50)));
}

bool has_rule_of_type(const SchemaVersion& version, std::string_view type) {
  return std::ranges::any_of(version.content.rule_set.members(), [&](const Json::Member& kind) {
    return std::ranges::any_of(kind.value.items(), [&](const Json& rule) { return rule.text_of("type") == type; });
  });
}

}  // namespace

Json list_subjects(const Catalog& catalog, std::string_view context, const ListOptions& options) {
  std::vector<Json> out;
  for (const auto& [name, versions] : catalog.subjects()) {
    const bool alive = catalog.latest(name) != nullptr;
    const bool wanted = options.deleted_only ? !alive : options.deleted || alive;
    if (wanted && has_prefix(name, context, options) && options.may_see(name)) out.emplace_back(name);
  }
  return page(std::move(out), options);
}

Json list_schemas(const Catalog& catalog, std::string_view context, const ListOptions& options) {
  std::map<std::string, std::vector<Json>> aliases;  // by the subject that they stand for
  for (const auto& [name, config] : catalog.configs()) {
    if (!options.aliases || config.text_of("alias").empty() || !has_prefix(name, context, options)) continue;
    if (options.may_see(name)) aliases[resolve_alias(catalog, Subject::parse(name)).qualified()].emplace_back(name);
  }
  std::vector<Json> out;
  for (const auto& [name, versions] : catalog.subjects()) {
    if (!has_prefix(name, context, options) && !aliases.contains(name)) continue;
    std::vector<const SchemaVersion*> wanted;
    for (const auto& [number, version] : versions) {
      if (!is_wanted(version, options)) continue;
      if (options.latest_only) wanted.clear();
      wanted.push_back(&version);
    }
    for (const SchemaVersion* version : wanted) {
      if (!options.rule_type.empty() && !has_rule_of_type(*version, options.rule_type)) continue;
      out.push_back(described(*version));
      if (aliases.contains(name)) out.back().add("aliases", Json::array(aliases.at(name)));
    }
  }
  return page(std::move(out), options);
}

Checked<Json> list_versions(const Catalog& catalog, const Subject& subject, const ListOptions& options) {
  const std::string name = subject.qualified();
  if (!catalog.has_subject(name, options.deleted || options.deleted_only)) return subject_not_found(name);
  std::vector<Json> out;
  for (const auto& [number, version] : *catalog.versions(name)) {
    if (options.deleted_as_negative) {
      out.emplace_back(version.deleted ? -number : number);
    } else if (is_wanted(version, options)) {
      out.emplace_back(number);
    }
  }
  return page(std::move(out), options);
}

Checked<Json> list_referring(const Catalog& catalog, const Subject& subject, std::string_view version,
                             const ListOptions& options) {
  DOHLE_ASSIGN(const SchemaVersion* found, find_version_in_contexts(catalog, subject, version, true));
  std::set<std::int32_t> ids;
  for (const SchemaVersion* other : catalog.referring_to(found->subject, found->version)) {
    if (is_wanted(*other, options)) ids.insert(other->id);
  }
  return page({ids.begin(), ids.end()}, options);
}

Checked<const SchemaVersion*> find_with_metadata(const Catalog& catalog, const Subject& subject,
                                                 const std::vector<std::pair<std::string, std::string>>& properties,
                                                 bool deleted) {
  const std::string name = subject.qualified();
  if (!catalog.has_subject(name, deleted)) return subject_not_found(name);
  for (const auto& [number, version] : std::views::reverse(*catalog.versions(name))) {
    const Json* own = version.content.metadata.find("properties");
    if (own == nullptr || (version.deleted && !deleted)) continue;
    const auto has = [own](const auto& property) {
      const Json* found = own->find(property.first);
      return found != nullptr && found->as_string() == property.second;
    };
    if (std::ranges::all_of(properties, has)) return &version;
  }
  return refuse(kSchemaNotFound, "Schema not found");
}

Json list_contexts(const Catalog& catalog, const ListOptions& options) {
  std::set<std::string> visible{std::string(kDefaultContext)};
  for (const auto& [name, versions] : catalog.subjects()) {
    if (options.may_see(name)) visible.insert(context_of_stored(name));
  }
  std::vector<Json> out;
  for (const std::string& context : catalog.contexts()) {
    const bool is_visible = visible.contains(context) || options.may_see(Subject{context, ""}.qualified());
    if (is_visible && context.starts_with(options.prefix)) out.emplace_back(context);
  }
  return page(std::move(out), options);
}

Checked<const SchemaVersion*> find_id(const Catalog& catalog, const Subject& scope, std::string_view id) {
  const auto number = parse_number<std::int32_t>(id);
  if (!number) return no_schema(id);
  if (!scope.name.empty()) {
    for (const Subject& subject : catalog.search_path(scope)) {
      if (const auto found = catalog.with_id(subject, *number); !found.empty()) return found.back();
    }
  }
  // A subject that does not have the id does not hide it: a mirrored topic may have another name.
  if (const SchemaVersion* found = catalog.first_with_id(scope.context, *number)) return found;
  return no_schema(id);
}

Checked<Json> list_places(const Catalog& catalog, const Subject& scope, std::string_view id, bool subjects_only,
                          const ListOptions& options) {
  DOHLE_ASSIGN(const SchemaVersion* found, find_id(catalog, scope, id));
  std::vector<Json> out;
  std::set<std::string> seen;
  for (const SchemaVersion* place : catalog.with_id({Subject::parse(found->subject).context, ""}, found->id)) {
    if (!is_wanted(*place, options)) continue;
    if (!subjects_only) {
      out.push_back(Json::object().add("subject", place->subject).add("version", std::int64_t{place->version}));
    } else if (seen.insert(place->subject).second) {
      out.emplace_back(place->subject);
    }
  }
  return page(std::move(out), options);
}

Checked<const SchemaVersion*> find_guid(const Catalog& catalog, std::string_view guid) {
  const auto ids = catalog.with_guid(std::string(guid));
  if (ids.empty()) return no_schema(guid);
  return catalog.first_with_id(ids.front().first, ids.front().second);
}

Checked<Json> list_ids(const Catalog& catalog, std::string_view guid, const ListOptions& options) {
  Json out = Json::array();
  for (const auto& [context, id] : catalog.with_guid(std::string(guid))) {
    if (std::ranges::none_of(catalog.with_id({context, ""}, id), options.may_see, &SchemaVersion::subject)) continue;
    out.add(Json::object().add("context", context).add("id", std::int64_t{id}));
  }
  return out;
}

Checked<Json> view_of(const Catalog& catalog, const SchemaVersion& version, const ViewOptions& options) {
  SchemaVersion shown = version;
  if (options.qualified_references) {
    for (SchemaReference& reference : shown.content.references) {
      reference.subject = Subject::parse(reference.subject, Subject::parse(version.subject).context).qualified();
    }
  }
  const bool resolves = options.format == "resolved";
  const bool formats = !options.format.empty() && (!resolves || !version.content.references.empty());
  if (!formats && options.tags_to_find.empty()) return described(shown);
  DOHLE_ASSIGN(const auto parsed, parse_stored(catalog, version));
  if (auto text = formats ? parsed->formatted(options.format) : std::nullopt) {
    shown.content.text = std::move(*text);
    if (resolves) shown.content.references.clear();
  }
  Json out = described(shown);
  if (!options.tags_to_find.empty()) out.add("schemaTags", find_tags(*parsed, options.tags_to_find));
  return out;
}

}  // namespace dohle::registry
