// Reads a topic as lines of text, CSV or Parquet for `dohle consume`, with the console's decoder and filter. It joins
// no group.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <client/cluster.h>
#include <client/consumer_config.h>
#include <console/line_layout.h>
#include <registry/registry_client.h>

namespace dohle::console {

struct ReadRequest {
  std::string topic;
  std::set<std::int32_t> partitions;  // empty: all
  std::optional<std::int64_t> offset;
  std::optional<std::int64_t> since_ms;
  std::optional<std::int64_t> until_ms;  // exclusive
  std::optional<std::int64_t> tail;      // starts with this many matches that have the newest timestamps
  std::int64_t max_records = INT64_MAX;
  bool follows = false;
  bool warns_of_decoding = true;
  std::string filter;
  std::string key_format = "auto";  // or text, hex, integer, float
  std::string value_format = "auto";
  LineLayout layout = LineLayout::kValue;
  std::string columns = "value.*";  // of CSV and Parquet: paths with commas between them
  std::vector<std::string> masks;   // paths
  client::ConsumerConfig consumer;  // its settings for groups and offsets are ignored

  // Receives whole records, which are printable except in CSV and Parquet. Returning false ends the read without an
  // error.
  std::function<bool(std::string_view bytes)> write;
  // Reports a pass over the topic, which may not be the last.
  std::function<void(std::int64_t offsets_read, std::int64_t offsets)> show_progress;
  std::function<void(const std::string& sentence)> warn;
};

// Loads the metadata of a topic and returns the number of its partitions. Never creates the topic; if it does not
// exist, the error suggests a similar name.
[[nodiscard]] runtime::Task<client::Answer<std::int32_t>> look_up_topic(client::Cluster& cluster, std::string topic);

// Also fails, after writing all other matches, if records were deleted before they were read or could not be
// filtered. Fails before any output if a mask hides nothing. `registry` may be null. Memory use does not depend on the
// number of records, except for 32 bytes for each of a tail.
[[nodiscard]] runtime::Task<client::Answer<>> read_topic(client::Cluster& cluster, registry::RegistryClient* registry,
                                                         const ReadRequest& request);

}  // namespace dohle::console
