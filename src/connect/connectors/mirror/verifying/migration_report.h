// The differences of a migration that are not in records or group offsets, for the verifier and for --plan.
#pragma once

#include <string>
#include <vector>

#include <client/admin.h>
#include <connect/mirror_verifier.h>
#include <mirror/migrating/dependency_reader.h>

#include "connectors/mirror/group_offsets.h"
#include "connectors/mirror/replication_policy.h"

namespace dohle::connect::mm2 {

// Both admins have the metadata of all topics.
struct MigrationReport {
  client::Admin& source;
  client::Admin& target;
  const ReplicationPolicy& policy;
  const VerifierOptions& options;

  // Reads both clusters.
  [[nodiscard]] runtime::Task<Result<mirror::MigrationState>> read(std::vector<std::string> topics) const;
  // Adds the differences to `out`, and the accepted ones as notes. `groups` are the selected ones of the source.
  void add_differences(const mirror::MigrationState& state, const GroupOffsets& groups, Verification& out) const;
  [[nodiscard]] runtime::Task<Result<MigrationPlan>> plan() const;
};

}  // namespace dohle::connect::mm2
