package harness;

import java.util.*;
import org.junit.jupiter.api.extension.*;

/**
 * The tests to run of one class, from a line "CLASS\tINCLUDED\tEXCLUDED". The two lists have names separated by spaces: CLASS, CLASS#METHOD, or CLASS#METHOD[N]
 * for one invocation.
 */
public record Job(String className, Set<String> included, Set<String> excluded, Set<String> ranIsolated) {
  private static volatile Job current;

  static Job begin(String line) {
    String[] fields = line.split("\t", -1);
    return current = new Job(fields[0], names(fields[1]), names(fields[2]), new HashSet<>());
  }

  private static Set<String> names(String list) { return new HashSet<>(List.of(list.split(" "))); }

  static String testName(String className, String method, String uniqueId) {
    String invocation = uniqueId.matches(".*:#\\d+]") ? "[" + uniqueId.substring(uniqueId.lastIndexOf('#') + 1) : "";
    return className + "#" + method + invocation;
  }

  private boolean runs(String test, String displayName) {
    String method = test.replaceAll("\\[.*", "");
    boolean isWholeMethodIncluded = included.contains(className) || included.contains(method);
    if (test.equals(method)) return !excluded.contains(method) && (isWholeMethodIncluded || included.stream().anyMatch(name -> name.startsWith(method + "[")));
    // Many tests run with dedicated controllers and then with combined nodes. The second run is left out, unless it is named.
    if (displayName.contains("Raft-Isolated")) ranIsolated.add(method);
    boolean isRepetition = displayName.contains("Raft-Combined") && ranIsolated.contains(method);
    return !excluded.contains(test) && (included.contains(test) || isWholeMethodIncluded && !isRepetition);
  }

  /** JUnit finds this extension as a service. */
  public static final class Extension implements ExecutionCondition, AfterTestExecutionCallback {
    @Override public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
      boolean runs = context.getTestMethod().map(method -> testName(context.getRequiredTestClass().getName(), method.getName(), context.getUniqueId()))
          .map(test -> current.runs(test, context.getDisplayName())).orElse(true);
      return runs ? ConditionEvaluationResult.enabled("") : ConditionEvaluationResult.disabled("");
    }

    @Override public void afterTestExecution(ExtensionContext context) { Nodes.beginTearDown(); }
  }
}
