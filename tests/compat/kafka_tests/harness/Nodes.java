package harness;

import java.io.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.utils.Utils;

/** The nodes that this JVM has started. Those that run when a test begins belong to its class, and the others to the test. */
final class Nodes {
  /** Has the properties file and the log of each node. */
  static final Path FILES = Path.of(System.getProperty("java.io.tmpdir"), "nodes");

  private static final CopyOnWriteArrayList<Node> started = new CopyOnWriteArrayList<>();
  private static List<Node> ofClass = List.of();
  private static volatile boolean isTearingDown;
  private static volatile Throwable fault;

  static void add(Node node) { started.addIfAbsent(node); }
  static boolean wereUsed() { return !started.isEmpty() || Boolean.getBoolean("harness.apache.kafka"); }

  static void beginTest() {
    isTearingDown = false;
    fault = null;
    ofClass = started.stream().filter(Node::isRunning).toList();
    if (!ofClass.isEmpty()) return;
    Unsupported.reset();
    try {
      for (Node node : started) for (File directory : node.directories()) Utils.delete(directory);
      started.clear();
      Utils.delete(FILES.toFile());
      Files.createDirectories(FILES);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static void beginTearDown() { isTearingDown = true; }

  /** Whether a stop is no part of the test. Kafka's test kit closes a cluster in threads of its own. */
  static boolean isTestOver() { return isTearingDown || Thread.currentThread().getName().startsWith("kafka-cluster-test-kit-"); }

  static void endTest() { started.stream().filter(node -> !ofClass.contains(node)).forEach(Node::kill); }
  static void killAll() { started.forEach(Node::kill); }

  /** Fails the test even if its assertions hold. */
  static void reportFault(String message) { fault = new AssertionError("Node fault: " + message); }
  static Throwable fault() { return fault; }

  static void saveEvidence(String test, String stackTrace) {
    try {
      Path directory = Files.createDirectories(Path.of(System.getProperty("harness.failures"), test.replaceAll("^([a-z]+\\.)+", "")));
      Files.writeString(directory.resolve("trace"), stackTrace);
      for (File file : FILES.toFile().listFiles()) Files.copy(file.toPath(), directory.resolve(file.getName()), StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      e.printStackTrace();
    }
  }
}
