package dohle.connect;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.PartitionStates;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * Stands between a sink task and its consumer, and detects re-created topics and records that were deleted unread.
 * It stores the entries of runtime/sink_positions.h. Thread-safe.
 */
final class SinkPositions implements InvocationHandler {
  private static final String IDENTITY = "source_identity";

  private final String connector;
  private final Consumer<?, ?> consumer;
  private final Metadata metadata;
  private final Object subscriptions;
  /** The offset that the task expects next. Unlike the consumer's position, it is not reset when it is out of range. */
  private final Map<TopicPartition, Long> positions = new HashMap<>();
  private final Map<TopicPartition, JsonNode> entries = new HashMap<>();
  private String sourceChange;

  /** On the task's thread, before its first poll. */
  SinkPositions(String connector, Object task) throws ReflectiveOperationException {
    this.connector = connector;
    consumer = (Consumer<?, ?>) TaskProgress.field(task, "consumer");
    Object delegate = TaskProgress.field(consumer, "delegate");
    metadata = (Metadata) TaskProgress.field(delegate, "metadata");
    subscriptions = TaskProgress.field(delegate, "subscriptions");
    TaskProgress.findField(task, "consumer").set(task, Proxy.newProxyInstance(Consumer.class.getClassLoader(), new Class<?>[] {Consumer.class}, this));
  }

  @Override
  public Object invoke(Object proxy, Method method, Object[] args) throws Throwable {
    Object result;
    try {
      result = method.invoke(consumer, args);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
    switch (method.getName()) {
      case "position" -> onAssigned((TopicPartition) args[0], (Long) result); // called for each newly assigned partition
      case "seek" -> onSeek((TopicPartition) args[0], (Long) args[1]);
      case "poll" -> onPoll((ConsumerRecords<?, ?>) result);
      default -> { }
    }
    return result;
  }

  /** Also verifies, because the poll of an idle task lasts until its next commit. */
  synchronized void report(ObjectNode status) throws ReflectiveOperationException {
    verify(positions.keySet(), Set.of());
    if (sourceChange != null) status.put("source_changed", sourceChange);
    for (JsonNode entry : entries.values()) {
      if (entry.has("gap")) status.set("gap", entry.get("gap"));
    }
  }

  private synchronized void onAssigned(TopicPartition partition, long offset) {
    positions.put(partition, offset);
    entries.remove(partition); // another task may have changed it
  }

  /** A seek to 0 asks for the oldest record that still exists. */
  private synchronized void onSeek(TopicPartition partition, long offset) {
    positions.put(partition, offset == 0 ? -1 : offset);
  }

  private synchronized void onPoll(ConsumerRecords<?, ?> records) throws ReflectiveOperationException {
    positions.keySet().retainAll(consumer.assignment());
    entries.keySet().retainAll(positions.keySet());
    Map<TopicPartition, Long> next = new HashMap<>();
    for (TopicPartition partition : records.partitions()) {
      List<? extends ConsumerRecord<?, ?>> polled = records.records(partition);
      if (!polled.isEmpty()) next.put(partition, polled.get(polled.size() - 1).offset() + 1);
    }
    // These include aborted records and transaction markers, but an interceptor may have dropped them.
    records.nextOffsets().forEach((partition, offset) -> next.put(partition, offset.offset()));
    verify(next.keySet(), next.keySet());
    if (sourceChange != null) throw new ConnectException(sourceChange);
    positions.putAll(next);
  }

  private void verify(Set<TopicPartition> partitions, Set<TopicPartition> polled) throws ReflectiveOperationException {
    load(partitions.stream().filter(partition -> !entries.containsKey(partition)).toList());
    Map<TopicPartition, JsonNode> changed = new HashMap<>();
    for (TopicPartition partition : partitions) {
      Uuid id = metadata.topicIds().get(partition.topic());
      long position = positions.getOrDefault(partition, -1L);
      JsonNode stored = entries.get(partition);
      boolean isUnread = stored.isNull() && position <= 0 && !polled.contains(partition);
      if (id == null || isUnread) continue;
      JsonNode entry = verifyPartition(partition, id.toString(), position, stored);
      if (!entry.equals(stored)) changed.put(partition, entry);
    }
    store(changed);
  }

  /** Returns the partition's new entry. */
  private JsonNode verifyPartition(TopicPartition partition, String id, long position, JsonNode stored) throws ReflectiveOperationException {
    String storedId = stored.path(IDENTITY).asText();
    boolean isTrusted = stored.isNull() || stored.has("acknowledged");
    if (!isTrusted && !storedId.equals(id)) {
      sourceChange = "the topic %s was deleted and created again (its id was %s, and is %s)".formatted(partition.topic(), storedId, id);
      return stored;
    }
    ObjectNode entry = isTrusted ? Channel.object().put(IDENTITY, id) : stored.deepCopy();
    // A single offset may have been a transaction marker.
    long start = logStart(partition);
    if (position >= 0 && start - position > 1) {
      entry.put("gap", "The offsets " + position + " to " + (start - 1) + " of " + partition + " were deleted before the task read them");
    }
    return entry;
  }

  /** As of the last successful fetch, or -1. It exceeds the task's position only if the consumer has skipped records. */
  private long logStart(TopicPartition partition) throws ReflectiveOperationException {
    synchronized (subscriptions) {
      Object state = ((PartitionStates<?>) TaskProgress.field(subscriptions, "assignment")).stateValue(partition);
      return state != null && TaskProgress.field(state, "logStartOffset") instanceof Long start ? start : -1;
    }
  }

  private void load(List<TopicPartition> partitions) {
    if (partitions.isEmpty()) return;
    ArrayNode request = Channel.JSON.createArrayNode();
    partitions.forEach(partition -> request.add(key(partition)));
    JsonNode stored = Channel.call("read_sink_offsets", request);
    for (int i = 0; i < partitions.size(); i++) entries.put(partitions.get(i), stored.get(i));
  }

  private void store(Map<TopicPartition, JsonNode> changed) {
    if (changed.isEmpty()) return;
    ArrayNode request = Channel.JSON.createArrayNode();
    changed.forEach((partition, entry) -> request.add(key(partition).<ObjectNode>set("offset", entry)));
    Channel.call("write_offsets", request);
    entries.putAll(changed);
  }

  private ObjectNode key(TopicPartition partition) {
    ObjectNode key = Channel.object().put("connector", connector);
    key.putObject("partition").put("kafka_cluster", metadata.fetch().clusterResource().clusterId())
        .put("kafka_topic", partition.topic()).put("kafka_partition", partition.partition());
    return key;
  }
}
