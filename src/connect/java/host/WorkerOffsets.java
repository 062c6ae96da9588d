package dohle.connect;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.runtime.WorkerConfig;
import org.apache.kafka.connect.storage.OffsetBackingStore;
import org.apache.kafka.connect.util.Callback;

/** The source offsets of the parent worker, in its topic or file. A key is the JSON array [connector, partition]. */
final class WorkerOffsets implements OffsetBackingStore {
  /** Keeps reads and writes in order. */
  private final ExecutorService thread = Executors.newSingleThreadExecutor();

  @Override
  public Future<Map<ByteBuffer, ByteBuffer>> get(Collection<ByteBuffer> keys) {
    List<ByteBuffer> ordered = List.copyOf(keys);
    return thread.submit(() -> {
      ArrayNode request = Channel.JSON.createArrayNode();
      for (ByteBuffer key : ordered) request.add(entry(key, null));
      JsonNode offsets = Channel.call("read_offsets", request);
      Map<ByteBuffer, ByteBuffer> out = new HashMap<>();
      for (int i = 0; i < ordered.size(); i++) {
        out.put(ordered.get(i),
                offsets.get(i).isNull() ? null : ByteBuffer.wrap(Channel.JSON.writeValueAsBytes(offsets.get(i))));
      }
      return out;
    });
  }

  @Override
  public Future<Void> set(Map<ByteBuffer, ByteBuffer> offsets, Callback<Void> callback) {
    return thread.submit(() -> {
      try {
        ArrayNode request = Channel.JSON.createArrayNode();
        for (var offset : offsets.entrySet()) request.add(entry(offset.getKey(), offset.getValue()));
        Channel.call("write_offsets", request);
      } catch (IOException | RuntimeException e) {
        if (callback != null) callback.onCompletion(e, null);
        throw e;
      }
      if (callback != null) callback.onCompletion(null, null);
      return null;
    });
  }

  private static JsonNode entry(ByteBuffer key, ByteBuffer offset) throws IOException {
    JsonNode parts = Channel.JSON.readTree(Utils.toArray(key));
    return Channel.object()
        .putPOJO("connector", parts.get(0))
        .putPOJO("partition", parts.get(1))
        .set("offset", offset == null ? null : Channel.JSON.readTree(Utils.toArray(offset)));
  }

  @Override
  public Set<Map<String, Object>> connectorPartitions(String connector) {
    JsonNode partitions = Channel.call("list_partitions", new TextNode(connector));
    return Channel.JSON.convertValue(partitions, new TypeReference<Set<Map<String, Object>>>() {});
  }

  @Override
  public void configure(WorkerConfig config) {}

  @Override
  public void start() {}

  @Override
  public void stop() {}
}
