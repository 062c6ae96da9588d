// MirrorSourceTask's measurements for the metrics of Kafka's MirrorMaker.
#include <algorithm>
#include <string>

#include <base/prometheus.h>
#include <fmt/format.h>

#include "connectors/mirror/mirror_source_task.h"

namespace dohle::connect::mm2 {

void MirrorSourceTask::record_metric(Sensor sensor, CopiedPartition& partition, std::int64_t value) {
  if (partition.metric_labels.empty()) {
    partition.metric_labels =
        prometheus::label_text({{"source", policy_.source()},
                                {"target", policy_.target()},
                                {"topic", partition.copy->target().topic},
                                {"partition", std::to_string(partition.copy->source().partition)}});
  }
  context_.sensors->record(sensor, value, partition.metric_labels);
}

void MirrorSourceTask::record_age(Sensor sensor, CopiedPartition& partition, std::int64_t timestamp_ms) {
  if (timestamp_ms >= 0) record_metric(sensor, partition, context_.clock.wall_ms() - timestamp_ms);
}

void MirrorSourceTask::record_backlog() {
  // Dashboards select this consumer by the client id that it has in Kafka.
  const std::string client_id = fmt::format("{}->{}|{}-{}|replication-consumer", policy_.source(), policy_.target(),
                                            context_.config.text("name"), context_.task);
  Sensors& sensors = *context_.sensors;
  std::int64_t unacknowledged = 0;
  for (const auto& [key, partition] : partitions_) {
    const std::string labels = prometheus::label_text(
        {{"client_id", client_id}, {"topic", key.topic}, {"partition", std::to_string(key.partition)}});
    if (!partition.copy->is_assigned() || partition.measured_offset < 0) {
      sensors.remove(Sensor::kConsumerLag, labels);
      continue;
    }
    sensors.record(Sensor::kConsumerLag, std::max<std::int64_t>(partition.measured_end - partition.measured_offset, 0),
                   labels);
    unacknowledged += std::max<std::int64_t>(partition.copy->read_end() - partition.copy->position().next, 0);
  }
  if (forwarder_ == nullptr) return;
  sensors.record(Sensor::kSourceActive, unacknowledged);
  const std::size_t buffer_bytes = 2 * max_forwarded_bytes_;
  sensors.record(Sensor::kProducerBuffer, buffer_bytes - std::min(forwarder_->bytes(), buffer_bytes),
                 prometheus::label_text({{"client_id", forwarder_id_}}));
}

}  // namespace dohle::connect::mm2
