// Reads the Dependencies of both clusters. Both admins have the metadata of all topics.
#pragma once

#include <string>
#include <vector>

#include <client/admin.h>
#include <mirror/migrating/differences.h>

namespace dohle::mirror {

// The settings, partitions and replicas of those of the topics that the cluster has.
[[nodiscard]] runtime::Task<client::Answer<>> read_topics(client::Admin& admin, std::vector<std::string> names,
                                                          Dependencies& out);

struct MigrationState {
  AclScope scope;  // the caller sets the copied topics, both filters and the state topic
  Dependencies source = {};
  Dependencies target = {};
};
// The settings of each live broker.
[[nodiscard]] runtime::Task<void> read_brokers(client::Admin& source, client::Admin& target, MigrationState& state);
// Reads the ACLs, and completes the scope. With `reads_all`, also the quotas, SCRAM users and group settings.
[[nodiscard]] runtime::Task<client::Answer<>> read_access(client::Admin& source, client::Admin& target,
                                                          MigrationState& state, bool reads_all);

}  // namespace dohle::mirror
