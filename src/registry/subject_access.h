// SubjectAccess: checks the subjects that one request uses against its user's rights, and lists them for the audit log.
// No I/O.
#pragma once

#include <string_view>
#include <vector>

#include <security/grants.h>

#include "catalog.h"
#include "reply.h"

namespace dohle::registry {

// All checks fail with kForbidden.
struct SubjectAccess {
  security::Rights rights;
  security::ResourceUses uses = {};

  [[nodiscard]] bool may_see(std::string_view subject) const { return rights.may_see(security::kSubjectType, subject); }
  // A whole context needs the role on all its subjects, and the default and the global context on all subjects.
  // `details` is as in security::ResourceUse.
  [[nodiscard]] Checked<> require(security::Role role, const Subject& subject, Json details = {});
  // For what every user with a role may read, such as the global settings.
  [[nodiscard]] Checked<> require_any_role();
  // A schema shows the types that it refers to, directly or not.
  [[nodiscard]] Checked<> require_references(const Catalog& catalog, const std::vector<SchemaReference>& references,
                                             std::string_view context);
  // An id or a GUID may be read through any subject that has it. Returns `found` or the same schema in such a subject.
  [[nodiscard]] Checked<const SchemaVersion*> readable_version(const Catalog& catalog, const SchemaVersion& found,
                                                               bool is_by_guid);
  // Adds the id and the versions in the answer to a change to the details of its subject.
  void note_answer(const Json& answer);
};

// For the audit log: the members of a change's body that hold neither a schema nor a secret.
[[nodiscard]] Json change_details(const Json& body);

}  // namespace dohle::registry
