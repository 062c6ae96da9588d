package kafka.server;

import harness.*;
import java.io.IOException;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import org.apache.kafka.controller.*;
import org.apache.kafka.metadata.KafkaConfigSchema;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.server.quota.QuotaFactory.QuotaManagers;

/** Replaces Kafka's class of this name. A test that calls a method which is missing here does not apply. */
public class ControllerServer {
  private final SharedServer shared;
  private final Node node;
  private final CompletableFuture<Integer> port = new CompletableFuture<>();

  public ControllerServer(SharedServer shared, KafkaConfigSchema schema, BootstrapMetadata bootstrap) {
    this.shared = shared;
    node = shared.node;
  }

  /** A test may derive the voters from the port, so it is published first. */
  public void startup() throws Exception {
    node.choosePorts();
    port.complete(node.port(config().controllerListenerNames().get(0)));
    node.start();
  }

  public void shutdown() throws Exception { node.stop(true); }
  public void awaitShutdown() {}
  public SharedServer sharedServer() { return shared; }
  public KafkaConfig config() { return node.config; }
  public String clusterId() { return shared.metaPropsEnsemble().clusterId().get(); }
  public CompletableFuture<Integer> socketServerFirstBoundPortFuture() { return port; }
  public SocketServer socketServer() { return node.views.socketServer(); }
  public KafkaRaftManager<?> raftManager() { return shared.raftManager(); }
  public scala.Option<?> authorizerPlugin() { return node.views.authorizer(); }
  public QuotaManagers quotaManagers() { return node.views.quotaManagers(); }

  public Controller controller() {
    return Fake.of(Controller.class, new Object() {
      boolean isActive() throws IOException { return node.isRunning() && node.metadata.quorumLeader().isLeader(node.id); }

      void waitForReadyBrokers(int count) throws Exception {
        node.await(() -> node.metadata.image().cluster().brokers().values().stream().filter(broker -> !broker.fenced()).count() >= count);
      }

      Object findAllTopicIds() { return new HashMap<>(node.metadata.image().topics().topicNameToIdView()); }

      Object findTopicIds(Object context, Collection<String> names) {
        var ids = new HashMap<String, Object>();
        for (String name : names) ids.put(name, ResultOrError.of(node.metadata.image().topics().getTopic(name).id()));
        return ids;
      }
    });
  }
}
