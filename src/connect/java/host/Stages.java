package dohle.connect;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.runtime.isolation.LoaderSwap;
import org.apache.kafka.connect.runtime.isolation.Plugins;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.storage.HeaderConverter;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;

/** The Java converters, transforms and predicates of built-in connectors. Each gets one call at a time. */
final class Stages {
  private record Stage(Object plugin, boolean isForHeaders, RecordCodec codec) {}

  private final Plugins plugins;
  private final Map<Long, Stage> stages = new ConcurrentHashMap<>();
  private final AtomicLong lastHandle = new AtomicLong();

  Stages(Plugins plugins) {
    this.plugins = plugins;
  }

  long open(JsonNode args) throws ClassNotFoundException {
    Object plugin = plugins.newPlugin(args.get("class").asText(), null);
    Map<String, String> settings = Channel.strings(args.get("settings"));
    String type = args.get("type").asText();
    Catalog.keepNulls(args.get("class").asText(), "", settings);
    boolean isForHeaders = type.equals("header_converter");
    if (isForHeaders) settings.put("converter.type", "header");
    LoaderSwap swap = plugins.withClassLoader(plugin.getClass().getClassLoader());
    try (swap) {
      if (type.equals("converter")) {
        ((Converter) plugin).configure(settings, args.get("is_key").asBoolean());
      } else {
        ((Configurable) plugin).configure(settings);
      }
    }
    long handle = lastHandle.incrementAndGet();
    stages.put(handle, new Stage(plugin, isForHeaders, new RecordCodec()));
    return handle;
  }

  Void close(long handle) throws Exception {
    if (stages.remove(handle).plugin() instanceof AutoCloseable plugin) plugin.close();
    return null;
  }

  @SuppressWarnings({"unchecked", "rawtypes"})
  JsonNode process(String method, JsonNode args) {
    Stage stage = stages.get(args.get("handle").asLong());
    RecordCodec codec = stage.codec();
    synchronized (stage) {
      JsonNode body = codec.unpack(args);
      RecordHeaders headers = new RecordHeaders();
      for (JsonNode header : args.get("headers"))
        headers.add(header.get("name").asText(), RecordCodec.bytes(header.get("bytes")));
      LoaderSwap swap = plugins.withClassLoader(stage.plugin().getClass().getClassLoader());
      try (swap) {
        JsonNode result = switch (method) {
          case "apply" -> codec.encodeRecord(((Transformation) stage.plugin()).apply(record(codec, body)));
          case "test" -> BooleanNode.valueOf(((Predicate) stage.plugin()).test(record(codec, body)));
          case "serialize" ->
            BinaryNode.valueOf(serialize(stage, body.get("topic").asText(), headers, codec.decode(body)));
          case "deserialize" ->
            deserialize(stage, body.get("topic").asText(), headers, RecordCodec.bytes(body.get("bytes")));
          default -> throw new IllegalArgumentException("Unknown method " + method);
        };
        ObjectNode response = codec.pack(result);
        headers.forEach(
            header -> response.withArray("headers").addObject().put("name", header.key()).put("bytes", header.value()));
        return response;
      }
    }
  }

  private static ConnectRecord<?> record(RecordCodec codec, JsonNode json) {
    String topic = json.get("topic").asText();
    if (!json.hasNonNull("offset"))
      return codec.decodeRecord(json, new SourceRecord(Map.of(), Map.of(), topic, null, null));
    return codec.decodeRecord(
        json,
        new SinkRecord(topic, json.get("partition").asInt(), null, null, null, null, json.get("offset").asLong()));
  }

  private static byte[] serialize(Stage stage, String topic, RecordHeaders headers, SchemaAndValue data) {
    if (stage.isForHeaders())
      return ((HeaderConverter) stage.plugin()).fromConnectHeader(topic, "", data.schema(), data.value());
    return ((Converter) stage.plugin()).fromConnectData(topic, headers, data.schema(), data.value());
  }

  private static JsonNode deserialize(Stage stage, String topic, RecordHeaders headers, byte[] bytes) {
    SchemaAndValue data = stage.isForHeaders() ? ((HeaderConverter) stage.plugin()).toConnectHeader(topic, "", bytes)
                                               : ((Converter) stage.plugin()).toConnectData(topic, headers, bytes);
    return stage.codec().encode(data.schema(), data.value());
  }
}
