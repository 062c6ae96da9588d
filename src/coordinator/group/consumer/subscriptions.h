// Subscriptions: what the members of a consumer group want to read, counted, so that a change of one member costs what
// that member says.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include <base/collections.h>
#include <coordinator/group/metadata_view.h>

#include "group/consumer/consumer_member.h"

namespace dohle::coordinator {

// The topics that a regular expression stood for when it was last held against the cluster's.
struct ResolvedPattern {
  std::set<std::string, std::less<>> topics;
  std::int64_t version = 0;       // of the metadata
  std::int64_t timestamp_ms = 0;  // wall clock
  friend bool operator==(const ResolvedPattern&, const ResolvedPattern&) = default;
};

struct Subscriptions {
  struct Count {
    std::int32_t by_name = 0;     // members
    std::int32_t by_pattern = 0;  // regular expressions
  };
  // No entry counts nothing.
  std::map<std::string, Count, std::less<>> topics;
  NameCounts patterns;  // members by expression

  // `by` is 1 or -1.
  void count(const ConsumerMember& member, std::int32_t by);
  void count(const ResolvedPattern& resolved, std::int32_t by);
  [[nodiscard]] std::int32_t members_with(std::string_view pattern) const { return find_or(patterns, pattern); }
  // Whether all of so many members want the same topics.
  [[nodiscard]] bool are_uniform(std::size_t members) const;
};

// Of everything about the subscribed topics that an assignment depends on: ids, partitions, racks. The number Kafka
// computes; 0 when no topic exists.
[[nodiscard]] std::int64_t metadata_hash(const Subscriptions& subscriptions, const MetadataView& metadata);

}  // namespace dohle::coordinator
