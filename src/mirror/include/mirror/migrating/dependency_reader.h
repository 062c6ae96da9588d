// Reads the Dependencies of both clusters. Both admins have the metadata of all topics.
#pragma once

#include <client/admin.h>
#include <mirror/migrating/differences.h>

namespace dohle::mirror {

struct MigrationState {
  AclScope scope;  // the caller sets the copied topics, both filters and the state topic
  Dependencies source = {};
  Dependencies target = {};
};
// Reads everything except the marker leads.
[[nodiscard]] runtime::Task<client::Answer<>> read_dependencies(client::Admin& source, client::Admin& target,
                                                                MigrationState& state);
// Reads the ACLs, and completes the scope. With `reads_all`, also the quotas, SCRAM users and group settings.
[[nodiscard]] runtime::Task<client::Answer<>> read_access(client::Admin& source, client::Admin& target,
                                                          MigrationState& state, bool reads_all);

}  // namespace dohle::mirror
