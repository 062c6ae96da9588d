import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.transaction.KafkaTransactionManager;

/** SpringCopy CLIENT_PROPERTIES: copies spring-in to spring-out exactly once, in the transactions of a listener container. */
public class SpringCopy {
    public static void main(String[] arguments) throws Exception {
        Properties client = new Properties();
        client.load(Files.newInputStream(Path.of(arguments[0])));
        Map<String, Object> settings = new HashMap<>(Map.of("group.id", "spring", "group.instance.id", "spring", "auto.offset.reset", "earliest"));
        client.forEach((name, value) -> settings.put(name.toString(), value));

        var producers = new DefaultKafkaProducerFactory<>(settings, new StringSerializer(), new StringSerializer());
        producers.setTransactionIdPrefix("spring-");
        var template = new KafkaTemplate<>(producers);
        BatchMessageListener<String, String> listener = records -> records.forEach(record -> template.send("spring-out", record.key(), record.value()));

        ContainerProperties properties = new ContainerProperties("spring-in");
        properties.setKafkaAwareTransactionManager(new KafkaTransactionManager<>(producers));
        properties.setMessageListener(listener);
        var consumers = new DefaultKafkaConsumerFactory<>(settings, new StringDeserializer(), new StringDeserializer());
        var container = new ConcurrentMessageListenerContainer<>(consumers, properties);
        container.setConcurrency(2);
        container.start();
    }
}
