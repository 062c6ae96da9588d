// A consumer at the end of one partition, and the end-to-end latency of the batches that it receives.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "fetches.h"
#include "wires.h"

namespace dohle::load {

class TailConsumer {
 public:
  // Starts at the partition's end offset. From there on, every batch must have `batch_records` records.
  TailConsumer(const Endpoint& leader, const std::string& topic, std::int32_t partition, int batch_records);

  [[nodiscard]] const Frame& next_request() { return reader_.next_request(); }
  void on_response(Bytes response);
  // Registers a batch that was due at `intended`. The consumer may have received it before this call.
  void on_acknowledged(std::int64_t base_offset, Time intended);
  // Whether it has received every acknowledged batch.
  [[nodiscard]] bool has_caught_up() const { return reader_.offset() >= acknowledged_end_; }
  // The latencies of the batches acknowledged since the last call. Requires has_caught_up().
  [[nodiscard]] std::vector<Duration> take_latencies();

 private:
  struct Acknowledged {
    std::size_t batch;
    Time intended;
  };

  [[nodiscard]] std::size_t batch_at(std::int64_t offset) const;

  std::int64_t start_offset_;
  std::int64_t acknowledged_end_;
  int batch_records_;
  PartitionReader reader_;
  std::vector<Time> received_;  // by batch
  std::vector<Acknowledged> acknowledged_;
};

}  // namespace dohle::load
