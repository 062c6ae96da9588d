import java.util.function.Function;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** Starts the image as Apache's, as Confluent's, and with the older class that uses ZooKeeper. */
public class StartBrokers {
  static <T extends GenericContainer<?>> void check(T broker, Function<T, String> address) throws Exception {
    try (broker) {
      broker.start();
      new ProcessBuilder(System.getenv("ROUND_TRIP"), address.apply(broker)).inheritIO().start().waitFor();
    }
  }

  public static void main(String[] arguments) throws Exception {
    var image = DockerImageName.parse(arguments[0]);
    var confluent = image.asCompatibleSubstituteFor("confluentinc/cp-kafka");
    check(new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka")), broker -> broker.getBootstrapServers());
    check(new ConfluentKafkaContainer(confluent), broker -> broker.getBootstrapServers());
    check(new org.testcontainers.containers.KafkaContainer(confluent), broker -> broker.getBootstrapServers());
  }
}
