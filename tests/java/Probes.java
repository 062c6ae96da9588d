package probe;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.*;
import java.util.stream.*;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigData;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.provider.ConfigProvider;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.connect.connector.*;
import org.apache.kafka.connect.data.*;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.sink.*;
import org.apache.kafka.connect.source.*;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;

/** A company's own plug-ins, which make each part of Connect's contract observable. */
public final class Probes {
  /** Has a task for each file in `directory`, which emits the file's complete lines. */
  public static class Source extends SourceConnector {
    private final Timer timer = new Timer(true);
    private Map<String, String> config;

    @Override public void start(Map<String, String> settings) {
      config = settings;
      timer.schedule(new TimerTask() {
        private List<Map<String, String>> last = taskConfigs(0);

        @Override public void run() {
          if (!last.equals(last = taskConfigs(0))) context().requestTaskReconfiguration();
        }
      }, 0, 100);
    }

    @Override public List<Map<String, String>> taskConfigs(int max) {
      return Stream.of(Path.of(config.get("directory")).toFile().listFiles()).sorted()
          .map(file -> Map.of("file", file.toString(), "topic", config.get("topic"), "pin", config.getOrDefault("pin", ""))).toList();
    }

    @Override public boolean alterOffsets(Map<String, String> settings, Map<Map<String, ?>, Map<String, ?>> offsets) {
      if (offsets.values().stream().anyMatch(offset -> offset != null && (Long) offset.get("line") < 0)) throw new DataException("negative line");
      return true;
    }

    @Override public ConfigDef config() {
      return new ConfigDef().define("directory", ConfigDef.Type.STRING, ConfigDef.Importance.HIGH, "")
          .define("pin", ConfigDef.Type.PASSWORD, "", ConfigDef.Importance.HIGH, "");
    }

    @Override public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> settings) { return ExactlyOnceSupport.SUPPORTED; }
    @Override public Class<? extends Task> taskClass() { return ReadTask.class; }
    @Override public void stop() { timer.cancel(); }
    @Override public String version() { return "7"; }
  }

  public static class ReadTask extends SourceTask {
    private static final Schema LINE = SchemaBuilder.struct().name("Line").field("text", Schema.STRING_SCHEMA).build();
    private Map<String, String> config;
    private Map<String, String> partition;
    private long next;

    @Override public void start(Map<String, String> settings) {
      config = settings;
      partition = Map.of("file", config.get("file"));
      Map<String, Object> offset = context.offsetStorageReader().offset(partition);
      next = offset == null ? 0 : (Long) offset.get("line");
    }

    @Override public List<SourceRecord> poll() throws InterruptedException {
      Thread.sleep(50);
      List<SourceRecord> records = new ArrayList<>();
      try {
        String[] lines = Files.readString(Path.of(config.get("file"))).split("\n", -1);
        while (next < lines.length - 1 && records.size() < 10) {
          Struct value = new Struct(LINE).put("text", config.get("pin") + lines[(int) next++]);
          records.add(new SourceRecord(partition, Map.of("line", next), config.get("topic"), LINE, value));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return records;
    }

    @Override public void stop() {}
    @Override public String version() { return "7"; }
  }

  /** Writes its calls to `file`. It starts at offset 1, and commits only offset 2. The values "bad", "pause" and "hang" are commands. */
  public static class Sink extends SinkConnector {
    private Map<String, String> config;

    @Override public void start(Map<String, String> settings) { config = settings; }
    @Override public List<Map<String, String>> taskConfigs(int max) { return List.of(config); }
    @Override public ConfigDef config() { return new ConfigDef(); }
    @Override public Class<? extends Task> taskClass() { return WriteTask.class; }
    @Override public void stop() {}
    @Override public String version() { return "7"; }
  }

  public static class WriteTask extends SinkTask {
    private Path file;

    @Override public void open(Collection<TopicPartition> partitions) {
      write("open");
      partitions.forEach(partition -> context.offset(partition, 1));
    }

    @Override public void put(Collection<SinkRecord> records) {
      TopicPartition[] partitions = context.assignment().toArray(TopicPartition[]::new);
      if (file.resolveSibling("resume").toFile().delete()) context.resume(partitions);
      for (SinkRecord record : records) {
        switch (record.value().toString()) {
          case "bad" -> context.errantRecordReporter().report(record, new DataException("bad"));
          case "pause" -> context.pause(partitions);
          case "hang" -> new java.util.concurrent.Semaphore(0).acquireUninterruptibly();
          default -> write(record.value());
        }
      }
    }

    @Override public Map<TopicPartition, OffsetAndMetadata> preCommit(Map<TopicPartition, OffsetAndMetadata> offsets) {
      if (Files.exists(file.resolveSibling("broken"))) throw new DataException("cannot flush");
      return offsets.keySet().stream().collect(Collectors.toMap(partition -> partition, partition -> new OffsetAndMetadata(2)));
    }

    private void write(Object line) {
      try {
        Files.writeString(file, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override public void start(Map<String, String> settings) { file = Path.of(settings.get("file")); }
    @Override public void close(Collection<TopicPartition> partitions) { write("close"); }
    @Override public void stop() {}
    @Override public String version() { return "7"; }
  }

  /** Checks each value against its schema, and appends `suffix` to strings. It drops "drop", and fails on "bad". */
  public static class Suffix<R extends ConnectRecord<R>> implements Transformation<R> {
    private String suffix;

    @Override public R apply(R record) {
      if (record.valueSchema() != null) ConnectSchema.validateValue(record.valueSchema(), record.value());
      if (!(record.value() instanceof String text)) return record;
      if (text.equals("bad")) throw new DataException("bad");
      if (text.equals("drop")) return null;
      return record.newRecord(record.topic(), record.kafkaPartition(), null, null, record.valueSchema(), text + suffix, record.timestamp());
    }

    @Override public void configure(Map<String, ?> settings) { suffix = (String) config().parse(settings).get("suffix"); }
    @Override public ConfigDef config() { return new ConfigDef().define("suffix", ConfigDef.Type.STRING, ConfigDef.Importance.HIGH, ""); }
    @Override public void close() {}
  }

  public static class IsShort<R extends ConnectRecord<R>> implements Predicate<R> {
    @Override public boolean test(R record) { return record.value().toString().length() < 5; }
    @Override public void configure(Map<String, ?> settings) {}
    @Override public ConfigDef config() { return new ConfigDef(); }
    @Override public void close() {}
  }

  /** Adds the header "format" to what it writes. It reads the header "payload" instead of the value. */
  public static class Json extends JsonConverter {
    @Override public byte[] fromConnectData(String topic, Headers headers, Schema schema, Object value) {
      headers.add("format", ("json after " + headers.toArray().length).getBytes());
      return fromConnectData(topic, schema, value);
    }

    @Override public SchemaAndValue toConnectData(String topic, Headers headers, byte[] value) {
      return toConnectData(topic, headers.lastHeader("payload").value());
    }
  }

  /** The value of a key is the key reversed. */
  public static class Reverse implements ConfigProvider {
    @Override public ConfigData get(String path, Set<String> keys) {
      return new ConfigData(keys.stream().collect(Collectors.toMap(key -> key, key -> new StringBuilder(key).reverse().toString())));
    }

    @Override public ConfigData get(String path) { return get(path, Set.of()); }
    @Override public void configure(Map<String, ?> settings) {}
    @Override public void close() {}
  }
}
