package dohle.connect;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.lang.reflect.Field;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.connect.runtime.Worker;
import org.apache.kafka.connect.runtime.WorkerSinkTaskContext;
import org.apache.kafka.connect.util.ConnectorTaskId;

/** Reads the evidence for a task's health from another thread, so that a blocked task reports too. */
final class TaskProgress {
  private static final Set<String> CONSUMER_METRICS = Set.of("records-lag", "fetch-total", "assigned-partitions");

  private TaskProgress() {}

  static void report(Worker worker, ConnectorTaskId id, boolean isSink, ObjectNode status) throws ReflectiveOperationException {
    status.put("skipped", metric(worker, id, "task-error-metrics", "total-records-skipped"));
    if (!isSink) {
      status.put("records", metric(worker, id, "source-task-metrics", "source-record-write-total"));
      status.put("held", metric(worker, id, "source-task-metrics", "source-record-active-count"));
      return;
    }
    Object task = ((Map<?, ?>) field(worker, "tasks")).get(id);
    if (task == null) return;
    // Apache counts a batch before put(), and holds it until put() has succeeded.
    long converted = metric(worker, id, "sink-task-metrics", "sink-record-send-total");
    int held = ((List<?>) field(task, "messageBatch")).size();
    status.put("records", Math.max(0, converted - held)).put("held", held);
    status.put("read", metric(worker, id, "sink-task-metrics", "sink-record-read-total"));
    status.put("paused", ((WorkerSinkTaskContext) field(task, "context")).pausedPartitions().size());
    Map<String, Long> sums = new HashMap<>();
    Set<String> partitions = new HashSet<>();
    for (Metric metric : ((Consumer<?, ?>) field(task, "consumer")).metrics().values()) {
      MetricName name = metric.metricName();
      if (!CONSUMER_METRICS.contains(name.name())) continue;
      // A topic with a dot has each metric twice, once with an underscore.
      if (name.name().equals("records-lag") && !partitions.add(name.tags().toString().replace('.', '_'))) continue;
      sums.merge(name.name(), ((Number) metric.metricValue()).longValue(), Long::sum);
    }
    status.put("lag", sums.get("records-lag")).put("fetches", sums.get("fetch-total")).put("partitions", sums.get("assigned-partitions"));
  }

  private static long metric(Worker worker, ConnectorTaskId id, String group, String name) {
    Map<String, String> tags = Map.of("connector", id.connector(), "task", Integer.toString(id.task()));
    Metric metric = worker.metrics().metrics().metric(new MetricName(name, group, "", tags));
    return metric == null ? 0 : ((Number) metric.metricValue()).longValue();
  }

  private static Object field(Object owner, String name) throws ReflectiveOperationException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field.get(owner);
  }
}
