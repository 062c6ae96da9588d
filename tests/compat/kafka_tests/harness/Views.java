package harness;

import com.yammer.metrics.core.Gauge;
import java.io.*;
import java.net.URL;
import java.util.*;
import java.util.concurrent.CompletableFuture;
import kafka.network.SocketServer;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.metrics.*;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.*;
import org.apache.kafka.server.authorizer.*;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import org.apache.kafka.server.quota.ControllerMutationQuotaManager;
import org.apache.kafka.server.quota.QuotaFactory.QuotaManagers;

/** Objects that the tests take from both a broker and a controller, backed by the node's metadata, responses and metrics. */
public final class Views {
  private static final String EXPIRED_CONNECTIONS = "expired-connections-killed-count";
  private static final List<String> LOGIN_METRICS = List.of("successful-authentication-total", "failed-authentication-total", "successful-reauthentication-total",
      "failed-reauthentication-total", EXPIRED_CONNECTIONS);

  private final Node node;
  private SocketServer socketServer;

  Views(Node node) { this.node = node; }

  public synchronized SocketServer socketServer() {
    if (socketServer != null) return socketServer;
    return socketServer = Fake.of(SocketServer.class, new Object() {
      int boundPort(ListenerName name) { return node.port(name.value()); }
      Object config() { return node.config; }
    });
  }

  public scala.Option<?> authorizer() {
    if (node.config.getString("authorizer.class.name").isEmpty()) return scala.Option.empty();
    return scala.Option.apply(Plugin.wrapInstance(Fake.of(Authorizer.class, new Acls()), null, "authorizer.class.name"));
  }

  private final class Acls {
    Object acls(AclBindingFilter filter) {
      return node.metadata.image().acls().acls().values().stream().map(acl -> acl.toBinding()).filter(filter::matches).toList();
    }

    Object createAcls(Object context, List<AclBinding> acls) throws IOException {
      CreateAclsResponseData response = node.call(new CreateAclsRequestData().setCreations(acls.stream().map(CreateAclsRequest::aclCreation).toList()), 3);
      response.results().forEach(result -> Errors.forCode(result.errorCode()).maybeThrow());
      return Collections.nCopies(acls.size(), CompletableFuture.completedFuture(AclCreateResult.SUCCESS));
    }

    Object deleteAcls(Object context, List<AclBindingFilter> filters) throws IOException {
      DeleteAclsResponseData response = node.call(new DeleteAclsRequestData().setFilters(filters.stream().map(DeleteAclsRequest::deleteAclsFilter).toList()), 3);
      var results = new ArrayList<CompletableFuture<AclDeleteResult>>();
      for (var result : response.filterResults()) {
        Errors.forCode(result.errorCode()).maybeThrow();
        var deleted = result.matchingAcls().stream().map(acl -> new AclDeleteResult.AclBindingDeleteResult(DeleteAclsResponse.aclBinding(acl))).toList();
        results.add(CompletableFuture.completedFuture(new AclDeleteResult(deleted)));
      }
      return results;
    }
  }

  /** Has only a user's own mutation quota, for which the tests wait before they exceed it. */
  public QuotaManagers quotaManagers() {
    var mutations = Fake.of(ControllerMutationQuotaManager.class, new Object() {
      Object quota(String user) {
        var quotas = node.metadata.image().clientQuotas().entities().get(new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, user)));
        return Quota.upperBound(quotas == null ? Long.MAX_VALUE : quotas.quotas().getOrDefault("controller_mutation_rate", (double) Long.MAX_VALUE));
      }
    });
    return new QuotaManagers(null, null, null, mutations, null, null, null, Optional.empty());
  }

  /** Has only the counters of logins. */
  public Metrics metrics() {
    if (node.metricsPort() == 0) throw new Unsupported("the server's metrics");
    var metrics = new Metrics();
    for (String name : LOGIN_METRICS) metrics.addMetric(metrics.metricName(name, "socket-server-metrics"), (Measurable) (config, now) -> scrape(name));
    return metrics;
  }

  /** A JVM has one such gauge, also when it runs several of Kafka's brokers. */
  public void registerGauge() {
    if (node.metricsPort() == 0) return;
    var name = new com.yammer.metrics.core.MetricName("kafka.network", "SocketServer", "ExpiredConnectionsKilledCount");
    KafkaYammerMetrics.defaultRegistry().removeMetric(name);
    KafkaYammerMetrics.defaultRegistry().newGauge(name, new Gauge<Double>() {
      @Override public Double value() { return scrape(EXPIRED_CONNECTIONS); }
    });
  }

  /** The sum over all listeners. */
  private double scrape(String metric) {
    String prefix = "kafka_server_socket_server_metrics_" + metric.replace('-', '_') + "{";
    try (var page = new BufferedReader(new InputStreamReader(new URL("http://localhost:" + node.metricsPort() + "/metrics").openStream()))) {
      return page.lines().filter(line -> line.startsWith(prefix)).map(line -> Double.valueOf(line.substring(line.lastIndexOf(' ')))).reduce(Double::sum)
          .orElseThrow(() -> new AssertionError("the node has no metric " + metric));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
