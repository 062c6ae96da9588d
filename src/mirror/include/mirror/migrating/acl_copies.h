// The ACLs that a mirror copies when it keeps the names of topics, and those in which two clusters differ. No I/O.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include <security/acl.h>

namespace dohle::mirror {

using Acls = std::set<security::Acl>;

struct AclNames {
  std::set<std::string> copied;
  std::set<std::string> others;                   // of the target
  std::function<bool(std::string_view)> selects;  // the filter, also for names that do not exist yet
  // Whether a name belongs to a broker or a mirror.
  std::function<bool(std::string_view)> is_internal = [](std::string_view) { return false; };
};
struct AclScope {
  AclNames topics;
  AclNames groups;
  std::string state_topic = {};  // of the mirror on the target; a principal that may write to it is no application
};

// The principals whose applications are migrated: all, unless the filter selects only some topics and ACLs show who
// uses them.
class MigratedPrincipals {
 public:
  MigratedPrincipals(const Acls& originals, const AclScope& scope);
  [[nodiscard]] bool contains(const std::string& principal) const;

 private:
  std::set<std::string> principals_;
};

// Whether the ACL applies to a resource of its type with this name.
[[nodiscard]] bool matches_name(const security::Acl& acl, std::string_view name);
// Whether `acls` has `wanted`, or an ACL that implies it.
[[nodiscard]] bool has_acl(const Acls& acls, const security::Acl& wanted);

// Whether it denies Write to everyone, as operators do for a switch. It would stop the mirror too, and is not copied.
[[nodiscard]] bool is_freeze(const security::Acl& acl);

// An ACL that affects no user, and keeps allow.everyone.if.no.acl.found from opening the topic.
[[nodiscard]] security::Acl closing_acl(std::string topic);

// Those of topics, groups and transactional IDs, and IdempotentWrite. A pattern that also matches another name of the
// target becomes a literal ACL on each copy, so that access to the target's own topics and groups does not change. A
// prefix that allows gets every denial that overlaps it. `*` is kept only if a whole cluster is migrated.
[[nodiscard]] Acls acls_to_copy(const Acls& originals, const AclScope& scope);

// Whether `acl` is a literal copy of a `*` ACL that the target has too. It would stay in force when `*` is revoked.
[[nodiscard]] bool is_leftover_copy(const security::Acl& acl, const Acls& source, const Acls& target);

struct AclDifferences {
  Acls missing;  // the target has to add these
  Acls extra;    // and to remove these
};
// Empty if the migrated principals have the same access on both clusters, to the copies and to selected names that are
// created later. What the target allows to a principal that may write to the state topic counts only with
// `reports_operators`.
[[nodiscard]] AclDifferences compare_acls(const Acls& source, const Acls& target, const AclScope& scope,
                                          bool reports_operators = false);

}  // namespace dohle::mirror
