package kafka.server;

import harness.*;
import java.io.File;
import java.time.Duration;
import java.util.*;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.authenticator.CredentialCache;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.coordinator.group.*;
import org.apache.kafka.metadata.*;
import org.apache.kafka.security.CredentialProvider;
import org.apache.kafka.server.quota.QuotaFactory.QuotaManagers;
import org.apache.kafka.storage.internals.log.LogManager;

/** Replaces Kafka's class of this name. A test that calls a method which is missing here does not apply. */
public class BrokerServer implements KafkaBroker {
  private final SharedServer shared;
  private final Node node;

  public BrokerServer(SharedServer shared) {
    this.shared = shared;
    node = shared.node;
  }

  public void startup() throws Exception {
    node.start();
    node.await(() -> metadataCache().hasAliveBroker(node.id));
    node.views.registerGauge();
  }

  public void shutdown() throws Exception { node.stop(true); }
  /** The tests ask for an unclean shutdown with a tiny timeout. */
  public void shutdown(Duration timeout) throws Exception { node.stop(timeout.toSeconds() >= 1); }
  public void awaitShutdown() {}
  public boolean isShutdown() { return !node.isRunning(); }
  public BrokerState brokerState() { return node.isRunning() ? BrokerState.RUNNING : BrokerState.NOT_RUNNING; }
  public SharedServer sharedServer() { return shared; }
  public KafkaConfig config() { return node.metadata.config(); }
  public String clusterId() { return shared.metaPropsEnsemble().clusterId().get(); }
  public int boundPort(ListenerName name) { return node.port(name.value()); }
  public SocketServer socketServer() { return node.views.socketServer(); }
  public KafkaRaftManager<?> raftManager() { return shared.raftManager(); }
  public scala.Option<?> authorizerPlugin() { return node.views.authorizer(); }
  public QuotaManagers quotaManagers() { return node.views.quotaManagers(); }
  public Metrics metrics() { return node.views.metrics(); }
  public KRaftMetadataCache metadataCache() { return node.metadata.cache(); }
  public GroupCoordinator groupCoordinator() { return Fake.of(GroupCoordinator.class, new Groups()); }
  public GroupConfigManager groupConfigManager() { return Fake.of(GroupConfigManager.class, new Groups()); }

  public KafkaApis dataPlaneRequestProcessor() {
    return Fake.of(KafkaApis.class, new Object() {
      int brokerId() { return node.id; }
      Object metadataCache() { return node.metadata.cache(); }
      Object authorizerPlugin() { return node.views.authorizer(); }

      boolean isConsumerGroupProtocolEnabled() {
        return node.metadata.image().features().finalizedVersions().getOrDefault("group.version", (short) 0) > 0
            && node.config.getList("group.coordinator.rebalance.protocols").contains("consumer");
      }
    });
  }

  private final class Groups {
    Object groupMetadataTopicConfigs() {
      var settings = new Properties();
      settings.putAll(Map.of("cleanup.policy", "compact", "compression.type", "producer", "segment.bytes", node.config.getInt("offsets.topic.segment.bytes").toString()));
      return settings;
    }

    int partitionFor(String group) { return Utils.abs(group.hashCode()) % metadataCache().numPartitions("__consumer_offsets").get(); }

    Object groupConfig(String group) {
      Properties settings = node.metadata.image().configs().configProperties(new ConfigResource(ConfigResource.Type.GROUP, group));
      return settings.isEmpty() ? null : new GroupConfig(settings);
    }
  }

  public LogManager logManager() {
    return Fake.of(LogManager.class, new Object() {
      Object getLog(TopicPartition partition, boolean isFuture) { return LogView.find(node, partition, isFuture); }
      Object getLog(TopicPartition partition) { return getLog(partition, false); }
      Object liveLogDirs() { return node.config.logDirs().stream().map(File::new).toList(); }
    });
  }

  public ReplicaManager replicaManager() {
    return Fake.of(ReplicaManager.class, new Object() {
      Object metadataCache() { return node.metadata.cache(); }
      Object logManager() { return BrokerServer.this.logManager(); }
      Object localLog(TopicPartition partition) { return LogView.find(node, partition, false); }
      Object getLog(TopicPartition partition) { return localLog(partition); }
      Object localLogOrException(TopicPartition partition) { return Objects.requireNonNull(localLog(partition)); }
      Object onlinePartition(TopicPartition partition) { return replica(partition); }
    });
  }

  /** Kafka's Partition, or null. */
  private Object replica(TopicPartition partition) {
    LeaderAndIsr state = metadataCache().getLeaderAndIsr(partition.topic(), partition.partition()).orElse(null);
    LogView log = LogView.find(node, partition, false);
    if (state == null || log == null || !node.isRunning()) return null;
    return new Object() {
      int getLeaderEpoch() { return state.leaderEpoch(); }
      boolean isLeader() { return state.leader() == node.id; }
      Object leaderReplicaIdOpt() { return state.leader(); }
      Object leaderLogIfLocal() { return isLeader() ? log : null; }
      Object leaderIdIfLocal() { return isLeader() ? node.id : null; }
      Object inSyncReplicaIds() { return scala.jdk.javaapi.CollectionConverters.asScala(state.isr()).toSet(); }
      Object log() { return log; }
      Object localLogOrException() { return log; }
    };
  }

  public DelegationTokenCache tokenCache() {
    return Fake.of(DelegationTokenCache.class, new Object() {
      Object tokens() { return node.metadata.image().delegationTokens().tokens().values().stream().map(token -> token.tokenInformation()).toList(); }
    });
  }

  /** The tests keep a mechanism's cache, and wait for a user to appear in it. */
  public CredentialProvider credentialProvider() throws ReflectiveOperationException {
    var provider = new CredentialProvider(List.of(), null);
    for (String mechanism : List.of("SCRAM-SHA-256", "SCRAM-SHA-512")) {
      var users = CredentialCache.Cache.class.getDeclaredField("credentials");
      users.setAccessible(true);
      users.set(provider.credentialCache.createCache(mechanism, ScramCredential.class), new java.util.concurrent.ConcurrentHashMap<String, ScramCredential>() {
        @Override public ScramCredential get(Object user) { return scramCredential(mechanism, user); }
      });
    }
    return provider;
  }

  private ScramCredential scramCredential(String mechanism, Object user) {
    return node.metadata.image().scram().mechanisms().entrySet().stream().filter(entry -> entry.getKey().mechanismName().equals(mechanism))
        .map(entry -> entry.getValue().get(user)).filter(Objects::nonNull).findFirst()
        .map(data -> new ScramCredential(data.salt(), data.storedKey(), data.serverKey(), data.iterations())).orElse(null);
  }
}
