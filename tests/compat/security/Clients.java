// Clients DIRECTORY CERTIFICATE: writes and reads records with each properties file in the directory, and prints NAME=OUTCOME.
// The property `seconds` keeps the clients connected for so long. Also prints the certificate's subject.
import java.io.FileReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Clients {
    static void roundTrips(Properties settings) throws Exception {
        var partition = new TopicPartition("java", 0);
        long end = System.nanoTime() + Long.parseLong(settings.getProperty("seconds", "0")) * 1_000_000_000L;
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
             var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            for (int size = 300_000; size > 1 || System.nanoTime() < end; size = 1) {
                String value = "x".repeat(size) + System.nanoTime();
                consumer.seek(partition, producer.send(new ProducerRecord<>("java", 0, null, value)).get().offset());
                if (!consumer.poll(Duration.ofSeconds(60)).iterator().next().value().equals(value)) throw new Exception("another value");
                if (size == 1) Thread.sleep(200);
            }
        }
    }

    public static void main(String[] arguments) throws Exception {
        try (var input = Files.newInputStream(Path.of(arguments[1]))) {
            var certificate = (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(input);
            System.out.println("subject=" + certificate.getSubjectX500Principal().getName());
        }
        for (Path file : Files.list(Path.of(arguments[0])).sorted().toList()) {
            var settings = new Properties();
            settings.load(new FileReader(file.toFile()));
            String outcome = "success";
            try {
                roundTrips(settings);
            } catch (Exception error) {
                outcome = error + " / " + error.getCause();
            }
            System.out.println(file.getFileName() + "=" + outcome.replace('\n', ' '));
        }
    }
}
