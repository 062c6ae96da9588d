package dohle.connect;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.internals.SubscriptionAccess;
import org.apache.kafka.clients.consumer.internals.SubscriptionState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.connect.errors.ConnectException;

/**
 * Stands between a sink task and its consumer, and detects re-created topics, truncation, and records that were deleted
 * unread. It stores the entries of runtime/sink_positions.h. Thread-safe.
 */
final class SinkPositions implements InvocationHandler {
  private static final String IDENTITY = "source_identity";

  final Consumer<?, ?> consumer;
  private final String connector;
  private final Metadata metadata;
  private final SubscriptionState subscriptions;
  /** The offset that the task expects next. Unlike the consumer's position, it is not reset when it is out of range. */
  private final Map<TopicPartition, Long> positions = new HashMap<>();
  private final Map<TopicPartition, JsonNode> entries = new HashMap<>();
  /** Found, but not yet in `entries`. */
  private final Map<TopicPartition, String> truncations = new HashMap<>();
  /** The end of the last poll with its leader epoch, or else the committed offset. */
  private final Map<TopicPartition, OffsetAndMetadata> lastRead = new HashMap<>();
  /** On the task's thread: the committed offsets, read once for all partitions of a rebalance. */
  private final Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();
  /** The offset after the last polled record, or -1 after a seek. Absent if neither has followed the assignment. */
  private final Map<TopicPartition, Long> recordEnds = new HashMap<>();
  private final boolean stopsAtGap;
  private String sourceChange;
  private String fatalGap;

  /** On the task's thread, before its first poll. */
  SinkPositions(String connector, KafkaInternals internals, Object task, boolean stopsAtGap) {
    this.connector = connector;
    this.stopsAtGap = stopsAtGap;
    consumer = internals.consumer(task);
    KafkaInternals.ConsumerState state = internals.state(consumer);
    metadata = state.metadata();
    subscriptions = state.subscriptions();
    Object proxy = Proxy.newProxyInstance(Consumer.class.getClassLoader(), new Class<?>[] {Consumer.class}, this);
    internals.replaceConsumer(task, (Consumer<?, ?>) proxy);
  }

  @Override
  public Object invoke(Object proxy, Method method, Object[] args) throws Throwable {
    String name = method.getName();
    // The runtime asks for the position of each newly assigned partition.
    if (name.equals("position")) return position((TopicPartition) args[0]);
    if (name.equals("seek"))
      return seek((TopicPartition) args[0],
                  args[1] instanceof OffsetAndMetadata given ? given.offset() : (Long) args[1]);
    if (name.startsWith("commit") && args != null && args[0] instanceof Map<?, ?> offsets)
      args[0] = withEpochs(offsets);
    Object result;
    try {
      result = method.invoke(consumer, args);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    } finally {
      if (name.equals("poll")) committed.clear();
    }
    if (name.equals("poll")) onPoll((ConsumerRecords<?, ?>) result);
    if (name.startsWith("seekTo")) forgetPositions((Collection<?>) args[0]);
    return result;
  }

  /** Apache's runtime commits and seeks without leader epochs, and a consumer needs them to detect truncation. */
  private synchronized OffsetAndMetadata withEpoch(TopicPartition partition, OffsetAndMetadata offset) {
    OffsetAndMetadata last = lastRead.get(partition);
    boolean isKnown = last != null && offset.offset() <= last.offset();
    return isKnown ? new OffsetAndMetadata(offset.offset(), last.leaderEpoch(), offset.metadata()) : offset;
  }

  /** Once retention has deleted trailing markers and aborted records, they would look like a gap unless committed. */
  private synchronized OffsetAndMetadata pastEmptyOffsets(TopicPartition partition, OffsetAndMetadata offset) {
    OffsetAndMetadata last = lastRead.get(partition);
    boolean isAtEnd = last != null && recordEnds.getOrDefault(partition, offset.offset()) == offset.offset();
    return isAtEnd && last.offset() - offset.offset() > 1 ? new OffsetAndMetadata(last.offset(), offset.metadata())
                                                          : offset;
  }

  private Map<TopicPartition, OffsetAndMetadata> withEpochs(Map<?, ?> offsets) {
    Map<TopicPartition, OffsetAndMetadata> out = new HashMap<>();
    offsets.forEach((key, offset) -> {
      TopicPartition partition = (TopicPartition) key;
      out.put(partition, withEpoch(partition, pastEmptyOffsets(partition, (OffsetAndMetadata) offset)));
    });
    return out;
  }

  private long position(TopicPartition partition) {
    if (!committed.containsKey(partition)) committed.putAll(consumer.committed(consumer.assignment()));
    OffsetAndMetadata expected = committed.remove(partition);
    // Validates the committed offset's epoch, and moves back to where the logs diverge.
    long offset = consumer.position(partition);
    // Without a committed offset, the next run could not tell which records were deleted in the meantime.
    if (expected == null && stopsAtGap) consumer.commitAsync(Map.of(partition, new OffsetAndMetadata(offset)), null);
    synchronized (this) {
      if (expected != null && positions.getOrDefault(partition, -1L) != offset)
        noteTruncation(partition, expected.offset(), offset);
      lastRead.put(partition, expected);
      recordEnds.remove(partition);
      positions.put(partition, offset);
      entries.remove(partition); // another task may have changed it
    }
    return offset;
  }

  /** A seek to 0 asks for the oldest record that still exists. */
  private synchronized Void seek(TopicPartition partition, long offset) {
    consumer.seek(partition, withEpoch(partition, new OffsetAndMetadata(offset)));
    positions.put(partition, offset == 0 ? -1 : offset);
    recordEnds.put(partition, -1L);
    return null;
  }

  private synchronized void forgetPositions(Collection<?> partitions) {
    positions.replaceAll((partition, offset) -> partitions.isEmpty() || partitions.contains(partition) ? -1L : offset);
  }

  private void noteTruncation(TopicPartition partition, long expected, long next) {
    if (next >= expected) return;
    truncations.put(partition,
                    "%s was truncated below the task's position %d, and would be read from %d".formatted(
                        partition, expected, next));
  }

  /** Also verifies, because the poll of an idle task lasts until its next commit. */
  synchronized void report(ObjectNode status) {
    verify(positions.keySet(), Set.of());
    if (sourceChange != null) status.put("source_changed", sourceChange);
    if (fatalGap != null) status.put("fatal_gap", fatalGap);
    for (JsonNode entry : entries.values()) {
      if (entry.has("gap")) status.set("gap", entry.get("gap"));
    }
  }

  private synchronized void onPoll(ConsumerRecords<?, ?> records) {
    positions.keySet().retainAll(consumer.assignment());
    for (Map<TopicPartition, ?> state : List.of(entries, truncations, lastRead, recordEnds))
      state.keySet().retainAll(positions.keySet());
    Map<TopicPartition, Long> next = new HashMap<>();
    for (TopicPartition partition : records.partitions()) {
      List<? extends ConsumerRecord<?, ?>> polled = records.records(partition);
      if (polled.isEmpty()) continue;
      noteTruncation(partition, positions.getOrDefault(partition, -1L), polled.get(0).offset());
      next.put(partition, polled.get(polled.size() - 1).offset() + 1);
    }
    recordEnds.putAll(next);
    // These include aborted records and transaction markers, but an interceptor may have dropped them.
    records.nextOffsets().forEach((partition, offset) -> next.put(partition, offset.offset()));
    verify(next.keySet(), next.keySet());
    if (sourceChange != null) throw new ConnectException(sourceChange);
    if (fatalGap != null) throw new ConnectException(fatalGap);
    positions.putAll(next);
    lastRead.putAll(records.nextOffsets());
    // The runtime commits nothing until a record arrives, so pastEmptyOffsets() does not cover these.
    Map<TopicPartition, OffsetAndMetadata> skipped = new HashMap<>(records.nextOffsets());
    skipped.keySet().removeAll(recordEnds.keySet());
    if (!skipped.isEmpty()) consumer.commitAsync(skipped, null);
  }

  private void verify(Set<TopicPartition> partitions, Set<TopicPartition> polled) {
    load(partitions.stream().filter(partition -> !entries.containsKey(partition)).toList());
    Map<TopicPartition, JsonNode> changed = new HashMap<>();
    for (TopicPartition partition : partitions) {
      Uuid id = metadata.topicIds().get(partition.topic());
      long position = positions.getOrDefault(partition, -1L);
      JsonNode stored = entries.get(partition);
      boolean isUnread =
          stored.isNull() && position <= 0 && !polled.contains(partition) && !truncations.containsKey(partition);
      if (id == null || isUnread) continue;
      JsonNode entry = verifyPartition(partition, id.toString(), position, stored);
      if (!entry.equals(stored)) changed.put(partition, entry);
    }
    store(changed);
  }

  /** Returns the partition's new entry. */
  private JsonNode verifyPartition(TopicPartition partition, String id, long position, JsonNode stored) {
    String storedId = stored.path(IDENTITY).asText();
    boolean isTrusted = stored.isNull() || stored.has("acknowledged");
    if (!isTrusted && !storedId.equals(id)) {
      sourceChange = "the topic %s was deleted and created again (its id was %s, and is %s)".formatted(
          partition.topic(), storedId, id);
      return stored;
    }
    ObjectNode entry = isTrusted ? Channel.object().put(IDENTITY, id) : stored.deepCopy();
    if (truncations.containsKey(partition)) entry.put("truncation", truncations.get(partition));
    if (entry.has("truncation")) sourceChange = entry.get("truncation").asText();
    // A log start beyond the position means skipped records, but a single offset may have been a transaction marker.
    long start = SubscriptionAccess.logStartOffset(subscriptions, partition);
    if (position >= 0 && start - position > 1) {
      entry.put("gap",
                "The offsets " + position + " to " + (start - 1) + " of " + partition
                    + " were deleted before the task read them");
      if (stopsAtGap) fatalGap = entry.get("gap").asText();
    }
    return entry;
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
    key.putObject("partition")
        .put("kafka_cluster", metadata.fetch().clusterResource().clusterId())
        .put("kafka_topic", partition.topic())
        .put("kafka_partition", partition.partition());
    return key;
  }
}
