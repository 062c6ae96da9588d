// What can be asked of the whole catalog: lists of subjects and schemas, and schemas by id.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "catalog.h"
#include "reply.h"

namespace dohle::registry {

// Of a list's requests.
struct ListOptions {
  std::string prefix;         // of qualified names; ":*:" for all contexts
  bool deleted = false;       // deleted ones too
  bool deleted_only = false;  // nothing else
  bool latest_only = false;   // of each subject
  std::size_t offset = 0;
  std::size_t limit = SIZE_MAX;
  bool deleted_as_negative = false;  // list deleted versions with a minus sign
  bool aliases = false;              // list the aliases of each schema's subject
  std::string rule_type = {};        // only schemas that have a rule of this type
  std::function<bool(std::string_view)> may_see = [](std::string_view /*subject*/) { return true; };
};

// How a schema is shown.
struct ViewOptions {
  std::string format;                     // "" as it is kept, "resolved" with its references inline, "serialized"
  bool qualified_references = false;      // their subjects name the context
  std::vector<std::string> tags_to_find;  // list the entities with these inline tags
};

[[nodiscard]] Json list_subjects(const Catalog& catalog, std::string_view context, const ListOptions& options);
[[nodiscard]] Json list_schemas(const Catalog& catalog, std::string_view context, const ListOptions& options);
[[nodiscard]] Checked<Json> list_versions(const Catalog& catalog, const Subject& subject, const ListOptions& options);
// Ids of the schemas that refer to a version.
[[nodiscard]] Checked<Json> list_referring(const Catalog& catalog, const Subject& subject, std::string_view version,
                                           const ListOptions& options);
// The newest version whose metadata has all these properties, with these values.
[[nodiscard]] Checked<const SchemaVersion*> find_with_metadata(
    const Catalog& catalog, const Subject& subject, const std::vector<std::pair<std::string, std::string>>& properties,
    bool deleted);
[[nodiscard]] Json list_contexts(const Catalog& catalog, const ListOptions& options);

// `scope` names the context. If it names an unqualified subject, a context in which that subject has the id is
// preferred.
[[nodiscard]] Checked<const SchemaVersion*> find_id(const Catalog& catalog, const Subject& scope, std::string_view id);
// Its places: [{"subject": ..., "version": ...}], or the subjects alone.
[[nodiscard]] Checked<Json> list_places(const Catalog& catalog, const Subject& scope, std::string_view id,
                                        bool subjects_only, const ListOptions& options);
[[nodiscard]] Checked<const SchemaVersion*> find_guid(const Catalog& catalog, std::string_view guid);
// [{"context": ..., "id": ...}]
[[nodiscard]] Checked<Json> list_ids(const Catalog& catalog, std::string_view guid, const ListOptions& options);

// subject, version, id, guid and the schema, as `options` ask.
[[nodiscard]] Checked<Json> view_of(const Catalog& catalog, const SchemaVersion& version, const ViewOptions& options);

}  // namespace dohle::registry
