// What a topic already holds, so that a new record can follow it: the formats, and how keys are placed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <client/cluster.h>
#include <client/consumer.h>
#include <client/producer_config.h>

#include "records/schema_source.h"

namespace dohle::console {

// Of the keys or the values that are not null.
struct PartSample {
  std::size_t count = 0;
  std::size_t tagged = 0;                                  // they begin like a schema id, or a header has one
  std::size_t binary = 0;                                  // they are not text
  std::map<std::string, std::vector<std::string>> bodies;  // by SchemaTag::id: a few, for Protobuf's message indexes
  std::set<std::size_t> sizes;
};

struct TopicSample {
  PartSample keys;
  PartSample values;
  // The hashes that put each key where it is; Java's is first.
  std::vector<client::KeyHash> key_hashes{client::KeyHash::kMurmur2, client::KeyHash::kCrc32, client::KeyHash::kFnv1a};

  void add(const client::ConsumerRecord& record, std::int32_t partitions);
};

// Reads the last records of up to 64 partitions. The cluster's metadata knows the topic.
[[nodiscard]] runtime::Task<client::Answer<TopicSample>> sample_topic(client::Cluster& cluster, std::string topic,
                                                                      std::int32_t partitions);

}  // namespace dohle::console
