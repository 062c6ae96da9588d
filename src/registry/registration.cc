#include "registration.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <formats/schema_tags.h>

#include "metadata.h"
#include "schema_check.h"
#include "schema_lookup.h"
#include "subject_requests.h"
#include "tag_json.h"

namespace dohle::registry {
namespace {

constexpr std::int64_t kMaxNumber = std::numeric_limits<std::int32_t>::max();

// A request body, read.
struct Registration {
  SchemaContent content;
  std::optional<std::int32_t> id;
  std::optional<std::int32_t> version;  // positive, or kLatest
  std::vector<EntityTags> tags_to_add;
  std::vector<EntityTags> tags_to_remove;
  bool propagates_tags = false;
  bool imports = false;

  [[nodiscard]] bool changes_tags() const { return !tags_to_add.empty() || !tags_to_remove.empty(); }
};

// Like Confluent's registry, accepts an integer that is written as a string.
Checked<std::int64_t> read_integer_member(const Json& request, std::string_view name, std::int64_t default_value) {
  const Json* given = request.find(name);
  if (given == nullptr || given->is_null() || *given == Json("")) return default_value;
  const Json number = given->is_string() ? parse_json(given->as_string()).value_or(Json()) : *given;
  if (number.is_integer()) return number.as_integer();
  return refuse(400, fmt::format("\"{}\" must be an integer, not {}", name, given->dump().substr(0, 50)));
}

Checked<Registration> read_registration(const Catalog& catalog, const Subject& subject, const Json& request) {
  Registration out;
  const std::string mode = mode_of(catalog, subject);
  out.imports = mode == "IMPORT" || mode == "FORWARD";
  DOHLE_ASSIGN(out.content, read_content(catalog, subject, request));
  DOHLE_ASSIGN(const std::int64_t id, read_integer_member(request, "id", -1));
  DOHLE_ASSIGN(const std::int64_t version, read_integer_member(request, "version", 0));
  if (id > kMaxNumber) return refuse(kIdMismatch, "\"id\" must be at most 2147483647");
  if (version > kMaxNumber) return refuse(kInvalidVersion, "\"version\" must be at most 2147483647");
  // Some clients send 0 for "no id"; early registries used it as an id.
  if (id > 0 || (id == 0 && out.imports)) out.id = static_cast<std::int32_t>(id);
  if (version > 0 || version == kLatest) out.version = static_cast<std::int32_t>(version);
  DOHLE_ASSIGN(out.tags_to_add, read_tags(request, "schemaTagsToAdd"));
  DOHLE_ASSIGN(out.tags_to_remove, read_tags(request, "schemaTagsToRemove"));
  const Json* propagates = request.find("propagateSchemaTags");
  out.propagates_tags = propagates != nullptr && (propagates->as_bool() || *propagates == Json("true"));
  if (out.changes_tags() && !out.version) out.version = kLatest;
  return out;
}

// The versions that make this registration a repetition. None where it asks for a particular new version.
std::optional<VersionFilter> repetition_filter(const Registration& request, const SchemaVersion* latest) {
  if (latest == nullptr) return std::nullopt;
  if (!request.version) return VersionFilter{.id = request.id};
  if (*request.version == kLatest) return VersionFilter{.id = request.id, .version = latest->version};
  return request.id ? std::optional(VersionFilter{.id = request.id, .version = request.version}) : std::nullopt;
}

Checked<> apply_tags(const Catalog& catalog, const Subject& subject, Registration& request,
                     const SchemaVersion* latest) {
  const auto change = [&](const std::vector<EntityTags>& add, const std::vector<EntityTags>& remove) -> Checked<> {
    DOHLE_ASSIGN(const CheckedSchema schema, check_schema(catalog, subject, request.content, false));
    auto text = with_tags(*schema.parsed, add, remove);
    if (!text) return refuse(kInvalidSchema, fmt::format("Invalid schema: {}", text.error().message));
    request.content.text = std::move(*text);
    return {};
  };
  if (request.changes_tags()) DOHLE_TRY(change(request.tags_to_add, request.tags_to_remove));
  if (!request.propagates_tags || request.imports || latest == nullptr) return {};
  DOHLE_ASSIGN(const auto previous, parse_stored(catalog, *latest));
  return change(inline_tags(*previous), {});
}

Checked<> check_register_mode(const Catalog& catalog, const Subject& subject, const Registration& request) {
  DOHLE_TRY(check_writable(catalog, subject));
  if (request.id.has_value() == request.imports) return {};
  return refuse(kNotPermitted, fmt::format("Subject '{}' is {}", subject.qualified(),
                                           request.imports ? "in import mode, where a schema comes with its id"
                                                           : "not in import mode, so that an id cannot be chosen"));
}

// An imported id that is in use keeps its stored content.
Checked<std::int32_t> choose_id(const Catalog& catalog, const Subject& subject, const Registration& request,
                                CheckedSchema& schema) {
  if (request.id) {
    const SchemaVersion* holder = catalog.first_with_id(subject.context, *request.id);
    if (holder == nullptr) return *request.id;
    const VersionFilter only{.deleted = true, .id = request.id, .any_index_layout = true};
    if (find_equivalent(catalog, Subject::parse(holder->subject), schema, only) == nullptr) {
      return refuse(
          kNotPermitted,
          fmt::format("Overwrite new schema with id {} is not permitted: it is {} {} of subject '{}'", *request.id,
                      holder->deleted ? "the soft-deleted version" : "version", holder->version, holder->subject));
    }
    schema.content = holder->content;
    return *request.id;
  }
  if (const auto same = catalog.ids_of(subject.context, schema.content); !same.empty()) return same.front();
  const std::int64_t next = catalog.next_id(subject.context);
  if (next > kMaxNumber) return refuse(kStoreFailed, "There are no more ids");
  return static_cast<std::int32_t>(next);
}

Checked<std::int32_t> choose_version(const Catalog& catalog, const std::string& subject, const Registration& request,
                                     std::int64_t next) {
  const std::int64_t version = request.version.value_or(kLatest) == kLatest ? next : *request.version;
  if (version > kMaxNumber) return refuse(kInvalidVersion, "There are no more versions");
  if (!request.imports && version != next) {
    return refuse(kInvalidSchema,
                  fmt::format("Version is not one more than previous version: the next one is {}", next));
  }
  const SchemaVersion* existing = catalog.find(subject, static_cast<std::int32_t>(version));
  if (existing != nullptr && !existing->deleted) {
    return refuse(kInvalidVersion, fmt::format("Version {} of subject '{}' is another schema", version, subject));
  }
  return static_cast<std::int32_t>(version);
}

Checked<> check_compatible(const Catalog& catalog, const Subject& subject, const CheckedSchema& schema,
                           const Compatibility& compatibility) {
  const std::string name = subject.qualified();
  DOHLE_ASSIGN(const auto conflicts, find_conflicts(catalog, name, schema, compatibility));
  if (conflicts.empty()) return {};
  return refuse(kIncompatible,
                fmt::format("Schema being registered is incompatible with an earlier schema for subject \"{}\", "
                            "details: [{}, {{compatibility: '{}'}}]",
                            name, fmt::join(conflicts, ", "), compatibility.level));
}

Decision registered(const SchemaVersion& version) {
  Json answer = Json::object();
  answer.add("id", std::int64_t{version.id}).add("version", std::int64_t{version.version}).add("guid", version.guid);
  add_content(answer, version.content);
  return {std::move(answer), {}};
}

// The new version supersedes soft-deleted ones with its id.
Checked<Decision> store_version(const Catalog& catalog, const Subject& subject, SchemaVersion added) {
  Decision out = registered(added);
  if (subject.context != kDefaultContext && catalog.context_keys(subject.context).empty()) {
    out.records.push_back(context_record(subject.context));
  }
  if (const SchemaVersion* replaced = catalog.find(added.subject, added.version)) {
    if (replaced->id != added.id) {
      return refuse(kNotPermitted, fmt::format("Version {} of subject '{}' is soft-deleted, and stored records may "
                                               "have its id {}: delete it permanently first",
                                               added.version, added.subject, replaced->id));
    }
    added.magic = replaced->magic;
  }
  for (const SchemaVersion* old : catalog.with_id(subject, added.id)) {
    if (old->deleted && old->version < added.version && catalog.referring_to(old->subject, old->version).empty()) {
      out.records.push_back(schema_tombstone(*old));
    }
  }
  out.records.push_back(schema_record(added));
  return out;
}

// The rules of the previous version with those of the request merged in or removed.
Json changed_rules(const Json& previous, const Json& request) {
  const std::vector<Json>& to_remove = request.member("rulesToRemove").items();
  Json rules = merged(previous, request.member("rulesToMerge"));
  if (request.find("rulesToRemove") == nullptr || rules.is_null()) return rules;
  Json out = Json::object();
  for (const Json::Member& kind : rules.members()) {
    std::vector<Json> kept = kind.value.items();
    std::erase_if(kept, [&](const Json& one) { return std::ranges::count(to_remove, Json(one.text_of("name"))) > 0; });
    out.add(kind.name, kind.value.is_array() ? Json::array(std::move(kept)) : kind.value);
  }
  return out;
}

}  // namespace

Checked<Decision> register_schema(const Catalog& catalog, const Subject& subject, const Json& request,
                                  RegisterOptions options, const Defaults& defaults) {
  DOHLE_TRY(check_subject_name(subject, false));
  DOHLE_ASSIGN(Registration wanted, read_registration(catalog, subject, request));
  const std::string name = subject.qualified();
  const SchemaVersion* latest = catalog.latest(name);
  const Json* config = wanted.imports ? nullptr : config_of(catalog, subject);
  const Compatibility compatibility = compatibility_of(catalog, subject, defaults);
  if (wanted.content.text.empty() && latest != nullptr && !wanted.imports) {  // only metadata, rules or tags change
    wanted.content.type = latest->content.type;
    wanted.content.text = latest->content.text;
    wanted.content.references = latest->content.references;
  }
  DOHLE_TRY(apply_tags(catalog, subject, wanted, latest));

  // What the subject has is found before validation: an older registry may have stored it.
  const auto filter = repetition_filter(wanted, latest);
  const bool is_as_sent = filter && !adds_metadata(config);
  const bool has_entries = declares_map_entries(wanted.content);
  const bool normalize = !wanted.imports && (options.normalize || (compatibility.normalize && !has_entries));
  const bool is_verbatim = is_as_sent && !(normalize && has_entries);
  const SchemaVersion* existing = is_verbatim ? find_identical(catalog, subject, wanted.content, *filter) : nullptr;
  if (existing != nullptr) return registered(*existing);
  DOHLE_ASSIGN(CheckedSchema schema, check_schema(catalog, subject, wanted.content, normalize, wanted.imports));
  if (is_as_sent) existing = find_equivalent(catalog, subject, schema, *filter);
  if (existing != nullptr) return registered(*existing);

  const Catalog::Versions* versions = catalog.versions(name);
  const std::int64_t next = versions == nullptr ? 1 : std::int64_t{versions->rbegin()->first} + 1;
  if (!wanted.imports) {
    complete(schema.content, latest, config);
    if (filter) existing = find_equivalent(catalog, subject, schema, *filter);
    if (existing != nullptr) return registered(*existing);
    if (wanted.version || expected_version(schema.content.metadata)) {
      schema.content.metadata = with_expected_version(schema.content.metadata, next);
    }
  }
  DOHLE_TRY(check_register_mode(catalog, subject, wanted));
  if (!wanted.imports) {
    DOHLE_TRY(validate_rules(wanted.content.rule_set));
    DOHLE_TRY(validate_new_schema(schema, compatibility));
    if (!options.force) DOHLE_TRY(check_compatible(catalog, subject, schema, compatibility));
  }
  SchemaVersion added;
  added.subject = name;
  DOHLE_ASSIGN(added.id, choose_id(catalog, subject, wanted, schema));
  DOHLE_ASSIGN(added.version, choose_version(catalog, name, wanted, next));
  added.content = std::move(schema.content);
  added.guid = guid_of(added.content);
  return store_version(catalog, subject, std::move(added));
}

Checked<Decision> modify_tags(const Catalog& catalog, const Subject& subject, std::string_view version,
                              const Json& request, const Defaults& defaults) {
  DOHLE_ASSIGN(const SchemaVersion* found, find_version_in_contexts(catalog, subject, version));
  SchemaContent content = found->content;
  if (const Json& metadata = request.member("metadata"); !metadata.is_null()) content.metadata = metadata;
  content.rule_set = request.member("ruleSet");
  if (!request.member("rulesToMerge").is_null() || !request.member("rulesToRemove").is_null()) {
    if (!content.rule_set.is_null()) {
      return refuse(kInvalidRuleSet, "ruleSet should be omitted if specifying rulesToMerge or rulesToRemove");
    }
    content.rule_set = changed_rules(catalog.latest(found->subject)->content.rule_set, request);
  }
  Json registration = Json::object();
  add_content(registration, content);
  DOHLE_ASSIGN(const std::int64_t new_version, read_integer_member(request, "newVersion", kLatest));
  registration.add("version", new_version);
  registration.add("schemaTagsToAdd", request.member("tagsToAdd"));
  registration.add("schemaTagsToRemove", request.member("tagsToRemove"));
  return register_schema(catalog, Subject::parse(found->subject), registration, {}, defaults);
}

}  // namespace dohle::registry
