import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** FlinkCopy CLIENT_PROPERTIES STATE_DIRECTORY: copies flink-in to flink-out exactly once, and resumes from its newest checkpoint. */
public class FlinkCopy {
    public static void main(String[] arguments) throws Exception {
        Properties client = new Properties();
        client.load(Files.newInputStream(Path.of(arguments[0])));
        Path state = Path.of(arguments[1]);
        Configuration settings = Configuration.fromMap(Map.of(
            "execution.checkpointing.interval", "2 s",
            "execution.checkpointing.dir", state.toUri().toString(),
            "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION",
            "rest.bind-address", "127.0.0.1",
            "jobmanager.bind-host", "127.0.0.1",
            "taskmanager.bind-host", "127.0.0.1"));
        newestCheckpoint(state).ifPresent(path -> settings.setString("execution.state-recovery.path", path.toUri().toString()));

        KafkaSource<String> source = KafkaSource.<String>builder()
            .setProperties(client)
            .setTopics("flink-in")
            .setGroupId("flink")
            .setValueOnlyDeserializer(new SimpleStringSchema())
            .build();
        KafkaSink<String> sink = KafkaSink.<String>builder()
            .setKafkaProducerConfig(client)
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
            .setTransactionalIdPrefix("flink")
            .setProperty("transaction.timeout.ms", "900000")
            .setRecordSerializer(KafkaRecordSerializationSchema.builder().setTopic("flink-out").setValueSerializationSchema(new SimpleStringSchema()).build())
            .build();
        StreamExecutionEnvironment environment = StreamExecutionEnvironment.createLocalEnvironment(2, settings);
        environment.fromSource(source, WatermarkStrategy.noWatermarks(), "source").uid("source").sinkTo(sink).uid("sink");
        environment.execute();
    }

    /** A complete checkpoint has the file JOB/chk-NUMBER/_metadata. */
    private static Optional<Path> newestCheckpoint(Path state) throws IOException {
        try (var files = Files.walk(state)) {
            return files.filter(file -> file.endsWith("_metadata"))
                .map(Path::getParent)
                .max(Comparator.comparingLong(directory -> Long.parseLong(directory.getFileName().toString().substring("chk-".length()))));
        }
    }
}
