// Simplified brokers, all on one machine. Each runs the real BrokerLifecycle and fetches the metadata log, but none has
// partitions or replays records: they share the image of the quorum's observer, and know which controller is active.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include <metadata/broker_lifecycle.h>

#include "quorum.h"

namespace dohle::scale {

class Fleet final : public Machine, public metadata::ControllerChannel, private metadata::MetadataListener {
 public:
  struct Broker {
    std::unique_ptr<metadata::BrokerLifecycle> lifecycle;  // null while the broker is down
    std::int64_t clean_stop_epoch = -1;
    raft::OffsetAndEpoch log_end;
    Offset high_watermark{0};
    runtime::Gate fetching;
  };

  explicit Fleet(Quorum& quorum);
  [[nodiscard]] const metadata::MetadataImage& image() const { return *images_.image(); }

  // Completes when the broker is unfenced in image().
  runtime::Task<void> start(std::int32_t id);
  // Without `is_clean`, the broker only falls silent.
  runtime::Task<void> stop(std::int32_t id, bool is_clean);
  // Each leader adds the broker to its ISRs with one AlterPartition request, at a random time within a second.
  runtime::Task<void> rejoin_isrs(std::int32_t id);

#define DOHLE_X(name)                                                                          \
  runtime::Task<Result<protocol::name##Response>> send(const protocol::name##Request& request, \
                                                       metadata::ControllerRequestContext context) override;
  DOHLE_CONTROLLER_MESSAGES(DOHLE_X)
#undef DOHLE_X

  std::map<std::int32_t, Broker> brokers;

 private:
  void on_metadata_update(const metadata::MetadataUpdate& update) override;
  runtime::Task<void> fetch_loop(std::int32_t id);
  raft::OffsetAndEpoch end_of(Offset fetch_offset, const protocol::Records& fetched);
  runtime::Task<runtime::Unit> alter_partitions(protocol::AlterPartitionRequest request);

  Quorum& quorum_;
  metadata::ShardMetadata images_;
  // By fetch offset and size, so that records are read once and not by every broker.
  std::map<std::pair<Offset, std::uint64_t>, raft::OffsetAndEpoch> ends_;
};

}  // namespace dohle::scale
