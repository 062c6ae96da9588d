package dohle.connect;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.internals.SubscriptionState;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.runtime.Worker;
import org.apache.kafka.connect.runtime.WorkerSinkTaskContext;
import org.apache.kafka.connect.runtime.errors.RetryWithToleranceOperator;
import org.apache.kafka.connect.runtime.errors.ToleranceType;
import org.apache.kafka.connect.util.ConnectorTaskId;

/** Reads the evidence for a task's health from another thread, so that a blocked task reports too. */
final class TaskProgress {
  private TaskProgress() {}

  /** `consumer` is null for a source. */
  static void report(Worker worker, ConnectorTaskId id, Consumer<?, ?> consumer, ObjectNode status) throws ReflectiveOperationException {
    Object task = task(worker, id);
    if (task == null) return;
    if (consumer != null) {
      reportSink(worker, id, task, status);
      reportConsumer(consumer, status);
      return;
    }
    long polled = metric(worker, id, "source-task-metrics", "source-record-poll-total");
    long held = metric(worker, id, "source-task-metrics", "source-record-active-count");
    status.put("records", metric(worker, id, "source-task-metrics", "source-record-write-total"));
    status.put("read", polled - held).put("held", held).put("skipped", toleratedFailures(task));
  }

  private static void reportSink(Worker worker, ConnectorTaskId id, Object task, ObjectNode status) throws ReflectiveOperationException {
    // Apache counts a batch before put(), and holds it until put() has succeeded. In this order, the reads never overstate "records".
    long converted = metric(worker, id, "sink-task-metrics", "sink-record-send-total");
    int held = ((List<?>) field(task, "messageBatch")).size();
    long unconverted = metric(worker, id, "task-error-metrics", "total-records-skipped");
    long skipped = toleratedFailures(task);
    status.put("records", Math.max(0, converted - held - (skipped - unconverted))).put("held", held).put("skipped", skipped);
    status.put("read", metric(worker, id, "sink-task-metrics", "sink-record-read-total"));
    status.put("paused", ((WorkerSinkTaskContext) field(task, "context")).pausedPartitions().size());
    status.put("commit_failures", (Integer) field(task, "commitFailures"));
  }

  /** Unlike the metric total-records-skipped, this includes errant records and those that the brokers rejected. */
  private static long toleratedFailures(Object task) throws ReflectiveOperationException {
    var errors = (RetryWithToleranceOperator<?>) field(task, "retryWithToleranceOperator");
    return errors.getErrorToleranceType() == ToleranceType.ALL ? (Long) field(errors, "totalFailures") : 0;
  }

  /** The consumer is not thread-safe, but these parts of it are. */
  private static void reportConsumer(Consumer<?, ?> consumer, ObjectNode status) throws ReflectiveOperationException {
    Object delegate = field(consumer, "delegate");
    Cluster cluster = ((Metadata) field(delegate, "metadata")).fetch();
    IsolationLevel isolation = (IsolationLevel) field(delegate, "isolationLevel");
    SubscriptionState subscriptions = (SubscriptionState) field(delegate, "subscriptions");
    synchronized (subscriptions) {
      Set<TopicPartition> partitions = subscriptions.assignedPartitions();
      status.put("partitions", partitions.size());
      if (partitions.isEmpty()) status.put("unknown_because", "The task has no partitions");
      for (TopicPartition partition : partitions) {
        Long lag = subscriptions.partitionLag(partition, isolation);
        if (lag != null) status.put("lag", status.path("lag").asLong() + Math.max(0, lag));
        if (lag == null || cluster.leaderFor(partition) == null) status.put("unknown_because", "The leader of " + partition + " has not responded yet");
      }
      for (String topic : subscriptions.subscription()) {
        boolean isMissing = !cluster.isBootstrapConfigured() && !cluster.topics().contains(topic);
        if (isMissing && !subscriptions.hasPatternSubscription()) status.put("unknown_because", "The topic " + topic + " does not exist");
      }
    }
    for (Metric metric : consumer.metrics().values()) {
      if (metric.metricName().name().equals("fetch-total")) status.put("fetches", ((Number) metric.metricValue()).longValue());
    }
  }

  private static long metric(Worker worker, ConnectorTaskId id, String group, String name) {
    Map<String, String> tags = Map.of("connector", id.connector(), "task", Integer.toString(id.task()));
    Metric metric = worker.metrics().metrics().metric(new MetricName(name, group, "", tags));
    return metric == null ? 0 : ((Number) metric.metricValue()).longValue();
  }

  /** Apache's WorkerTask, or null. */
  static Object task(Worker worker, ConnectorTaskId id) throws ReflectiveOperationException {
    return ((Map<?, ?>) field(worker, "tasks")).get(id);
  }

  static Object field(Object owner, String name) throws ReflectiveOperationException {
    return findField(owner, name).get(owner);
  }

  static Field findField(Object owner, String name) throws NoSuchFieldException {
    for (Class<?> type = owner.getClass(); type != null; type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (!field.getName().equals(name)) continue;
        field.setAccessible(true);
        return field;
      }
    }
    throw new NoSuchFieldException(name);
  }
}
