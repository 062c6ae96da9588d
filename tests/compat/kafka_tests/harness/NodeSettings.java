package harness;

import java.io.IOException;
import java.net.*;
import java.nio.file.Files;
import java.util.*;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.*;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.auth.*;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.storage.internals.log.LogConfig;

/** The properties file for one start of a node. Every difference from the test's own settings is made here. */
final class NodeSettings {
  private static final Pattern TEST_CLASS = Pattern.compile("(^|,)(kafka|org\\.apache\\.kafka)\\.[\\w.]*(Test|Mock|NoOp|Local|Dummy|InMemory|Grouped|\\$)");
  private static final String PROBE = "PROBE";
  /** Below the ephemeral ports. */
  private static final int FIRST_PORT = 20_000, PORT_COUNT = 10_000;
  private static final AtomicInteger PORTS_TAKEN = new AtomicInteger();

  private final boolean isBroker;
  private final Map<String, String> values = new TreeMap<>();
  private final Map<String, Integer> bound, advertised;
  private final Map<String, SecurityProtocol> protocols = new LinkedHashMap<>();
  /** A broker's listeners, or those of a dedicated controller. */
  private final List<String> ownListeners;
  private final List<ServerSocket> relays = new ArrayList<>();
  private int probePort, metricsPort;

  NodeSettings(KafkaConfig config, Map<String, Integer> ports, Map<Integer, InetSocketAddress> voters) throws Exception {
    config.originals().forEach((key, value) -> {
      if (value != null) values.put(key, text(value));
    });
    config.effectiveListenerSecurityProtocolMap().forEach((name, protocol) -> protocols.put(name.value(), protocol));
    isBroker = values.get("process.roles").contains("broker");
    bound = new LinkedHashMap<>(ports);
    advertised = new LinkedHashMap<>(ports);
    ownListeners = ports.keySet().stream().filter(name -> isBroker != config.controllerListenerNames().contains(name)).toList();

    values.put("shards", "2");
    useKafkaReplicationDefaults();
    // Kafka ignores a topic's setting in the file of a node. For Dohle it is a mistake that stops the start.
    values.keySet().removeIf(key -> LogConfig.configNames().contains(key) && !KafkaConfig.configDef().names().contains(key));
    if (!isBroker) values.putIfAbsent("log.dirs", config.metadataLogDir());
    if (!voters.isEmpty()) {
      values.put("controller.quorum.voters", voters.entrySet().stream().map(voter -> voter.getKey() + "@localhost:" + voter.getValue().getPort()).collect(Collectors.joining(",")));
    }
    values.putIfAbsent("offsets.adjustment.enable", "false");
    replacePrincipalBuilder();
    replaceTestPlugins();
    // Kafka ignores this setting without an SSL listener, and Dohle rejects it.
    if (bound.keySet().stream().noneMatch(name -> protocols.get(name) == SecurityProtocol.SSL)) values.remove("ssl.client.auth");
    values.forEach((key, value) -> {
      if (TEST_CLASS.matcher(value).find()) Unsupported.note("a Java class in " + key);
    });
    addProbeListener();
    addMetricsListener();
    values.put("listeners", join(bound, "://localhost:"));
    if (!relays.isEmpty() || values.containsKey("advertised.listeners")) values.put("advertised.listeners", join(advertised, "://localhost:"));
  }

  Properties properties() {
    var properties = new Properties();
    properties.putAll(values);
    return properties;
  }

  int probePort() { return probePort; }
  /** 0 if the node has no metrics. */
  int metricsPort() { return metricsPort; }
  void closeRelays() { relays.forEach(relay -> Utils.closeQuietly(relay, "relay")); }

  /** The controllers' files decide all of these. */
  private void useKafkaReplicationDefaults() {
    if (!values.get("process.roles").contains("controller")) return;
    values.putIfAbsent("default.replication.factor", "1");
    values.putIfAbsent("min.insync.replicas", "1");
    values.put("controller.quorum.first.election.wait.ms", "15000");
    values.put("unprotected.internal.topics", "__consumer_offsets,__transaction_state,__share_group_state,__remote_log_metadata");
  }

  /** A test's principal builder on plain listeners becomes a {@link Relay} in front of each. */
  private void replacePrincipalBuilder() throws Exception {
    boolean isPlain = bound.keySet().stream().allMatch(name -> protocols.get(name) == SecurityProtocol.PLAINTEXT);
    if (!isPlain || !TEST_CLASS.matcher(values.getOrDefault("principal.builder.class", "")).find()) return;
    var constructor = Class.forName(values.remove("principal.builder.class")).getDeclaredConstructor();
    constructor.setAccessible(true);
    var builder = (KafkaPrincipalBuilder) constructor.newInstance();
    values.merge("super.users", "User:ANONYMOUS", (given, added) -> given + ";" + added);
    if (!isBroker) return;
    for (String name : ownListeners) {
      Supplier<KafkaPrincipal> principal = () -> builder.build(new PlaintextAuthenticationContext(Node.LOOPBACK, name));
      if (!principal.get().getPrincipalType().equals("User")) throw new Unsupported("a principal that is not a user");
      bound.put(name, freePort());
      protocols.put(name, SecurityProtocol.SASL_PLAINTEXT);
      // The builder of ControllerMutationQuotaTest switches between the last three.
      String users = Stream.of(principal.get().getName(), "ANONYMOUS", "ThrottledPrincipal", "UnboundedPrincipal").distinct()
          .map(user -> " user_" + user + "=\"" + Relay.PASSWORD + "\"").collect(Collectors.joining());
      values.put(prefix(name) + "sasl.enabled.mechanisms", "PLAIN");
      values.put(prefix(name) + "plain.sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule required" + users + ";");
      relays.add(Relay.open(advertised.get(name), bound.get(name), () -> principal.get().getName()));
    }
    values.remove("security.inter.broker.protocol");
    values.put("inter.broker.listener.name", PROBE);
  }

  private void replaceTestPlugins() throws IOException {
    // The SCRAM tests' subclass only checks the principal of each request.
    values.computeIfPresent("authorizer.class.name", (key, value) -> value.contains("Credentials") ? "org.apache.kafka.metadata.authorizer.StandardAuthorizer" : value);
    if (values.getOrDefault("remote.log.storage.manager.class.name", "").contains("NoOp")) {
      values.keySet().removeIf(key -> key.matches("remote.log.(storage|metadata).manager.class.name"));
      values.put("remote.log.storage.url", "file://" + Files.createDirectories(Nodes.FILES.resolveSibling("remote")));
    }
    values.putIfAbsent("group.share.isolation.level", "read_uncommitted");  // Kafka's default
    values.putIfAbsent("group.share.delivery.count.limit", "5");  // only an explicit limit discards records
    // Kafka then keeps no state of share groups. Dohle always does, and needs a topic that fits the cluster.
    if ("".equals(values.get("group.share.persister.class.name"))) {
      for (String key : List.of("replication.factor", "min.isr", "num.partitions")) values.putIfAbsent("share.coordinator.state.topic." + key, "1");
    }
    // Dohle accepts unsigned tokens only if this handler is named.
    if (values.getOrDefault("sasl.enabled.mechanisms", "").contains("OAUTHBEARER")) {
      for (String name : ownListeners) {
        values.putIfAbsent(prefix(name) + "oauthbearer.sasl.server.callback.handler.class",
            "org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler");
      }
    }
  }

  /** The harness needs a plain listener for its own requests. */
  private void addProbeListener() {
    probePort = ownListeners.stream().filter(name -> protocols.get(name) == SecurityProtocol.PLAINTEXT).map(bound::get).findFirst().orElse(0);
    if (probePort != 0) return;
    probePort = freePort();
    bound.put(PROBE, probePort);
    advertised.put(PROBE, probePort);
    protocols.put(PROBE, SecurityProtocol.PLAINTEXT);
    values.put("listener.security.protocol.map", join(protocols, ":"));
    if (!isBroker) values.merge("controller.listener.names", "," + PROBE, String::concat);
  }

  /** Tests with SASL count logins. Others get no metrics, which would add the telemetry APIs to ApiVersions. */
  private void addMetricsListener() {
    boolean hasSasl = relays.isEmpty() && bound.keySet().stream().anyMatch(name -> protocols.get(name).name.startsWith("SASL"));
    boolean hasKerberos = hasSasl && values.getOrDefault("sasl.enabled.mechanisms", "GSSAPI").contains("GSSAPI");
    if (!isBroker || !values.containsKey("connections.max.reauth.ms") && !hasKerberos) return;
    metricsPort = freePort();
    values.put("metrics.listener", "localhost:" + metricsPort);
    values.put("metrics.naming", "strimzi");
  }

  private static String prefix(String listener) { return "listener.name." + listener.toLowerCase(Locale.ROOT) + "."; }

  /** This JVM has its own loopback. The kernel's choice would not do, because it can offer a released port twice. */
  private static int freePort() { return FIRST_PORT + PORTS_TAKEN.getAndIncrement() % PORT_COUNT; }

  private static String text(Object value) {
    if (value instanceof Password password) return password.value();
    if (value instanceof Class<?> type) return type.getName();
    if (value instanceof Collection<?> items) return items.stream().map(NodeSettings::text).collect(Collectors.joining(","));
    return value.toString();
  }

  private static String join(Map<String, ?> map, String separator) {
    return map.entrySet().stream().map(entry -> entry.getKey() + separator + entry.getValue()).collect(Collectors.joining(","));
  }
}
