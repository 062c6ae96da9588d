import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;

/** Peer BOOTSTRAP STATE_DIR APPLICATION_ID [SOURCE=REPARTITION ...]: the word count, join.cc or the source tasks of generated/ordered.cc. Prints its number of active tasks. */
public class Peer {
  public static void main(String[] arguments) throws InterruptedException {
    StreamsBuilder words = new StreamsBuilder();
    words.<String, String>stream("streams-plaintext-input")
        .flatMapValues(line -> Arrays.asList(line.toLowerCase(Locale.ROOT).split(" +")))
        .groupBy((key, word) -> word, Grouped.as("words"))
        .count(Materialized.as("counts"))
        .toStream()
        .to("streams-wordcount-output", Produced.with(Serdes.String(), Serdes.Long()));
    StreamsBuilder join = new StreamsBuilder();
    join.<String, String>stream("orders")
        .join(join.<String, String>stream("payments"), (order, payment) -> order + "+" + payment,
            JoinWindows.ofTimeDifferenceAndGrace(Duration.ofHours(1), Duration.ofHours(1)))
        .join(join.<String, String>table("notes"), (paid, note) -> paid + "+" + note)
        .to("paid-orders");

    StreamsBuilder ordered = new StreamsBuilder();
    for (String pair : Arrays.copyOfRange(arguments, 3, arguments.length)) {
      String[] topics = pair.split("=");
      ordered.<String, String>stream(topics[0]).selectKey((key, group) -> group).to(topics[1]);
    }

    StreamsBuilder chosen = Map.of("join", join, "ordered", ordered).getOrDefault(arguments[2], words);
    KafkaStreams streams = start(chosen, arguments[2], arguments);
    while (true) {
      System.out.println("tasks " + tasks(streams));
      Thread.sleep(500);
    }
  }

  private static KafkaStreams start(StreamsBuilder builder, String id, String[] arguments) {
    Properties settings = new Properties();
    settings.put("application.id", id);
    settings.put("bootstrap.servers", arguments[0]);
    settings.put("state.dir", arguments[1]);
    settings.put("group.protocol", "streams");
    settings.put("processing.guarantee", "exactly_once_v2");
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    if (id.equals("join")) settings.put("topology.optimization", "all");
    KafkaStreams streams = new KafkaStreams(builder.build(settings), settings);
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
      return null;
    });
    streams.start();
    return streams;
  }

  private static int tasks(KafkaStreams streams) {
    if (streams.state() != KafkaStreams.State.RUNNING) return 0;
    return streams.metadataForLocalThreads().stream().mapToInt(thread -> thread.activeTasks().size()).sum();
  }
}
