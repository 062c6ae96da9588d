package harness;

import java.io.*;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.security.Security;
import java.util.*;
import java.util.regex.Pattern;
import org.apache.kafka.server.common.MetadataVersion;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.support.descriptor.*;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.*;

/**
 * Runs one test class for each line of its input, which {@link Job} describes. It prints "OUTCOME\tTEST\tSECONDS\tCAUSE" for each test, and then "DONE".
 * It exits when the input ends, a test hangs, or a class leaves clients running.
 */
public final class Runner implements TestExecutionListener {
  private static final PrintStream RESULTS = new PrintStream(new FileOutputStream(FileDescriptor.out), true);
  private static final Pattern CLIENT_THREAD = Pattern.compile("network-thread|admin-client-thread|heartbeat-thread|background_thread|StreamThread|event-handler|executor-");
  private static final long LIMIT_MS = Long.getLong("harness.limit.seconds") * 1000;

  private final Thread main = Thread.currentThread();
  private volatile String current;
  private volatile long startedAt;

  public static void main(String[] arguments) throws Exception {
    var jobs = new BufferedReader(new InputStreamReader(System.in));
    System.setIn(InputStream.nullInputStream());
    System.setOut(System.err);
    Security.insertProviderAt(new KeyPool(), 1);
    if (Boolean.getBoolean("harness.released.versions.only")) hideUnreleasedVersions();
    try {
      new Runner().serve(jobs);
    } catch (Throwable e) {
      e.printStackTrace();
    }
    halt();
  }

  private void serve(BufferedReader jobs) throws IOException {
    // Kafka's own filter would leave out the tests that it marks as flaky.
    Launcher launcher = LauncherFactory.create(LauncherConfig.builder().enablePostDiscoveryFilterAutoRegistration(false).build());
    for (String line; (line = jobs.readLine()) != null; ) {
      Job job = Job.begin(line);
      begin(job.className());
      Timer watchdog = startWatchdog();
      try {
        launcher.execute(LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(job.className()))
            .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
            .configurationParameter("junit.jupiter.execution.timeout.mode", "disabled").build(), this);
      } catch (Throwable e) {
        report(job.className(), e);
      }
      watchdog.cancel();
      Nodes.killAll();
      boolean isClean = Thread.getAllStackTraces().keySet().stream().noneMatch(thread -> CLIENT_THREAD.matcher(thread.getName()).find());
      RESULTS.println(isClean ? "DONE" : "DONE\tEXITING");
      if (!isClean) return;
    }
  }

  /** The tests format their nodes with the metadata.version of the next release. This makes it another name for the newest released one. */
  private static void hideUnreleasedVersions() throws ReflectiveOperationException {
    MetadataVersion released = MetadataVersion.latestProduction();
    for (int i = released.ordinal() + 1; i < MetadataVersion.VERSIONS.length; i++) {
      for (Field field : MetadataVersion.class.getDeclaredFields()) {
        if (Modifier.isStatic(field.getModifiers())) continue;
        field.setAccessible(true);
        field.set(MetadataVersion.VERSIONS[i], field.get(released));
      }
      MetadataVersion.VERSIONS[i] = released;
    }
  }

  private Timer startWatchdog() {
    var timer = new Timer("watchdog", true);
    timer.schedule(new TimerTask() {
      @Override public void run() {
        if (System.currentTimeMillis() - startedAt < LIMIT_MS) return;
        var hang = new AssertionError("did not end in " + LIMIT_MS / 1000 + " s");
        hang.setStackTrace(main.getStackTrace());
        report(current, hang);
        halt();
      }
    }, 1000, 1000);
    return timer;
  }

  private static void halt() {
    Nodes.killAll();
    Runtime.getRuntime().halt(0);
  }

  private void begin(String name) {
    current = name;
    startedAt = System.currentTimeMillis();
    Nodes.beginTest();
  }

  private static String nameOf(TestIdentifier test) {
    var source = test.getSource().orElse(null);
    if (source instanceof MethodSource method) return Job.testName(method.getClassName(), method.getMethodName(), test.getUniqueId());
    return source instanceof ClassSource type ? type.getClassName() : null;
  }

  @Override public void executionStarted(TestIdentifier test) {
    if (nameOf(test) != null) begin(nameOf(test));
  }

  @Override public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    String name = Objects.requireNonNullElse(nameOf(test), current);
    Throwable failure = result.getThrowable().orElse(null);
    if (test.isTest() || failure != null) report(name, failure);
    if (test.isTest()) Nodes.endTest();
    startedAt = System.currentTimeMillis();
  }

  private synchronized void report(String name, Throwable thrown) {
    Throwable failure = Nodes.fault() != null ? Nodes.fault() : thrown;
    String outcome = "FAIL", cause = "";
    if (failure instanceof org.opentest4j.TestAbortedException || failure == null && !Nodes.wereUsed()) {
      outcome = "IDLE";  // says nothing about a server
    } else if (failure == null) {
      outcome = "PASS";
    } else {
      var trace = new StringWriter();
      failure.printStackTrace(new PrintWriter(trace));
      Nodes.saveEvidence(name, trace.toString());
      cause = Unsupported.describe(trace.toString()) + failure + (failure.getCause() == null ? "" : ", caused by " + failure.getCause());
    }
    RESULTS.printf(Locale.ROOT, "%s\t%s\t%.1f\t%.500s%n", outcome, name, (System.currentTimeMillis() - startedAt) / 1e3, cause.replaceAll("\\s+", " "));
  }
}
