#include "subject_requests.h"

#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>

#include "purge.h"
#include "schema_check.h"

namespace dohle::registry {
namespace {

std::unexpected<Refusal> version_not_found(std::int32_t version) {
  return refuse(kVersionNotFound, fmt::format("Version {} not found.", version));
}

// `one` is the version to compare with; without it, those that the level names.
Checked<std::vector<std::string>> conflicts_of(const Catalog& catalog, const Subject& subject, const Json& request,
                                               const Compatibility& compatibility, const SchemaVersion* one) {
  DOHLE_ASSIGN(SchemaContent content, read_content(catalog, subject, request));
  DOHLE_ASSIGN(const CheckedSchema schema, check_schema(catalog, subject, std::move(content), compatibility.normalize));
  DOHLE_TRY(validate_new_schema(schema, compatibility));
  return find_conflicts(catalog, subject.qualified(), schema, compatibility, one);
}

}  // namespace

Checked<std::int32_t> read_version(std::string_view text) {
  if (text == "latest" || text == "-1") return kLatest;
  if (const auto version = parse_number<std::int32_t>(text); version && *version > 0) return *version;
  return refuse(kInvalidVersion, fmt::format("The specified version '{}' is not a valid version id. Allowed values are "
                                             "between [1, 2^31-1] and the string \"latest\"",
                                             text.substr(0, 50)));
}

Checked<const SchemaVersion*> find_version(const Catalog& catalog, const Subject& subject, std::string_view version,
                                           bool deleted) {
  const std::string name = subject.qualified();
  DOHLE_ASSIGN(const std::int32_t number, read_version(version));
  const Catalog::Versions* versions = catalog.versions(name);
  if (!catalog.has_subject(name, deleted)) return subject_not_found(name);
  const SchemaVersion* found = number == kLatest ? catalog.latest(name) : catalog.find(name, number);
  if (found == nullptr && number == kLatest) found = &versions->rbegin()->second;
  if (found != nullptr && (deleted || !found->deleted)) return found;
  return version_not_found(number);
}

Checked<const SchemaVersion*> find_version_in_contexts(const Catalog& catalog, const Subject& subject,
                                                       std::string_view version, bool deleted) {
  auto own = find_version(catalog, subject, version, deleted);
  if (own) return own;
  for (const Subject& other : catalog.search_path(subject)) {
    if (auto found = find_version(catalog, other, version, deleted)) return found;
  }
  return own;
}

Json described(const SchemaVersion& version) {
  Json out = Json::object();
  out.add("subject", version.subject);
  out.add("version", std::int64_t{version.version});
  out.add("id", std::int64_t{version.id});
  out.add("guid", version.guid);
  add_content(out, version.content);
  if (version.deleted) out.add("deleted", true);
  return out;
}

Checked<Json> test_compatibility(const Catalog& catalog, const Subject& subject, std::string_view version,
                                 const Json& request, bool normalize, bool verbose, const Defaults& defaults) {
  Compatibility compatibility = compatibility_of(catalog, subject, defaults);
  compatibility.normalize |= normalize;
  const SchemaVersion* one = nullptr;
  if (!version.empty()) {
    DOHLE_ASSIGN(const std::int32_t number, read_version(version));
    one = number == kLatest ? catalog.latest(subject.qualified()) : catalog.find(subject.qualified(), number);
    if (number != kLatest && (one == nullptr || one->deleted)) return version_not_found(number);
  }
  const auto found = conflicts_of(catalog, subject, request, compatibility, one);
  if (!found && !verbose) return std::unexpected(found.error());
  const std::vector<std::string> conflicts = found ? *found : std::vector{found.error().message};
  Json out = Json::object();
  out.add("is_compatible", conflicts.empty());
  if (!verbose) return out;
  Json messages = Json::array_of(conflicts);
  if (found && !conflicts.empty()) messages.add(fmt::format("{{compatibility: '{}'}}", compatibility.level));
  out.add("messages", std::move(messages));
  return out;
}

Checked<Decision> delete_subject(const Catalog& catalog, const Subject& subject, bool permanent) {
  const std::string name = subject.qualified();
  const Catalog::Versions* versions = catalog.versions(name);
  if (versions == nullptr) return subject_not_found(name);
  const bool alive = catalog.latest(name) != nullptr;
  if (!permanent && !alive) {
    return refuse(kSubjectSoftDeleted,
                  fmt::format("Subject '{}' was soft deleted. Set permanent=true to delete permanently", name));
  }
  if (permanent && alive) {
    return refuse(kSubjectNotSoftDeleted,
                  fmt::format("Subject '{}' was not deleted first before being permanently deleted", name));
  }
  DOHLE_TRY(check_writable(catalog, subject));
  Decision out{Json::array(), {}};
  std::vector<const SchemaVersion*> leaving;
  for (const auto& [number, version] : *versions) {
    if (!permanent && version.deleted) continue;
    leaving.push_back(&version);
    out.answer.add(std::int64_t{number});
  }
  if (permanent) {
    DOHLE_TRY(purge(catalog, leaving, out.records));
    forget_settings(catalog, name, out.records);
    return out;
  }
  DOHLE_TRY(check_unreferenced(catalog, leaving, false));
  out.records.push_back(delete_subject_record(name, versions->rbegin()->first));
  return out;
}

Checked<Decision> delete_version(const Catalog& catalog, const Subject& subject, std::string_view version,
                                 bool permanent) {
  DOHLE_ASSIGN(const SchemaVersion* found, find_version(catalog, subject, version, true));
  // "latest" is the newest that can be deleted in this way.
  if (version == "latest" || version == "-1") {
    if (!permanent) DOHLE_TRY(find_version(catalog, subject, version));
    if (permanent) found = &catalog.versions(found->subject)->rbegin()->second;
  }
  if (!permanent && found->deleted) {
    return refuse(kVersionSoftDeleted, fmt::format("Subject '{}' Version {} was soft deleted. Set permanent=true to "
                                                   "delete permanently",
                                                   found->subject, found->version));
  }
  if (permanent && !found->deleted) {
    return refuse(kVersionNotSoftDeleted, fmt::format("Subject '{}' Version {} was not deleted first before being "
                                                      "permanently deleted",
                                                      found->subject, found->version));
  }
  DOHLE_TRY(check_writable(catalog, subject));
  Decision out{Json(std::int64_t{found->version}), {}};
  if (permanent) {
    DOHLE_TRY(purge(catalog, {found}, out.records));
    if (catalog.versions(found->subject)->size() == 1) forget_settings(catalog, found->subject, out.records);
    return out;
  }
  DOHLE_TRY(check_unreferenced(catalog, {found}, false));
  SchemaVersion deleted = *found;
  deleted.deleted = true;
  out.records.push_back(schema_record(deleted));
  return out;
}

}  // namespace dohle::registry
