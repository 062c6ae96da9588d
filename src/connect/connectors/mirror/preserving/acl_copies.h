// The ACLs that a mirror copies when it keeps names and offsets: those of topics and groups, with their patterns.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <client/admin.h>
#include <security/acl.h>

namespace dohle::connect::mirror {

struct AclScope {
  std::set<std::string> copied_topics;
  std::set<std::string> other_topics;  // of the target
  std::function<bool(std::string_view)> copies_group;
};

// A topic pattern that also matches another topic of the target becomes a literal ACL on each copy, so that access to
// the target's own topics does not change. No I/O.
[[nodiscard]] std::set<security::Acl> acls_to_copy(const std::vector<security::Acl>& originals, const AclScope& scope);

// Creates those that the target lacks. Nothing is done if the source has no authorizer.
[[nodiscard]] runtime::Task<client::Answer<>> copy_acls_with_patterns(client::Admin& source, client::Admin& target,
                                                                      AclScope scope);

}  // namespace dohle::connect::mirror
