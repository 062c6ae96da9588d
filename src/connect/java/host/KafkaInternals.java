package dohle.connect;

import java.lang.reflect.Field;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.Metadata;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.internals.AsyncKafkaConsumer;
import org.apache.kafka.clients.consumer.internals.ClassicKafkaConsumer;
import org.apache.kafka.clients.consumer.internals.ConsumerMetadata;
import org.apache.kafka.clients.consumer.internals.SubscriptionState;
import org.apache.kafka.common.utils.AppInfoParser;
import org.apache.kafka.connect.runtime.Worker;
import org.apache.kafka.connect.runtime.WorkerSinkTaskContext;
import org.apache.kafka.connect.runtime.WorkerTaskAccess;
import org.apache.kafka.connect.runtime.errors.RetryWithToleranceOperator;
import org.apache.kafka.connect.util.ConnectorTaskId;

/** All reflective access to the private fields of Apache Kafka. The constructor checks their names and types. */
final class KafkaInternals {
  static final String SUPPORTED_RELEASES = "4.1 to 4.3";

  /** A consumer is not thread-safe, but these parts of it are. */
  record ConsumerState(Metadata metadata, SubscriptionState subscriptions) {}

  private final Field tasks = find(Worker.class, "tasks", Map.class);
  private final Field totalFailures = find(RetryWithToleranceOperator.class, "totalFailures", long.class);
  private final Field messageBatch = find(WorkerTaskAccess.SINK_TASK, "messageBatch", List.class);
  private final Field context = find(WorkerTaskAccess.SINK_TASK, "context", WorkerSinkTaskContext.class);
  private final Field taskConsumer = find(WorkerTaskAccess.SINK_TASK, "consumer", Consumer.class);
  private final Field contextConsumer = find(WorkerSinkTaskContext.class, "consumer", Consumer.class);
  private final Field delegate = find(KafkaConsumer.class, "delegate", Consumer.class);
  private final Field classicMetadata = find(ClassicKafkaConsumer.class, "metadata", ConsumerMetadata.class);
  private final Field asyncMetadata = find(AsyncKafkaConsumer.class, "metadata", ConsumerMetadata.class);
  private final Field subscription = find(ConsumerMetadata.class, "subscription", SubscriptionState.class);

  /** Apache's WorkerTask, or null. */
  Object task(Worker worker, ConnectorTaskId id) {
    return ((Map<?, ?>) read(tasks, worker)).get(id);
  }

  long totalFailures(RetryWithToleranceOperator<?> errorHandler) {
    return (Long) read(totalFailures, errorHandler);
  }

  /** The number of records that put() has not accepted yet. */
  int heldRecords(Object sinkTask) {
    return ((List<?>) read(messageBatch, sinkTask)).size();
  }

  WorkerSinkTaskContext context(Object sinkTask) {
    return (WorkerSinkTaskContext) read(context, sinkTask);
  }

  Consumer<?, ?> consumer(Object sinkTask) {
    return (Consumer<?, ?>) read(taskConsumer, sinkTask);
  }

  /** Also in the task's context, with whose consumer Iceberg's sink seeks. */
  void replaceConsumer(Object sinkTask, Consumer<?, ?> replacement) {
    try {
      taskConsumer.set(sinkTask, replacement);
      contextConsumer.set(context(sinkTask), replacement);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  ConsumerState state(Consumer<?, ?> consumer) {
    Object owner = read(delegate, consumer);
    Object metadata = read(owner instanceof ClassicKafkaConsumer ? classicMetadata : asyncMetadata, owner);
    return new ConsumerState((Metadata) metadata, (SubscriptionState) read(subscription, metadata));
  }

  private static Field find(Class<?> owner, String name, Class<?> type) {
    for (Field field : owner.getDeclaredFields()) {
      if (!field.getName().equals(name) || !type.isAssignableFrom(field.getType())) continue;
      field.setAccessible(true);
      return field;
    }
    String message =
        "Java plug-ins need the Connect runtime of Kafka %s. java.libs has %s, which lacks %s.%s of type %s";
    throw new UnsupportedOperationException(String.format(message, SUPPORTED_RELEASES, AppInfoParser.getVersion(),
                                                          owner.getSimpleName(), name, type.getSimpleName()));
  }

  private static Object read(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }
}
