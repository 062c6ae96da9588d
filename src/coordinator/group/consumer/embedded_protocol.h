// What classic members of consumer groups put into JoinGroup and get out of SyncGroup: Kafka's consumer protocol, which
// a coordinator reads only where members of both protocols share a group.
#pragma once

#include <optional>
#include <set>
#include <string>

#include <base/bytes.h>
#include <base/result.h>
#include <coordinator/group/metadata_view.h>

#include "group/consumer/consumer_member.h"

namespace dohle::coordinator {

struct ClassicSubscription {
  std::set<std::string, std::less<>> topics;
  std::optional<std::string> rack;
  Partitions owned;  // of topics that exist
};

[[nodiscard]] Result<ClassicSubscription> read_subscription(Bytes metadata, const MetadataView& view);
// Of topics that exist. Fails for one that an assignor of the client's own has added data to: nobody could replace it.
[[nodiscard]] Result<Partitions> read_assignment(Bytes assignment, const MetadataView& view);
// In the version of the member's `metadata`, as that member can read it.
[[nodiscard]] Result<ByteVector> write_assignment(const Partitions& partitions, Bytes metadata,
                                                  const MetadataView& view);

}  // namespace dohle::coordinator
