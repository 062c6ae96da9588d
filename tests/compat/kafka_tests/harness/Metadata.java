package harness;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.util.*;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.image.*;
import org.apache.kafka.metadata.*;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.server.common.KRaftVersion;

/** A node's own metadata log, replayed by Kafka's classes as far as the node has applied it. The tests' helpers wait on this. */
public final class Metadata {
  private final Node node;
  private final KRaftMetadataCache cache;
  private MetadataImage image = MetadataImage.EMPTY;
  private Map<String, String> dynamicSettings = Map.of();
  private KafkaConfig config;

  Metadata(Node node) {
    this.node = node;
    cache = new KRaftMetadataCache(node.id, () -> KRaftVersion.KRAFT_VERSION_0);
    config = node.config;
  }

  /** ApiVersions has the offset, as the epoch of the features. */
  public long appliedOffset() {
    try {
      var request = new ApiVersionsRequestData().setClientSoftwareName("probe").setClientSoftwareVersion("1");
      if (node.isRunning()) return node.<ApiVersionsResponseData>call(request, 3).finalizedFeaturesEpoch();
    } catch (IOException stopping) {
      // It applies nothing more.
    }
    return image.offset();
  }

  public MetadataImage image() {
    if (!catchUp(appliedOffset())) throw new Unsupported("a metadata log that begins with a snapshot");
    return image;
  }

  public KRaftMetadataCache cache() {
    image();
    return cache;
  }

  /** The settings of the file under the dynamic ones that the node has received. */
  public KafkaConfig config() {
    if (node.isUp()) catchUp(appliedOffset());
    synchronized (this) {
      var dynamic = new HashMap<String, String>();
      for (String name : List.of("", String.valueOf(node.id))) dynamic.putAll(image.configs().configMapForResource(new ConfigResource(ConfigResource.Type.BROKER, name)));
      if (dynamic.equals(dynamicSettings)) return config;
      dynamicSettings = dynamic;
      var all = new HashMap<>(node.config.originals());
      all.putAll(dynamic);
      try {
        config = new KafkaConfig(all, false);
      } catch (RuntimeException invalid) {
        // Kafka also keeps its previous settings.
      }
      return config;
    }
  }

  public LeaderAndEpoch quorumLeader() throws IOException {
    var state = new ObjectMapper().readTree(new File(directory(), "quorum-state"));
    int leader = state.get("leaderId").asInt();
    return new LeaderAndEpoch(leader < 0 ? OptionalInt.empty() : OptionalInt.of(leader), state.get("leaderEpoch").asInt());
  }

  private File directory() { return new File(node.config.metadataLogDir(), "__cluster_metadata-0"); }

  /** False if the log lacks records that the image needs. */
  private synchronized boolean catchUp(long applied) {
    long last = image.offset();
    if (applied <= last) return true;
    MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
    for (File segment : Segments.of(directory())) {
      for (RecordBatch batch : Segments.batches(segment)) {
        if (batch.lastOffset() <= last || batch.baseOffset() > applied) continue;
        if (batch.baseOffset() != last + 1) return false;
        if (!batch.isControlBatch()) replay(batch, delta);
        last = batch.lastOffset();
      }
    }
    image = delta.apply(new MetadataProvenance(last, 0, 0, true));
    cache.setImage(image);
    return true;
  }

  private static void replay(RecordBatch batch, MetadataDelta delta) {
    for (var record : batch) {
      ApiMessage message = MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(record.value()), record.valueSize()).message();
      if (!message.getClass().getName().endsWith("TransactionRecord")) delta.replay(message);
    }
  }
}
