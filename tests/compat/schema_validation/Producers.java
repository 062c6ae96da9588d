import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Sends valid and truncated Avro values, and prints the result of each: Producers.java BOOTSTRAP SCHEMA_ID SCHEMA_ID. */
public class Producers {
  static ProducerRecord<byte[], byte[]> order(String topic, String schemaId, String note, boolean isValid) {
    ByteBuffer value = ByteBuffer.allocate(6 + note.length()).put((byte) 0).putInt(Integer.parseInt(schemaId));
    value.put((byte) (isValid ? 2 * note.length() : 100)).put(note.getBytes());
    return new ProducerRecord<>(topic, value.array());
  }

  static KafkaProducer<byte[], byte[]> producer(String bootstrap, Map<String, Object> settings) {
    Map<String, Object> all = new HashMap<>(settings);
    all.putAll(Map.of("bootstrap.servers", bootstrap, "batch.size", 0));
    return new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer());
  }

  static void await(Future<?> sent) throws InterruptedException {
    try {
      sent.get();
      System.out.println("stored");
    } catch (ExecutionException error) {
      System.out.println("rejected: " + error.getCause().getClass().getSimpleName() + ": " + error.getCause().getMessage());
    }
  }

  public static void main(String[] arguments) throws Exception {
    try (var producer = producer(arguments[0], Map.of())) {
      List<Future<?>> sent = new ArrayList<>();
      for (int index = 0; index < 30; index++) sent.add(producer.send(order("java-idempotent", arguments[1], "" + index, index % 10 != 0)));
      for (Future<?> each : sent) await(each);
    }
    try (var producer = producer(arguments[0], Map.of("transactional.id", "java"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(order("java-transactional", arguments[2], "aborted", true));
      Future<?> rejected = producer.send(order("java-transactional", arguments[2], "aborted", false));
      try {
        for (int index = 0; index < 20; index++) producer.send(order("java-transactional", arguments[2], "aborted", true));
        producer.commitTransaction();
      } catch (KafkaException expected) {
        producer.abortTransaction();
      }
      await(rejected);
      producer.beginTransaction();
      producer.send(order("java-transactional", arguments[2], "committed", true));
      producer.commitTransaction();
    }
  }
}
