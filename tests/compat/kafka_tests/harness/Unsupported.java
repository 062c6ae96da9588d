package harness;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A test needs something that exists only inside Kafka's JVM. This only labels failures, to help in writing the list of exceptions. */
public final class Unsupported extends Error {
  private static final Pattern MISSING_METHOD = Pattern.compile("(?:NoSuchMethodError|AbstractMethodError).*kafka.server.(?:Broker|Controller|Shared)Server.*?(\\w+)\\(");
  private static volatile String first;

  public Unsupported(String what) {
    super("needs " + what);
    note(what);
  }

  /** The test goes on, and may pass all the same. */
  public static void note(String what) {
    if (first == null) first = what;
  }

  static void reset() { first = null; }

  /** A prefix for the cause of a failure; empty if the test has needed nothing. */
  static String describe(String stackTrace) {
    Matcher missing = MISSING_METHOD.matcher(stackTrace);
    if (missing.find()) note("the server's " + missing.group(1));
    return first == null ? "" : "[needs " + first + "] ";
  }
}
