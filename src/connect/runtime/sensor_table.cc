#include "runtime/sensor_table.h"

#include <string>
#include <string_view>

#include <base/collections.h>
#include <base/property_lists.h>
#include <fmt/format.h>

namespace dohle::connect {
namespace {

struct SensorBean {
  std::string_view object;  // empty: the attribute is the name of a metric that Kafka lacks
  std::string_view labels;
};

constexpr std::string_view kTaskLabels = "connector, task";
constexpr std::string_view kConnectorObject = "kafka.connect:type=connector-metrics";
constexpr SensorBean kWorkerBean{"kafka.connect:type=connect-worker-metrics", ""};
constexpr SensorBean kCountsBean{kWorkerBean.object, "connector"};
constexpr SensorBean kRebalanceBean{"kafka.connect:type=connect-worker-rebalance-metrics", ""};
constexpr SensorBean kMemberBean{"kafka.connect:type=connect-coordinator-metrics", "client_id"};
constexpr SensorBean kNetworkBean{"kafka.connect:type=connect-metrics", "client_id"};
constexpr SensorBean kTaskBean{"kafka.connect:type=connector-task-metrics", kTaskLabels};
constexpr SensorBean kErrorBean{"kafka.connect:type=task-error-metrics", kTaskLabels};
constexpr SensorBean kSourceBean{"kafka.connect:type=source-task-metrics", kTaskLabels};
constexpr SensorBean kSinkBean{"kafka.connect:type=sink-task-metrics", kTaskLabels};
constexpr SensorBean kProducerBean{"kafka.producer:type=producer-metrics", "client_id"};
constexpr SensorBean kConsumerBean{"kafka.consumer:type=consumer-metrics", "client_id"};
constexpr SensorBean kMirrorBean{"kafka.connect.mirror:type=MirrorSourceConnector", "source, target, topic, partition"};

struct SensorRow {
  Sensor sensor;
  SensorBean bean;
  std::string_view attributes;  // separated by commas; their words select the statistic
  std::string_view help;
};

std::vector<SensorRow> worker_sensor_rows() {
  using enum Sensor;
  // clang-format off
  return {
      {kWorkerVersion, {"kafka.connect:type=app-info", "client_id, version"}, "version",
       "Always 1; the labels describe the worker."},
      {kWorkerStart, {"confluent/kafka.connect:type=app-info", "client_id, start_time_ms"}, "start-time-ms",
       "Always 1; the labels describe the worker."},
      {kConnectors, kWorkerBean, "connector-count", "Connectors of this worker; the group's leader has all."},
      {kTasks, kWorkerBean, "task-count", "Tasks of this worker."},
      {kConnectorStarts, kWorkerBean, "connector-startup-success-total", "Connectors that this worker took over."},
      {kConnectorStartFailures, kWorkerBean, "connector-startup-failure-total", "Connectors whose class was missing."},
      {kTaskStarts, kWorkerBean, "task-startup-success-total", "Tasks that started."},
      {kTaskStartFailures, kWorkerBean, "task-startup-failure-total", "Tasks that failed before their first poll."},
      {kRebalancing, kRebalanceBean, "rebalancing", "1 while the worker joins its group."},
      {kRebalances, kRebalanceBean, "completed-rebalances-total", "Assignments that the worker has received."},
      {kRebalanceTime, kRebalanceBean, "rebalance-avg-time-ms,rebalance-max-time-ms", "Duration of rebalances."},
      {kSinceRebalance, kRebalanceBean, "time-since-last-rebalance-ms", "Time since the last assignment."},
      {kAssignedConnectors, kMemberBean, "assigned-connectors", "Connectors of this member of the group."},
      {kAssignedTasks, kMemberBean, "assigned-tasks", "Tasks of this member of the group."},
      {kGroupConnections, kNetworkBean, "connection-count", "Open connections of the worker's group member."},
      {kGroupRequests, kNetworkBean, "request-rate,request-total", "Requests of the group member."},
      {kGroupResponses, kNetworkBean, "response-rate,response-total", "Responses to the group member."},
      {kGroupOperations, kNetworkBean, "network-io-rate,network-io-total", "Its requests and responses."},
      {kGroupBytesIn, kNetworkBean, "incoming-byte-rate,incoming-byte-total", "Bytes of its responses."},
      {kGroupBytesOut, kNetworkBean, "outgoing-byte-rate,outgoing-byte-total", "Bytes of its requests."},
      {kGroupLogins, kNetworkBean, "successful-authentication-rate,successful-authentication-total",
       "Its connections that TLS or SASL has authenticated."},
      {kGroupFailedLogins, kNetworkBean, "failed-authentication-rate,failed-authentication-total",
       "Its connections that failed to authenticate."},
      {kConnectorStatus, {kConnectorObject, "connector, status"}, "status",
       "1 for a connector's state; failed if its class is missing or all its tasks have failed."},
      {kConnectorClass, {kConnectorObject, "connector, connector_class"}, "connector-class", "1 for its class."},
      {kConnectorType, {kConnectorObject, "connector, connector_type"}, "connector-type", "1 for source or sink."},
      {kConnectorVersion, {kConnectorObject, "connector, connector_version"}, "connector-version", "1 for its version."},
      {kAllTasks, kCountsBean, "connector-total-task-count", "Tasks of a connector on this worker."},
      {kRunningTasks, kCountsBean, "connector-running-task-count", "Running tasks."},
      {kPausedTasks, kCountsBean, "connector-paused-task-count", "Paused tasks."},
      {kFailedTasks, kCountsBean, "connector-failed-task-count", "Failed tasks, also during an automatic restart."},
      {kUnassignedTasks, kCountsBean, "connector-unassigned-task-count", "Tasks that no worker has started yet."},
      {kDestroyedTasks, kCountsBean, "connector-destroyed-task-count", "Tasks of a deleted connector that still run."},
  };
  // clang-format on
}

std::vector<SensorRow> task_sensor_rows() {
  using enum Sensor;
  // clang-format off
  return {
      {kTaskStatus, {kTaskBean.object, "connector, task, status"}, "status", "1 for a task's state."},
      {kRunningRatio, kTaskBean, "running-ratio", "Share of its time on this worker in which a task was running."},
      {kPauseRatio, kTaskBean, "pause-ratio", "Share of its time on this worker in which a task was paused."},
      {kBatchSize, kTaskBean, "batch-size-avg,batch-size-max", "Records in a poll or put."},
      {kCommitTime, kTaskBean, "offset-commit-avg-time-ms,offset-commit-max-time-ms",
       "Duration of the commits of a sink, or of an exactly-once source."},
      {kCommitSuccess, kTaskBean, "offset-commit-success-percentage", "Share of those that succeeded, from 0 to 1."},
      {kCommitFailure, kTaskBean, "offset-commit-failure-percentage", "Share of those that failed, from 0 to 1."},
      {kRecordErrors, kErrorBean, "total-record-errors,total-record-failures", "Records that could not be processed."},
      {kSkipped, kErrorBean, "total-records-skipped", "Records skipped by errors.tolerance."},
      {kLogged, kErrorBean, "total-errors-logged", "Errors logged by errors.log.enable."},
      {kRetries, kErrorBean, "total-retries", "Operations that were retried."},
      {kLetters, kErrorBean, "deadletterqueue-produce-requests", "Attempts to write a dead letter."},
      {kFailedLetters, kErrorBean, "deadletterqueue-produce-failures", "Dead letters that could not be written."},
      {kPollTime, kSourceBean, "poll-batch-avg-time-ms,poll-batch-max-time-ms", "Duration of polls with records."},
      {kPolled, kSourceBean, "source-record-poll-rate,source-record-poll-total", "Records that a source returned."},
      {kWritten, kSourceBean, "source-record-write-rate,source-record-write-total",
       "Records that Kafka has acknowledged, or a transform has dropped."},
      {kSourceActive, kSourceBean,
       "source-record-active-count,source-record-active-count-avg,source-record-active-count-max",
       "Records that are polled and not acknowledged."},
      {kPutTime, kSinkBean, "put-batch-avg-time-ms,put-batch-max-time-ms", "Duration of puts."},
      {kRead, kSinkBean, "sink-record-read-rate,sink-record-read-total", "Records read from Kafka."},
      {kSent, kSinkBean, "sink-record-send-rate,sink-record-send-total", "Records passed to a sink after transforms."},
      {kSinkActive, kSinkBean, "sink-record-active-count,sink-record-active-count-avg,sink-record-active-count-max",
       "Records that are read and not yet written by the sink."},
      {kSinkCommits, kSinkBean, "offset-commit-completion-rate,offset-commit-completion-total", "Successful commits."},
      {kPartitions, kSinkBean, "partition-count", "Partitions assigned to a task."},
      {kProducerConnections, kProducerBean, "connection-count", "Open connections of a source's producer."},
      {kProducerBytes, kProducerBean, "outgoing-byte-total", "Bytes that it has sent."},
      {kProducerBuffer, kProducerBean, "buffer-available-bytes", "Unused buffer.memory of a batch-forwarding mirror."},
      {kConsumerConnections, kConsumerBean, "connection-count", "Open connections of a sink's or mirror's consumer."},
      {kConsumerBytes, kConsumerBean, "incoming-byte-total", "Bytes that it has received."},
      {kConsumerLag, {"kafka.consumer:type=consumer-fetch-manager-metrics", "client_id, topic, partition"},
       "records-lag", "Records that a mirror has yet to copy."},
      {kMirroredRecords, kMirrorBean, "record-rate,record-count", "Records that the target has acknowledged."},
      {kMirroredBytes, kMirrorBean, "byte-rate,byte-count", "Bytes copied; forwarded batches count as compressed."},
      {kRecordAge, kMirrorBean, "record-age-ms,record-age-ms-avg,record-age-ms-min,record-age-ms-max",
       "Age of the last record of each fetch when it is read."},
      {kReplicationLatency, kMirrorBean,
       "replication-latency-ms,replication-latency-ms-avg,replication-latency-ms-min,replication-latency-ms-max",
       "Age of the last record of each batch when the target acknowledges it."},
      {kCheckpointLatency,
       {"kafka.connect.mirror:type=MirrorCheckpointConnector", "source, target, group, topic, partition"},
       "checkpoint-latency-ms,checkpoint-latency-ms-avg,checkpoint-latency-ms-min,checkpoint-latency-ms-max",
       "Time from the creation of a checkpoint until the target acknowledges it."},
      {kMissedRows, {"", "connector, task, table"}, "dohle_connect_task_missed_rows",
       "1 if a JDBC source may have skipped rows that are too old for its recount, until its offsets are changed."},
  };
  // clang-format on
}

struct SensorAttribute {
  SensorRow row;
  std::string name;
  std::string mbean;

  [[nodiscard]] bool is_total() const {
    return name.ends_with("-total") || row.bean.object == kErrorBean.object ||
           (row.bean.object == kMirrorBean.object && name.ends_with("-count"));
  }
  [[nodiscard]] prometheus::Definition definition() const {
    if (row.bean.object.empty()) return {name, prometheus::Type::kGauge, row.bean.labels, row.help};
    return {"", is_total() ? prometheus::Type::kCounter : prometheus::Type::kGauge, row.bean.labels, row.help, mbean};
  }
  [[nodiscard]] double value(const WindowedStat& stat, std::int64_t now_ms) const {
    if (name.ends_with("-rate")) return stat.at(now_ms).rate;
    if (name.contains("-avg") || name.ends_with("-percentage")) return stat.at(now_ms).average;
    if (name.contains("-min")) return stat.at(now_ms).min;
    if (name.contains("-max")) return stat.at(now_ms).max;
    return is_total() ? stat.total() : stat.last();
  }
};

const std::vector<SensorAttribute>& sensor_attributes() {
  static const auto kAttributes = [] {
    std::vector<SensorAttribute> out;
    for (const auto& rows : {worker_sensor_rows(), task_sensor_rows()}) {
      for (const SensorRow& row : rows) {
        for (const std::string& name : list_items(row.attributes)) {
          out.push_back({row, name, fmt::format("{}#{}", row.bean.object, name)});
        }
      }
    }
    return out;
  }();
  return kAttributes;
}

}  // namespace

std::vector<prometheus::Definition> sensor_definitions() {
  return to_vector(sensor_attributes(), &SensorAttribute::definition);
}

void add_sensors(const Sensors::Readings& readings, std::int64_t now_ms, prometheus::Page& page) {
  for (const SensorAttribute& attribute : sensor_attributes()) {
    const Sensor sensor = attribute.row.sensor;
    std::string samples;
    for (auto at = readings.stats.lower_bound({sensor, ""}); at != readings.stats.end() && at->first.first == sensor;
         ++at) {
      prometheus::append_sample(samples, "", at->first.second, attribute.value(at->second, now_ms));
    }
    page.add(attribute.definition(), samples);
  }
}

}  // namespace dohle::connect
