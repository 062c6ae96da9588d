// Java's clients with their default settings, with the command line of librdkafka_client.py.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Client {
    static void produce(String servers, String topic) {
        Map<String, Object> settings = Map.of("bootstrap.servers", servers);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (var input = new Scanner(System.in); input.hasNext(); ) {
                var record = new ProducerRecord<String, String>(topic, input.nextInt(), input.nextLong(), null, input.next());
                producer.send(record, (metadata, error) -> {
                    if (error == null) System.out.println(record.value());
                });
            }
        }
    }

    static void consume(String servers, String topic, String group) {
        Map<String, Object> settings = Map.of("bootstrap.servers", servers, "group.id", group, "metadata.max.age.ms", 20_000);
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(topic));
        while (true) {
            for (var record : consumer.poll(Duration.ofSeconds(1))) System.out.println("read " + record.value());
        }
    }

    public static void main(String[] arguments) {
        if (arguments[0].equals("produce")) produce(arguments[1], arguments[2]);
        else consume(arguments[1], arguments[2], arguments[3]);
    }
}
