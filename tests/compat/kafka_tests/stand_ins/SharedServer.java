package kafka.server;

import harness.*;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import kafka.raft.KafkaRaftManager;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.image.loader.MetadataLoader;
import org.apache.kafka.metadata.properties.MetaPropertiesEnsemble;
import org.apache.kafka.raft.LogOffsetMetadata;
import org.apache.kafka.server.ServerSocketFactory;

/** Replaces Kafka's class of this name, which the broker and the controller of one node share. */
public class SharedServer {
  final Node node;
  private final MetaPropertiesEnsemble ensemble;

  public SharedServer(KafkaConfig config, MetaPropertiesEnsemble ensemble, Time time, Metrics metrics, CompletableFuture<Map<Integer, InetSocketAddress>> voters,
                      Collection<InetSocketAddress> bootstrapServers, FaultHandlerFactory faults, ServerSocketFactory sockets) {
    if (time != Time.SYSTEM) Unsupported.note("a mock clock in the broker");
    this.ensemble = ensemble;
    node = new Node(config, voters, sockets);
  }

  public MetaPropertiesEnsemble metaPropsEnsemble() { return ensemble; }
  public KafkaConfig controllerConfig() { return node.config; }
  public void stopForBroker() {}
  public void stopForController() {}

  public MetadataLoader loader() {
    if (!node.isRunning()) return null;
    return Fake.of(MetadataLoader.class, new Object() {
      long lastAppliedOffset() { return node.metadata.appliedOffset(); }
    });
  }

  public KafkaRaftManager<?> raftManager() {
    return Fake.of(KafkaRaftManager.class, new Object() {
      Object raftLog() { return this; }
      Object client() { return this; }
      Object endOffset() { return new LogOffsetMetadata(node.metadata.appliedOffset() + 1); }
      Object leaderAndEpoch() throws IOException { return node.metadata.quorumLeader(); }
    });
  }
}
