package harness;

import java.io.*;
import java.net.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;
import kafka.server.KafkaConfig;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.server.ServerSocketFactory;
import scala.jdk.javaapi.CollectionConverters;

/** A Dohle process with a test's settings, on the directories that the test has formatted. It keeps its ports over restarts. */
public final class Node {
  static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
  private static final long START_LIMIT_MS = 60_000, STOP_LIMIT_MS = 40_000;
  private static final int SIGNAL_STATUS = 128, SIGTERM = 15;
  /** A child holds copies of the open sockets until it has started, which would keep a released port in use. */
  private static final Object SPAWN_LOCK = new Object();

  public final KafkaConfig config;
  public final int id;
  public final Metadata metadata;
  public final Views views = new Views(this);

  private final CompletableFuture<Map<Integer, InetSocketAddress>> voters;
  private final ServerSocketFactory sockets;
  private final Map<String, Integer> ports = new LinkedHashMap<>();
  private volatile NodeSettings settings;
  private volatile Process process;
  private volatile boolean isUp;
  private Socket probe;

  public Node(KafkaConfig given, CompletableFuture<Map<Integer, InetSocketAddress>> voters, ServerSocketFactory sockets) {
    // The tests read this setting to choose the versions of their requests.
    var originals = new HashMap<>(given.originals());
    originals.put("unstable.api.versions.enable", "false");
    config = new KafkaConfig(originals, false);
    id = config.nodeId();
    metadata = new Metadata(this);
    this.voters = voters;
    this.sockets = sockets;
  }

  /** The test kit may have bound a port in advance, which this releases. */
  public synchronized void choosePorts() throws IOException {
    if (!ports.isEmpty()) return;
    for (var listener : CollectionConverters.asJava(config.listeners())) {
      synchronized (SPAWN_LOCK) {
        try (var socket = sockets.openServerSocket(listener.listener(), new InetSocketAddress(LOOPBACK, listener.port()), 50, -1)) {
          ports.put(listener.listener(), socket.socket().getLocalPort());
        }
      }
    }
  }

  public int port(String listener) { return ports.get(listener.toUpperCase(Locale.ROOT)); }

  public boolean isRunning() {
    Process current = process;
    return current != null && current.isAlive();
  }

  /** Whether it has responded since it was last started. */
  boolean isUp() { return isUp && isRunning(); }
  int metricsPort() { return settings.metricsPort(); }

  List<File> directories() { return Stream.concat(config.logDirs().stream(), Stream.of(config.metadataLogDir())).map(File::new).toList(); }
  private Path file(String suffix) { return Nodes.FILES.resolve(id + "-" + settings.probePort() + suffix); }

  /** Returns when the process responds to requests. */
  public synchronized void start() throws Exception {
    if (isRunning()) return;
    choosePorts();
    settings = new NodeSettings(config, ports, voters.get());
    try (var out = Files.newOutputStream(file(".properties"))) {
      settings.properties().store(out, null);
    }
    var command = new ProcessBuilder(System.getenv("DOHLE"), "server", file(".properties").toString())
        .redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.appendTo(file(".log").toFile()));
    command.environment().put("KAFKA_OPTS", System.getProperties().stringPropertyNames().stream()
        .filter(key -> key.matches("java.security.(auth.login.config|krb5.conf)|org.apache.kafka.sasl.*"))
        .map(key -> "-D" + key + "=" + System.getProperty(key)).collect(Collectors.joining(" ")));
    isUp = false;
    synchronized (SPAWN_LOCK) {
      process = command.start();
    }
    Nodes.add(this);
    await(() -> call(new ApiVersionsRequestData(), 0) != null);
    isUp = true;
  }

  public void await(Callable<Boolean> condition) throws Exception {
    for (long end = System.currentTimeMillis() + START_LIMIT_MS; System.currentTimeMillis() < end; Thread.sleep(40)) {
      if (!isRunning()) {
        List<String> log = Files.readAllLines(file(".log"));
        throw new IllegalStateException("node " + id + " has exited: " + log.subList(Math.max(0, log.size() - 2), log.size()));
      }
      try {
        if (condition.call()) return;
      } catch (IOException notYet) {
        // It does not listen yet.
      }
    }
    throw new IllegalStateException("node " + id + " is not ready in time");
  }

  /** A node that has crashed or does not stop fails the test. After the test, nodes are just killed. */
  public void stop(boolean isGraceful) throws Exception {
    Process current = process;
    if (current == null) return;
    boolean isTestOver = Nodes.isTestOver();
    if (!isTestOver && config.processRoles().size() == 2) Unsupported.note("a stop of one role of a combined node");
    isUp = false;
    if (isGraceful && !isTestOver) {
      current.destroy();
      if (!current.waitFor(STOP_LIMIT_MS, TimeUnit.MILLISECONDS)) Nodes.reportFault("node " + id + " did not stop in time");
    }
    int signal = current.isAlive() ? 0 : current.exitValue() - SIGNAL_STATUS;
    if (signal > 0 && signal != SIGTERM) Nodes.reportFault("node " + id + " was ended by signal " + signal);
    kill();
  }

  void kill() {
    Process current = process;
    process = null;
    if (current == null) return;
    current.destroyForcibly().onExit().join();
    settings.closeRelays();
    org.apache.kafka.common.utils.Utils.closeQuietly(probe, "probe");
  }

  /** Sends a request on a connection that needs no login. */
  synchronized <T> T call(ApiMessage request, int version) throws IOException {
    if (probe == null || probe.isClosed()) {
      probe = new Socket(LOOPBACK, settings.probePort());
      probe.setSoTimeout(15_000);
    }
    try {
      return Wire.call(probe, request, version);
    } catch (IOException e) {
      probe.close();
      throw e;
    }
  }
}
