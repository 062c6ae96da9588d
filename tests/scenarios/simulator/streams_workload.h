// A drawn Streams topology and its input, whose results do not depend on timing.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <dohle/streams/topology.h>
#include <runtime/random.h>

namespace dohle::scenarios {

struct StreamsInput {
  std::string topic;
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::int64_t timestamp_ms = 0;
  std::optional<std::int32_t> partition = {};  // by default that of the key
};

class StreamsWorkload {
 public:
  virtual ~StreamsWorkload() = default;

  // `prefix` is put before the names of the output topics.
  [[nodiscard]] virtual v1::streams::Topology topology(const std::string& prefix) const = 0;
  // The next records, all for one topic.
  [[nodiscard]] virtual std::vector<StreamsInput> next_input(std::int64_t wall_ms) = 0;
  // What the topics hold before the applications start.
  [[nodiscard]] virtual std::vector<StreamsInput> backlog() { return {}; }
  // What follows all other input, to close its windows.
  [[nodiscard]] virtual std::vector<StreamsInput> last_input(std::int64_t /*wall_ms*/) { return {}; }

  std::string description;
  v1::Settings settings;
  std::int32_t partitions = 1;  // of every topic
  // What C24 compares: "sequence" for all records in their order, "table" for the last value of each key, and
  // "at_least" for counts that may be higher.
  std::string comparison;
  // The next input has to wait until all before it has been processed, since topics have no order among each other.
  bool is_lock_step = false;
  double settle_seconds = 0;                   // for which results can still appear after all input has been processed
  std::map<std::string, std::int64_t> counts;  // the expected results, if they are known without running it
};

// `kind` is one of:
//   exact   a topology of the comparison with Java, with exactly_once_v2
//   counts  counts behind repartition topics, joins and suppression, mostly with at_least_once
//   idle    the same, with windows that only stream.time.idle.ms closes
//   cached  one count with a cache, with at_least_once
//   late    one windowed count with many late records, with exactly_once_v2
//   ordered joins and windows behind repartition topics, on partitions that are each in the order of time
//   bursts  the same with current timestamps, from producers that send once or twice a minute
[[nodiscard]] std::unique_ptr<StreamsWorkload> draw_streams_workload(const std::string& kind, runtime::Random& random,
                                                                     std::int64_t wall_ms);
// The kinds `ordered` and `bursts`.
[[nodiscard]] std::unique_ptr<StreamsWorkload> draw_ordered_workload(runtime::Random& random, std::int64_t wall_ms,
                                                                     bool has_bursts);

}  // namespace dohle::scenarios
