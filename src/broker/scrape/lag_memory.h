// LagMemory: what one scrape leaves to the next of the groups that read one shard's partitions, so that it has to look
// up little, and can tell how lags change. What a scrape does not ask for is forgotten. No I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include <base/ids.h>

namespace dohle::broker {

class LagMemory {
 public:
  // Before each scrape.
  void begin();

  // When the record at this offset was written, if that is known.
  [[nodiscard]] std::optional<std::int64_t> timestamp(const TopicIdPartition& partition, Offset offset);
  // The same of the last offset before it that is known.
  [[nodiscard]] std::optional<std::int64_t> timestamp_before(const TopicIdPartition& partition, Offset offset) const;
  void remember(const TopicIdPartition& partition, Offset offset, std::int64_t timestamp_ms);

  // How long it will take until nothing is left, if the lag goes on as in the last minutes; infinite where it does not
  // shrink. Nothing as long as that is not known. `reader` names group and partition.
  [[nodiscard]] std::optional<double> seconds_to_drain(std::string_view reader, std::int64_t lag, double now_s);

  // Where to go on with what the last scrape had no time for.
  std::size_t next = 0;

 private:
  struct Look {
    double at_s = 0;
    std::int64_t lag = 0;
  };
  struct Trend {
    Look since;
    Look latest;  // takes the place of `since` once it is old enough
  };
  using Place = std::pair<TopicIdPartition, Offset>;
  std::map<Place, std::int64_t> timestamps_;
  std::map<Place, std::int64_t> older_timestamps_;  // of the scrape before
  std::map<std::uint64_t, Trend> trends_;           // by a hash of the reader
  std::map<std::uint64_t, Trend> older_trends_;
};

}  // namespace dohle::broker
